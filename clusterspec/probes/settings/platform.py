"""Read the settings of Vault, the DNS zone and Kubernetes RBAC for drift detection (`clusterspec drift`).

Each reader returns flattened settings by object name, and raises CannotObserve if it cannot read them.
"""

from collections import defaultdict

from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.roles import format_rbac_rule
from clusterspec.probes.nameservers import powerdns
from clusterspec.probes.secret_stores.vault_reader import VaultReader
from clusterspec.probes.settings.recorded import DECLARED_BY_KEY, Settings, flatten_json
from clusterspec.probes.vantage import Vantage

_VOLATILE_KEYS = frozenset(
    {
        *(
            "accessor",
            "uuid",
            "running_plugin_version",
            "running_sha256",
            "deprecation_status",
            "id",
            "canonical_id",
        ),
        *("creation_time", "last_update_time", "modify_index", "modified", "version", "mount_accessor"),
        *("member_entity_ids", "namespace_id", "current_version"),
    }
)
"""Keys to ignore, because their values change when the platform is rebuilt or a user logs in."""
_VAULT_CONFIG_PATHS = ("sys/config/cors", "sys/storage/raft/autopilot/configuration", "sys/quotas/config")
_VAULT_COLLECTIONS = {
    "sys/policies/acl": "policy",
    "identity/group/name": "group",
    "sys/quotas/rate-limit": "quota",
}
_DECLARATIVE_MANAGERS = frozenset(
    {
        *("kustomize-controller", "helm-controller", "argocd-controller", "argocd-application-controller"),
        *("kube-apiserver", "clusterrole-aggregation-controller"),
    }
)
"""The field managers of GitOps tools, and of Kubernetes' own roles."""


def read_vault_settings(vault: VaultReader) -> Settings:
    """Return Vault's engines, auth methods, roles, policies, groups, quotas, audit devices and seal."""
    settings: dict[str, object] = {f"Vault setting {path}": vault.get(path) for path in _VAULT_CONFIG_PATHS}
    for mount, mount_info in vault.mounts("sys/mounts").items():
        kv_version = flatten_json(mount_info).get("options.version")
        config = vault.get(f"{mount}/config") if kv_version == "2" else {}
        settings[f"Vault engine {mount}"] = {**mount_info, "settings": config, "kv": kv_version}
    for mount, mount_info in vault.mounts("sys/auth").items():
        settings[f"Vault method auth/{mount}"] = {**mount_info, "settings": vault.get(f"auth/{mount}/config")}
    settings |= {f"Vault role {path}": role for _, path, role in vault.roles()}
    settings |= {f"Vault audit {path}": device for path, device in vault.mounts("sys/audit").items()}
    for folder, label in _VAULT_COLLECTIONS.items():
        settings |= {
            f"Vault {label} {path.removeprefix(f'{folder}/')}": values for path, values in vault.each(folder)
        }
    seal = vault.get("sys/seal-status")
    settings["Vault setting seal"] = {
        "type": seal.get("type"),
        "shares": seal.get("n"),
        "threshold": seal.get("t"),
    }
    return {name: flatten_json(values, _VOLATILE_KEYS) for name, values in settings.items()}


def read_zone_settings(inside: Vantage, zone: str) -> Settings:
    """Return a zone's records and metadata. `inside` runs commands in the PowerDNS container.

    The SOA serial, ACME challenges and records owned by external-dns are omitted, because they change routinely.
    """
    records = powerdns.read_records(inside, zone)
    ownership_records = {
        record.name for record in records if record.rdtype == "TXT" and "heritage=external-dns" in record.data
    }
    record_sets = defaultdict[str, list[tuple[int, str]]](list)
    for record in records:
        marker_names = {record.name, f"{record.rdtype.lower()}-{record.name}"}
        if record.rdtype in {"A", "AAAA", "CNAME"} and ownership_records & marker_names:
            continue
        is_transient = record.name.startswith("_acme-challenge.") or "heritage=external-dns" in record.data
        if record.rdtype == "TXT" and is_transient:
            continue
        words = record.data.split()
        data = " ".join((*words[:2], *words[3:])) if record.rdtype == "SOA" else record.data
        record_sets[f"DNS record {record.name.rstrip('.')} {record.rdtype}"].append((record.ttl, data))
    settings = {
        name: flatten_json({"ttl": max(record_set)[0], "data": [data for _, data in record_set]})
        for name, record_set in record_sets.items()
    }
    return {**settings, f"DNS zone {zone}": flatten_json(dict(powerdns.zone_settings(inside, zone)))}


def read_rbac(api: Api) -> Settings:
    """Return the rules of all roles, and the subjects of all bindings."""
    kinds = ("ClusterRole", "Role", "ClusterRoleBinding", "RoleBinding")
    return {
        str(ref): _flatten_rbac_object(item)
        for ref, item in snapshots.take_snapshot(api, *kinds).objects.items()
    }


def _flatten_rbac_object(item: JsonObject) -> dict[str, str]:
    # A manual edit that only removes a rule or subject also becomes the whole list's field manager.
    managers = {entry.get("manager", "") for entry in get_list(item, "metadata", "managedFields")}
    subjects = (
        f"{subject['kind']} {subject.get('namespace', '')}/{subject['name']}"
        for subject in get_list(item, "subjects")
    )
    rules = [] if "aggregationRule" in item else get_list(item, "rules")
    settings = {
        "rules": "".join(sorted(f"{format_rbac_rule(rule)};\n" for rule in rules)),
        "aggregates": item.get("aggregationRule"),
        "role": item.get("roleRef", {}).get("name"),
        "subjects": [subject.replace(" /", " ") for subject in subjects],
        DECLARED_BY_KEY: sorted(managers) if managers <= _DECLARATIVE_MANAGERS else None,
    }
    return flatten_json(settings)
