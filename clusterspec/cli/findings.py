"""Builds the output of ``clusterspec check --network`` from the run that pytest saved."""

from __future__ import annotations

import argparse
from dataclasses import asdict, replace
from pathlib import Path

from clusterspec.cli import check_result
from clusterspec.cli.output import Answer
from clusterspec.cli.session import Ended
from clusterspec.diagnosis import facts
from clusterspec.discovery.survey import Survey
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.reports import store
from clusterspec.reports.judge import judge
from clusterspec.reports.publish import PAGE
from clusterspec.text import sentence


def answer(ended: Ended, folder: Path, found: Survey, given: argparse.Namespace | None = None) -> Answer:
    """Load the run saved in ``folder`` and format it as the command-line options request."""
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
