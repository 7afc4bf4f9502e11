"""The CNI plugin. It is installed with the infrastructure, because Flux itself needs the pod network.

Flannel in host-gateway mode replaces Cilium's native routing: direct routes between nodes, no encapsulation, and
masquerading only for external destinations. The reference CNI plugins connect the pods.
"""

from clusterspec.lab import network
from clusterspec.lab.units.layer_01_infrastructure import pod_networks
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

IDENTITY = "system:cni:flannel"


def start(lab: Lab) -> None:
    """Apply flannel's permissions, and start it on each node."""
    lab.apply(lab.render("cni.yaml", identity=IDENTITY))
    kubeconfig = lab.pki / "cni.conf"
    if not kubeconfig.exists():
        config = lab.pki / f"kubeadm-{lab.controlplanes[0].name}.yaml"
        kubeconfig.write_text(
            lab.run(["kubeadm", "kubeconfig", "user", "--config", config, f"--client-name={IDENTITY}"])
        )
    pods = pod_networks.pod_cidrs_by_node(lab)
    for host in lab.nodes:
        lab.write(host.name, "/etc/kubernetes/cni.conf", kubeconfig.read_text(), mode=0o600)
        lab.write(host.name, "/etc/kube-flannel/net-conf.json", lab.render("cni_network.json"))
        conflist = lab.render("cni.conflist", pods=pods[host.name])
        lab.write(host.name, "/etc/cni/net.d/10-pods.conflist", conflist)
        lab.declare(
            host.name,
            "flannel",
            "flanneld",
            "--kube-subnet-mgr",
            "--kubeconfig-file=/etc/kubernetes/cni.conf",
            f"--iface={lab.inventory.node.interface}",
            "--ip-masq",
            "--iptables-resync=120",  # by default it starts a dozen processes every 5 s
            NODE_NAME=host.name,
        )


def nodes_missing_routes(lab: Lab) -> tuple[str, ...]:
    """Return "node: n of m" for each node that lacks routes to other nodes' pods."""
    expected_routes = len(lab.nodes) - 1
    problems: list[str] = []
    for host in lab.nodes:
        table = network.run_in_namespace(network.netns_name(lab.name, host.name), ["ip", "-4", "route"])
        routes = sum(
            1 for line in table.splitlines() if line.startswith(_pod_route_prefix(lab)) and " via " in line
        )
        if routes < expected_routes:
            problems.append(f"{host.name}: {routes} of {expected_routes}")
    return tuple(problems)


def _pod_route_prefix(lab: Lab) -> str:
    # All pod networks are in one /16, whose first two octets identify their routes.
    return ".".join(str(lab.inventory.cluster.pod_network).split(".")[:2]) + "."


UNIT: Unit[Lab] = Unit(
    name="cni",
    layer=Layer.INFRASTRUCTURE,
    needs=("pod_networks",),
    artifacts=("flannel",),
    start=start,
    gate=Gate(
        observe=nodes_missing_routes,
        expected="every node has routes to the pods on the other nodes",
        timeouts="cni",
    ),
)
