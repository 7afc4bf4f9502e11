"""Fault kinds that seal Vault, overwrite a Secret value, or add a sealed-secrets key pair.

The saved state is written to disk, so it contains only API paths, never secret values.
"""

import base64
import secrets
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from cryptography.hazmat.primitives.asymmetric.rsa import generate_private_key

from clusterspec.core.kube.status import is_condition_true
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.kinds.certificates import sign_certificate
from clusterspec.lab.faults.kinds.kubernetes import (
    CONFLICT,
    NOT_FOUND,
    ExistingObject,
    get_object,
    is_settled,
    restart_deployment,
    send_write_request,
    workload_path,
)
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.probes.secret_stores import external_secrets
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.target import Target

_ELECTION_TIMEOUTS = Timeouts(within=40.0, every=0.5)
_UNSEAL_TIMEOUTS = Timeouts(within=90.0, every=0.5)
_SYNC_TIMEOUTS = Timeouts(within=90.0, every=3.0)
_SYNC_ANNOTATION = "clusterspec/prompted"
Json = dict[str, Any]
_SEALING_KEY_LABEL = "sealedsecrets.bitnami.com/sealed-secrets-key"
_RENAMED_SUFFIX = "-set-aside"
_BACKUP_SUFFIX = ".before-fault"
ADDED_KEY_NAME = "sealed-secrets-key-younger"
"""The name of the Secret with the added key pair; also the value of the controller's restart annotation."""


@dataclass(frozen=True, slots=True)
class VaultSealed(FaultKind):
    """Seal ``number`` Vault servers, each while it is the active one. A restarted server unseals itself.

    With two of three servers sealed, the third has no quorum and no server is active. External Secrets backs off for
    up to several minutes, so the revert forces a sync once Vault has recovered.
    """

    number: int

    def _save(self, target: Target, _place: str) -> Json:
        # Save all servers, because any of them may be active after the restart.
        return _get_vault_pod_paths(target)

    def _inject(self, target: Target, _place: str, saved: Json) -> None:
        lab = target_access.require_lab(target)
        token = vault_api.root_token(lab)
        servers = [vault_api.connect(lab, name, token=token) for name in saved]
        while sum(map(_is_sealed, servers)) < self.number:
            leader = eventually(
                lambda: next((server for server in servers if _is_leader(server)), None),
                lambda active_server: active_server is not None,
                expected="one of Vault's servers is active",
                timeouts=_ELECTION_TIMEOUTS,
            )
            if leader is not None:
                leader.send("PUT", "sys/seal")

    def _revert(self, target: Target, _place: str, saved: Json) -> None:
        _recover_vault(target, saved)

    def _is_reverted(self, target: Target, _place: str, saved: Json) -> bool:
        return _is_vault_recovered(target, saved)


@dataclass(frozen=True, slots=True)
class SecretOverwritten(ExistingObject):
    """Replace a value in a Secret, and keep the original under another key of the same Secret.

    `key` is the data key to change; "" for the first in alphabetical order. `by` returns the new value; if `by` is
    None, the key is removed. Any controller that would restore the value must be suspended.
    """

    key: str = ""
    by: Callable[[], str] | None = secrets.token_urlsafe

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        data = _read_secret_data(target, place)
        if not _list_backup_keys(data):
            key = self.key or min(data)
            new_value = self.by and base64.b64encode(self.by().encode()).decode()
            send_write_request(
                target, "PATCH", place, {"data": {key + _BACKUP_SUFFIX: data[key], key: new_value}}
            )

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        data = _read_secret_data(target, place)
        for key in _list_backup_keys(data):
            send_write_request(
                target, "PATCH", place, {"data": {key.removesuffix(_BACKUP_SUFFIX): data[key], key: None}}
            )

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        return not _list_backup_keys(_read_secret_data(target, place))


@dataclass(frozen=True, slots=True)
class UnsealKeyOverwritten(SecretOverwritten):
    """Replace Vault's unseal key. On revert, recover any server that restarted without the key."""

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        super(UnsealKeyOverwritten, self)._revert(target, place, None)
        _recover_vault(target, _get_vault_pod_paths(target))

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        restored = super(UnsealKeyOverwritten, self)._is_reverted(target, place, None)
        return restored and _is_vault_recovered(target, _get_vault_pod_paths(target))


@dataclass(frozen=True, slots=True)
class SealingKeyAdded(FaultKind):
    """Give the sealed-secrets controller a newly generated key pair.

    With `instead`, the new key pair replaces the existing ones, whose Secrets are renamed and unlabelled so that the
    controller does not find them.
    """

    instead: bool

    def _where(self, target: Target) -> Iterable[str]:
        """Return the API path of the sealed-secrets controller's Deployment."""
        return (expand_text(target, workload_path("sealed-secrets")),)

    def _why_not(self, target: Target) -> str | None:
        self.before(target)
        return None

    def _save(self, target: Target, place: str) -> list[str]:
        """Return the paths of the Secrets with the sealing key pairs."""
        collection = _get_secrets_path(place)
        key_secrets = target_access.connect_api(target).list(
            collection, collection, labelSelector=f"{_SEALING_KEY_LABEL}=active"
        )
        if not key_secrets:
            raise LookupError("the cluster has no sealing key")
        return [f"{collection}/{secret['metadata']['name']}" for secret in key_secrets]

    def _inject(self, target: Target, place: str, saved: list[str]) -> None:
        for path in saved if self.instead else ():
            _rename_secret(target, path, path + _RENAMED_SUFFIX, active=False)
        _create_key_secret(target, _get_added_key_path(place), generate_key_pair(), active=True)
        restart_deployment(target, place, ADDED_KEY_NAME)

    def _revert(self, target: Target, place: str, saved: list[str]) -> None:
        for path in saved:
            _rename_secret(target, path + _RENAMED_SUFFIX, path, active=True)
        send_write_request(target, "DELETE", _get_added_key_path(place), None, fine=(NOT_FOUND,))
        restart_deployment(target, place, None)

    def _is_reverted(self, target: Target, place: str, saved: list[str]) -> bool:
        has_renamed_keys = any(get_object(target, path + _RENAMED_SUFFIX) for path in saved)
        return (
            not has_renamed_keys
            and get_object(target, _get_added_key_path(place)) is None
            and is_settled(target, place)
        )


def _list_backup_keys(data: Mapping[str, str]) -> list[str]:
    return [key for key in data if key.endswith(_BACKUP_SUFFIX)]


def _get_secrets_path(deployment: str) -> str:
    return f"/api/v1/namespaces/{deployment.split('/')[5]}/secrets"


def _get_added_key_path(deployment: str) -> str:
    return f"{_get_secrets_path(deployment)}/{ADDED_KEY_NAME}"


def _rename_secret(target: Target, source: str, destination: str, *, active: bool) -> None:
    secret = get_object(target, source)
    if secret is not None:
        _create_key_secret(target, destination, secret["data"], active=active)
        send_write_request(target, "DELETE", source, None, fine=(NOT_FOUND,))


def _create_key_secret(target: Target, path: str, data: Mapping[str, str], *, active: bool) -> None:
    collection, _, name = path.rpartition("/")
    metadata = {"name": name, "labels": {_SEALING_KEY_LABEL: "active"} if active else {}}
    manifest = {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": metadata}
    send_write_request(target, "POST", collection, {**manifest, "data": data}, fine=(CONFLICT,))


def _get_vault_pod_paths(target: Target) -> dict[str, str]:
    """Return the API paths of the Vault pods, by pod name."""
    pods = expand_text(target, "/api/v1/namespaces/{services.vault.namespace}/pods")
    vault = target.inventory.vault
    names = [f"{vault.workload}-{number}" for number in range(vault.servers)]
    return {name: f"{pods}/{name}" for name in names}


def _recover_vault(target: Target, pods: Mapping[str, str]) -> None:
    """Restart the servers that are not ready, then sync the ExternalSecrets."""
    for path in pods.values():
        if not _is_ready(get_object(target, path)):
            send_write_request(target, "DELETE", path, None, fine=(NOT_FOUND,))
    eventually(
        lambda: all(_is_ready(get_object(target, path)) for path in pods.values()),
        bool,
        expected="all of Vault's servers are ready",
        timeouts=_UNSEAL_TIMEOUTS,
    )
    # Retry: an ExternalSecret that syncs before its store is Ready fails again and backs off for longer.
    eventually(
        lambda: trigger_secret_sync(target),
        lambda unsynced_paths: not unsynced_paths,
        expected="all secrets are synced",
        timeouts=_SYNC_TIMEOUTS,
    )


def _is_vault_recovered(target: Target, pods: Mapping[str, str]) -> bool:
    return all(_is_ready(get_object(target, path)) for path in pods.values()) and not _list_unsynced_paths(
        target
    )


def trigger_secret_sync(target: Target) -> list[str]:
    """Trigger reconciliation of unready stores and ExternalSecrets, and return their API paths."""
    paths, now = _list_unsynced_paths(target), datetime.now(tz=UTC).isoformat()
    for path in paths:
        send_write_request(
            target, "PATCH", path, {"metadata": {"annotations": {_SYNC_ANNOTATION: now}}}, fine=(NOT_FOUND,)
        )
    return paths


def _list_unsynced_paths(target: Target) -> list[str]:
    """Return the paths of the unready ClusterSecretStores, followed by the unready ExternalSecrets.

    Generator-only ExternalSecrets are excluded, because each refresh would generate another value.
    """
    api = target_access.connect_api(target)
    base = f"/apis/{external_secrets.get_api_version(api)}"
    stores = [
        f"{base}/clustersecretstores/{store.name}"
        for store in external_secrets.list_stores(api)
        if not store.ready
    ]
    return stores + [
        f"{base}/namespaces/{secret.namespace}/externalsecrets/{secret.name}"
        for secret in external_secrets.list_external_secrets(api)
        if secret.store and not secret.ready
    ]


def _is_ready(pod: Json | None) -> bool:
    return is_condition_true(pod or {}, "Ready")


def _read_secret_data(target: Target, path: str) -> Mapping[str, str]:
    return (get_object(target, path) or {}).get("data") or {}


def _is_sealed(server: vault_api.Vault) -> bool:
    return bool((server.get("sys/seal-status") or {}).get("sealed"))


def _is_leader(server: vault_api.Vault) -> bool:
    return not _is_sealed(server) and bool((server.get("sys/leader") or {}).get("is_self"))


def generate_key_pair() -> dict[str, str]:
    """Generate a sealing key pair as Secret data. The key is short so that generation is fast."""
    key, now = generate_private_key(public_exponent=65537, key_size=2048), datetime.now(tz=UTC)
    name = "clusterspec sealing key"
    certificate, key_pem = sign_certificate(key, name, by=name, begins=now, ends=now + timedelta(days=365))
    files = {"tls.crt": certificate, "tls.key": key_pem}
    return {name: base64.b64encode(content).decode() for name, content in files.items()}
