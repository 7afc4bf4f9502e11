"""Measures how much longer a report takes after 400 runs than after one, from a recorded run."""

import argparse
import random
import shutil
import tempfile
import time
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path

from bench.builds import ROOT
from bench.fleet import fail_randomly, write_results
from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports import publish
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Run


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Write the reports of the run and apply the retention, alone and after earlier runs, in turn."""
    recorded = store.find(args.recorded or ROOT / "reports/out")
    run = store.load(recorded)
    with tempfile.TemporaryDirectory() as folder:
        alone, last = Path(folder, "alone"), Path(folder, "last")
        for out in (alone, last):
            shutil.copytree(recorded, store.run_folder(out, run.id))
        for earlier in _simulate_earlier_runs(run):
            write_results(store.run_folder(last, earlier.id), earlier)
        for out in (alone, last):  # each earlier run would have been indexed when it ended
            _time_report(out, run)
        for _ in range(args.runs):
            one, many = _time_report(alone, run), _time_report(last, run)
            yield {
                f"the report of {len(run.scenarios)} scenarios, CPU s": one,
                f"the same after {archive.RUNS_WITH_VERDICTS} runs, CPU s": many,
                "ratio": many / one,
            }


def _simulate_earlier_runs(run: Run) -> Iterator[Run]:
    """Yield hourly runs with random failures. Every third has a random one of five smaller selections."""
    rng = random.Random(run.id)  # noqa: S311 - a simulation
    selections = [rng.sample(run.scenarios, len(run.scenarios) // 10 + 1) for _ in range(5)]
    for hours in range(1, archive.RUNS_WITH_VERDICTS):
        moment = datetime.fromisoformat(run.started) - timedelta(hours=hours)
        selected = run.scenarios if hours % 3 else rng.choice(selections)
        yield replace(
            run,
            id=store.new_run_id(moment),
            started=text.format_timestamp(moment),
            selection=run.selection if hours % 3 else "-k some",
            suites=run.suites if hours % 3 else (),
            scenarios=tuple(fail_randomly(scenario, [], rng) for scenario in selected),
        )


def _time_report(out: Path, run: Run) -> float:
    started = time.process_time()
    publish.write_reports(out, store.run_folder(out, run.id), run, Redactor())
    archive.prune_runs(out)
    return time.process_time() - started
