"""Report node conditions that no other rule covers."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import quote_condition
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.conditions import list_conditions
from clusterspec.core.text import join_with_and

NODE_CONDITION_RAISED = Rule(
    "NodeConditionRaised",
    summary="A node has an unrecognized condition whose status usually indicates a problem.",
    remediation="",
    failing="A problem detector has set `ClockDrift=True`.",
    harmless="A k3s node has `EtcdIsVoter=True`.",
    check="node-conditions",
    level="warning",
    needs=("Node",),
)

NEUTRAL_CONDITIONS = frozenset({"EtcdIsVoter", "SysctlChanged"})
"""Conditions that are True on healthy k3s, RKE2 and GKE nodes."""


def analyze_further(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Report nodes that have an abnormal condition and are not already reported as unhealthy."""
    unhealthy = {finding.object for finding in known if finding.rule is NODE_UNHEALTHY}
    for ref, node in snapshot.of("Node").items():
        abnormal_conditions = list(filter(_is_abnormal, list_conditions(node)))
        if abnormal_conditions and ref not in unhealthy and not is_offline_optional_node(snapshot, ref):
            states = [
                f"{condition.get('type')}={condition.get('status')}" for condition in abnormal_conditions
            ]
            evidence = (quote_condition(ref, condition) for condition in abnormal_conditions)
            yield Finding.of(
                NODE_CONDITION_RAISED,
                ref,
                f"it reports {join_with_and(states)}",
                *evidence,
                latent=True,
                aside=True,
            )


def _is_abnormal(condition: JsonObject) -> bool:
    """Whether a condition is abnormal. Types ending in Ready or Healthy should be True, all others False."""
    name = str(condition.get("type"))
    healthy_status = "True" if name.endswith(("Ready", "Healthy")) else "False"
    return name not in NEUTRAL_CONDITIONS and condition.get("status") != healthy_status
