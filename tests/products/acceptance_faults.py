"""A plugin that moves the missing sysctl to a node without PowerDNS, which needs it when another fault restarts it."""

from dataclasses import replace

from clusterspec.lab.faults.catalogue import nodes

NODE = "third control-plane node"
_FAULT = nodes.UNSAFE_SYSCTL_NOT_ALLOWED
MOVED = replace(
    _FAULT,
    kind=replace(_FAULT.kind, on=NODE),
    says=_FAULT.says.replace("second worker", NODE),
    object=f"Node {{name of {NODE}}}",
)


def pytest_configure():
    nodes.UNSAFE_SYSCTL_NOT_ALLOWED = MOVED
