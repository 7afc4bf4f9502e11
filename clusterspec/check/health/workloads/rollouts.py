"""Find rollouts that are blocked by pods on nodes that are not Ready."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.fields import PodIndex, get_pod_template, is_alive, is_ready
from clusterspec.check.health.nodes import absent_pods
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.core.text import join_with_and, pluralize

ROLLOUT_BLOCKED = Rule(
    "RolloutBlocked",
    summary="A rollout is blocked because it waits for pods on nodes that are not Ready.",
    remediation="Bring the nodes back online, or let the rollout continue without them.",
    failing="A laptop is offline, and uses up the maxUnavailable of a DaemonSet that has been changed.",
    harmless="The laptop is offline, and all other nodes have the current template.",
    check="workloads",
    grace=300,
    needs=("Pod", "Node"),
)


def check_blocked_rollout(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Report a workload whose ready pods keep an old template until a node returns.

    A DaemonSet is blocked if unready nodes use up its maxUnavailable or maxSurge, a StatefulSet by any pod that waits
    for such a node, and a Deployment only after its progress deadline.
    The node is not listed as the cause: accepting that a node is offline must not hide the blocked rollout.
    """
    item, unready_nodes = snapshot.get(ref), snapshot.derived(_find_unready_nodes)
    rollout = RolloutStatus(ref.kind, item)
    if not unready_nodes or rollout.waits_for_deletion or item["metadata"].get("generation") == 1:
        return
    pods = {pod: snapshot.get(pod) for pod in snapshot.derived(PodIndex).of.get(ref, ())}
    serving = [pod for pod in pods.values() if is_ready(pod) and node_fit.node_of(pod) not in unready_nodes]
    remediation = "Bring the node back online, or allow the pods to run on another node."
    if ref.kind == "DaemonSet":
        field, limit, nodes = _daemon_set_limit(snapshot, ref, [*pods.values()])
        outdated = _count_outdated_daemon_pods(rollout, serving) if len(nodes) >= limit else 0
        explanation = f"use up its {field} of {limit}"
        remediation = f"Raise {field} above the number of nodes that may be offline: `{ref.kubectl('edit')}`"
    elif ref.kind == "StatefulSet" and not rollout.partition:
        nodes, outdated = _awaited_nodes(snapshot, pods), sum(map(rollout.is_outdated, serving))
        explanation = "must be ready before the next pod is replaced"
    elif rollout.is_overdue:
        # Consider only "excused" pods, which may be down with an optional node. Other failing pods have their own
        # findings.
        waiting = {name: pod for name, pod in pods.items() if absent_pods.is_excused(snapshot, name)}
        nodes, explanation = _awaited_nodes(snapshot, waiting), "cannot start"
        # The waiting pods are assumed to be updated ones. Serving pods beyond the other updated pods are outdated.
        outdated = max(0, len(serving) - max(0, rollout.updated - len(waiting)))
    else:
        return
    if not nodes or not outdated:
        return
    since = max(unready_nodes[node] for node in nodes)
    yield Finding.of(
        ROLLOUT_BLOCKED,
        ref,
        f"its rollout is blocked, with {pluralize(outdated, 'pod')} still outdated: "
        f"the pods for {join_with_and([node.name for node in nodes])} (not Ready) {explanation}",
        *(
            Evidence(
                f"condition Ready of {node}", f"not True since {unready_nodes[node] or 'an unknown time'}"
            )
            for node in nodes
        ),
        remediation=remediation,
        related=nodes,
        young=snapshot.age(since) < ROLLOUT_BLOCKED.grace,
        since=since,
    )


def _find_unready_nodes(snapshot: Snapshot) -> dict[Ref, str]:
    """Map each node that is not Ready to the time of that transition."""
    states = {ref: get_condition(node, "Ready") for ref, node in snapshot.of("Node").items()}
    return {
        ref: ready.get("lastTransitionTime") or ""
        for ref, ready in states.items()
        if ready.get("status") in {"False", "Unknown"}
    }


def _daemon_set_limit(snapshot: Snapshot, ref: Ref, pods: Sequence[JsonObject]) -> tuple[str, int, list[Ref]]:
    """Return the limiting strategy field, its value as a node count, and the unready nodes that use it up."""
    item, unready_nodes = snapshot.get(ref), snapshot.derived(_find_unready_nodes)
    rollout, spec = RolloutStatus(ref.kind, item), get_mapping(get_pod_template(item), "spec")
    if surge := rollout.max_surge:
        # A node is surging while it has an old and a new pod.
        alive = Counter(node_fit.node_of(pod) for pod in pods if is_alive(pod))
        return "maxSurge", surge, [node for node in unready_nodes if alive[node] > 1]
    # A node without an available pod counts as unavailable, even while its old pod is still Terminating.
    target_nodes = {node_fit.node_of(pod) for pod in pods}
    target_nodes.update(
        node
        for node in node_fit.find_selected_nodes(snapshot, spec)
        if node_fit.tolerates_all(snapshot.get(node), spec)
    )
    return "maxUnavailable", rollout.max_unavailable, [node for node in unready_nodes if node in target_nodes]


def _count_outdated_daemon_pods(rollout: RolloutStatus, serving: Sequence[JsonObject]) -> int:
    if not rollout.old:
        return 0
    if rollout.revision and all(map(rollout.revision_of, serving)):
        return sum(map(rollout.is_outdated, serving))
    return max(0, len(serving) - rollout.updated)


def _awaited_nodes(snapshot: Snapshot, pods: Mapping[Ref, JsonObject]) -> list[Ref]:
    """Return the unready nodes that host these pods, or that are an unscheduled pod's only candidates."""
    unready_nodes, nodes = snapshot.derived(_find_unready_nodes), set[Ref]()
    for ref, pod in pods.items():
        node = node_fit.node_of(pod)
        candidates = (
            [node]
            if node.name
            else node_fit.find_eligible_nodes(snapshot, ref.namespace, get_mapping(pod, "spec"))
        )
        if all(candidate in unready_nodes for candidate in candidates):
            nodes.update(candidates)
    return sorted(nodes)
