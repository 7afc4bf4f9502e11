"""The settings of Vault, of the DNS zone and of RBAC. All raise CannotObserve."""

from __future__ import annotations

from collections import defaultdict

from clusterspec.jsonobjects import JsonObject, parts
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.roles import rule_text
from clusterspec.probes.nameservers import powerdns
from clusterspec.probes.secret_stores.vault_reader import Reader
from clusterspec.probes.settings.recorded import DECLARED, Settings, flat
from clusterspec.probes.vantage import Vantage

_OF_A_BUILD = frozenset(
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
"""Keys that differ between two builds, or that a login changes."""
_SINGLE = ("sys/config/cors", "sys/storage/raft/autopilot/configuration", "sys/quotas/config")
_LISTED = {"sys/policies/acl": "policy", "identity/group/name": "group", "sys/quotas/rate-limit": "quota"}
_DECLARING = frozenset(
    {
        *("kustomize-controller", "helm-controller", "argocd-controller", "argocd-application-controller"),
        *("kube-apiserver", "clusterrole-aggregation-controller"),
    }
)
"""The field managers of GitOps tools, and of Kubernetes' own roles."""


def of_vault(vault: Reader) -> Settings:
    """Return Vault's engines, auth methods, roles, policies, groups, quotas, audit devices and seal."""
    found: dict[str, object] = {f"Vault setting {path}": vault.get(path) for path in _SINGLE}
    for mount, about in vault.mounts("sys/mounts").items():
        own = vault.get(f"{mount}/config") if flat(about).get("options.version") == "2" else {}
        found[f"Vault engine {mount}"] = {**about, "settings": own, "kv": flat(about).get("options.version")}
    for mount, about in vault.mounts("sys/auth").items():
        found[f"Vault method auth/{mount}"] = {**about, "settings": vault.get(f"auth/{mount}/config")}
    found |= {f"Vault role {path}": role for _, path, role in vault.roles()}
    found |= {f"Vault audit {path}": device for path, device in vault.mounts("sys/audit").items()}
    for folder, word in _LISTED.items():
        found |= {
            f"Vault {word} {path.removeprefix(f'{folder}/')}": each for path, each in vault.each(folder)
        }
    seal = vault.get("sys/seal-status")
    found["Vault setting seal"] = {
        "type": seal.get("type"),
        "shares": seal.get("n"),
        "threshold": seal.get("t"),
    }
    return {name: flat(each, _OF_A_BUILD) for name, each in found.items()}


def of_zone(inside: Vantage, zone: str) -> Settings:
    """Return a zone's records and metadata in PowerDNS, without the serial, challenges, and what external-dns owns."""
    records = powerdns.records(inside, zone)
    markers = {one.name for one in records if one.rdtype == "TXT" and "heritage=external-dns" in one.data}
    sets = defaultdict[str, list[tuple[int, str]]](list)
    for one in records:
        owned = one.rdtype in {"A", "AAAA", "CNAME"} and not markers.isdisjoint(
            {one.name, f"{one.rdtype.lower()}-{one.name}"}
        )
        passing = one.rdtype == "TXT" and (
            one.name.startswith("_acme-challenge.") or "heritage=external-dns" in one.data
        )
        if not (owned or passing):
            words = one.data.split()
            data = " ".join((*words[:2], *words[3:])) if one.rdtype == "SOA" else one.data
            sets[f"DNS record {one.name.rstrip('.')} {one.rdtype}"].append((one.ttl, data))
    found = {
        name: flat({"ttl": max(each)[0], "data": [data for _, data in each]}) for name, each in sets.items()
    }
    return {**found, f"DNS zone {zone}": flat(dict(powerdns.zone_settings(inside, zone)))}


def of_rbac(api: Api) -> Settings:
    """Return the rules of all roles, and the subjects of all bindings."""
    kinds = ("ClusterRole", "Role", "ClusterRoleBinding", "RoleBinding")
    return {str(ref): _of_rbac(item) for ref, item in snapshots.take(api, *kinds).objects.items()}


def _of_rbac(item: JsonObject) -> dict[str, str]:
    # A manual edit that only removes a rule or subject also becomes the whole list's field manager.
    managers = {each.get("manager", "") for each in parts(item, "metadata", "managedFields")}
    subjects = (f"{one['kind']} {one.get('namespace', '')}/{one['name']}" for one in parts(item, "subjects"))
    found = {
        "rules": ""
        if "aggregationRule" in item
        else "".join(sorted(f"{rule_text(one)};\n" for one in parts(item, "rules"))),
        "aggregates": item.get("aggregationRule"),
        "role": item.get("roleRef", {}).get("name"),
        "subjects": [each.replace(" /", " ") for each in subjects],
        DECLARED: sorted(managers) if managers <= _DECLARING else None,
    }
    return flat(found)
