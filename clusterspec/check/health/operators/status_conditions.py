"""Selects the status condition that best explains why an object is failing."""

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec.check.health.fields import (
    PodIndex,
    get_creation_time,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.gitops import overtaken
from clusterspec.check.health.gitops.appliers import list_applied_objects
from clusterspec.check.health.nodes import optional_nodes
from clusterspec.check.health.operators import failure_text, polarity, reconciliation, tasks
from clusterspec.check.health.operators.failure_words import has_failure_keyword
from clusterspec.check.health.operators.status_parts import (
    CurrentStatus,
    Part,
    get_condition_status,
    get_condition_type,
)
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.durations import extract_timedelta
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Level, Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import is_condition_true

CONDITION_FAILED = Rule(
    "ConditionFailed",
    summary="A status condition of an object reports a failure. The finding uses the condition's reason.",
    remediation="`kubectl describe`",
    failing="A Certificate has `Ready=False` for an hour.",
    harmless="A database has `Ready=False` with the reason `Hibernated`.",
    check="conditions",
    grace=90,
    under_way=("Progressing", "ProgressingWithRetry"),
)
NODE_UNHEALTHY = Rule(
    "NodeUnhealthy",
    summary="A node is not Ready, or reports pressure or another problem; the finding is named after the condition.",
    remediation="Read the conditions of the node, and the log of its kubelet.",
    failing="A node has `DiskPressure=True`.",
    harmless="A k3s node has `EtcdIsVoter=True`.",
    check="conditions",
    needs=("Node",),
    own_reasons=("DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable"),
)

# "No network interface has been specified yet", "backup target URL is empty", "alerting is not configured"
_NOT_CONFIGURED = re.compile(
    r"(?i)(?:^no (?:\w+ ){1,6}|\bnot (?:yet |been )*)(?:specified|configured|set up|enabled)\b|\bis (?:empty|not set)$"
)
_ONE_WORD = re.compile(r"[A-Za-z]\w*")
_DEPENDENT_GRACE_SECONDS = 600
_BACKUP_GRACE_SECONDS = 6 * 3600
_RECENT_EVENT_SECONDS = 600
_OLDEST_EVENT_SECONDS = 3600
_SHORT_MESSAGE_LENGTH = 80
_MAX_QUOTED_CONDITIONS = 4
_MAX_QUOTED_EVENTS = 3
_BEFORE_FAILURE_SECONDS = 1800
_MEMORY_REASONS = ("SystemOOM", "EvictionThresholdMet")
"""Events with these reasons are quoted first: a node out of memory emits many follow-up warnings."""


@dataclass(frozen=True, slots=True)
class _FailedCondition:
    """A failing condition, and the (possibly nested) part of the status that contains it."""

    condition: JsonObject
    part: Part

    @property
    def location(self) -> str:
        """The condition's location in the status, with its listener or parent name: "listeners https"."""
        fields = self.part.fields
        name = fields.get("name") or mapping_or_empty(fields, "parentRef").get("name") or ""
        return f"{'.'.join(self.part.path)} {name}".strip() if self.part.path else ""


def check_conditions(snapshot: Snapshot, ref: Ref, status: CurrentStatus, *, at_rest: bool) -> Finding | None:
    """Return a finding for failing conditions. With `at_rest` (intentionally idle), only errors count."""
    if status.summary and not status.is_ready and polarity.is_intended(status.summary):
        return None
    failing = [
        candidate
        for candidate in _find_failing(snapshot.get(ref), status)
        if not at_rest
        or polarity.has_failed_reason(candidate.condition)
        or has_failure_keyword(get_condition_type(candidate.condition))
    ]
    is_down = _is_down(snapshot, ref, status)
    # Sort the most informative failure first: each true key demotes. The summary condition (Ready) wins ties.
    failing.sort(
        key=lambda candidate: (
            _is_only_warning(candidate.condition),
            is_down and polarity.is_of_a_backup(candidate.condition),
            polarity.is_under_way(candidate.condition),
            failure_text.reports_recovery(candidate.condition),
            failure_text.is_uninformative(ref, candidate.condition),
            not candidate.condition.get("message"),
            candidate.condition != status.summary,
        )
    )
    if not failing:
        return None
    if ref.kind == "Node":
        return _report_node(snapshot, ref, failing)
    return _report_object(snapshot, ref, status, failing)


def _is_down(snapshot: Snapshot, ref: Ref, status: CurrentStatus) -> bool:
    """Whether an object other than a backup is unready past its grace period, which outweighs a failed backup."""
    summary = status.summary
    if summary is None or status.is_ready or "Backup" in ref.kind:
        return False
    return snapshot.age(summary.get("lastTransitionTime")) >= _get_grace_seconds(snapshot, ref, summary)


def _find_failing(item: JsonObject, status: CurrentStatus) -> Iterator[_FailedCondition]:
    """Yield the failing conditions, except outdated ones and those that do not matter while the object is Ready."""
    generation = mapping_or_empty(item, "metadata").get("generation")
    all_conditions = [(part, condition) for part in status.parts for condition in part.conditions()]
    current = {  # the conditions written for the current generation
        (part.path, get_condition_type(condition))
        for part, condition in all_conditions
        if _matches_generation(generation, condition)
    }
    ready_now = status.is_ready and _matches_generation(generation, status.summary or {})
    for part, condition in all_conditions:
        if not polarity.is_failing(condition) or _is_from_removed_parent(item, part):
            continue
        # Skip a failure of an earlier generation if that condition, or Ready=True, exists for the current one.
        superseded = (part.path, get_condition_type(condition)) in current or (
            ready_now and not polarity.is_of_a_backup(condition)
        )
        if superseded and _predates_generation(generation, condition):
            continue
        summary = part.summary()
        ready = get_condition_status(summary) == "True" if summary else status.is_ready
        if not ready or polarity.matters_despite_ready(condition):
            yield _FailedCondition(condition, part)


def _matches_generation(generation: object, condition: JsonObject) -> bool:
    return generation is not None and condition.get("observedGeneration") == generation


def _predates_generation(generation: object, condition: JsonObject) -> bool:
    observed = condition.get("observedGeneration")
    return isinstance(observed, int) and isinstance(generation, int) and 0 < observed < generation


def _is_from_removed_parent(item: JsonObject, part: Part) -> bool:
    parents = [
        parent.get("name") for parent in filter_mappings(mapping_or_empty(item, "spec").get("parentRefs"))
    ]
    name = mapping_or_empty(part.fields, "parentRef").get("name")
    return bool(parents and name) and name not in parents


def _is_only_warning(condition: JsonObject) -> bool:
    return get_condition_type(condition).endswith("Warning") or polarity.is_out_of_capacity(condition)


def _derive_reason_from_type(condition: JsonObject) -> tuple[str, str]:
    """Return a reason and a message: "NotReady" for Ready=False, and the condition's own reason in the message."""
    name = get_condition_type(condition)
    negate = polarity.is_good_type(condition) and get_condition_status(condition) != "True"
    words = (str(condition.get("reason") or ""), to_single_line(condition.get("message")))
    return f"Not{name}" if negate else name, ": ".join(filter(None, words))


def _list_recent_events(snapshot: Snapshot, ref: Ref, since: str) -> list[JsonObject]:
    max_age_seconds = max(_RECENT_EVENT_SECONDS, min(snapshot.age(since), _OLDEST_EVENT_SECONDS))
    return [event for event in snapshot.events(ref)[:1] if snapshot.age(last_seen(event)) < max_age_seconds]


def _list_last_warnings(snapshot: Snapshot, node: Ref, since: str) -> list[JsonObject]:
    """Return the last Event of each reason, from shortly before a node failed, however long ago that was."""
    max_age_seconds = (snapshot.age(since) if since else 0) + _BEFORE_FAILURE_SECONDS
    last_by_reason: dict[object, JsonObject] = {}
    for event in snapshot.events(node):
        if snapshot.age(last_seen(event)) <= max_age_seconds:
            last_by_reason.setdefault(event.get("reason"), event)
    return sorted(last_by_reason.values(), key=lambda event: event.get("reason") not in _MEMORY_REASONS)[
        :_MAX_QUOTED_EVENTS
    ]


def _report_node(snapshot: Snapshot, ref: Ref, failing: Sequence[_FailedCondition]) -> Finding:
    condition = failing[0].condition
    since = str(condition.get("lastTransitionTime") or "")
    reason, message = _derive_reason_from_type(condition)
    message = message or f"{condition.get('type')} is {condition.get('status')}"
    events = _list_last_warnings(snapshot, ref, since)
    if events and get_condition_status(condition) == "Unknown":
        last = events[0]
        message = f"{message.rstrip('.')}; at {last_seen(last)} it warned of {quote_event(ref, last).text}"
    first, *further = (
        quote_condition(ref, candidate.condition) for candidate in failing[:_MAX_QUOTED_CONDITIONS]
    )
    return Finding.of(
        NODE_UNHEALTHY,
        ref,
        message,
        first,
        *(quote_event(ref, event) for event in events),
        *further,
        reason=reason,
        remediation=optional_nodes.build_node_remediation(snapshot, ref, f"`{ref.kubectl('describe')}`"),
        since=since,
    )


def _report_object(
    snapshot: Snapshot, ref: Ref, status: CurrentStatus, failing: Sequence[_FailedCondition]
) -> Finding:
    """Report the first failing condition, and quote the others.

    A condition that only says "in progress" gets a grace period, unless an Event shows that Flux is retrying after an
    error. The finding is also `young` if Flux is about to try a newer revision or spec.
    """
    item, first = snapshot.get(ref), failing[0]
    condition = first.condition
    since = str(condition.get("lastTransitionTime") or "")
    if since.startswith(("1970", "0001")):  # the placeholder in a CRD's default condition
        since = get_creation_time(item)
    events = _list_recent_events(snapshot, ref, since)
    event_message = to_single_line(events[0].get("message")) if events else ""
    reports_progress = polarity.is_under_way(condition)
    is_retrying = bool(events) and get_condition(item, "Reconciling").get("reason") == "ProgressingWithRetry"
    if is_retrying and reports_progress:
        # While Flux retries, the condition reports only progress, and the error is in the last Event.
        reason, message = str(events[0].get("reason")), event_message
    else:
        reason, message = _describe_failure(ref, status, condition, event_message)
    message = message or f"{condition.get('type')} is {condition.get('status')}"
    if first.location:
        message = f"{first.location}: {message}"
    is_progressing = reports_progress and not is_retrying
    within_grace = is_progressing and snapshot.age(since) < _get_grace_seconds(snapshot, ref, condition)
    remediation = f"`{ref.kubectl('describe')}`"
    if is_progressing and not within_grace and since:
        message += f"; unchanged since {since}"
    if is_progressing and get_condition_status(condition) == "Unknown" and not events:
        message += reconciliation.describe_controller(snapshot, ref)
        remediation = reconciliation.advise_on_controller(snapshot, ref)
    references = snapshot.derived(ReferenceIndex).of.get(ref, ())
    is_superseded = overtaken.is_overtaken(snapshot, ref, reconciliation.get_spec_write_time(item))
    if failure_text.has_exhausted_helm_retries(ref, item) and not is_superseded:
        message += "; Flux has stopped retrying"
        remediation = (
            "Fix the error. If the fix changes neither the chart nor its values, retry with "
            f"`flux reconcile helmrelease {shlex.quote(ref.name)} -n {shlex.quote(ref.namespace)} --reset`"
        )
    return Finding.of(
        CONDITION_FAILED,
        ref,
        message,
        *(quote_condition(ref, candidate.condition) for candidate in failing[:_MAX_QUOTED_CONDITIONS]),
        *(quote_event(ref, event) for event in events),
        reason=reason,
        remediation=remediation,
        level=_choose_level(snapshot, ref, condition),
        related=(reference.target for reference in references if reference.role == "scale-target"),
        latent=status.is_ready and not first.part.path and not polarity.is_bad_type(condition),
        young=within_grace or is_superseded,
        since=since,
        # Flux tries again only after a change.
        permanent=not is_superseded and (reason == "BuildFailed" or is_condition_true(item, "Stalled")),
    )


def _describe_failure(
    ref: Ref, status: CurrentStatus, condition: JsonObject, event_message: str
) -> tuple[str, str]:
    """Return a condition's reason and message. A vague message is completed from the status or an Event."""
    reason, message = str(condition.get("reason") or ""), to_single_line(condition.get("message"))
    if not _ONE_WORD.fullmatch(reason):
        reason, message = _derive_reason_from_type(condition)
    if condition == status.summary and failure_text.is_uninformative(ref, condition):
        message = ": ".join(dict.fromkeys(filter(None, (message, failure_text.read_explanation(status)))))
    if event_message not in message and len(message) < _SHORT_MESSAGE_LENGTH:
        message = "; ".join(filter(None, (message, event_message)))
    return reason, message


def _choose_level(snapshot: Snapshot, ref: Ref, condition: JsonObject) -> Level:
    """Return the severity. An unused, unconfigured object may be an optional feature, so only warn."""
    if _is_only_warning(condition):
        return "warning"
    if ref in snapshot.derived(ReferenceIndex).to or polarity.has_failed_reason(condition):
        return "problem"
    is_unused_class = ref.kind == "GatewayClass" and snapshot.knows("Gateway")
    if is_unused_class and get_condition_status(condition) == "Unknown":
        return "warning"
    return "warning" if _NOT_CONFIGURED.search(to_single_line(condition.get("message"))) else "problem"


def _get_grace_seconds(snapshot: Snapshot, ref: Ref, condition: JsonObject) -> float:
    """Return the grace period, which is longer for backups and for objects with a timeout or dependencies."""
    item = snapshot.get(ref)
    spec = mapping_or_empty(item, "spec")
    if polarity.is_of_a_backup(condition) or tasks.is_backup_or_restore(ref):
        return _BACKUP_GRACE_SECONDS
    timeout = extract_timedelta(spec.get("timeout")).total_seconds()
    has_dependencies = (
        ref in snapshot.derived(PodIndex).of
        or list_applied_objects(snapshot, ref, item)
        or spec.get("dependsOn")
    )
    return max(timeout, _DEPENDENT_GRACE_SECONDS) if timeout or has_dependencies else CONDITION_FAILED.grace
