"""The kubelet of each node."""

from clusterspec.probes.kubernetes import nodes
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Start the kubelets. They register when the API answers at its VIP."""
    for host in lab.nodes:
        lab.write(host.name, "/etc/kubernetes/kubelet.yaml", lab.render("kubelet.yaml", host=host))
        # Without workers, the control plane runs the pods.
        needs_taint = host.role == "controlplane" and lab.topology.with_role("worker")
        taints = "node-role.kubernetes.io/control-plane=:NoSchedule" if needs_taint else ""
        lab.declare(
            host.name,
            "kubelet",
            "kubelet",
            "--config=/etc/kubernetes/kubelet.yaml",
            "--kubeconfig=/etc/kubernetes/kubelet.conf",
            f"--hostname-override={host.name}",
            f"--node-ip={host.address}",
            *([f"--register-with-taints={taints}"] if taints else []),
        )


def unregistered_nodes(lab: Lab) -> tuple[str, ...]:
    """Return the names of the nodes that are not registered."""
    registered = {node.name for node in nodes(lab.api())}
    return tuple(host.name for host in lab.nodes if host.name not in registered)


UNIT: Unit[Lab] = Unit(
    name="kubelet",
    layer=Layer.INFRASTRUCTURE,
    needs=("containerd", "pki", "api_vip"),
    start=start,
    gate=Gate(
        observe=unregistered_nodes,
        expected="every node is registered",
        timeouts="kubelet",
    ),
)
