"""Install runsc and its shim on the nodes, where `manifests/containerd_runtimes.toml` expects them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.variants.backlog import programs

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.lab import Lab

FOLDER = "opt/gvisor"
SHIM = "containerd-shim-runsc-v1"
SETTINGS = f"""\
binary_name = "/{FOLDER}/runsc"

# Sockets of the node's kernel, in the pod's network namespace. With a recent kernel, Debian's runsc takes every network
# namespace for the node's own, and does not start its own network stack.
[runsc_config]
network = "host"
"""


def start(lab: Lab) -> None:
    """Link the programs, and write the shim's settings."""
    built = {"runsc": programs.tree(lab, "runsc") / "usr/bin/runsc", SHIM: lab.artifacts.bin / SHIM}
    for host in lab.nodes:
        lab.write(host.name, "/etc/containerd/runsc.toml", SETTINGS)
        (lab.root(host.name) / FOLDER).mkdir(exist_ok=True)
        for name, program in built.items():
            link = lab.root(host.name) / FOLDER / name
            link.unlink(missing_ok=True)
            link.symlink_to(programs.on_machine(lab, program))


UNIT: Unit[Lab] = Unit(name="runsc", layer=Layer.INFRASTRUCTURE, needs=("machines",), on="nodes", start=start)
