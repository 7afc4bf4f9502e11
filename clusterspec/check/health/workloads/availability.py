"""Find workloads with missing or failing pods. A pod's finding is reported on its workload."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.admission.refusals import check_pod_admission
from clusterspec.check.health.fields import (
    WORKLOAD_KINDS,
    PodIndex,
    get_desired_replicas,
    is_alive,
    is_ready,
    quote_condition,
    to_single_line,
)
from clusterspec.check.health.nodes import absent_pods, memory_pressure, pod_network
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.pods import starts
from clusterspec.check.health.pods.containers import Container
from clusterspec.check.health.pods.image_pulls import IMAGE_PULL_BACK_OFF
from clusterspec.check.health.pods.probes import READINESS_PROBE_FAILED
from clusterspec.check.health.pods.starts import (
    EVICTED,
    FAILED_ATTACH_VOLUME,
    FAILED_CREATE_POD_SAND_BOX,
    FAILED_MOUNT,
)
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.scheduling.pending_pods import explain_unscheduled_pod
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import idle, pod_revisions, rollouts, shared_servers
from clusterspec.check.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition, list_conditions
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.core.kube.status import count_occurrences

UNAVAILABLE = Rule(
    "Unavailable",
    summary="A workload has fewer ready pods than desired, and no pod status explains why.",
    remediation="",
    failing="A DaemonSet wants two pods, and has one.",
    harmless="A Deployment was scaled up seconds ago.",
    check="workloads",
    grace=45,
)
PROGRESS_DEADLINE_EXCEEDED = Rule(
    "ProgressDeadlineExceeded",
    summary="A rollout has made no progress within its deadline.",
    remediation="`kubectl describe`",
    failing="A Deployment has the condition Progressing=False with reason ProgressDeadlineExceeded.",
    harmless="The rollout is in progress and has not reached its deadline.",
    check="workloads",
    permanent=True,
)
SELECTS_NO_NODE = Rule(
    "SelectsNoNode",
    summary="A DaemonSet matches no node. It is reported only when something needs its pods.",
    remediation="Correct its nodeSelector or its tolerations, if this is unintended.",
    failing="A DaemonSet selects a label that no node has.",
    harmless="It selects one node.",
    idle=True,
)
NODE_NOT_READY = Rule(
    "NodeNotReady",
    summary="A pod is on a node that is not Ready.",
    remediation="Fix the node.",
    failing="The kubelet of a pod's node has stopped reporting.",
    harmless="The node is Ready again, and so is the pod.",
    check="workloads",
    needs=("Pod", "Node"),
    symptom=True,
)
START_RETRIED = Rule(
    "StartRetried",
    summary="A new pod is within its grace period, but the kubelet has already failed to pull its image or set it up.",
    remediation="",
    failing="The registry's hostname fails to resolve during a pod's first 30 seconds.",
    harmless="The first attempt to mount a volume has failed.",
    check="workloads",
    level="warning",
    needs=("Pod",),
    own_reasons=("ErrImagePull",),
)

_ROLLOUT_SECONDS = 120
"""Grace period for a new pod while other pods of its workload are serving."""
_EVICTION_SECONDS = 360
"""Kubernetes moves a pod after its node has been silent for five minutes."""
_MIN_ATTEMPTS = 3
_OUTDATED_POD_PREFIX = "in a pod of an earlier template, "
_RETRYABLE_START_RULES = (
    IMAGE_PULL_BACK_OFF,
    FAILED_MOUNT,
    FAILED_ATTACH_VOLUME,
    FAILED_CREATE_POD_SAND_BOX,
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield findings for all workloads except Jobs and CronJobs, and for objects that make their pods fail."""
    pods = snapshot.derived(PodIndex)
    declared = (ref for kind in WORKLOAD_KINDS for ref in snapshot.of(kind) if pods.top(ref) == ref)
    findings = [
        finding
        for ref in dict.fromkeys((*declared, *pods.of))
        if ref.kind not in {"Job", "CronJob"}
        and "deletionTimestamp" not in snapshot.get(ref)["metadata"]
        and not absent_pods.is_offline_with_nodes(snapshot, ref)
        for finding in _check_workload(snapshot, ref)
    ]
    return shared_servers.group_by_shared_server(
        snapshot, [*memory_pressure.attribute_to_starved_nodes(snapshot, findings)]
    )


def _check_workload(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    findings = [*check_workload_pods(snapshot, ref), *starts.check_evictions(snapshot, ref)]
    if ref.kind in WORKLOAD_KINDS:
        findings += (*check_pod_admission(snapshot, ref), *rollouts.check_blocked_rollout(snapshot, ref))
        findings += _check_workload_status(
            snapshot, ref, [finding for finding in findings if finding.object == ref]
        )
        findings = [*_add_ready_counts(snapshot, ref, findings)]
    yield from findings
    for container in snapshot.derived(_index_containers_with_logs).get(ref, ()):
        yield from container.check_logged_refusals()
    for pod_ref, pod in snapshot.derived(PodIndex).alive(ref):
        if is_ready(pod) and snapshot.events(pod_ref, "Unhealthy"):
            for status in list_container_statuses(pod):
                yield from Container(snapshot, ref, pod_ref, status, 0).check_flapping()


def _add_ready_counts(snapshot: Snapshot, ref: Ref, findings: Sequence[Finding]) -> Iterator[Finding]:
    """Add the ready pod count to a workload's findings, and mark them latent if enough pods are serving."""
    item = snapshot.get(ref)
    failing_pods = {pod for finding in findings for pod in finding.related}
    serving = sum(
        is_ready(pod) and pod_ref not in failing_pods
        for pod_ref, pod in snapshot.derived(PodIndex).alive(ref)
    )
    desired_count = get_desired_replicas(ref, item)
    for finding in findings:
        if finding.object != ref:
            yield finding
            continue
        annotated = _note_outdated_pod(snapshot, finding) if ref.kind == "StatefulSet" else finding
        message = f"{_count_ready_pods(ref, item)} of {desired_count} ready; {annotated.message}"
        yield replace(annotated, message=message, latent=0 < desired_count <= serving)


def _note_outdated_pod(snapshot: Snapshot, finding: Finding) -> Finding:
    """Note when a StatefulSet pod is stuck on an old template: unready pods are never replaced."""
    item = snapshot.get(finding.object)
    rollout = RolloutStatus("StatefulSet", item)
    in_order = get_mapping(item, "spec").get("podManagementPolicy") != "Parallel"
    # Deleting the pod does not help if it is merely starting, or if its kubelet is unreachable.
    if not in_order or finding.young or finding.rule in {NODE_NOT_READY, EVICTED}:
        return finding
    for ref in finding.related:
        pod = snapshot.get(ref)
        if ref.kind == "Pod" and not is_ready(pod) and rollout.is_outdated(pod):
            message = finding.message.removeprefix(_OUTDATED_POD_PREFIX)
            return replace(
                finding,
                message=f"pod {ref.name} keeps an earlier template until it is ready; {message}",
                remediation="If the template is now correct, delete the pod so that it is recreated: "
                f"`{ref.kubectl('delete')}`",
            )
    return finding


def _index_containers_with_logs(snapshot: Snapshot) -> dict[Ref, list[Container]]:
    """Return, by workload, the ready containers that have log lines in the snapshot."""
    containers_by_workload = defaultdict[Ref, list[Container]](list)
    for log in snapshot.logs:
        if not log.previous and is_ready(snapshot.get(log.pod)):
            workload = snapshot.derived(PodIndex).top(log.pod)
            containers_by_workload[workload].append(
                Container(snapshot, workload, log.pod, {"name": log.container}, 0)
            )
    return containers_by_workload


def _count_ready_pods(ref: Ref, item: JsonObject) -> int:
    fields = ("numberReady",) if ref.kind == "DaemonSet" else ("readyReplicas", "availableReplicas")
    return max(get_mapping(item, "status").get(field, 0) for field in fields)


def check_workload_pods(snapshot: Snapshot, workload: Ref) -> Iterator[Finding]:
    """Yield findings for a workload's failing pods, starting with pods of the current template."""
    alive = dict(snapshot.derived(PodIndex).alive(workload))
    grace = _ROLLOUT_SECONDS if any(map(is_ready, alive.values())) else READINESS_PROBE_FAILED.grace
    failing_pods = [
        ref
        for ref, pod in alive.items()
        if (not is_ready(pod) or any(status.get("restartCount") for status in list_container_statuses(pod)))
        and not absent_pods.is_excused(snapshot, ref)
    ]
    outdated = pod_revisions.find_outdated_pods(snapshot, workload) if failing_pods else set[Ref]()
    failing_pods = pod_revisions.newest_first(snapshot, failing_pods)
    current_findings = [
        finding
        for ref in failing_pods
        if ref not in outdated
        for finding in _check_pod(snapshot, workload, ref, grace)
    ]
    yield from current_findings
    yield from _warn_about_retries(snapshot, current_findings)
    reported = {finding for finding in current_findings if not finding.young and finding.level == "problem"}
    for ref in filter(outdated.__contains__, failing_pods):
        for finding in _check_pod(snapshot, workload, ref, grace):
            if finding.object != workload:
                yield finding
            elif finding in reported:
                # A current pod has the same finding, and the two are merged later. Drop the old pod's evidence, which
                # may concern a mistake that is already fixed.
                yield replace(finding, evidence=(), because=(), outdated=True)
            else:
                yield replace(finding, message=_OUTDATED_POD_PREFIX + finding.message, outdated=True)


def _warn_about_retries(snapshot: Snapshot, findings: Sequence[Finding]) -> Iterator[Finding]:
    """Warn about start errors that may still clear. The originals stay `young`, so callers wait for the rollout."""
    persistent = {finding for finding in findings if not finding.young}
    for finding in findings:
        if finding.rule in _RETRYABLE_START_RULES and finding not in persistent:
            is_pull = finding.rule is IMAGE_PULL_BACK_OFF
            events = snapshot.events(finding.related[0], finding.reason)
            # The first attempts to set up a volume or sandbox often fail during a healthy start.
            if is_pull or sum(map(count_occurrences, events)) >= _MIN_ATTEMPTS:
                yield Finding.of(
                    START_RETRIED,
                    finding.object,
                    finding.message,
                    *finding.evidence,
                    reason="ErrImagePull" if is_pull else "",
                    remediation=finding.remediation,
                    related=finding.related,
                    since=finding.since,
                    aside=True,
                )


def _check_pod(snapshot: Snapshot, workload: Ref, ref: Ref, grace: float) -> Iterator[Finding]:
    """Report the first stage at which a pod fails: scheduling, CNI plugin, node, sandbox, containers or readiness."""
    pod = snapshot.get(ref)
    node, running = node_of(pod), get_mapping(pod, "status").get("phase") == "Running"
    node_status = get_condition(snapshot.get(node), "Ready").get("status")
    scheduled = get_condition(pod, "PodScheduled").get("status")
    if scheduled == "False" or not (node.name or scheduled or list_container_statuses(pod) or running):
        yield from explain_unscheduled_pod(snapshot, workload, ref, pod)
    elif pod_network.is_waiting_for_cni(snapshot.get(node)) and (
        findings := _check_network_provider(snapshot, workload, ref, grace)
    ):
        yield from findings
    elif node_status == "Unknown" or (node_status == "False" and not is_ready(pod)):
        yield _report_unready_node(snapshot, workload, ref, node)
    elif pod_network.lacks_sandbox(pod) and node in snapshot.derived(pod_network.index_outages):
        yield starts.explain_unready_pod(snapshot, workload, ref, grace)
    elif findings := _check_containers(snapshot, workload, ref, grace):
        yield from findings
    else:
        # A run-to-completion pod never needs to be ready.
        is_task = get_mapping(pod, "spec").get("restartPolicy", "Always") != "Always"
        if not is_ready(pod) and not (is_task and running):
            yield starts.explain_unready_pod(snapshot, workload, ref, grace)


def _report_unready_node(snapshot: Snapshot, workload: Ref, pod: Ref, node: Ref) -> Finding:
    since = get_condition(snapshot.get(node), "Ready").get("lastTransitionTime") or ""
    state, advice, young = "not Ready", f"`{node.kubectl('describe')}`", False
    if is_offline_optional_node(snapshot, node):
        state, advice = "offline", "Use node affinity or taints to keep its pods off optional nodes."
        young = snapshot.age(since) < _EVICTION_SECONDS
    return Finding.of(
        NODE_NOT_READY,
        workload,
        f"pod {pod.name} is on {node}, which is {state}",
        remediation=advice,
        related=(pod,),
        because=(node,),
        young=young,
        since=since,
    )


def _check_containers(snapshot: Snapshot, workload: Ref, ref: Ref, grace: float) -> list[Finding]:
    return [
        finding
        for status in list_container_statuses(snapshot.get(ref))
        for finding in Container(snapshot, workload, ref, status, grace).findings()
    ]


def _check_network_provider(snapshot: Snapshot, workload: Ref, ref: Ref, grace: float) -> list[Finding]:
    """Return the failures of a pod that may be the reason why its node has no pod network."""
    if not pod_network.may_provide_network(snapshot, ref):
        return []
    pod, findings = snapshot.get(ref), _check_containers(snapshot, workload, ref, grace)
    if (
        not findings
        and pod_network.is_cni_agent(pod)
        and get_mapping(pod, "status").get("phase") == "Pending"
    ):
        findings = [starts.explain_unready_pod(snapshot, workload, ref, grace)]
    # The node and Services such as cluster DNS are down because of the network, not the reverse.
    return [
        replace(
            finding,
            because=tuple(cause for cause in finding.because if cause.kind not in {"Node", "Service"}),
        )
        for finding in findings
    ]


def _check_workload_status(snapshot: Snapshot, ref: Ref, findings: Sequence[Finding]) -> Iterator[Finding]:
    """Yield workload-level problems that the existing findings do not explain."""
    item = snapshot.get(ref)
    progress = get_condition(item, "Progressing")
    allowed_missing_pods = absent_pods.count_offline_pods(snapshot, ref)
    if not get_desired_replicas(ref, item):
        if not allowed_missing_pods and not idle.is_zero_intended(snapshot, ref):
            rule = SELECTS_NO_NODE if ref.kind == "DaemonSet" else SCALED_TO_ZERO
            yield Finding.of(rule, ref, "it is scaled to 0")
    elif any(not finding.young and finding.level == "problem" for finding in findings):
        return
    elif progress.get("reason") == "ProgressDeadlineExceeded" and not allowed_missing_pods:
        # The deadline has passed, so warnings and findings in their grace period become problems.
        yield from (
            replace(finding, young=False, level="problem") for finding in findings if not finding.aside
        )
        if not findings:
            yield Finding.of(
                PROGRESS_DEADLINE_EXCEEDED,
                ref,
                to_single_line(progress.get("message")),
                quote_condition(ref, progress),
                since=progress.get("lastTransitionTime") or "",
            )
    elif _count_ready_pods(ref, item) + allowed_missing_pods < get_desired_replicas(ref, item):
        is_starting = any(finding.young for finding in findings)
        if not is_starting:
            yield _report_unavailable(snapshot, ref)


def _report_unavailable(snapshot: Snapshot, ref: Ref) -> Finding:
    item, pods = snapshot.get(ref), snapshot.derived(PodIndex)
    workload_pods = {pod_ref: snapshot.get(pod_ref) for pod_ref in pods.of.get(ref, ())}
    deletion_times = {
        pod_ref: pod["metadata"]["deletionTimestamp"]
        for pod_ref, pod in workload_pods.items()
        if "deletionTimestamp" in pod["metadata"]
    }
    change_times = [
        get_condition(item, "Progressing").get("lastUpdateTime"),
        *(get_condition(pod, "Ready").get("lastTransitionTime") for pod in workload_pods.values()),
        *deletion_times.values(),
    ]
    false_conditions = [
        quote_condition(ref, workload_condition)
        for workload_condition in list_conditions(item)
        if workload_condition.get("status") == "False"
    ]
    remediation = f"`{ref.kubectl('describe')}`"
    if stranded := [
        pod_ref
        for pod_ref in deletion_times
        if is_offline_optional_node(snapshot, node_of(workload_pods[pod_ref]))
    ]:
        message = (
            f"it waits for pod {stranded[0].name} to terminate on {node_of(workload_pods[stranded[0]])}, "
            "which is offline"
        )
        remediation = "Use node affinity or taints to keep its pods off optional nodes."
    elif get_mapping(item, "spec").get("paused"):
        message = "it is paused"
    elif ended := _find_unreplaced_pod(snapshot, ref):
        message = f"pod {ended.name} has ended and was not replaced: {_explain_end(workload_pods[ended])}"
        # The ended pod keeps the name or the node that its replacement needs.
        if ref.kind in {"StatefulSet", "DaemonSet"}:
            remediation = f"Delete the pod so that it is recreated: `{ended.kubectl('delete')}`"
    else:
        message = false_conditions[0].text if false_conditions else "Kubernetes gives no reason"
    return Finding.of(
        UNAVAILABLE,
        ref,
        message,
        *false_conditions,
        remediation=remediation,
        because=(*deletion_times, *pods.labelled("kube-system", {"component": "kube-controller-manager"})),
        young=min(map(snapshot.age, change_times)) < UNAVAILABLE.grace,
    )


def _find_unreplaced_pod(snapshot: Snapshot, workload: Ref) -> Ref | None:
    """Return the newest ended pod of a workload that lacks pods."""
    pods = {ref: snapshot.get(ref) for ref in snapshot.derived(PodIndex).of.get(workload, ())}
    ended = [
        ref for ref, pod in pods.items() if not is_alive(pod) and "deletionTimestamp" not in pod["metadata"]
    ]
    lacks_pods = len(pods) - len(ended) < get_desired_replicas(workload, snapshot.get(workload))
    return pod_revisions.newest_first(snapshot, ended)[0] if ended and lacks_pods else None


def _explain_end(pod: JsonObject) -> str:
    status = get_mapping(pod, "status")
    explanation = status.get("message") or get_condition(pod, "DisruptionTarget").get("message")
    return to_single_line(explanation or f"its phase is {status.get('phase')}")
