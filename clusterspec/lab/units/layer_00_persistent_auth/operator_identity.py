"""The SSH keys for the operator, Flux (the deploy key), backups, and the machines outside the cluster.

The keys survive a rebuild, as those machines do.
"""

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

KEYS = ("backup", "backup_host", "deploy", "git_host", "operator", "vps_host")


def start(lab: Lab) -> None:
    """Create the key pairs that do not exist."""
    lab.persistent.mkdir(parents=True, exist_ok=True, mode=0o700)
    for name in KEYS:
        if not (lab.persistent / f"{name}.pub").exists():
            (lab.persistent / name).unlink(missing_ok=True)
            lab.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", name, "-f", lab.persistent / name])


UNIT: Unit[Lab] = Unit(
    name="operator_identity",
    layer=Layer.PERSISTENT_AUTH,
    start=start,
    gate=Gate(
        observe=lambda lab: [name for name in KEYS if not (lab.persistent / f"{name}.pub").exists()],
        expected="the ssh keys exist",
        timeouts="file",
    ),
)
