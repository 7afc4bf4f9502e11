"""The cluster DNS."""

from clusterspec.lab.units import rollout
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Apply CoreDNS; it belongs to the infrastructure, not to GitOps."""
    lab.apply(lab.render("coredns.yaml"))


UNIT: Unit[Lab] = Unit(
    name="coredns",
    layer=Layer.INFRASTRUCTURE,
    needs=("cni", "operator_access", "controller_manager", "scheduler"),
    start=start,
    gate=rollout.completion_gate("kube-system", "deployment/coredns"),
)
