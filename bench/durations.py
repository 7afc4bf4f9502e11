"""``python -m bench.durations [RUN]``: update the lab's reference durations from a run and the cache.

Scenarios that did not run, and artifacts that this machine has not built, keep their earlier durations. Run it on
the machine of the run, while that is idle.
"""

import argparse
import json
import sys
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace
from datetime import datetime
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab.artifacts import build_display
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.target.programs import cache
from clusterspec.target.progress import reference
from clusterspec.target.progress.reference import Artifact, MachineSpeed, ReferenceTimings

_FIRST_BUILD = "bootstrap 1"
_STARTUP_SECONDS = 20.0
"""Seconds before a record begins, in which the workers start and collect."""


def update_reference(
    before: ReferenceTimings, run: Run, built: Mapping[str, Artifact], machine: MachineSpeed
) -> ReferenceTimings:
    """Return the reference durations, updated from a run that built the lab from scratch."""

    def offset(stamp: str) -> float:
        return (datetime.fromisoformat(stamp) - datetime.fromisoformat(run.started)).total_seconds()

    phases = [phase for phase in run.phases if phase.build == _FIRST_BUILD]
    started_scenarios = [scenario for scenario in run.scenarios if scenario.started]
    # Offsets are seconds into the run. Count from 10 s before the first unit, to leave out any compilation.
    build_start = max(min(offset(phase.started) for phase in phases) - 10, 0)
    # A unit may run more than once; its first end counts.
    units = {
        phase.unit: round(offset(phase.started) + phase.seconds - build_start, 1)
        for phase in reversed(phases)
    }
    # A failed scenario waits until its timeout, so its duration is typical only if the scenario is planned.
    measured = {
        scenario.id: round(scenario.seconds, 1)
        for scenario in started_scenarios
        if not scenario.verdict.red or "planned" in scenario.tags
    }
    earlier_durations = {name: seconds for name, seconds in before.scenarios.items() if name in run.pins}
    # `make run` skips the disruptive scenarios; `make bootstrap` runs them.
    is_make_run = not any(
        "disruptive" in scenario.tags and scenario.verdict is Verdict.PASS for scenario in started_scenarios
    )
    total_seconds = round(offset(run.finished) - build_start + _STARTUP_SECONDS)
    removal = offset(run.finished) - max(
        offset(scenario.started) + scenario.seconds for scenario in started_scenarios
    )
    build = round(min(offset(scenario.started) for scenario in started_scenarios) - build_start, 1)
    return replace(
        before,
        machine=machine,
        build=build,
        removal=round(removal, 1) if "--keep" not in run.command else before.removal,
        commands={
            **before.commands,
            "run" if is_make_run else "bootstrap": total_seconds,
            "lab-up": round(build),
        },
        artifacts={**before.artifacts, **built},
        units=units,
        scenarios={**earlier_durations, **measured},  # drops scenarios that the pins file no longer lists
    )


def format_reference(timings: ReferenceTimings) -> str:
    """Format the reference as JSON with one entry per line, for readable diffs."""

    def table(value: object) -> str:
        if not isinstance(value, dict):
            return json.dumps(value)
        rows = (f"  {json.dumps(name)}: {json.dumps(entry)}" for name, entry in sorted(value.items()))
        return "{\n" + ",\n".join(rows) + "\n }" if value else "{}"

    return (
        "{\n" + ",\n".join(f' "{name}": {table(value)}' for name, value in asdict(timings).items()) + "\n}\n"
    )


def main(arguments: Sequence[str] | None = None) -> int:
    """Update the reference file. Return 1 if the run is not suitable."""
    parser = argparse.ArgumentParser(prog="python -m bench.durations", description=__doc__)
    parser.add_argument(
        "run",
        nargs="?",
        type=Path,
        default=paths.default_runs_dir(),
        help="the run's directory (default: the newest)",
    )
    try:
        run = store.load(store.find(parser.parse_args(arguments).run))
    except store.UnreadableRun as problem:
        sys.stderr.write(f"error: {problem}\n")
        return 1
    first_outcomes = [phase.outcome for phase in run.phases if phase.build == _FIRST_BUILD]
    if (
        set(first_outcomes) != {"ready"}
        or not run.finished
        or run.interrupted
        or run.faults
        or "--inventory" in run.command
    ):
        sys.stderr.write(
            f"error: {run.id} is no complete run on a new lab: use `make run` or `make bootstrap`\n"
        )
        return 1
    file = build_display.durations_file(cache.default_root())
    built = (
        {name: Artifact(**fields) for name, fields in json.loads(file.read_bytes()).items()}
        if file.exists()
        else {}
    )
    updated = update_reference(reference.load(), run, built, reference.benchmark_machine())
    reference.FILE.write_text(format_reference(updated), encoding="utf-8")
    sys.stdout.write(
        f"{reference.FILE}: {len(updated.units)} units and {len(updated.scenarios)} scenarios, after {run.id}; "
        f"{len(built)} of {len(updated.artifacts)} artifacts from the cache\n"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
