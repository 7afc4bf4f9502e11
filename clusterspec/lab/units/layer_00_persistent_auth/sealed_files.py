"""SealedSecrets in files, which only the cluster can decrypt.

A file is sealed once and survives a rebuild like the key pair: the next cluster decrypts the same file.
"""

import base64
import json
import secrets
lazy from collections.abc import Mapping
lazy from pathlib import Path

import yaml

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAME, NAMESPACE, KEY = "attic-jwt-token", "nix-cache", "jwt-token"
"""The Secret with the key that signs access tokens for Attic, the Nix binary cache."""
BACKUPS = {"gitea-backup": "gitea", "identity-backup": "identity", "powerdns-backup": "dns-system"}
"""The namespace of each backup CronJob, whose Secret holds the restic password and the backup server's SSH key."""


def manifest_path(lab: Lab, name: str = NAME) -> Path:
    """Return the path of a SealedSecret (YAML)."""
    return lab.persistent / f"{name}.sealed.yaml"


def read_encrypted_data(lab: Lab, name: str = NAME) -> dict[str, str]:
    """Return the sealed values of a SealedSecret, by their keys."""
    return yaml.safe_load(manifest_path(lab, name).read_text())["spec"]["encryptedData"]


def start(lab: Lab) -> None:
    """Generate values for the missing SealedSecret files, and encrypt them with the Sealed Secrets certificate."""
    _seal(lab, NAME, NAMESPACE, {KEY: base64.b64encode(secrets.token_bytes(64)).decode()})
    key = (lab.persistent / "backup").read_text()
    for name, namespace in BACKUPS.items():
        _seal(lab, name, namespace, {"password": secrets.token_hex(32), "key": key})


def _seal(lab: Lab, name: str, namespace: str, values: Mapping[str, str]) -> None:
    if manifest_path(lab, name).exists():
        return
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": namespace},
        "data": {key: base64.b64encode(value.encode()).decode() for key, value in values.items()},
    }
    # By standard input, so that the value is never in plain text in an argument list or a file.
    sealed = lab.run(
        ["kubeseal", "--format=yaml", "--cert", lab.persistent / "sealing.crt"], stdin=json.dumps(secret)
    )
    temporary_file = manifest_path(lab, name).with_suffix(".new")
    temporary_file.write_text(sealed)
    temporary_file.replace(manifest_path(lab, name))


UNIT: Unit[Lab] = Unit(
    name="sealed_files",
    layer=Layer.PERSISTENT_AUTH,
    needs=("operator_identity", "sealing_key_pair"),
    artifacts=("sealed-secrets",),
    start=start,
    gate=Gate(
        observe=lambda lab: [name for name in (NAME, *BACKUPS) if not manifest_path(lab, name).exists()],
        expected="the sealed files exist",
        timeouts="file",
    ),
)
