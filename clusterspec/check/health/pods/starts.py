"""Explain scheduled pods that do not start although no container reports an error, and evicted pods."""

import re
from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_desired_replicas,
    is_alive,
    is_ready,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.nodes import pod_network
from clusterspec.check.health.pods.restarts import (
    OOM_AT_START_PATTERN,
    describe_memory_limit,
    identify_replica_group,
)
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_READY
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition, list_conditions
from clusterspec.core.kube.pods import list_host_paths

CONTAINER_CREATING = Rule(
    "ContainerCreating",
    summary="A pod is scheduled, but its containers do not start and no Event explains why.",
    remediation="",
    failing="A pod has been in ContainerCreating for ten minutes.",
    harmless="The pod has been pulling a large image for two minutes.",
    check="workloads",
    grace=300,
    needs=("Pod",),
)
FAILED_MOUNT = Rule(
    "FailedMount",
    summary="The kubelet cannot mount a volume of a pod.",
    remediation="",
    failing="An NFS server has refused the mount for two minutes.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
)
FAILED_ATTACH_VOLUME = Rule(
    "FailedAttachVolume",
    summary="A volume of a pod cannot be attached to its node.",
    remediation="Check the state of the volume's attachment: `kubectl get volumeattachments`",
    failing="For two minutes the volume has been in use on another node.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
)
FAILED_CREATE_POD_SAND_BOX = Rule(
    "FailedCreatePodSandBox",
    summary="A node cannot set up the sandbox or the network of a pod.",
    remediation="",
    failing="For two minutes the CNI plugin has had no address for a pod.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
    own_reasons=("NetworkNotReady",),
)
EVICTED = Rule(
    "Evicted",
    summary="A node evicted or rejected a workload's pods, and the workload is short of pods or lost several "
    "within an hour.",
    remediation="Raise the limit that the pod exceeds, or free resources on the node.",
    failing="Two pods were evicted for using too much ephemeral storage.",
    harmless="One pod was evicted, and its replacement is ready.",
    check="workloads",
    needs=("Pod",),
    own_reasons=(
        "OutOfcpu",
        "OutOfmemory",
        "OutOfpods",
        "UnexpectedAdmissionError",
        "SysctlForbidden",
        "AppArmor",
    ),
)

_RULE_BY_EVENT = {
    reason: rule
    for rule in (FAILED_ATTACH_VOLUME, FAILED_MOUNT, FAILED_CREATE_POD_SAND_BOX)
    for reason in (rule.reason, *rule.own_reasons)
}
# configmap "settings" not found; references non-existent secret key: tls.crt; /media is not a directory
_VOLUME_ABSENT = re.compile(r"not found(?! in the list)|non-existent|hostPath type check failed")
"""Matches permanent mount errors.

"not found in the list of registered CSI drivers" is excluded, because the driver may still be starting.
"""
_MOUNT_REMEDIATIONS = (
    (
        re.compile(r"already mounted or mount point busy|apparently in use by the system"),
        "Check whether another program on the node, such as multipathd, holds the block device.",
    ),
    (
        re.compile(r"/sbin/mount\.\S* helper program"),
        "Check that the node has the mount helper for this file system, such as nfs-common or cifs-utils.",
    ),
)
_ENDED_BY_NODE = re.compile(r"Evicted|OutOf|UnexpectedAdmission")
_FORBIDDEN_BY_NODE = re.compile(r"SysctlForbidden|AppArmor")
_EVICTIONS_SECONDS = 3600


def explain_unready_pod(snapshot: Snapshot, workload: Ref, ref: Ref, grace: float) -> Finding:
    """Return a finding that explains why a pod is not ready.

    `grace` is the time, in seconds, that the pod may take to become ready once its containers are created.
    """
    pod = snapshot.get(ref)
    status, node = get_mapping(pod, "status"), node_of(pod)
    pending = status.get("phase", "Pending") == "Pending"
    # After a reboot, a pod keeps the phase Running while its volumes and network are set up again.
    is_being_set_up = pending or pod_network.lacks_sandbox(pod)
    events = snapshot.events(ref, *_RULE_BY_EVENT) if is_being_set_up else ()
    if events:
        # Prefer the original error to the kubelet's less specific timeout summary.
        event = min(events, key=lambda event: "timed out waiting" in event.get("message", ""))
        return _build_event_finding(snapshot, workload, ref, event)
    gates = [
        get_condition(pod, gate["conditionType"]) or {"type": gate["conditionType"]}
        for gate in get_list(pod, "spec", "readinessGates")
    ]
    unmet_conditions = [
        pod_condition
        for pod_condition in (*gates, get_condition(pod, "Ready"))
        if pod_condition and pod_condition.get("status") != "True"
    ]
    since = status.get("startTime") or get_creation_time(pod)
    if pending:
        rule, message, grace = CONTAINER_CREATING, "does not start", CONTAINER_CREATING.grace
    else:
        rule, message = NOT_READY, "is not ready"
        if unmet_conditions:
            message += (
                f": {to_single_line(unmet_conditions[0].get('message') or unmet_conditions[0]['type'])}"
            )
        since = get_condition(pod, "Ready").get("lastTransitionTime") or since
    references = list_pod_references(snapshot, ref.namespace, pod) if is_being_set_up else ()
    return Finding.of(
        rule,
        workload,
        f"pod {ref.name} {message}",
        *(quote_condition(ref, pod_condition) for pod_condition in unmet_conditions),
        remediation=f"`{ref.kubectl('describe')}`",
        related=(ref,),
        because=(
            *(reference.target for reference in references if reference.need == "start" and reference.volume),
            node,
        ),
        young=_seconds_on_node(snapshot, node, since) < grace,
        since=since,
    )


def _seconds_on_node(snapshot: Snapshot, node: Ref, since: object) -> float:
    """Return the seconds since `since` or the node's last Ready change: pods restart when a node returns."""
    return min(
        snapshot.age(since),
        snapshot.age(get_condition(snapshot.get(node), "Ready").get("lastTransitionTime")),
    )


def _build_event_finding(snapshot: Snapshot, workload: Ref, ref: Ref, event: JsonObject) -> Finding:
    pod = snapshot.get(ref)
    rule = _RULE_BY_EVENT[event["reason"]]
    message = to_single_line(event.get("message"))
    node, started, remediation = node_of(pod), get_mapping(pod, "status").get("startTime"), rule.remediation
    if get_mapping(pod, "status").get("phase") == "Running":
        started = get_condition(pod, "Ready").get("lastTransitionTime") or started
    if rule is FAILED_MOUNT:
        full_message = str(event.get("message"))
        remediation = next(
            (text for pattern, text in _MOUNT_REMEDIATIONS if pattern.search(full_message)), remediation
        )
    is_permanent = rule is FAILED_MOUNT and bool(_VOLUME_ABSENT.search(message))
    if OOM_AT_START_PATTERN.search(message):
        limit = next(filter(None, (describe_memory_limit(pod, spec) for spec in get_containers(pod))), "")
        message = (
            f"the sandbox of pod {ref.name} is OOM-killed: it runs out of memory at {limit or 'its limit'}"
        )
        remediation = f"Raise its memory limit, and check its unit (Mi, not m): `{workload.kubectl('edit')}`"
        is_permanent, possible_causes = True, list[Ref]()
    elif rule is FAILED_CREATE_POD_SAND_BOX:
        has_outage = node in snapshot.derived(pod_network.index_outages)
        possible_causes = [node] if has_outage else pod_network.find_failing_cni_plugins(snapshot, node)
    elif "driver" in message.lower():
        possible_causes = _find_unready_csi_drivers(snapshot, node)
    else:
        volumes = (
            reference for reference in list_pod_references(snapshot, ref.namespace, pod) if reference.volume
        )
        possible_causes = [
            reference.target
            for reference in volumes
            if f'"{reference.volume}"' in message or reference.target.name in message
        ]
    return Finding.of(
        rule,
        workload,
        message,
        quote_event(ref, event),
        reason=event["reason"],
        remediation=remediation or f"`{ref.kubectl('describe')}`",
        related=(ref, node) if node.name else (ref,),
        because=dict.fromkeys(
            (*messages.find_blamed_objects(snapshot, message, ref.namespace), *possible_causes)
        ),
        young=_seconds_on_node(snapshot, node, started) < rule.grace and not is_permanent,
        since=started or get_creation_time(pod),
    )


def _find_unready_csi_drivers(snapshot: Snapshot, node: Ref) -> list[Ref]:
    """Return the DaemonSets that install a CSI driver on a node, and are not ready there."""
    pods = snapshot.derived(PodIndex)
    return [
        ref
        for ref, daemon_set in snapshot.of("DaemonSet").items()
        if any("/plugins" in path for path in list_host_paths(get_mapping(daemon_set, "spec", "template")))
        and not any(is_ready(pod) and node_of(pod) == node for _, pod in pods.alive(ref))
    ]


def check_evictions(snapshot: Snapshot, workload: Ref) -> Iterator[Finding]:
    """Report evicted pods while the workload is short of pods, or when evictions repeat.

    An evicted pod remains until garbage collection, so its presence alone is not a problem.
    """
    pods = snapshot.derived(PodIndex).of.get(workload, [])
    if not any(_is_terminated_by_node(snapshot.get(ref)) for ref in pods):
        return
    if workload.kind == "Pod":
        # The pod may have a controller that was not collected.
        pods = snapshot.derived(_index_replicas)[identify_replica_group(snapshot, workload)]
    # An evicted pod without a workload is reported until a replacement exists, however old the eviction is.
    is_unreplaced = workload.kind == "Pod" and not any(is_alive(snapshot.get(ref)) for ref in pods)
    evicted = [ref for ref in pods if _is_terminated_by_node(snapshot.get(ref))]
    times = {ref: _get_last_change_time(snapshot.get(ref)) for ref in evicted}
    recent = [ref for ref in evicted if is_unreplaced or snapshot.age(times[ref]) < _EVICTIONS_SECONDS]
    if not recent:
        return
    latest = max(recent, key=lambda ref: (times[ref], ref))
    if workload.kind == "Pod" and workload != latest:
        return  # each replica counts as its own workload here, so report the group only once
    ready_count = sum(is_ready(snapshot.get(ref)) for ref in pods)
    if len(recent) > 1:
        headline = f"{len(recent)} of its pods were terminated by their node"
    elif ready_count < get_desired_replicas(workload, snapshot.get(workload)):
        headline = f"pod {latest.name} was terminated by its node"
    else:
        return
    status, node = get_mapping(snapshot.get(latest), "status"), node_of(snapshot.get(latest))
    status_message = to_single_line(status.get("message"))
    advice = "Remove the rejected setting from the pod, unless the node is meant to allow it."
    yield Finding.of(
        EVICTED,
        workload,
        f"{headline}: {status_message}",
        Evidence(f"status of {latest}", status_message),
        reason=status["reason"],
        remediation=advice if _FORBIDDEN_BY_NODE.match(status["reason"]) else None,
        related=(latest, node),
        because=(node,) if "node" in status_message.lower() else (),
        since=times[latest],
    )


def _index_replicas(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    pods_by_group = defaultdict[Ref, list[Ref]](list)
    for ref in snapshot.of("Pod"):
        pods_by_group[identify_replica_group(snapshot, ref)].append(ref)
    return pods_by_group


def _is_terminated_by_node(pod: JsonObject) -> bool:
    status = get_mapping(pod, "status")
    is_long_running = get_mapping(pod, "spec").get("restartPolicy", "Always") == "Always"
    reason = status.get("reason", "")
    by_node = _ENDED_BY_NODE.match(reason) or _FORBIDDEN_BY_NODE.match(reason)
    return status.get("phase") == "Failed" and bool(by_node) and is_long_running


def _get_last_change_time(pod: JsonObject) -> str:
    return max(
        (pod_condition.get("lastTransitionTime") or "" for pod_condition in list_conditions(pod)), default=""
    ) or get_creation_time(pod)
