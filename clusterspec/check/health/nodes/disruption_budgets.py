"""Find PodDisruptionBudgets that would block a drain now.

Some operators, such as Longhorn and CloudNativePG, keep a PodDisruptionBudget that allows no eviction, and release
("lift") it during a drain. It is reported only right before a drain, and only if the operator could not release it.
"""

from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, get_owner, is_alive, is_ready
from clusterspec.check.health.nodes import lifted_budgets
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.probes.workloads.rollouts import parse_budget

BLOCKS_EVICTION = Rule(
    "BlocksEviction",
    summary="A PodDisruptionBudget allows no eviction. It is reported while one of its pods is on a cordoned node.",
    remediation="Add a replica, so that one pod can be evicted.",
    failing="The only pod of a PodDisruptionBudget with minAvailable 1 is on a cordoned node.",
    harmless="The PodDisruptionBudget allows one disruption.",
    needs=("PodDisruptionBudget", "Pod"),
)


def is_lifted_for_a_drain(snapshot: Snapshot, budget: Ref) -> bool:
    """Whether an operator releases this PodDisruptionBudget during a drain.

    That is impossible for a database with a single instance, which has no replica to switch to.
    """
    owner_ref = get_owner(snapshot, budget)
    is_single_instance = owner_ref and mapping_or_empty(snapshot.get(owner_ref), "spec").get("instances") == 1
    return descriptions.is_transient(snapshot, snapshot.get(budget)) and not is_single_instance


def find_blocking_budgets(snapshot: Snapshot) -> Iterator[Finding]:
    """Report PodDisruptionBudgets that forbid evicting a pod that a drain must evict."""
    for ref, item in snapshot.of("PodDisruptionBudget").items():
        pdb, status = parse_budget(item), mapping_or_empty(item, "status")
        is_exhausted = (
            snapshot.expectations.before_drain and pdb.pods and status.get("disruptionsAllowed") == 0
        )
        if not (pdb.blocks or is_exhausted):
            continue
        if is_lifted_for_a_drain(snapshot, ref):
            yield from _check_operator_budget(snapshot, ref) if snapshot.expectations.before_drain else ()
        elif protected_pods := _find_protected_pods(snapshot, ref):
            workloads = tuple(dict.fromkeys(map(snapshot.derived(PodIndex).top, protected_pods)))
            yield Finding.of(
                BLOCKS_EVICTION,
                ref,
                f"it requires {pdb.needed} of {pdb.pods} pods healthy and has {status.get('currentHealthy', 0)}, "
                f"so a drain could not evict {protected_pods[0]}",
                remediation=None
                if pdb.blocks
                else "Fix the unready pods that the PodDisruptionBudget covers.",
                related=workloads,
                because=() if pdb.blocks else workloads,
            )


def _check_operator_budget(snapshot: Snapshot, pdb: Ref) -> Iterator[Finding]:
    if obstacles := list(lifted_budgets.find_release_obstacles(snapshot, pdb)):
        first, *others = obstacles
        more = f" (and {len(others)} more)" if others else ""
        related = tuple(dict.fromkeys(obstacle.about for obstacle in obstacles))
        message = f"it would block a drain: {first.why}{more}"
        yield Finding.of(BLOCKS_EVICTION, pdb, message, remediation=first.remediation, related=related)


def _find_protected_pods(snapshot: Snapshot, pdb: Ref) -> list[Ref]:
    """Return the pods that the API server refuses to evict. A drain skips static and DaemonSet pods."""
    spec, status = mapping_or_empty(snapshot.get(pdb), "spec"), mapping_or_empty(snapshot.get(pdb), "status")
    has_enough_healthy_pods = status.get("currentHealthy", 0) >= status.get("desiredHealthy", 0) > 0
    can_evict_unready = spec.get("unhealthyPodEvictionPolicy") == "AlwaysAllow" or has_enough_healthy_pods
    return [
        ref
        for ref, pod in snapshot.of("Pod", pdb.namespace).items()
        if spec.get("selector") is not None
        and selector_matches(spec["selector"], labels_of(pod))
        and is_alive(pod)
        and mapping_or_empty(pod, "status").get("phase") != "Pending"
        and (is_ready(pod) or not can_evict_unready)
        and (get_owner(snapshot, ref) or ref).kind not in {"DaemonSet", "Node"}
    ]
