"""The nodes' roles and topology labels; ready when all nodes are Ready."""

from clusterspec.probes.kubernetes import nodes
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Label the nodes; a kubelet is not allowed to set its own role."""
    for role in ("controlplane", "worker"):
        names = [host.name for host in lab.topology.with_role(role)]
        label = "control-plane" if role == "controlplane" else "worker"
        labels = [
            f"node-role.kubernetes.io/{label}=",
            f"topology.kubernetes.io/region={lab.inventory.cluster.name}",
            "topology.kubernetes.io/zone=lab",
        ]
        if names:
            lab.kubectl("label", "nodes", *names, *labels, "--overwrite")


def unready_nodes(lab: Lab) -> tuple[str, ...]:
    """Return the reason for each node whose condition Ready is not True."""
    nodes_by_name = {node.name: node for node in nodes(lab.api())}
    missing = [f"{host.name} is not registered" for host in lab.nodes if host.name not in nodes_by_name]
    return (*missing, *(str(node) for node in nodes_by_name.values() if not node.ready))


UNIT: Unit[Lab] = Unit(
    name="nodes",
    layer=Layer.INFRASTRUCTURE,
    needs=("kubelet", "kube_proxy", "cni"),
    start=start,
    gate=Gate(
        observe=unready_nodes,
        expected="every node is Ready",
        timeouts="node_ready",
    ),
)
