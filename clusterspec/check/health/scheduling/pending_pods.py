"""Explain why a pod has not been scheduled."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import PodIndex, get_creation_time, quote_condition, to_single_line
from clusterspec.check.health.scheduling import node_fit, node_resources, obstacles
from clusterspec.check.health.scheduling.node_fit import find_volume_nodes
from clusterspec.check.health.scheduling.obstacles import VOLUME_NODE_CONFLICT
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.text import join_with_and

UNSCHEDULABLE = Rule(
    "Unschedulable",
    summary="The scheduler finds no node for a pod.",
    remediation="",
    failing="Every schedulable node lacks the memory that a pod requests.",
    harmless="A pod has waited for its new volume for ten seconds.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    repeats=True,
)
NOT_SCHEDULED = Rule(
    "NotScheduled",
    summary="A pod is not scheduled, and its scheduler has not reported a reason.",
    remediation="Start the scheduler named in the pod's schedulerName, or correct that field.",
    failing="A pod names a scheduler that does not run.",
    harmless="The pod is five seconds old.",
    check="workloads",
    grace=45,
    needs=("Pod",),
)
SCHEDULING_GATED = Rule(
    "SchedulingGated",
    summary="A scheduling gate has held back a pod of a workload for an hour.",
    remediation="Check the controller that should remove the scheduling gate.",
    failing="The pod of a Deployment has been gated for a day.",
    harmless="The pod of a Job waits in a queue.",
    check="workloads",
    level="warning",
    grace=3600,
    needs=("Pod",),
)
SCHEDULER_DOWN = Rule(
    "SchedulerDown",
    summary="The default scheduler is not processing new pods.",
    remediation="Check that kube-scheduler is running and has a leader: `kubectl get lease kube-scheduler -n "
    "kube-system -o yaml`",
    failing="The pods of two Deployments have had no condition PodScheduled for ten minutes.",
    harmless="The only unscheduled pod is five seconds old.",
    check="workloads",
    grace=45,
    needs=("Pod",),
)

SCHEDULER_LEASE = Ref("Lease", "kube-system", "kube-scheduler")
"""Represents the default scheduler, which may run as several pods or outside the cluster."""
_DEFAULT_SCHEDULER = "default-scheduler"
_QUEUE_SECONDS = 7 * 86400
"""How long a batch queue may keep a pod behind a scheduling gate."""


def explain_unscheduled_pod(
    snapshot: Snapshot, workload: Ref, ref: Ref, pod: JsonObject
) -> Iterator[Finding]:
    """Yield why a pod has no node."""
    scheduled_condition = get_condition(pod, "PodScheduled")
    if not scheduled_condition:
        yield from _report_unprocessed_pod(snapshot, workload, ref, pod)
    elif scheduled_condition.get("reason") == "SchedulingGated":
        since = scheduled_condition.get("lastTransitionTime") or get_creation_time(pod)
        may_be_queued = get_mapping(pod, "spec").get("restartPolicy", "Always") != "Always"
        gates = join_with_and([gate["name"] for gate in get_list(pod, "spec", "schedulingGates")])
        yield Finding.of(
            SCHEDULING_GATED,
            workload,
            f"pod {ref.name} is held back by the scheduling gate {gates}".strip(),
            quote_condition(ref, scheduled_condition),
            related=(ref,),
            young=snapshot.age(since) < (_QUEUE_SECONDS if may_be_queued else SCHEDULING_GATED.grace),
            since=since,
        )
    else:
        yield _report_unschedulable_pod(snapshot, workload, ref, scheduled_condition)


def _report_unprocessed_pod(
    snapshot: Snapshot, workload: Ref, ref: Ref, pod: JsonObject
) -> Iterator[Finding]:
    """Report a pod without a PodScheduled condition, and the default scheduler if it has processed no later pod."""
    spec, since = get_mapping(pod, "spec"), get_creation_time(pod)
    within_grace = snapshot.age(since) < NOT_SCHEDULED.grace
    scheduler = spec.get("schedulerName") or _DEFAULT_SCHEDULER
    message = f"the scheduler {scheduler} has not processed pod {ref.name}"
    # The scheduler writes nothing while it waits for a volume on the node that it has chosen.
    possible_causes = [
        pvc for pvc in node_fit.list_pvcs(ref.namespace, spec) if _is_awaiting_provisioning(snapshot.get(pvc))
    ]
    remediation = None
    if possible_causes:
        message = f"pod {ref.name} waits for {possible_causes[0]}"
        remediation = obstacles.UNBOUND_PVC.remediation
    elif scheduler != _DEFAULT_SCHEDULER:
        possible_causes = [other for other in snapshot.of("Deployment") if other.name == scheduler]
    elif within_grace or _has_scheduled_since(snapshot, since):
        remediation = f"`{ref.kubectl('describe')}`"
    else:
        possible_causes = [SCHEDULER_LEASE]
        yield Finding.of(
            SCHEDULER_DOWN,
            SCHEDULER_LEASE,
            f"the scheduler has processed no new pod since {since or 'an unknown time'}",
            related=(workload,),
            because=snapshot.derived(PodIndex).labelled("kube-system", {"component": "kube-scheduler"}),
            needed_by=(workload,),
            since=since,
        )
    yield Finding.of(
        NOT_SCHEDULED,
        workload,
        message,
        remediation=remediation,
        related=(ref,),
        because=possible_causes,
        young=within_grace,
        since=since,
    )


def _is_awaiting_provisioning(pvc: JsonObject) -> bool:
    has_selected_node = "volume.kubernetes.io/selected-node" in get_mapping(pvc, "metadata", "annotations")
    return has_selected_node and get_mapping(pvc, "status").get("phase") == "Pending"


def _has_scheduled_since(snapshot: Snapshot, since: str) -> bool:
    return snapshot.derived(_seconds_since_last_decision) + NOT_SCHEDULED.grace < snapshot.age(since)


def _seconds_since_last_decision(snapshot: Snapshot) -> float:
    """Return the age of the newest pod that the default scheduler has processed.

    Static pods are excluded, because the kubelet sets PodScheduled on them.
    """
    creation_times = (
        get_creation_time(pod)
        for pod in snapshot.of("Pod").values()
        if get_condition(pod, "PodScheduled").get("reason") != "SchedulingGated"
        and get_condition(pod, "PodScheduled")
        and get_mapping(pod, "spec").get("schedulerName", _DEFAULT_SCHEDULER) == _DEFAULT_SCHEDULER
        and any(owner["kind"] != "Node" for owner in get_list(pod, "metadata", "ownerReferences"))
    )
    return snapshot.age(max(creation_times, default=""))


def _report_unschedulable_pod(
    snapshot: Snapshot, workload: Ref, ref: Ref, scheduled_condition: JsonObject
) -> Finding:
    spec, since = get_mapping(snapshot.get(ref), "spec"), scheduled_condition.get("lastTransitionTime") or ""
    eligible = node_fit.find_eligible_nodes(snapshot, ref.namespace, spec)
    verdict = obstacles.explain_unschedulable(
        snapshot, ref.namespace, spec, to_single_line(scheduled_condition.get("message")), since
    )
    obstacle, blocking_nodes = verdict.obstacle, verdict.closed
    pvcs = node_fit.list_pvcs(ref.namespace, spec)
    local_pvcs = [pvc for pvc in pvcs if _get_node_affinity(snapshot, pvc)]
    is_volume_elsewhere = bool(node_fit.find_selected_nodes(snapshot, spec)) and not eligible
    conflict = is_volume_elsewhere or (obstacle is obstacles.VOLUME_AFFINITY and not blocking_nodes)

    facts = [*(verdict.facts or ["the scheduler gives no reason"])]
    facts += (_describe_volume_location(snapshot, pvc) for pvc in local_pvcs)
    if obstacle is obstacles.INSUFFICIENT_RESOURCES:
        facts += _describe_requests(spec, verdict.facts)
    shortage = node_resources.explain_missing_device(snapshot, ref, str(scheduled_condition.get("message")))
    if obstacle.pattern == node_resources.PORT_IN_USE:
        shortage = shortage or node_resources.explain_taken_port(snapshot, workload, ref, eligible)
    causes = [*blocking_nodes]
    if shortage:
        facts.append(shortage.fact)
        causes += shortage.providers
    if conflict:
        remediation = obstacles.VOLUME_AFFINITY.remediation
    elif blocking_nodes:
        remediation = f"`{blocking_nodes[0].kubectl('describe')}`"
    else:
        remediation = (shortage or obstacle).remediation or f"`{ref.kubectl('describe')}`"

    may_be_transient = _may_resolve_itself(snapshot, workload, spec, obstacle, eligible)
    return Finding.of(
        VOLUME_NODE_CONFLICT if conflict else UNSCHEDULABLE,
        workload,
        f"no node can run pod {ref.name}: {'; '.join(facts)}",
        quote_condition(ref, scheduled_condition),
        remediation=remediation,
        related=(ref, *local_pvcs, *(node_fit.get_bound_pv(snapshot, pvc) for pvc in local_pvcs)),
        because=pvcs if obstacle is obstacles.UNBOUND_PVC else causes,
        young=may_be_transient and snapshot.age(since) < UNSCHEDULABLE.grace,
        since=since,
    )


def _may_resolve_itself(
    snapshot: Snapshot, workload: Ref, spec: JsonObject, obstacle: obstacles.Obstacle, nodes: Sequence[Ref]
) -> bool:
    siblings = (snapshot.get(pod)["metadata"] for pod in snapshot.derived(PodIndex).of[workload])
    if obstacle is obstacles.UNBOUND_PVC or any("deletionTimestamp" in metadata for metadata in siblings):
        return True
    # Job pods may wait for capacity to become free, unless no node is large enough for them.
    is_task = spec.get("restartPolicy", "Always") != "Always"
    lacks_capacity = obstacle is obstacles.INSUFFICIENT_RESOURCES
    return (
        is_task and lacks_capacity and any(node_fit.can_host_pod(snapshot.get(node), spec) for node in nodes)
    )


def _describe_requests(spec: JsonObject, facts: Sequence[str]) -> Iterator[str]:
    words = " ".join(facts).replace(",", " ").split()
    for container in get_list(spec, "containers"):
        for resource, amount in get_mapping(container, "resources", "requests").items():
            if resource in words:
                yield f"container {container['name']} requests {resource} {amount}"


def _get_node_affinity(snapshot: Snapshot, pvc: Ref) -> JsonObject:
    return get_mapping(snapshot.get(node_fit.get_bound_pv(snapshot, pvc)), "spec", "nodeAffinity", "required")


def _describe_volume_location(snapshot: Snapshot, pvc: Ref) -> str:
    volume = node_fit.get_bound_pv(snapshot, pvc)
    if nodes := find_volume_nodes(snapshot, volume):
        return f"{volume} of {pvc} is on {join_with_and([node.name for node in nodes])}"
    names = [
        name
        for term in get_list(_get_node_affinity(snapshot, pvc), "nodeSelectorTerms")
        for expression in get_list(term, "matchExpressions")
        for name in expression.get("values") or ()
    ]
    return (
        f"{volume} of {pvc} is on "
        f"{join_with_and(names)}{', and there is no such node' if snapshot.knows('Node') else ''}"
    )
