"""Find cordoned nodes and PodDisruptionBudgets that block a drain.

Either may be intended, so each is reported only with further evidence.
"""

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, is_alive
from clusterspec.check.health.nodes import roles
from clusterspec.check.health.nodes.disruption_budgets import BLOCKS_EVICTION
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import CORDONED
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches

BUDGETS_OVERLAP = Rule(
    "BudgetsOverlap",
    summary="Two PodDisruptionBudgets cover the same pod, so the API server refuses to evict it.",
    remediation="Change the selectors so that only one PodDisruptionBudget covers the pod.",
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
        if get_mapping(node, "spec").get("unschedulable") and not is_offline_optional_node(snapshot, ref)
    ]
    yield from (_build_cordon_finding(snapshot, node) for node in cordoned)
    pdbs_by_pod = defaultdict[Ref, list[Ref]](list)
    for pdb in snapshot.of("PodDisruptionBudget"):
        pods = _list_covered_pods(snapshot, pdb)
        for pod in pods:
            pdbs_by_pod[pod].append(pdb)
        yield from _check_pdb(snapshot, pdb, pods, cordoned)
    for pod, (first, *others) in pdbs_by_pod.items():
        for pdb in others:
            message = f"{first} also covers {pod}, and a pod with two PodDisruptionBudgets cannot be evicted"
            yield Finding.of(BUDGETS_OVERLAP, pdb, message, related=(first,), latent=True)


def _build_cordon_finding(snapshot: Snapshot, node: Ref) -> Finding:
    local_volumes = [
        ref
        for ref, volume in snapshot.of("PersistentVolume").items()
        if get_mapping(volume, "status").get("phase") == "Bound"
        and get_mapping(volume, "spec", "nodeAffinity")
        and node_fit.find_volume_nodes(snapshot, ref) == [node]
    ]
    message = "it is cordoned, so no new pods are scheduled on it"
    if local_volumes:
        message += f"; the pod that uses {local_volumes[0]} cannot start on any other node"
    return Finding.of(
        CORDONED,
        node,
        message,
        remediation=roles.advice_on_cordon(snapshot, node),
        check="conditions" if local_volumes else None,
        related=local_volumes,
    )


def _list_covered_pods(snapshot: Snapshot, pdb: Ref) -> list[Ref]:
    selector = get_mapping(snapshot.get(pdb), "spec").get("selector")
    if selector is None:
        return []
    match_labels = get_mapping(selector, "matchLabels")
    candidates = (
        snapshot.derived(PodIndex).labelled(pdb.namespace, match_labels)
        if match_labels
        else snapshot.of("Pod", pdb.namespace)
    )
    return [
        ref
        for ref in candidates
        if ref.kind == "Pod"
        and is_alive(snapshot.get(ref))
        and selector_matches(selector, labels_of(snapshot.get(ref)))
    ]


def _check_pdb(snapshot: Snapshot, pdb: Ref, pods: list[Ref], cordoned: list[Ref]) -> Iterator[Finding]:
    status, find_workload = get_mapping(snapshot.get(pdb), "status"), snapshot.derived(PodIndex).top
    if not pods or status.get("disruptionsAllowed") != 0 or not status.get("expectedPods"):
        return
    # A drain does not evict DaemonSet pods.
    blocked_pods = [
        pod
        for pod in pods
        if node_fit.node_of(snapshot.get(pod)) in cordoned and find_workload(pod).kind != "DaemonSet"
    ]
    message = f"it requires {status.get('desiredHealthy')} of {status['expectedPods']} pods healthy"
    message += ", and allows no eviction"
    if blocked_pods:
        message += f" of {blocked_pods[0]} from its cordoned node"
    workloads = tuple(dict.fromkeys(map(find_workload, pods)))
    lacks_pods = status.get("currentHealthy", 0) < status["expectedPods"]
    yield Finding.of(
        BLOCKS_EVICTION,
        pdb,
        message,
        Evidence(f"status of {pdb}", "disruptionsAllowed: 0"),
        remediation="Fix the unready pods that the PodDisruptionBudget covers." if lacks_pods else None,
        check="conditions" if blocked_pods else None,
        related=workloads,
        because=workloads if lacks_pods else (),
        latent=not blocked_pods,
    )
