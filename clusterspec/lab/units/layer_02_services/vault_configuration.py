"""Vault's secrets engine, its auth methods, its policies and the client secrets.

A client secret is generated here once and stored in Vault, from which the identity provider and the application
read it. Correct settings are not written again.
"""

import secrets
from typing import Any
lazy from collections.abc import Mapping

from clusterspec.lab.units import outputs
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.lab.units.layer_02_services.vault_api import Refused
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.lab.units.layer_02_services.vault_api import Vault

KV, KUBERNETES = "kv", "kubernetes"
"""The mounts of the secrets engine and of the Kubernetes auth method."""
AUDIENCE = "vault"
"""The audience of service account tokens that Vault accepts."""
READ_SECRETS, SNAPSHOT, ADMIN = "external-secrets", "snapshot", "admin"
OUTPUTS = {"vault_audience": AUDIENCE, "vault_engine": KV, "vault_login": KUBERNETES}
POLICIES = {
    READ_SECRETS: f'path "{KV}/data/*" {{ capabilities = ["read"] }}\n'
    f'path "{KV}/metadata/*" {{ capabilities = ["read", "list"] }}\n',
    SNAPSHOT: 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }\n',
    ADMIN: 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }\n',
}


def roles(lab: Lab) -> dict[str, dict[str, Any]]:
    """Return the roles of the Kubernetes auth method: External Secrets, and the CronJob that takes snapshots."""
    return {
        READ_SECRETS: _role("external-secrets", "external-secrets-system", READ_SECRETS),
        SNAPSHOT: _role("vault-snapshot", vault_api.namespace(lab), SNAPSHOT),
    }


def _role(service_account: str, namespace: str, policy: str) -> dict[str, Any]:
    return {
        "bound_service_account_names": [service_account],
        "bound_service_account_namespaces": [namespace],
        "audience": AUDIENCE,
        "token_policies": [policy],
        "token_ttl": 600,
    }


def has_drifted(current: Mapping[str, Any], wanted: Mapping[str, Any]) -> bool:
    """Return whether any current setting differs from its desired value."""
    return any(current.get(key) != value for key, value in wanted.items())


def reconcile_settings(lab: Lab) -> None:
    """Create or update Vault's mounts, policies, roles and client secrets. Raises CannotObserve or Refused."""
    vault = vault_api.connect_as_root(lab)
    if f"{KV}/" not in _read_data(vault, "sys/mounts"):
        vault.send("POST", f"sys/mounts/{KV}", {"type": "kv", "options": {"version": "2"}})
    if f"{KUBERNETES}/" not in _read_data(vault, "sys/auth"):
        vault.send("POST", f"sys/auth/{KUBERNETES}", {"type": "kubernetes"})
    # Vault verifies the tokens at the API with its own service account.
    _write_if_changed(
        vault, f"auth/{KUBERNETES}/config", {"kubernetes_host": "https://kubernetes.default.svc"}
    )
    for name, policy in POLICIES.items():
        _write_if_changed(vault, f"sys/policies/acl/{name}", {"policy": policy})
    for name, role in roles(lab).items():
        _write_if_changed(vault, f"auth/{KUBERNETES}/role/{name}", role)
    for name, party in lab.inventory.relying_parties.items():
        _ensure_client_secret(vault, f"sso/{name}", party.client_id)


def _read_data(vault: Vault, path: str) -> dict[str, Any]:
    return (vault.get(path) or {}).get("data") or {}


def _write_if_changed(vault: Vault, path: str, wanted: Mapping[str, Any]) -> None:
    if has_drifted(_read_data(vault, path), wanted):
        vault.send("POST", path, wanted)


def _ensure_client_secret(vault: Vault, path: str, client_id: str) -> None:
    if vault.get(f"{KV}/data/{path}") is None:
        data = {"client_id": client_id, "client_secret": secrets.token_urlsafe(32)}
        # With cas=0, Vault rejects the write if the path exists, as it may when the read came from a stale replica.
        vault.send("POST", f"{KV}/data/{path}", {"options": {"cas": 0}, "data": data})


def try_configure(lab: Lab) -> str:
    """Configure Vault and return its error message, or "" on success. A new mount rejects requests briefly."""
    try:
        reconcile_settings(lab)
    except Refused as refusal:
        return str(refusal)
    outputs.publish(lab, "vault_configuration", OUTPUTS)
    return ""


UNIT: Unit[Lab] = Unit(
    name="vault_configuration",
    layer=Layer.SERVICES,
    needs=("vault", "vault_initialization"),
    gate=Gate(
        observe=try_configure,
        expected="Vault has its mounts, its policies and the client secrets",
        timeouts="secrets",
    ),
)
