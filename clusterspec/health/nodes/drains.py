"""Find cordoned nodes and PodDisruptionBudgets that block a drain.

Either may be intended, so each is reported only with further evidence.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.findings.rules import CORDONED
from clusterspec.health.fields import Pods, is_alive, labels, selects
from clusterspec.health.nodes import roles
from clusterspec.health.nodes.disruption_budgets import BLOCKS_EVICTION
from clusterspec.health.nodes.optional_nodes import is_away
from clusterspec.health.scheduling import node_fit
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import part

BUDGETS_OVERLAP = Rule(
    "BudgetsOverlap",
    summary="Two PodDisruptionBudgets cover the same pod, so the API server refuses to evict it.",
    remediation="Narrow the selector of one of them.",
    failing="Two PodDisruptionBudgets select the same label.",
    harmless="The second PodDisruptionBudget selects no pod.",
    check="conditions",
    needs=("PodDisruptionBudget", "Pod"),
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of cordoned nodes and of PodDisruptionBudgets."""
    cordoned = [
        ref
        for ref, node in snapshot.of("Node").items()
        if part(node, "spec").get("unschedulable") and not is_away(snapshot, ref)
    ]
    yield from (_cordoned(snapshot, node) for node in cordoned)
    budgets_of = defaultdict[Ref, list[Ref]](list)
    for budget in snapshot.of("PodDisruptionBudget"):
        pods = _covered(snapshot, budget)
        for pod in pods:
            budgets_of[pod].append(budget)
        yield from _blocking(snapshot, budget, pods, cordoned)
    for pod, (first, *others) in budgets_of.items():
        for budget in others:
            message = f"{first} also covers {pod}, and a pod with two PodDisruptionBudgets cannot be evicted"
            yield Finding.of(BUDGETS_OVERLAP, budget, message, related=(first,), latent=True)


def _cordoned(snapshot: Snapshot, node: Ref) -> Finding:
    tied = [
        ref
        for ref, volume in snapshot.of("PersistentVolume").items()
        if part(volume, "status").get("phase") == "Bound"
        and part(volume, "spec", "nodeAffinity")
        and node_fit.homes(snapshot, ref) == [node]
    ]
    message = "it is cordoned, and takes no new pods"
    if tied:
        message += f"; the pod of {tied[0]} can start nowhere else"
    return Finding.of(
        CORDONED,
        node,
        message,
        remediation=roles.advice_on_cordon(snapshot, node),
        check="conditions" if tied else None,
        related=tied,
    )


def _covered(snapshot: Snapshot, budget: Ref) -> list[Ref]:
    selector = part(snapshot.get(budget), "spec").get("selector")
    if selector is None:
        return []
    wanted = part(selector, "matchLabels")
    near = (
        snapshot.derived(Pods).labelled(budget.namespace, wanted)
        if wanted
        else snapshot.of("Pod", budget.namespace)
    )
    return [
        ref
        for ref in near
        if ref.kind == "Pod" and is_alive(snapshot.get(ref)) and selects(selector, labels(snapshot.get(ref)))
    ]


def _blocking(snapshot: Snapshot, budget: Ref, pods: list[Ref], cordoned: list[Ref]) -> Iterator[Finding]:
    status, top = part(snapshot.get(budget), "status"), snapshot.derived(Pods).top
    if not pods or status.get("disruptionsAllowed") != 0 or not status.get("expectedPods"):
        return
    # A drain leaves the pods of DaemonSets where they are.
    held = [
        pod
        for pod in pods
        if node_fit.node_of(snapshot.get(pod)) in cordoned and top(pod).kind != "DaemonSet"
    ]
    message = f"it requires {status.get('desiredHealthy')} of {status['expectedPods']} pods healthy"
    message += ", and allows no eviction"
    if held:
        message += f" of {held[0]} from its cordoned node"
    workloads = tuple(dict.fromkeys(map(top, pods)))
    lacks_pods = status.get("currentHealthy", 0) < status["expectedPods"]
    yield Finding.of(
        BLOCKS_EVICTION,
        budget,
        message,
        Evidence(f"status of {budget}", "disruptionsAllowed: 0"),
        remediation="Get all its pods ready." if lacks_pods else None,
        check="conditions" if held else None,
        related=workloads,
        because=workloads if lacks_pods else (),
        latent=not held,
    )
