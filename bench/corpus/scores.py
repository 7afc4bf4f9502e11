"""Replays recordings, and compares the findings with the ground truth of their incidents."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bench.blind import incidents, scoring
from bench.blind.incidents import Incident
from bench.corpus.recording import Recording
from bench.corpus.replay import RecordedApi
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.settings import holdings

LOSSES = "nothing-lost"
"""The scenario that compares objects with the drift baseline. The table lists it like a rule."""
Outcome = Literal["problem", "warning", "wrong", "none"]
"""The level at which the right cause was reported, or else the `scoring.Score.cause`."""


@dataclass(frozen=True, slots=True)
class ReportedFinding:
    """A finding as a scenario reports it. `rule` is the reason code of the rule that produced it."""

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


Evaluator = Callable[[Recording], Sequence[ReportedFinding]]


def score_incidents(recording: Recording, evaluate: Evaluator) -> Iterator[Result]:
    """Yield the result of each incident. Each group is replayed alone, to stay within the limits on logs."""
    groups: list[dict[str, str]] = recording.notes["groups"]
    for group in groups:
        group_recording = recording.without([app for other in groups if other is not group for app in other])
        injected = [_get_incident(name).bind(app, recording.notes["domain"]) for app, name in group.items()]
        reports = [*evaluate(group_recording), *_find_losses(group_recording, group)]
        for incident in injected:
            if incident.name != incidents.BYSTANDER.name:
                yield _score_incident(incident, injected, reports)


def _get_incident(name: str) -> Incident:
    return incidents.BYSTANDER if name == incidents.BYSTANDER.name else incidents.by_name()[name]


def _find_losses(recording: Recording, group: dict[str, str]) -> list[ReportedFinding]:
    """Return the findings of `LOSSES` against a baseline taken while the applications were healthy."""
    before = {
        path: [item for item in items if item["metadata"]["namespace"] in group]
        for path, items in recording.notes["before"].items()
    }
    accepted = holdings.read_tracked_objects(RecordedApi(replace(recording, lists=recording.lists | before)))
    present = holdings.read_tracked_objects(RecordedApi(recording))
    return [
        ReportedFinding(finding, LOSSES, is_problem=True)
        for finding in holdings.find_losses(accepted, present)
    ]


def _score_incident(
    incident: Incident, injected: Sequence[Incident], reports: Sequence[ReportedFinding]
) -> Result:
    def score(*chosen: ReportedFinding) -> scoring.Score:
        return scoring.score(incident, injected, [report.finding for report in chosen])

    overall = score(*reports)
    if overall.cause != "right":
        return Result(incident, overall.cause, frozenset(), overall.said)
    right = [report for report in reports if score(report).cause == "right"]
    outcome = "problem" if any(report.is_problem for report in right) else "warning"
    return Result(incident, outcome, frozenset(report.rule for report in right), overall.said)
