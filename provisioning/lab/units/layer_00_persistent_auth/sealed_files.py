"""SealedSecrets in files, which only the cluster can decrypt.

A file is sealed once and survives a rebuild like the key pair: the next cluster decrypts the same file.
"""

from __future__ import annotations

import base64
import json
import secrets
from typing import TYPE_CHECKING

from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.graph import Layer, Unit

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.provisioning.lab.lab import Lab

NAME, NAMESPACE, KEY = "attic-jwt-token", "nix-cache", "jwt-token"
"""The lab's only one: the key that signs the tokens of the binary cache."""


def file(lab: Lab) -> Path:
    """Return the path of the SealedSecret (YAML)."""
    return lab.persistent / f"{NAME}.sealed.yaml"


def start(lab: Lab) -> None:
    """Generate a value and seal it with the pair's certificate, unless the file exists."""
    if file(lab).exists():
        return
    value = base64.b64encode(base64.b64encode(secrets.token_bytes(64))).decode()
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": NAME, "namespace": NAMESPACE},
        "data": {KEY: value},
    }
    # By standard input, so that the value is never in plain text in an argument list or a file.
    sealed = lab.run(
        ["kubeseal", "--format=yaml", "--cert", lab.persistent / "sealing.crt"], stdin=json.dumps(secret)
    )
    new = file(lab).with_suffix(".new")
    new.write_text(sealed)
    new.replace(file(lab))


UNIT: Unit[Lab] = Unit(
    name="sealed_files",
    layer=Layer.PERSISTENT_AUTH,
    needs=("sealing_key_pair",),
    start=start,
    gate=Gate(
        observe=lambda lab: file(lab).exists(),
        until=bool,
        expected="the sealed file of the binary cache exists",
        timeouts="file",
    ),
)
