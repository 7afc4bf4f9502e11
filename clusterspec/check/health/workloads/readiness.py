"""Find the workloads of a newly built cluster that are not ready yet.

The health rules explain each case. Their grace periods do not apply, so starting workloads are included.
"""

from collections.abc import Iterator

from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.fields import PodIndex, is_alive, is_ready
from clusterspec.check.health.scenarios import facts
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots.files import snapshot_from_objects
from clusterspec.check.health.snapshots.live import drop_termination_messages
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import rollouts
from clusterspec.core.kube.conditions import get_condition
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads.availability import Availability, classify_reason, count_pods

_CRASH_LOOP_RESTARTS, _RECENT_RESTART_SECONDS = 3, 30
"""A container with this many restarts, the last one this recent, is crash-looping even if it is Ready."""


def check_availability(api: Api) -> Availability:
    """Check all Deployments, StatefulSets, DaemonSets and pods, except those that test scenarios created.

    Sends four list requests, plus one for Events if a pod is missing or not ready. Without permission to list
    Events, the reasons come from the objects alone.

    Raises:
        CannotObserve: a list of workloads or pods failed.

    """
    raw_snapshot = snapshots.take_snapshot(api, *rollouts.ROLLOUT_KINDS, "Pod")
    items = [item for ref, item in raw_snapshot.objects.items() if ref.kind != "Pod" or is_alive(item)]
    waiting = set(_find_unready_workloads(Snapshot(items, raw_snapshot.taken, raw_snapshot.complete)))
    if not waiting:
        return Availability(len(items))
    drop_termination_messages(items)
    snapshot = snapshot_from_objects(
        [*items, *_list_warning_events(api)], taken=raw_snapshot.taken, complete=raw_snapshot.complete
    )
    findings_by_object = snapshot.derived(collect_findings)
    reasons = {
        ref: [finding for finding in findings_by_object.get(ref, ()) if finding.check == "workloads"]
        for ref in waiting
    }
    unavailable = {
        ref: workload_findings
        for ref, workload_findings in reasons.items()
        if _lacks_ready_pods(snapshot, ref) or any(map(_is_persistent, workload_findings))
    }
    return Availability(len(items), facts.list_unhealthy_workloads(snapshot, unavailable))


def _find_unready_workloads(snapshot: Snapshot) -> Iterator[Ref]:
    """Yield the workloads with a missing or unready pod. A standalone pod counts as a workload."""
    for ref, workload in snapshot.derived(PodIndex).workload.items():
        pod = snapshot.get(ref)
        if not is_ready(pod) or _has_just_crashed(snapshot, pod):
            yield workload
    yield from (
        ref
        for kind in rollouts.ROLLOUT_KINDS
        for ref in snapshot.of(kind)
        if _lacks_ready_pods(snapshot, ref)
    )


def _has_just_crashed(snapshot: Snapshot, pod: JsonObject) -> bool:
    return any(
        status.get("restartCount", 0) >= _CRASH_LOOP_RESTARTS
        and snapshot.age(get_mapping(status, "lastState", "terminated").get("finishedAt"))
        < _RECENT_RESTART_SECONDS
        for status in get_list(pod, "status", "containerStatuses")
    )


def _lacks_ready_pods(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a workload has too few ready pods, or a long-running standalone pod is not Ready.

    Such an object counts as unavailable even if no rule reports it.
    """
    item = snapshot.get(ref)
    if ref.kind != "Pod":
        counted = count_pods((ref.kind, ref.namespace, ref.name), item)
        return counted.ready < counted.desired
    is_long_running = get_mapping(item, "spec").get("restartPolicy", "Always") == "Always"
    is_running = get_mapping(item, "status").get("phase") == "Running"
    return is_long_running and is_running and get_condition(item, "Ready").get("status") == "False"


def _is_persistent(finding: Finding) -> bool:
    """Whether a finding indicates more than a pod that is still starting."""
    return classify_reason(finding.reason) != "other" or not (finding.young or finding.warning)


def _list_warning_events(api: Api) -> list[JsonObject]:
    try:
        events = api.list("the warnings", "/api/v1/events", fieldSelector="type=Warning")
    except CannotObserve:
        return []
    return [{**event, "kind": "Event", "apiVersion": "v1"} for event in events]
