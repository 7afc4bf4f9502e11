"""Distinguishes status text that names a failure from text that only describes its consequences."""

import re

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.operators.failure_words import split_words
from clusterspec.check.health.operators.status_parts import CurrentStatus, get_condition_type
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.conditions import get_condition

_SUCCESS_REASON = re.compile(r"(?<!Not)(?:Succeeded|Successful)$")
_ONLY_RETRIES = re.compile(r"\w+ retries exhausted|Failed to \w+ after \d+ attempt\(s\)")
_ONLY_ACTION = re.compile(
    r"(?i)(?:failed to|unable to|could not)(?: [a-z]+){1,4}\.?|(?:[a-z]+ ){1,3}failed\.?"
)
_FILLER_WORDS = frozenset({"the", "is", "are", "has", "not", "yet", "resource"})
_EXPLANATION_KEYS = (
    "phaseReason",
    "phaseMessage",
    "stateReason",
    "failureMessage",
    "errorMessage",
    "message",
)


def reports_recovery(status_condition: JsonObject) -> bool:
    """Whether a failing condition describes a successful cleanup, such as Ready=False with RollbackSucceeded."""
    return bool(_SUCCESS_REASON.search(str(status_condition.get("reason"))))


def is_uninformative(ref: Ref, status_condition: JsonObject) -> bool:
    """Whether a message is empty, only counts retries, or restates the condition: "Cluster Is Not Ready"."""
    message = str(status_condition.get("message") or "")
    restated_words = {
        *_FILLER_WORDS,
        *split_words(ref.kind),
        *split_words(get_condition_type(status_condition)),
    }
    return restated_words.issuperset(split_words(message)) or bool(_ONLY_RETRIES.fullmatch(message))


def lacks_failure_reason(message: str) -> bool:
    """Whether a message says what failed but not why: "Failed to configure ceph cluster"."""
    return bool(_ONLY_ACTION.fullmatch(message))


def read_explanation(status: CurrentStatus) -> str:
    """Return the explanation that a status gives outside its conditions; "" if there is none."""
    fields = status.top.fields
    phase = status.top.states().get("phase", "")
    # CloudNativePG's phases are sentences.
    texts = [
        phase if " " in phase and "healthy" not in split_words(phase) else "",
        *map(fields.get, _EXPLANATION_KEYS),
    ]
    return to_single_line(": ".join(dict.fromkeys(text for text in texts if text and isinstance(text, str))))


def has_exhausted_helm_retries(ref: Ref, item: JsonObject) -> bool:
    """Whether Flux will not retry a HelmRelease until its chart or values change, or its counters are reset."""
    stalled = get_condition(item, "Stalled")
    return ref.kind == "HelmRelease" and (stalled.get("status"), stalled.get("reason")) == (
        "True",
        "RetriesExceeded",
    )
