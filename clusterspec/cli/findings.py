"""The answer of ``clusterspec check --network``, from the run that pytest has saved."""

from __future__ import annotations

import argparse
from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from pathlib import Path

from clusterspec.cli import check_result
from clusterspec.cli.output import Answer, Status
from clusterspec.cli.session import Ended
from clusterspec.diagnosis import facts
from clusterspec.discovery.survey import Survey
from clusterspec.findings.finding import Finding
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.reports import console, store
from clusterspec.reports.causes import cause_of
from clusterspec.reports.digest import Entry
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Cause
from clusterspec.reports.publish import PAGE
from clusterspec.text import sentence

WORDS = {Status.OK: "green", Status.RED: "red", Status.INTERRUPTED: "interrupted"}


def answer(ended: Ended, folder: Path, found: Survey, given: argparse.Namespace | None = None) -> Answer:
    """Return the answer for the run that is saved in this folder. given: the options that choose its form."""
    run = store.load(folder)
    run = replace(run, notes=(*run.notes, *map(sentence, found.notes)))
    steps = (step for scenario in run.scenarios for step in scenario.steps)
    recorded = [observation.fact for step in steps for observation in step.observations]
    more = {
        "changes": ended.results.get("changes"),
        "namespace": found.namespace or None,
        "remarks": found.notes,
        "unavailable": [asdict(workload) for workload in facts.facts(recorded, Unhealthy)],
    }
    return check_result.answer(given, run, judge(run), more, folder / PAGE)


def of_causes(causes: Sequence[Cause | Finding], shown: set[tuple[str, str]]) -> Iterator[str]:
    """Yield the lines of those causes whose object and reason are not among the shown ones; they are added."""
    for cause in causes:
        if (cause.object, cause.reason) not in shown:
            shown.add((cause.object, cause.reason))
            yield from console.of_problem(Entry(cause if isinstance(cause, Cause) else cause_of(cause), ()))
