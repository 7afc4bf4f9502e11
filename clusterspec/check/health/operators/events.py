"""Finds failures that a controller reports only through Events, not through conditions."""

import re
from collections.abc import Collection, Iterator
from dataclasses import replace

from clusterspec.check.health.fields import WORKLOAD_KINDS, PodIndex, is_ready, quote_event, to_single_line
from clusterspec.check.health.operators import suspensions
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.core.kube.status import count_occurrences

EVENT_REPEATS = Rule(
    "EventRepeats",
    summary="A controller keeps emitting failure Events for an object that has no Ready condition. "
    "If the object is still Ready, this is a warning.",
    remediation="`kubectl describe`",
    failing="A Service has had the Event `SyncLoadBalancerFailed` nine times in ten minutes, and still gets it.",
    harmless="The most recent failure Event is an hour old.",
    check="conditions",
    grace=60,
    needs=("Event",),
)
FAILED_UPDATE = Rule(
    "FailedUpdate",
    summary="The StatefulSet controller cannot replace pods, so they still use an outdated pod template.",
    remediation="`kubectl describe`",
    failing="A StatefulSet has outdated pods, and repeated Events `FailedUpdate`.",
    harmless="A StatefulSet has `FailedUpdate` Events, but all its pods are up to date.",
    check="workloads",
    needs=("StatefulSet", "Event"),
    own_reasons=("FailedDelete",),
)
RELOAD_KEEPS_FAILING = Rule(
    "ReloadKeepsFailing",
    summary="A ready pod keeps emitting Events about failed configuration reloads, so changes do not take effect.",
    remediation="Fix or revert the last configuration change, such as an Ingress annotation, before the pod restarts.",
    failing="For ten minutes, ingress-nginx has emitted `Error reloading NGINX` because of an invalid snippet.",
    harmless="The most recent failure Event is an hour old.",
    check="workloads",
    level="warning",
    grace=60,
    needs=("Pod", "Event"),
)

_CHECKED_ELSEWHERE = frozenset({*WORKLOAD_KINDS, "Pod", "Job", "CronJob", "Node", "HorizontalPodAutoscaler"})
# Reasons: SyncLoadBalancerFailed, ErrRegisterACMEAccount, BadConfig, Rejected
_FAILED = re.compile(r"(?i)fail|err|invalid|bad|reject")
_MIN_REPEATS = 3
_IMMUTABLE = "pod updates may not change"
_MAX_RETRY_SECONDS = 1000
"""The longest delay between retries of a client-go work queue."""
_NGINX_ERROR = re.compile(r"nginx: \[emerg\] .*?(?= nginx: |$)")


def analyze_further(snapshot: Snapshot, known: Collection[Finding]) -> Iterator[Finding]:
    """Report recurring warning Events for objects that have no other finding."""
    explained = {
        ref for finding in known if finding.check != "other" for ref in (finding.object, *finding.needed_by)
    }
    for ref, item in snapshot.objects.items():
        if ref in explained:
            continue
        if ref.kind == "StatefulSet":
            yield from _check_failed_update(snapshot, ref)
        elif ref.kind == "Pod":
            yield from _check_failed_reloads(snapshot, ref)
        elif ref.kind in _CHECKED_ELSEWHERE or suspensions.is_suspended(item):
            continue
        elif not (ready := get_condition(item, "Ready")):
            yield from _check_repeated_event(snapshot, ref)
        elif ready.get("status") == "True":
            # The object is Ready with its old output, unless it has recovered since the Events began.
            for finding in _check_repeated_event(snapshot, ref):
                if snapshot.age(ready.get("lastTransitionTime")) > snapshot.age(finding.since):
                    message = f"it is Ready, but its controller has failed {finding.message}"
                    yield replace(finding, message=message, level="warning", latent=True, because=())


def _check_repeated_event(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    for event in snapshot.events(ref)[:1]:
        since = str(event.get("firstTimestamp") or event.get("eventTime") or "")
        if since and _FAILED.search(str(event.get("reason"))) and _is_ongoing(snapshot, ref, event, since):
            message = to_single_line(event.get("message"))
            yield Finding.of(
                EVENT_REPEATS,
                ref,
                f"{count_occurrences(event)} times since {since}: {message}",
                quote_event(ref, event),
                reason=event["reason"],
                because=messages.find_blamed_objects(snapshot, message, ref.namespace),
                since=since,
                aside=True,
            )


def _is_ongoing(snapshot: Snapshot, ref: Ref, event: JsonObject, since: str) -> bool:
    """Whether an Event has repeated for a while, and the pause since the last one is no longer than usual."""
    silent_seconds = snapshot.age(last_seen(event))
    span_seconds = snapshot.age(since) - silent_seconds
    if count_occurrences(event) < _MIN_REPEATS or span_seconds < EVENT_REPEATS.grace:
        return False
    # A later write to the object may have fixed the problem.
    writes = filter_mappings(snapshot.get(ref)["metadata"].get("managedFields"))
    unchanged = all(snapshot.age(write.get("time")) > silent_seconds for write in writes)
    return unchanged and silent_seconds <= 2 * span_seconds / (count_occurrences(event) - 1)


def _check_failed_reloads(snapshot: Snapshot, pod: Ref) -> Iterator[Finding]:
    """Report recurring reload failures. Each may be a separate Event, because it names a temporary file."""
    events = [event for event in snapshot.events(pod) if "reload" in str(event.get("reason")).lower()]
    if sum(map(count_occurrences, events)) < _MIN_REPEATS or not is_ready(snapshot.get(pod)):
        return
    since = min(
        str(event.get("firstTimestamp") or event.get("eventTime") or last_seen(event)) for event in events
    )
    silent_seconds = snapshot.age(last_seen(events[0]))
    span_seconds = snapshot.age(since) - silent_seconds
    # A pod that became ready after the last failure has loaded a valid configuration.
    ready_seconds = snapshot.age(get_condition(snapshot.get(pod), "Ready").get("lastTransitionTime"))
    # With exponential back-off, the next delay is as long as all earlier delays together.
    is_ongoing = silent_seconds <= min(span_seconds, _MAX_RETRY_SECONDS, ready_seconds)
    if is_ongoing and span_seconds >= RELOAD_KEEPS_FAILING.grace:
        message = " ".join(str(events[0].get("message") or "").split())
        nginx_error = _NGINX_ERROR.search(message)
        yield Finding.of(
            RELOAD_KEEPS_FAILING,
            snapshot.derived(PodIndex).top(pod),
            f"its configuration reloads keep failing, most recently at {last_seen(events[0])}: "
            + to_single_line(nginx_error[0] if nginx_error else message),
            quote_event(pod, events[0]),
            related=(pod,),
            since=since,
            aside=True,
        )


def _check_failed_update(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Report a failing StatefulSet update. Retries back off, so outdated pods show that it still fails."""
    outdated = RolloutStatus(ref.kind, snapshot.get(ref)).old
    for event in snapshot.events(ref, "FailedUpdate", "FailedDelete")[:1]:
        if outdated and count_occurrences(event) >= _MIN_REPEATS:
            yield Finding.of(
                FAILED_UPDATE,
                ref,
                f"its pods still use an old template: {to_single_line(event.get('message'))}",
                quote_event(ref, event),
                reason=event["reason"],
                # A webhook or a quota that refuses the change would refuse the new pod too.
                remediation="Delete the outdated pods one at a time."
                if event["reason"] == "FailedUpdate" and _IMMUTABLE in str(event.get("message"))
                else None,
                latent=True,
            )
