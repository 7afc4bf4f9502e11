"""Install gVisor's runtime, runsc, on the lab's nodes.

`manifests/containerd_runtimes.toml` registers the runtime with containerd. The containerd shim is already installed
with the lab's other programs.
"""

from clusterspec.lab.variants.backlog import programs
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

RUNSC = "/opt/gvisor/runsc"
SETTINGS = f"""\
binary_name = "{RUNSC}"

# Sockets of the node's kernel, in the pod's network namespace. With a recent kernel, Debian's runsc takes every network
# namespace for the node's own, and does not start its own network stack.
[runsc_config]
network = "host"
"""


def start(lab: Lab) -> None:
    """Link the program, and write the shim's settings."""
    program = programs.path_on_machine(lab, programs.artifact_folder(lab, "runsc") / "usr/bin/runsc")
    for host in lab.nodes:
        lab.write(host.name, "/etc/containerd/runsc.toml", SETTINGS)
        link = lab.root(host.name) / RUNSC.lstrip("/")
        link.parent.mkdir(exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(program)


UNIT: Unit[Lab] = Unit(name="runsc", layer=Layer.INFRASTRUCTURE, needs=("machines",), on="nodes", start=start)
