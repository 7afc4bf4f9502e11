"""Find unfinished rollouts, paused or scaled-down workloads, and overly strict PodDisruptionBudgets."""

from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, is_scratch
from clusterspec.check.health.nodes.disruption_budgets import BLOCKS_EVICTION, is_lifted_for_a_drain
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.idle import is_zero_intended
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.text import pluralize
from clusterspec.probes.workloads.rollouts import Rollout, parse_budget, parse_rollout

PAUSED = Rule(
    "Paused",
    summary="An object was paused manually and has not been resumed.",
    remediation="Resume the object. If the pause is intended, set spec.paused in its manifest.",
    failing="`kubectl rollout pause` has set `spec.paused` of a Deployment.",
    harmless="Its manifest has `paused: true`.",
    check="conditions",
)
ROLLOUT_UNFINISHED = Rule(
    "RolloutUnfinished",
    summary="A workload still has pods from an earlier revision.",
    remediation="Find out why its new pods do not replace the old ones.",
    failing="Only one of a Deployment's two pods runs the latest revision.",
    harmless="A DaemonSet's only old pod is on an optional node that is offline.",
    check="rollouts",
    needs=("Deployment", "StatefulSet", "DaemonSet"),
)
SCALED_TO_ZERO = Rule(
    "ScaledToZero",
    summary=(
        "A workload is scaled to 0. It is reported only when something needs its pods. "
        "It is not reported if an autoscaler, an on-demand starter or its operator scaled it down."
    ),
    remediation="Scale it up, or list it in cluster.idle_workloads if it is meant to be idle.",
    failing="A database has zero replicas, and its client crashes.",
    harmless="A workload has one replica.",
    idle=True,
)


def rollouts_of(snapshot: Snapshot) -> dict[Ref, Rollout]:
    """Return the rollout state of every workload that was not created by a scenario."""
    return {
        ref: parse_rollout(kind, workload)
        for kind in ROLLOUT_UNFINISHED.needs
        for ref, workload in snapshot.of(kind).items()
        if not is_scratch(snapshot, ref)
    }


def find_unfinished_rollouts(snapshot: Snapshot) -> Iterator[Finding]:
    """Report workloads that still have outdated pods, except DaemonSet pods on offline optional nodes."""
    for ref, rollout in rollouts_of(snapshot).items():
        pods = snapshot.derived(PodIndex).of.get(ref, ()) if rollout.old and ref.kind == "DaemonSet" else ()
        node_names = {_get_target_node(snapshot, pod) for pod in pods}
        if rollout.old > sum(is_offline_optional_node(snapshot, node) for node in node_names):
            yield Finding.of(
                ROLLOUT_UNFINISHED,
                ref,
                f"it has {pluralize(rollout.old, 'pod')} of an earlier version",
                remediation=f"`{ref.kubectl('describe')}`",
                because=(ref,),
            )


def _get_target_node(snapshot: Snapshot, ref: Ref) -> str:
    """Return a DaemonSet pod's node, which appears only in its node affinity until it is scheduled."""
    spec = get_mapping(snapshot.get(ref), "spec")
    required = get_mapping(spec, "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
    fields = (
        field for term in get_list(required, "nodeSelectorTerms") for field in get_list(term, "matchFields")
    )
    return spec.get("nodeName") or next((name for field in fields for name in field.get("values") or ()), "")


def find_paused_deployments(snapshot: Snapshot) -> Iterator[Finding]:
    """Report paused Deployments, regardless of who paused them."""
    for ref, rollout in rollouts_of(snapshot).items():
        if rollout.paused:
            remediation = f"If this is unintended, resume the rollout: `{ref.kubectl('rollout resume')}`"
            yield Finding.of(
                PAUSED, ref, "it is paused, so changes are not rolled out", remediation=remediation
            )


def find_scaled_to_zero(snapshot: Snapshot) -> Iterator[Finding]:
    """Report Deployments and StatefulSets that are unintentionally scaled to 0."""
    for ref, rollout in rollouts_of(snapshot).items():
        if rollout.idle and not is_zero_intended(snapshot, ref):
            remediation = "Scale it up, or add it to cluster.idle_workloads if zero replicas are intended."
            yield Finding.of(SCALED_TO_ZERO, ref, "it is scaled to 0", remediation=remediation)


def find_strict_pdbs(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the PodDisruptionBudgets that allow no eviction even while all their pods are healthy."""
    for ref, item in snapshot.of("PodDisruptionBudget").items():
        if (pdb := parse_budget(item)).blocks and not is_lifted_for_a_drain(snapshot, ref):
            message = f"it requires {pdb.needed} of {pdb.pods} pods healthy, so their nodes cannot be drained"
            yield Finding.of(BLOCKS_EVICTION, ref, message)
