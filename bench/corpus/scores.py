"""Replays recordings, and compares the findings with the ground truth of their incidents."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bench.blind import incidents, scoring
from bench.blind.incidents import Incident
from bench.corpus.recording import Recording
from bench.corpus.replay import RecordedApi
from clusterspec.findings.finding import Finding
from clusterspec.probes.settings import holdings

LOSSES = "nothing-lost"
"""The scenario that compares with the accepted objects. It stands for a rule in the table."""
Outcome = Literal["problem", "warning", "wrong", "none"]
"""The right cause as a problem, or only as a warning; else as `scoring.Score` has it."""


@dataclass(frozen=True, slots=True)
class Statement:
    """A finding as a scenario reports it. rule: the reason of the rule that has made it."""

    finding: Finding
    rule: str
    is_problem: bool


@dataclass(frozen=True, slots=True)
class Result:
    """The score of one incident.

    rules: the rules that reported the correct cause. said: each related finding, prefixed with its grade.
    """

    incident: Incident
    outcome: Outcome
    rules: frozenset[str]
    said: Sequence[str]


Judge = Callable[[Recording], Sequence[Statement]]


def score_incidents(recording: Recording, judge: Judge) -> Iterator[Result]:
    """Yield the result of each incident. Each group is replayed alone, to stay within the limits on logs."""
    groups: list[dict[str, str]] = recording.notes["groups"]
    for group in groups:
        group_recording = recording.without([app for other in groups if other is not group for app in other])
        injected = [_get_incident(name).named(app, recording.notes["domain"]) for app, name in group.items()]
        statements = [*judge(group_recording), *_find_losses(group_recording, group)]
        for incident in injected:
            if incident.name != incidents.BYSTANDER.name:
                yield _score_incident(incident, injected, statements)


def _get_incident(name: str) -> Incident:
    return incidents.BYSTANDER if name == incidents.BYSTANDER.name else incidents.by_name()[name]


def _find_losses(recording: Recording, group: dict[str, str]) -> list[Statement]:
    """Return what `LOSSES` reports to an owner who has accepted the applications while they worked."""
    before = {
        path: [item for item in items if item["metadata"]["namespace"] in group]
        for path, items in recording.notes["before"].items()
    }
    accepted = holdings.read_tracked_objects(RecordedApi(replace(recording, lists=recording.lists | before)))
    present = holdings.read_tracked_objects(RecordedApi(recording))
    return [
        Statement(finding, LOSSES, is_problem=True) for finding in holdings.find_losses(accepted, present)
    ]


def _score_incident(
    incident: Incident, injected: Sequence[Incident], statements: Sequence[Statement]
) -> Result:
    def score(*chosen: Statement) -> scoring.Score:
        causes = [_as_cause(statement.finding) for statement in chosen]
        scenario = {"id": "", "verdict": "fail", "reason": "", "expected": "", "diagnosis": causes}
        return scoring.score(incident, injected, [{"scenarios": [scenario]}])

    overall = score(*statements)
    if overall.cause != "right":
        return Result(incident, overall.cause, frozenset(), overall.said)
    right = [statement for statement in statements if score(statement).cause == "right"]
    outcome = "problem" if any(statement.is_problem for statement in right) else "warning"
    return Result(incident, outcome, frozenset(statement.rule for statement in right), overall.said)


def _as_cause(finding: Finding) -> scoring.Document:
    return {key: getattr(finding, key) for key in ("object", "reason", "message", "evidence", "suspect")}
