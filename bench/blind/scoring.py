"""Score findings against the ground truth of the injected incidents.

Several incidents share a run. For each one, `_is_related` selects the reported causes that concern it, `_grade_cause`
compares each cause with the expected object and reason, and `_combine_grades` reduces the grades to one `Score`.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Literal

from bench.blind.incidents import Incident
from clusterspec.core.findings.finding import Finding


@dataclass(frozen=True, slots=True)
class Score:
    """The suite's diagnosis of one incident.

    cause: ``right`` if a confirmed cause has the expected object and reason. ``wrong`` if confirmed causes name only
        other objects, such as a symptom. Otherwise ``none``, which includes a suspected cause, and the right object
        without the reason.
    said: each reported cause, prefixed with its grade.
    """

    cause: Literal["right", "wrong", "none"]
    said: Sequence[str]


def score(incident: Incident, injected: Sequence[Incident], causes: Sequence[Finding]) -> Score:
    """Score one incident by grading the related causes. `injected` has the whole round."""
    others = [other for other in injected if other is not incident]
    related_causes = [cause for cause in causes if _is_related(cause, incident, others)]
    # The same cause may be confirmed in one scenario, and a suspect in another.
    graded_causes = [(_grade_cause(cause, incident), _format_cause(cause)) for cause in related_causes]
    lines = [f"{grade}: {line}" for grade, line in dict.fromkeys(graded_causes)]
    return Score(_combine_grades({grade for grade, _ in graded_causes}), lines)


def _combine_grades(grades: set[str]) -> Literal["right", "wrong", "none"]:
    if "other object" in grades and not grades & {"right", "object only"}:
        return "wrong"
    return "right" if "right" in grades else "none"


def _grade_cause(cause: Finding, incident: Incident) -> str:
    """Return "right", "object only", "reason only" or "other object"; an unconfirmed cause gets a prefix."""
    words = " ".join((cause.reason, cause.message, *cause.evidence))
    # A finding about a missing object has that object's name as a part of its reason.
    has_reason = all(
        re.search(pattern, f"{cause.object} {words}", re.IGNORECASE) for pattern in incident.reason
    )
    if _is_expected_object(cause, incident):
        grade = "right" if has_reason else "object only"
    else:
        grade = "reason only" if has_reason and not cause.object else "other object"
    return f"suspect, {grade}" if cause.suspect else grade


def _is_expected_object(cause: Finding, incident: Incident) -> bool:
    kind, _, rest = cause.object.partition(" ")
    object_path = f"{kind}/{rest}" if "/" in rest else f"{kind}//{rest}"
    return any(fnmatchcase(object_path.lower(), pattern.lower()) for pattern in incident.objects)


def _is_related(cause: Finding, incident: Incident, others: Sequence[Incident]) -> bool:
    """Whether a cause has an expected object or mentions the incident, and does not belong to another incident."""
    text = f"{cause.object} {cause.message}"
    if _is_expected_object(cause, incident) and not any(other.app in text for other in others):
        return True
    # The injected applications fill the lab, so which pods would lack capacity is arbitrary.
    if cause.reason == "NoSpareCapacity":
        return False
    if not _mentions_incident(" ".join((text, *cause.evidence)), incident, others):
        return False
    # An object of another application, or one at fault in another incident, belongs to that other incident.
    if any(other.app in cause.object or _is_expected_object(cause, other) for other in others):
        return incident.app in text
    return True


def _mentions_incident(text: str, incident: Incident, others: Sequence[Incident]) -> bool:
    if incident.app in text:
        return True
    if not incident.about or any(other.app in text for other in others):
        return False
    return bool(re.search(incident.about, text, re.IGNORECASE))


def _format_cause(cause: Finding) -> str:
    return " ".join(f"{cause.object or '(no object)'}: {cause.reason}: {cause.message}".split())
