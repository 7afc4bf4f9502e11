"""Create the credentials for the Bazel remote cache."""

import base64
import hashlib

from clusterspec.lab.units import credentials, outputs
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_NAMESPACE = "bazel-remote"


def start(lab: Lab) -> None:
    """Create the Secrets of the client and of the server, unless they exist."""
    login = credentials.ensure_secret(
        lab,
        "bazel-remote-client",
        "login",
        _NAMESPACE,
        make=lambda: f"builder:{credentials.generate_password()}",
    )
    user, _, password = login.reveal().partition(":")
    # A fast hash will do for a password of 256 random bits.
    digest = base64.b64encode(hashlib.sha1(password.encode(), usedforsecurity=False).digest()).decode()
    credentials.ensure_secret(
        lab, "bazel-remote-users", "htpasswd", _NAMESPACE, make=lambda: f"{user}:{{SHA}}{digest}\n"
    )
    outputs.publish(lab, UNIT.name, {})


UNIT: Unit[Lab] = Unit(name="bazel_users", layer=Layer.CONFIGURATION, needs=("flux",), start=start)
