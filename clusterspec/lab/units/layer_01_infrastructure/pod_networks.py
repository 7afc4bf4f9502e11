"""The pod network (podCIDR) that the controller manager assigns to each node."""

from clusterspec.probes.kubernetes import nodes
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def pod_cidrs_by_node(lab: Lab) -> dict[str, str]:
    """Return the pod network of each node that has one, by the node's name."""
    return {node.name: node.pod_cidr for node in nodes(lab.api()) if node.pod_cidr}


UNIT: Unit[Lab] = Unit(
    name="pod_networks",
    layer=Layer.INFRASTRUCTURE,
    needs=("kubelet", "controller_manager", "operator_access"),
    gate=Gate(
        observe=lambda lab: sorted({host.name for host in lab.nodes} - pod_cidrs_by_node(lab).keys()),
        expected="every node has a pod network",
        timeouts="kubelet",
    ),
)
