"""Find workloads with missing or failing pods. A pod's finding is reported on its workload."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.admission.refusals import refused, refusers
from clusterspec.health.fields import WORKLOADS, Pods, desired, is_ready, line, of_condition
from clusterspec.health.nodes import absent_pods, memory_pressure
from clusterspec.health.nodes.optional_nodes import is_away
from clusterspec.health.pods import starts
from clusterspec.health.pods.containers import Container
from clusterspec.health.pods.image_pulls import IMAGE_PULL_BACK_OFF
from clusterspec.health.pods.probes import READINESS_PROBE_FAILED, occurrences
from clusterspec.health.pods.restarts import statuses
from clusterspec.health.pods.starts import (
    EVICTED,
    FAILED_ATTACH_VOLUME,
    FAILED_CREATE_POD_SAND_BOX,
    FAILED_MOUNT,
)
from clusterspec.health.scheduling.node_fit import node_of
from clusterspec.health.scheduling.pending_pods import unscheduled
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.workloads import idle, pod_revisions, rollouts, shared_servers
from clusterspec.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.kube.conditions import condition, conditions
from clusterspec.kube.rollouts import RolloutStatus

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
    remediation="Find out why its new pods do not become available, or roll it back.",
    failing="A Deployment has the condition Progressing=False with this reason.",
    harmless="Its rollout has begun, and its deadline is ahead.",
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
    failing="The name of the registry has not resolved in the first 30 seconds of a pod.",
    harmless="The first attempt to mount a volume has failed.",
    check="workloads",
    level="warning",
    needs=("Pod",),
    own_reasons=("ErrImagePull",),
)

__all__ = ["analyze", "of_pods", "refused", "refusers"]
_ROLLOUT_SECONDS = 120
"""Grace period for a new pod while other pods of its workload are serving."""
_EVICTION_SECONDS = 360
"""Kubernetes moves a pod after its node has been silent for five minutes."""
_FEWEST_ATTEMPTS = 3
_OUTDATED = "in a pod of an earlier template, "
_RETRIED = (
    IMAGE_PULL_BACK_OFF,
    FAILED_MOUNT,
    FAILED_ATTACH_VOLUME,
    FAILED_CREATE_POD_SAND_BOX,
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield findings for all workloads except Jobs, and for other objects that their pods show at fault."""
    pods = snapshot.derived(Pods)
    declared = (ref for kind in WORKLOADS for ref in snapshot.of(kind) if pods.top(ref) == ref)
    found = [
        finding
        for ref in dict.fromkeys((*declared, *pods.of))
        if ref.kind not in {"Job", "CronJob"}
        and "deletionTimestamp" not in snapshot.get(ref)["metadata"]
        and not absent_pods.rests(snapshot, ref)
        for finding in _of_workload(snapshot, ref)
    ]
    return shared_servers.folded(snapshot, [*memory_pressure.folded(snapshot, found)])


def _of_workload(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    found = [*of_pods(snapshot, ref), *starts.evicted(snapshot, ref)]
    if ref.kind in WORKLOADS:
        found += (*refused(snapshot, ref), *rollouts.blocked(snapshot, ref))
        found += _unexplained(snapshot, ref, [finding for finding in found if finding.object == ref])
        found = [*_with_counts(snapshot, ref, found)]
    yield from found
    for container in snapshot.derived(_with_complaints).get(ref, ()):
        yield from container.refusals()
    for name, pod in snapshot.derived(Pods).alive(ref):
        if is_ready(pod) and snapshot.events(name, "Unhealthy"):
            for status in statuses(pod):
                yield from Container(snapshot, ref, name, status, 0).flapping()


def _with_counts(snapshot: Snapshot, ref: Ref, found: Sequence[Finding]) -> Iterator[Finding]:
    """Add the ready pod count to a workload's findings, and mark them latent if enough pods are serving."""
    item = snapshot.get(ref)
    troubled = {pod for finding in found for pod in finding.related}
    serving = sum(is_ready(pod) and name not in troubled for name, pod in snapshot.derived(Pods).alive(ref))
    wanted = desired(ref, item)
    for finding in found:
        if finding.object != ref:
            yield finding
            continue
        stated = _with_outdated_pod(snapshot, finding) if ref.kind == "StatefulSet" else finding
        message = f"{_ready(ref, item)} of {wanted} ready; {stated.message}"
        yield replace(stated, message=message, latent=0 < wanted <= serving)


def _with_outdated_pod(snapshot: Snapshot, found: Finding) -> Finding:
    """Note when a StatefulSet pod is stuck on an old template: unready pods are never replaced."""
    item = snapshot.get(found.object)
    rollout = RolloutStatus("StatefulSet", item)
    in_order = part(item, "spec").get("podManagementPolicy") != "Parallel"
    # Deleting helps no pod that is merely starting, or whose kubelet is gone.
    if not in_order or found.young or found.rule in {NODE_NOT_READY, EVICTED}:
        return found
    for ref in found.related:
        pod = snapshot.get(ref)
        if ref.kind == "Pod" and not is_ready(pod) and rollout.is_outdated(pod):
            message = found.message.removeprefix(_OUTDATED)
            return replace(
                found,
                message=f"pod {ref.name} keeps an earlier template until it is ready; {message}",
                remediation=f"If the template is now correct, delete the pod so that it is recreated: `{ref.kubectl('delete')}`",
            )
    return found


def _with_complaints(snapshot: Snapshot) -> dict[Ref, list[Container]]:
    """Return, by workload, the ready containers that have log lines in the snapshot."""
    found = defaultdict[Ref, list[Container]](list)
    for log in snapshot.logs:
        if not log.previous and is_ready(snapshot.get(log.pod)):
            workload = snapshot.derived(Pods).top(log.pod)
            found[workload].append(Container(snapshot, workload, log.pod, {"name": log.container}, 0))
    return found


def _ready(ref: Ref, item: JsonObject) -> int:
    fields = ("numberReady",) if ref.kind == "DaemonSet" else ("readyReplicas", "availableReplicas")
    return max(part(item, "status").get(field, 0) for field in fields)


def of_pods(snapshot: Snapshot, workload: Ref) -> Iterator[Finding]:
    """Yield findings for a workload's failing pods, starting with pods of the current template."""
    alive = dict(snapshot.derived(Pods).alive(workload))
    grace = _ROLLOUT_SECONDS if any(map(is_ready, alive.values())) else READINESS_PROBE_FAILED.grace
    troubled = [
        ref
        for ref, pod in alive.items()
        if (not is_ready(pod) or any(status.get("restartCount") for status in statuses(pod)))
        and not absent_pods.is_excused(snapshot, ref)
    ]
    outdated = pod_revisions.outdated(snapshot, workload) if troubled else set[Ref]()
    troubled = pod_revisions.newest_first(snapshot, troubled)
    present = [
        found for ref in troubled if ref not in outdated for found in _of_pod(snapshot, workload, ref, grace)
    ]
    yield from present
    yield from _retried(snapshot, present)
    told = {found for found in present if not found.young and found.level == "problem"}
    for found in (
        found for ref in troubled if ref in outdated for found in _of_pod(snapshot, workload, ref, grace)
    ):
        if found.object != workload:
            yield found
        elif found in told:
            # The two findings are merged later, and an already corrected mistake must not add evidence.
            yield replace(found, evidence=(), because=(), outdated=True)
        else:
            yield replace(found, message=_OUTDATED + found.message, outdated=True)


def _retried(snapshot: Snapshot, found: Sequence[Finding]) -> Iterator[Finding]:
    """Yield warnings for start errors that may still clear.

    The original findings stay within their grace period, so that callers wait for the rollout.
    """
    lasting = {finding for finding in found if not finding.young}
    for finding in found:
        if finding.rule in _RETRIED and finding not in lasting:
            is_pull = finding.rule is IMAGE_PULL_BACK_OFF
            events = snapshot.events(finding.related[0], finding.reason)
            # The first attempts to set up a volume or sandbox often fail during a healthy start.
            if is_pull or sum(map(occurrences, events)) >= _FEWEST_ATTEMPTS:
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


def _of_pod(snapshot: Snapshot, workload: Ref, ref: Ref, grace: float) -> Iterator[Finding]:
    pod = snapshot.get(ref)
    node, running = node_of(pod), part(pod, "status").get("phase") == "Running"
    node_ready, scheduled = (
        condition(snapshot.get(node), "Ready"),
        condition(pod, "PodScheduled").get("status"),
    )
    if scheduled == "False" or not (node.name or scheduled or statuses(pod) or running):
        yield from unscheduled(snapshot, workload, ref, pod)
    elif node_ready.get("status") == "Unknown" or (node_ready.get("status") == "False" and not is_ready(pod)):
        since = node_ready.get("lastTransitionTime") or ""
        away = is_away(snapshot, node)
        yield Finding.of(
            NODE_NOT_READY,
            workload,
            f"pod {ref.name} is on {node}, which is {'offline' if away else 'not Ready'}",
            remediation="Keep its pods off optional nodes."
            if away
            else f"Find out why: `{node.kubectl('describe')}`",
            related=(ref,),
            because=(node,),
            young=away and snapshot.age(since) < _EVICTION_SECONDS,
            since=since,
        )
    elif found := [
        finding
        for status in statuses(pod)
        for finding in Container(snapshot, workload, ref, status, grace).findings()
    ]:
        yield from found
    else:
        # A task never needs to be ready.
        is_task = part(pod, "spec").get("restartPolicy", "Always") != "Always"
        if not is_ready(pod) and not (is_task and running):
            yield starts.not_started(snapshot, workload, ref, grace)


def _unexplained(snapshot: Snapshot, ref: Ref, found: Sequence[Finding]) -> Iterator[Finding]:
    """Yield workload-level problems that the existing findings do not explain."""
    item = snapshot.get(ref)
    progress, excused = condition(item, "Progressing"), absent_pods.excused_count(snapshot, ref)
    if not desired(ref, item):
        if not excused and not idle.zero_is_meant(snapshot, ref):
            rule = SELECTS_NO_NODE if ref.kind == "DaemonSet" else SCALED_TO_ZERO
            yield Finding.of(rule, ref, "it is scaled to 0")
    elif any(not finding.young and finding.level == "problem" for finding in found):
        return
    elif progress.get("reason") == "ProgressDeadlineExceeded" and not excused:
        yield from (replace(finding, young=False, level="problem") for finding in found if not finding.aside)
        if not found:
            yield Finding.of(
                PROGRESS_DEADLINE_EXCEEDED,
                ref,
                line(progress.get("message")),
                of_condition(ref, progress),
                remediation=f"Find out why its new pods do not become available: `{ref.kubectl('describe')}`",
                since=progress.get("lastTransitionTime") or "",
            )
    elif _ready(ref, item) + excused < desired(ref, item) and not any(finding.young for finding in found):
        yield _unavailable(snapshot, ref)


def _unavailable(snapshot: Snapshot, ref: Ref) -> Finding:
    item, pods = snapshot.get(ref), snapshot.derived(Pods)
    own = {name: snapshot.get(name) for name in pods.of.get(ref, ())}
    deleted = {
        name: pod["metadata"]["deletionTimestamp"]
        for name, pod in own.items()
        if "deletionTimestamp" in pod["metadata"]
    }
    changes = [
        condition(item, "Progressing").get("lastUpdateTime"),
        *(condition(pod, "Ready").get("lastTransitionTime") for pod in own.values()),
        *deleted.values(),
    ]
    failing = [of_condition(ref, said) for said in conditions(item) if said.get("status") == "False"]
    remediation = f"Read its Events: `{ref.kubectl('describe')}`"
    if stranded := [name for name in deleted if is_away(snapshot, node_of(own[name]))]:
        message = (
            f"it waits for pod {stranded[0].name} to terminate on {node_of(own[stranded[0]])}, which is offline"
        )
        remediation = "Keep its pods off optional nodes."
    elif part(item, "spec").get("paused"):
        message = "it is paused"
    else:
        message = failing[0].text if failing else "Kubernetes gives no reason"
    return Finding.of(
        UNAVAILABLE,
        ref,
        message,
        *failing,
        remediation=remediation,
        because=(*deleted, *pods.labelled("kube-system", {"component": "kube-controller-manager"})),
        young=min(map(snapshot.age, changes)) < UNAVAILABLE.grace,
    )
