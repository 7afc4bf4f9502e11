"""Store application secrets in Vault instead of using External Secrets generators.

A running cluster's existing values are copied to Vault; a new cluster gets random values.
"""

from __future__ import annotations

import base64
import secrets
from collections.abc import Callable, Mapping
from dataclasses import replace

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_02_services import vault_api, vault_configuration
from clusterspec.lab.units.layer_02_services.vault_configuration import KV
from clusterspec.target.gates import Gate

type Makers = Mapping[str, Callable[[], str]]


def generate_password() -> str:
    """Return a password of letters and digits, which no command line takes for an option."""
    return secrets.token_hex(16)


def _signing_key() -> str:
    return f"ed25519 a_lab {base64.b64encode(secrets.token_bytes(32)).decode().rstrip('=')}"


SECRETS: Mapping[str, Makers] = {
    "gitea/gitea-admin-password": {"username": lambda: "gitea-admin", "password": generate_password},
    "identity/identity-admin": {"username": lambda: "admin", "password": generate_password},
    "matrix/synapse-macaroon-secret": {"secret": generate_password},
    "matrix/synapse-registration-secret": {"secret": generate_password},
    "matrix/synapse-signing-key": {"signing.key": _signing_key},
}
"""The value generators by Vault path, which is also the Secret's NAMESPACE/NAME."""


def try_store_secrets(lab: Lab, wanted: Mapping[str, Makers]) -> str:
    """Store the secrets that Vault does not have yet. Return Vault's error message, or "" on success."""
    vault = vault_api.connect_as_root(lab)
    try:
        for path, makers in wanted.items():
            if vault.get(f"{KV}/data/{path}") is None:
                data = {key: _read_existing_value(lab, path, key) or make() for key, make in makers.items()}
                vault.send("POST", f"{KV}/data/{path}", {"options": {"cas": 0}, "data": data})
    except vault_api.Refused as refusal:
        return str(refusal)
    return ""


def _read_existing_value(lab: Lab, path: str, key: str) -> str:
    namespace, _, name = path.partition("/")
    secret = credentials.read(lab, name, key, namespace)
    return secret.reveal() if secret else ""


def _try_configure(lab: Lab) -> str:
    """Configure Vault, storing the secrets before publishing the outputs that let Flux apply the secret store."""
    try:
        vault_configuration.reconcile_settings(lab)
    except vault_api.Refused as refusal:
        return str(refusal)
    return try_store_secrets(lab, SECRETS) or vault_configuration.try_configure(lab)


UNIT = replace(
    vault_configuration.UNIT,
    gate=Gate(
        _try_configure, expected="Vault has its mounts, its policies and all secrets", timeouts="secrets"
    ),
)
