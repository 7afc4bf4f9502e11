"""Install the CRDs and ClusterRole of prometheus-operator, and supply the lab's alert rules for a PrometheusRule."""

import json
lazy from collections.abc import Callable, Mapping

import yaml

from clusterspec.core import paths
from clusterspec.lab.units import rollout
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_KINDS = ("podmonitors", "probes", "prometheuses", "prometheusrules", "servicemonitors")
"""The CRDs to install. Others would waste API server memory, and the operator skips controllers without a CRD."""


def start(lab: Lab) -> None:
    """Apply the CRDs and the ClusterRole from the operator's Go module."""
    folder = lab.artifacts.manifests / "prometheus-operator"
    names = (
        *(f"monitoring.coreos.com_{kind}.yaml" for kind in _KINDS),
        "prometheus-operator-cluster-role.yaml",
    )
    lab.apply("\n---\n".join((folder / name).read_text() for name in names))


def are_crds_served(lab: Lab) -> bool:
    """Return True once the API serves the CRDs. Raises CannotObserve until then."""
    return all(lab.api().get(kind, f"/apis/monitoring.coreos.com/v1/{kind}") for kind in _KINDS)


def variables(_lab: Lab) -> dict[str, str]:
    """Return the default lab's alert rule groups as the Flux substitution variable `alert_rules`."""
    files = yaml.safe_load((paths.PLATFORM / "k8s/monitoring-stack/rules.yaml").read_text())["data"]
    return {
        "alert_rules": json.dumps(
            [group for text in files.values() for group in yaml.safe_load(text)["groups"]]
        )
    }


UNIT: Unit[Lab] = Unit(
    name="monitoring_definitions",
    layer=Layer.INFRASTRUCTURE,
    needs=("operator_access",),
    start=start,
    gate=Gate(
        observe=are_crds_served,
        until=bool,
        expected="the API serves the prometheus-operator CRDs",
        timeouts="apiserver",
    ),
)
# Additional readiness checks, by the name of the Flux Kustomization.
MORE: Mapping[str, Callable[[Lab], tuple[str, ...]]] = {
    "monitoring-stack": lambda lab: rollout.readiness_problems(
        lab, "monitoring", "statefulset/prometheus-platform"
    )
}
