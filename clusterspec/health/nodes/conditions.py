"""Conditions of nodes that no other rule knows."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.health.fields import of_condition
from clusterspec.health.nodes.optional_nodes import is_away
from clusterspec.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube.conditions import conditions
from clusterspec.text import listed

NODE_CONDITION_RAISED = Rule(
    "NodeConditionRaised",
    summary="A node has a condition of an unknown meaning in the state that usually tells of a problem.",
    remediation="",
    failing="A problem detector has set `ClockDrift=True`.",
    harmless="A node of k3s has `EtcdIsVoter=True`.",
    check="node-conditions",
    level="warning",
    needs=("Node",),
)

NEUTRAL = frozenset({"EtcdIsVoter", "SysctlChanged"})
"""Conditions that are true of a healthy node: of k3s and RKE2, and of GKE."""


def analyze_further(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the nodes that have no other finding, and a condition that is not as healthy nodes have theirs."""
    unhealthy = {finding.object for finding in known if finding.rule is NODE_UNHEALTHY}
    for ref, node in snapshot.of("Node").items():
        raised = list(filter(_is_raised, conditions(node)))
        if raised and ref not in unhealthy and not is_away(snapshot, ref):
            states = [f"{condition.get('type')}={condition.get('status')}" for condition in raised]
            evidence = (of_condition(ref, condition) for condition in raised)
            yield Finding.of(
                NODE_CONDITION_RAISED, ref, f"it reports {listed(states)}", *evidence, latent=True, aside=True
            )


def _is_raised(condition: JsonObject) -> bool:
    """Problem detectors name a condition after the problem, unless its name says that all is well."""
    name = str(condition.get("type"))
    usual = "True" if name.endswith(("Ready", "Healthy")) else "False"
    return name not in NEUTRAL and condition.get("status") != usual
