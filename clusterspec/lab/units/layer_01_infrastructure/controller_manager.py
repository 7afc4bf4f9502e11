"""The controller manager: one instance on each control-plane node, of which one is the leader."""

from clusterspec.probes.kubernetes import lease_holder
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

PKI = "/etc/kubernetes/pki"
CONFIG = "/etc/kubernetes/controller-manager.conf"


def start(lab: Lab) -> None:
    """Start the controller managers; each talks to the API server of its own host."""
    for host in lab.controlplanes:
        lab.declare(
            host.name,
            "kube-controller-manager",
            "kube-controller-manager",
            f"--kubeconfig={CONFIG}",
            f"--authentication-kubeconfig={CONFIG}",
            f"--authorization-kubeconfig={CONFIG}",
            "--bind-address=127.0.0.1",
            "--leader-elect=true",
            "--use-service-account-credentials=true",
            f"--client-ca-file={PKI}/ca.crt",
            f"--requestheader-client-ca-file={PKI}/front-proxy-ca.crt",
            f"--root-ca-file={PKI}/ca.crt",
            f"--service-account-private-key-file={PKI}/sa.key",
            f"--cluster-signing-cert-file={PKI}/ca.crt",
            f"--cluster-signing-key-file={PKI}/ca.key",
            "--allocate-node-cidrs=true",
            f"--cluster-cidr={lab.inventory.cluster.pod_network}",
            f"--service-cluster-ip-range={lab.inventory.cluster.service_network}",
            f"--cluster-name={lab.inventory.cluster.name}",
            # A scenario must see within its timeouts that a node is dead; the default is 50 s.
            "--node-monitor-period=2s",
            "--node-monitor-grace-period=20s",
        )


UNIT: Unit[Lab] = Unit(
    name="controller_manager",
    layer=Layer.INFRASTRUCTURE,
    needs=("apiserver",),
    start=start,
    gate=Gate(
        observe=lambda lab: lease_holder(lab.api(), "kube-system", "kube-controller-manager"),
        until=bool,
        expected="a controller manager is the leader",
        timeouts="controller_manager",
    ),
)
