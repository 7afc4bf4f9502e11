"""Finds failures in status fields other than conditions: phase, state, health, result and error."""

import re
from collections.abc import Iterable, Iterator

from clusterspec.check.health.fields import get_creation_time, quote_event, to_single_line
from clusterspec.check.health.operators import descriptions, reconciliation
from clusterspec.check.health.operators.failure_words import (
    camel_case,
    has_failure_keyword,
    indicates_unhealthy_state,
    split_words,
)
from clusterspec.check.health.operators.status_parts import CurrentStatus, Part
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Level, Rule
from clusterspec.core.jsonobjects import mapping_or_empty

STATUS_FAILED = Rule(
    "StatusFailed",
    summary="An object's phase, state, health or result reports a failure. The finding uses that value as its reason.",
    remediation="`kubectl describe`",
    failing="Last night's Backup has the phase `PartiallyFailed`.",
    harmless="A later Backup of the same schedule has completed.",
    check="conditions",
    grace=90,
)
KNOWN_STATE = Rule(
    "KnownState",
    summary="An object is in a state that an `[[operator]]` entry classifies as a problem or a warning.",
    remediation="`kubectl describe`",
    failing="An Argo CD Application that syncs automatically has been `Missing` for days.",
    harmless="The Application uses manual sync and has not been synced yet.",
    check="conditions",
)

_ERROR_KEYS = (
    "error",
    "attachError",
    "detachError",
    "errorMessage",
    "errorMsg",
    "errMsg",
    "errorDescription",
    "failureMessage",
)
_TEXT_KEYS = (
    *_ERROR_KEYS,
    "message",
    "failureReason",
    "phaseReason",
    "reason",
    "lastError",
    "description",
    "logs",
)
_OPERATIONAL_KEYWORDS = frozenset({"health", "robustness", "result", "sync", "backup", "last", "latest"})
"""Keywords of fields that report actual operation. Ready may only mean that setup has finished."""
# Warning, HEALTH_WARN
_WARNING_STATE = re.compile(r"(?i)(?:health_)?warn(?:ing)?")
_PENDING_STATE = re.compile(r"(?i)pending|not ?ready")
_STARTING_STATE = re.compile(
    r"(?i)pending|progressing|creating|provisioning|initiali[sz]ing|starting|attaching|connecting"
)
_STARTING_LIMIT_SECONDS = 86400
_MAX_REASON_WORDS = 4
_MAX_QUOTED_MESSAGES = 3


def find_failures(snapshot: Snapshot, ref: Ref, status: CurrentStatus, *, at_rest: bool) -> Iterator[Finding]:
    """Yield a finding for each status field that reports a failure, top-level fields first.

    `at_rest` means that the object is intentionally idle, so only explicit errors are reported.
    """
    for part in status.parts:
        for key, state in part.states().items():
            if has_failure_keyword(state) or (
                not at_rest and (indicates_unhealthy_state(state) or _WARNING_STATE.fullmatch(state))
            ):
                yield _report_state(ref, part, key, _choose_level(status, part, key))
    if not (status.works or at_rest):
        yield from _check_pending(snapshot, ref, status.top)
        yield from _check_stuck_start(snapshot, ref, status.top)
    if not status.works:
        yield from _check_error_fields(snapshot, ref, status.top)


def can_be_reason(word: str) -> bool:
    """Whether a state value can become the reason of a finding."""
    return indicates_unhealthy_state(word) or bool(
        _WARNING_STATE.fullmatch("_".join(split_words(word))) or _PENDING_STATE.fullmatch(word)
    )


def _choose_level(status: CurrentStatus, part: Part, key: str) -> Level:
    """Return the severity of a failing status field.

    If the object as a whole reports that it is healthy, the field only causes a warning, unless it describes actual
    operation (health, sync or backup results, for example).
    """
    if _WARNING_STATE.fullmatch(part.fields[key]):
        return "warning"
    contradicted = status.works if part.path else status.is_ready
    is_operational = not _OPERATIONAL_KEYWORDS.isdisjoint(split_words(" ".join((*part.path[:1], key))))
    return "problem" if is_operational or not contradicted else "warning"


def _report_state(ref: Ref, part: Part, key: str, level: Level) -> Finding:
    state = to_single_line(part.fields[key])
    invalid = _join_messages(descriptions.values_at(part.fields, "validationErrors"))
    text = invalid or _read_message(part) or (_read_nested_messages(part) if part.path else "")
    # "its health is Degraded" reads better than "its health.status is Degraded".
    field = ".".join(part.path if part.path and key == "status" else (*part.path, key))
    return Finding.of(
        STATUS_FAILED,
        ref,
        ": ".join(filter(None, (f"its {field} is {state}", text))),
        Evidence(f"status of {ref}", text or state),
        reason=camel_case(state) if len(split_words(state)) <= _MAX_REASON_WORDS else "",
        level=level,
        since=part.read_transition_time(),
    )


def _read_message(part: Part, keys: Iterable[str] = _TEXT_KEYS) -> str:
    """Return the first explanatory text in a status part. An error may be a mapping with a message."""
    texts = (mapping_or_empty(part.fields, key).get("message") or part.fields.get(key) for key in keys)
    return to_single_line(next((text for text in texts if isinstance(text, str) and text), ""))


def _read_nested_messages(part: Part) -> str:
    """Return the messages of a table of details, such as Ceph's ``details.OSD_FULL.message``, errors first."""
    details = [mapping_or_empty(detail) for detail in descriptions.values_at(part.fields, "*.*")]
    details.sort(key=lambda detail: not indicates_unhealthy_state(detail.get("severity")))
    return _join_messages(detail.get("message") for detail in details)


def _join_messages(values: Iterable[object]) -> str:
    texts = [*dict.fromkeys(value for value in values if isinstance(value, str) and value)]
    return to_single_line("; ".join(texts[:_MAX_QUOTED_MESSAGES]))


def _check_pending(snapshot: Snapshot, ref: Ref, top_level: Part) -> Iterator[Finding]:
    """Report a pending object only if its status or an Event says what is blocking it."""
    events = snapshot.events(ref)[:1]
    for key in ("phase", "state"):
        state = top_level.states().get(key, "")
        if not _PENDING_STATE.fullmatch(state) or not (_read_message(top_level) or events):
            continue
        text = _read_message(top_level) or to_single_line(events[0].get("message"))
        yield Finding.of(
            STATUS_FAILED,
            ref,
            f"its {key} is {state}: {text}",
            Evidence(f"status of {ref}", text) if _read_message(top_level) else quote_event(ref, events[0]),
            reason=camel_case(state),
            young=not events and _is_new(snapshot, ref),
        )


def _check_stuck_start(snapshot: Snapshot, ref: Ref, top_level: Part) -> Iterator[Finding]:
    """Warn about a transitional state that has lasted a day. Without an error, the wait may be intended."""
    since = top_level.read_transition_time() or reconciliation.get_status_write_time(snapshot.get(ref))
    if not since or snapshot.age(since) < _STARTING_LIMIT_SECONDS:
        return
    for key, state in top_level.states().items():
        if key in {"phase", "state"} and _STARTING_STATE.fullmatch(state):
            yield Finding.of(
                STATUS_FAILED,
                ref,
                ": ".join(
                    filter(None, (f"its {key} has been {state} since {since}", _read_message(top_level)))
                ),
                level="warning",
                since=since,
            )


def _check_error_fields(snapshot: Snapshot, ref: Ref, top_level: Part) -> Iterator[Finding]:
    if text := _read_message(top_level, _ERROR_KEYS):
        evidence = Evidence(f"status of {ref}", text)
        yield Finding.of(STATUS_FAILED, ref, text, evidence, reason="Error")
    elif top_level.fields.get("healthy") is False:
        yield Finding.of(
            STATUS_FAILED,
            ref,
            ": ".join(filter(None, ("its status says that it is not healthy", _read_message(top_level)))),
            reason="Unhealthy",
            young=_is_new(snapshot, ref),
        )


def _is_new(snapshot: Snapshot, ref: Ref) -> bool:
    return snapshot.age(get_creation_time(snapshot.get(ref))) < STATUS_FAILED.grace


def find_known_failure(snapshot: Snapshot, ref: Ref) -> Finding | None:
    """Return a finding if an `[[operator]]` entry classifies the object's state as a problem or warning."""
    item = snapshot.get(ref)
    entry = descriptions.find_classification(snapshot, item)
    if entry is None or entry.means not in {"problem", "warning"}:
        return None
    text = _join_messages(value for path in entry.quote for value in descriptions.values_at(item, path))
    fields = (
        Evidence(f"{path} of {ref}", to_single_line(value))
        for path in entry.when
        for value in descriptions.values_at(item, path)[:1]
        if path.startswith("status.") and isinstance(value, str | int)
    )
    return Finding.of(
        KNOWN_STATE,
        ref,
        ": ".join(filter(None, (entry.why, text))),
        *fields,
        level="problem" if entry.means == "problem" else "warning",
        since=entry.read_start_time(item) if entry.since else "",
    )
