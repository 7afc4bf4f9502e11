"""The scheduler: one instance on each control-plane node, of which one is the leader."""

from clusterspec.probes.kubernetes import lease_holder
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

CONFIG = "/etc/kubernetes/scheduler.conf"


def start(lab: Lab) -> None:
    """Start the schedulers; each talks to the API server of its own host."""
    for host in lab.controlplanes:
        lab.declare(
            host.name,
            "kube-scheduler",
            "kube-scheduler",
            f"--kubeconfig={CONFIG}",
            f"--authentication-kubeconfig={CONFIG}",
            f"--authorization-kubeconfig={CONFIG}",
            "--bind-address=127.0.0.1",
            "--leader-elect=true",
        )


UNIT: Unit[Lab] = Unit(
    name="scheduler",
    layer=Layer.INFRASTRUCTURE,
    needs=("apiserver",),
    start=start,
    gate=Gate(
        observe=lambda lab: lease_holder(lab.api(), "kube-system", "kube-scheduler"),
        until=bool,
        expected="a scheduler is the leader",
        timeouts="scheduler",
    ),
)
