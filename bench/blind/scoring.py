"""Score run results (``results.json``) against the ground truth of the injected incidents."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any, Literal

from bench.blind.incidents import Incident

Document = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class Score:
    """The suite's diagnosis of one incident.

    red: the failed scenarios that mention it.
    cause: ``right`` if a confirmed cause has its object and its reason. ``wrong`` if its failure was put down to
        something unrelated, or if confirmed causes name only other objects, such as a mere symptom. Otherwise ``none``:
        also for a suspect, and for the right object without the reason.
    said: each reported cause, prefixed with its grade.
    """

    incident: Incident
    red: Sequence[str]
    cause: Literal["right", "wrong", "none"]
    said: Sequence[str]


def score(incident: Incident, planted: Sequence[Incident], results: Sequence[Document]) -> Score:
    """Score one of the incidents that were planted together."""
    others = [each for each in planted if each is not incident]
    red: list[str] = []
    # The same cause may be confirmed in one scenario, and a suspect in another.
    said: list[tuple[str, str]] = []
    for scenario in (each for run in results for each in run["scenarios"] if each["verdict"] == "fail"):
        causes: Sequence[Document] = scenario.get("diagnosis", ())
        failure = f"{scenario['id']} {scenario['reason']} {scenario['expected']}"
        own = [cause for cause in causes if _concerns(cause, incident, others)]
        if not own and not _speaks_of(failure, incident, others):
            continue
        red.append(scenario["id"])
        said += [(_mark(cause, incident), _line(cause)) for cause in own]
        # A scenario that lists several applications has causes for the others, too.
        if not own and not any(each.app in failure for each in others):
            said += [("unrelated", _line(cause)) for cause in causes if _is_confirmed(cause)]
    marks = {mark for mark, _ in said}
    wrong = "unrelated" in marks or ("other object" in marks and not marks & {"right", "object only"})
    return Score(
        incident,
        [*dict.fromkeys(red)],
        "wrong" if wrong else "right" if "right" in marks else "none",
        [f"{mark}: {line}" for mark, line in dict.fromkeys(said)],
    )


def strays(planted: Sequence[Incident], results: Sequence[Document]) -> list[str]:
    """Return the confirmed causes that concern nothing planted: false alarms, unless the lab is broken."""
    causes = [cause for run in results for each in run["scenarios"] for cause in each.get("diagnosis", ())]
    return sorted(
        {
            _line(cause)
            for cause in causes
            if _is_confirmed(cause) and not any(_concerns(cause, each, ()) for each in planted)
        }
    )


def _is_confirmed(cause: Document) -> bool:
    """Exclude suspects and blamed objects, which show where a step failed but not why."""
    return not (cause.get("suspect") or cause.get("blamed"))


def _mark(cause: Document, incident: Incident) -> str:
    words = " ".join((cause["reason"], cause["message"], *cause.get("evidence", ())))
    # A finding about a missing object has that object's name as a part of its reason.
    explains = all(re.search(each, f"{cause['object']} {words}", re.IGNORECASE) for each in incident.reason)
    if _accepted(cause, incident):
        mark = "right" if explains else "object only"
    else:
        mark = "reason only" if explains and not cause["object"] else "other object"
    return mark if _is_confirmed(cause) else f"suspect, {mark}"


def _accepted(cause: Document, incident: Incident) -> bool:
    kind, _, rest = cause["object"].partition(" ")
    named = f"{kind}/{rest}" if "/" in rest else f"{kind}//{rest}"
    return any(fnmatchcase(named.lower(), each.lower()) for each in incident.objects)


def _concerns(cause: Document, incident: Incident, others: Sequence[Incident]) -> bool:
    text = " ".join((cause["object"], cause["message"], *cause.get("affects", ())))
    if _accepted(cause, incident) and not any(each.app in text for each in others):
        return True
    # The injected applications fill the lab, so which pods would lack capacity is arbitrary.
    if cause["reason"] == "NoSpareCapacity":
        return False
    if not _speaks_of(" ".join((text, *cause.get("evidence", ()))), incident, others):
        return False
    # An object of another application, or one at fault in another incident, is that one's cause.
    if any(each.app in cause["object"] or _accepted(cause, each) for each in others):
        return incident.app in text
    return True


def _speaks_of(text: str, incident: Incident, others: Sequence[Incident]) -> bool:
    if incident.app in text:
        return True
    if not incident.about or any(other.app in text for other in others):
        return False
    return bool(re.search(incident.about, text, re.IGNORECASE))


def _line(cause: Document) -> str:
    return " ".join(f"{cause['object'] or '(no object)'}: {cause['reason']}: {cause['message']}".split())
