"""kube-proxy on each node."""

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Start kube-proxy on each node, with the user name that RBAC expects."""
    config = lab.pki / f"kubeadm-{lab.controlplanes[0].name}.yaml"
    kubeconfig = lab.pki / "kube-proxy.conf"
    if not kubeconfig.exists():
        kubeconfig.write_text(_generate_kubeconfig(lab, config))
    for host in lab.nodes:
        lab.write(host.name, "/etc/kubernetes/kube-proxy.conf", kubeconfig.read_text(), mode=0o600)
        lab.write(host.name, "/etc/kubernetes/kube-proxy.yaml", lab.render("kube_proxy.yaml", host=host))
        lab.declare(
            host.name,
            "kube-proxy",
            "kube-proxy",
            "--config=/etc/kubernetes/kube-proxy.yaml",
            f"--hostname-override={host.name}",
        )


def _generate_kubeconfig(lab: Lab, config: object) -> str:
    return lab.run(["kubeadm", "kubeconfig", "user", "--config", config, "--client-name=system:kube-proxy"])


def unready_nodes(lab: Lab) -> tuple[str, ...]:
    """Return the nodes whose kube-proxy is not ready."""
    return tuple(
        host.name
        for host in lab.nodes
        if lab.vantage(host.name)
        .run(["curl", "-sf", "--max-time", "2", "http://127.0.0.1:10256/healthz"], timeout=4)
        .returncode
    )


UNIT: Unit[Lab] = Unit(
    name="kube_proxy",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines", "pki", "kubelet"),
    start=start,
    gate=Gate(
        observe=unready_nodes,
        expected="kube-proxy is ready on every node",
        timeouts="kube_proxy",
    ),
)
