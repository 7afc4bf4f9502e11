"""What stops the next rollout or drain: old pods that stay, paused or idle workloads, strict budgets."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.health.idle import zero_is_meant
from clusterspec.health.model import Defect, Ref
from clusterspec.health.optional_nodes import is_away
from clusterspec.health.reading import Pods, is_scratch
from clusterspec.health.risks.evictions import is_lifted_for_a_drain
from clusterspec.health.rules.conditions import PAUSED
from clusterspec.health.rules.lifecycle import BLOCKS_EVICTION
from clusterspec.health.rules.next_pods import ROLLOUT_UNFINISHED
from clusterspec.health.rules.workloads import SCALED_TO_ZERO
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import part, parts
from clusterspec.probes.workloads.rollouts import Rollout, budget_of, rollout_of
from clusterspec.text import counted


def rollouts_of(snapshot: Snapshot) -> dict[Ref, Rollout]:
    """Return the state of each workload, without those of scenarios."""
    return {
        ref: rollout_of(kind, workload)
        for kind in ROLLOUT_UNFINISHED.needs
        for ref, workload in snapshot.of(kind).items()
        if not is_scratch(snapshot, ref)
    }


def unfinished(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the workloads with pods of an earlier version. A node that is away gets its new pod when it is back."""
    for ref, rollout in rollouts_of(snapshot).items():
        pods = snapshot.derived(Pods).of.get(ref, ()) if rollout.old and ref.kind == "DaemonSet" else ()
        homes = {_node_of(snapshot, pod) for pod in pods}
        if rollout.old > sum(is_away(snapshot, node) for node in homes):
            yield Defect.of(
                ROLLOUT_UNFINISHED,
                ref,
                f"it has {counted(rollout.old, 'pod')} of an earlier version",
                remediation=f"Find out why they are not replaced: `{ref.kubectl('describe')}`",
                because=(ref,),
            )


def _node_of(snapshot: Snapshot, ref: Ref) -> str:
    """The pod of a DaemonSet names its node by an affinity until it is scheduled."""
    spec = part(snapshot.get(ref), "spec")
    required = part(spec, "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
    fields = (field for term in parts(required, "nodeSelectorTerms") for field in parts(term, "matchFields"))
    return spec.get("nodeName") or next((name for field in fields for name in field.get("values") or ()), "")


def paused(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the Deployments that ignore new versions, whoever has paused them."""
    for ref, rollout in rollouts_of(snapshot).items():
        if rollout.paused:
            remediation = f"If that is not meant: `{ref.kubectl('rollout resume')}`"
            yield Defect.of(
                PAUSED, ref, "it is paused, so no change of it takes effect", remediation=remediation
            )


def without_replicas(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the Deployments and StatefulSets that are scaled to 0, unless their owner or an autoscaler means that."""
    for ref, rollout in rollouts_of(snapshot).items():
        if rollout.idle and not zero_is_meant(snapshot, ref):
            remediation = "Give it replicas; if none are meant, name it in cluster.idle_workloads."
            yield Defect.of(SCALED_TO_ZERO, ref, "it is scaled to 0", remediation=remediation)


def strict_budgets(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the PodDisruptionBudgets that allow no eviction even while all their pods are healthy."""
    for ref, item in snapshot.of("PodDisruptionBudget").items():
        if (budget := budget_of(item)).blocks and not is_lifted_for_a_drain(snapshot, ref):
            message = (
                f"it wants {budget.needed} of {budget.pods} pods healthy, so their nodes cannot be drained"
            )
            yield Defect.of(BLOCKS_EVICTION, ref, message)
