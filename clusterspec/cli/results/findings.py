"""Builds the output of ``clusterspec check --network`` from the run that pytest saved."""

import argparse
from dataclasses import asdict, replace
from pathlib import Path

from clusterspec.check.diagnosis import facts
from clusterspec.cli.discovery.survey import Survey
from clusterspec.cli.output import CommandResult
from clusterspec.cli.results import check_result
from clusterspec.cli.session import SessionResult
from clusterspec.core.text import ensure_full_stop
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.publish import PAGE
from clusterspec.reports.record import store


def build_result(
    session_result: SessionResult, folder: Path, discovered: Survey, args: argparse.Namespace | None = None
) -> CommandResult:
    """Load the run that is saved in `folder`, and format it. If `args` is None, both text and JSON are built."""
    run = store.load(folder)
    run = replace(run, notes=(*run.notes, *map(ensure_full_stop, discovered.notes)))
    steps = (step for scenario in run.scenarios for step in scenario.steps)
    recorded_facts = [observation.fact for step in steps for observation in step.observations]
    extra_keys = {
        "changes": session_result.results.get("changes"),
        "namespace": discovered.namespace or None,
        "remarks": discovered.notes,
        "unavailable": [asdict(workload) for workload in facts.find_instances(recorded_facts, Unhealthy)],
    }
    return check_result.build_result(args, run, evaluate_run(run), extra_keys, folder / PAGE)
