"""A Talos-style bootstrap token: it never expires, and two ClusterRoleBindings refer to its group."""

import hashlib

from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Apply the token. It is derived from a key of this cluster, so a second bootstrap changes nothing."""
    digest = hashlib.sha256(b"bootstrap token" + (lab.pki / "shared/sa.key").read_bytes()).hexdigest()
    lab.apply(lab.render("bootstrap_token.yaml", name=digest[:6], secret=digest[6:22]))


UNIT: Unit[Lab] = Unit(
    name="bootstrap_token", layer=Layer.INFRASTRUCTURE, needs=("operator_access",), start=start
)
