"""Runs the scenarios that a change affects, fastest first, for ``clusterspec verify``.

pytest receives the fingerprints from before and after the change through `--touched`, and selects the scenarios that
depend on a changed object. Slow scenarios are skipped unless `--all-scenarios` is set.
"""

import argparse
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from clusterspec.cli import session, temporary_inventory
from clusterspec.cli.commands import run
from clusterspec.cli.output import Status
from clusterspec.core import text
from clusterspec.reports.evaluation.digest import DigestEntry, build_digest_to_compare
from clusterspec.reports.evaluation.findings import get_finding_key
from clusterspec.reports.record import store
from clusterspec.reports.record.model import NotJudged, Run, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.reports.text import console
from clusterspec.runner.controller import RunController
from clusterspec.runner.evidence import events
from clusterspec.runner.scheduling import concurrency
from clusterspec.target.inventory import ParsedInventory
from clusterspec.verify import changes
from clusterspec.verify.scenario_dependencies import ScenarioDependencies
from clusterspec.verify.verdicts import relevance, verdict
from clusterspec.verify.verdicts.attribution import Attribution
from clusterspec.verify.verdicts.comparison import Comparison

_SLOW_SECONDS = 40
_SERIAL_SLOW_SECONDS = 10
"""The lower threshold for a temporary inventory, whose scenarios run serially."""
_PROGRESS_SECONDS = 5.0
_ALL_SCENARIOS_HINT = "--all-scenarios runs them"


@dataclass(frozen=True, slots=True)
class ScenarioRun:
    """The result of running the affected scenarios.

    Attributes:
        run: The run record without the scenarios that never started, or None if no scenario was selected.
        left_out: The affected scenarios that were skipped, grouped by reason.
        has_stopped: Whether a new problem ended the run early.

    """

    run: Run | None = None
    left_out: tuple[NotJudged, ...] = ()
    has_stopped: bool = False


def run_with_inventory(
    args: argparse.Namespace,
    inventory: ParsedInventory,
    comparison: Comparison,
    folder: Path,
    selection: Sequence[str] = (),
) -> ScenarioRun:
    """Run an inventory's affected scenarios in parallel. See `run_with_draft` for the arguments."""
    run.locate_inventory(args)
    # Most scenarios only wait, so the CPU count does not matter.
    workers = "auto" if inventory.cluster.provider == "lab" else concurrency.MAX_REMOTE_CONCURRENCY
    options = [
        *("-m", f"{args.profile or 'conformance'} and not health"),
        *(f"--numprocesses={workers}", "--with-websites"),
        *session.build_pytest_options(args),
        *run.build_level_options(args),
        *selection,
    ]
    return _run_scenarios(args, options, comparison, folder, _SLOW_SECONDS)


def run_with_draft(
    args: argparse.Namespace,
    draft: temporary_inventory.TemporaryInventory,
    handover: object,
    comparison: Comparison,
    folder: Path,
    selection: Sequence[str] = (),
) -> ScenarioRun:
    """Run the affected read-only scenarios with a temporary inventory, as ``check --network`` does.

    `handover` is the plugin from `temporary_inventory.build_handover`. `folder` is for temporary files, and `selection`
    holds the pytest options that select further scenarios.
    """
    options = ["-m", "readonly and not health", *draft.options(args), *selection]
    return _run_scenarios(args, options, comparison, folder, _SERIAL_SLOW_SECONDS, [handover])


def _run_scenarios(
    args: argparse.Namespace,
    options: Sequence[str],
    comparison: Comparison,
    folder: Path,
    slow_seconds: float,
    plugins: Sequence[object] = (),
) -> ScenarioRun:
    options = [*options, "--without-refresh", "--quick-first", "--pending-verdict"]
    options += (f"--also-select={scenario}" for scenario in comparison.scenarios_to_repeat)
    for name, fingerprint in (("before", comparison.before), ("now", comparison.now)):
        if comparison.before and fingerprint:
            changes.save(fingerprint, folder / name)
            options.append(f"--touched={folder / name}")
    slow_list = folder / "slow"
    if not args.all_scenarios:
        options += [f"--slow-from={slow_seconds}", f"--slow-ones={slow_list}"]
    print("running the scenarios that the change affects", file=sys.stderr)
    progress_plugin = _ProgressPlugin(
        comparison, changes.Checkout(args.repository or Path.cwd()), stops=not args.all_scenarios
    )
    session_result = temporary_inventory.run_quietly(options, [*plugins, progress_plugin], may_be_empty=True)
    if session_result.status is Status.INTERRUPTED:
        raise KeyboardInterrupt
    names = slow_list.read_text(encoding="utf-8").splitlines() if slow_list.is_file() else []
    left_out = _describe_skipped(
        names,
        "slow scenario",
        f"each restores a backup or takes more than {slow_seconds} s; {_ALL_SCENARIOS_HINT}",
    )
    if session_result.is_empty or session_result.folder is None:
        return ScenarioRun(None, left_out)
    full_run = store.load(session_result.folder)
    if not progress_plugin.has_stopped:
        return ScenarioRun(full_run, left_out)
    partial_run = progress_plugin.so_far(full_run)
    skipped_ids = [scenario.id for scenario in full_run.scenarios if scenario not in partial_run.scenarios]
    reason = f"the run stopped at a new problem; {_ALL_SCENARIOS_HINT}"
    not_started = _describe_skipped(skipped_ids, "scenario", reason)
    return ScenarioRun(partial_run, (*not_started, *left_out), has_stopped=True)


def _describe_skipped(names: Sequence[str], noun: str, reason: str) -> tuple[NotJudged, ...]:
    return (NotJudged(len(names), text.pluralize(len(names), noun), reason, tuple(names)),) if names else ()


class _ProgressPlugin:
    """A pytest plugin that prints progress and starts no more scenarios after a confirmed new problem."""

    def __init__(self, comparison: Comparison, checkout: changes.Checkout, *, stops: bool) -> None:
        self._comparison, self._checkout, self._stop_on_problem = comparison, checkout, stops
        self._finished: set[str] = set()
        self._printed: set[tuple[str, str]] = set()
        self._start_time = self._last_print_time = time.monotonic()
        self._session: pytest.Session | None = None
        self.has_stopped = False

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        self._session = session

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self) -> None:
        if self._finished:
            self._print_progress("cleaning up, and writing the report")

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not hasattr(report, events.RECORD) or (recorder := self._get_recorder()) is None:
            return
        recorded = recorder.run
        self._finished.add(report.nodeid)
        scenario = next(
            (candidate for candidate in recorded.scenarios if candidate.node == report.nodeid), None
        )
        if scenario and scenario.verdict is Verdict.FAIL and not self.has_stopped:
            self._print_progress(f"failed: {scenario.name}")
            for entry in self._find_confirmed_problems(self.so_far(recorder.redacted())):
                self._print_problem(entry)
            if self._stop_on_problem and self._printed:
                self._print_progress("waiting for running scenarios to finish")
                self._stop()
        elif len(self._finished) == 1 or time.monotonic() - self._last_print_time >= _PROGRESS_SECONDS:
            total = sum(bool(candidate.node) for candidate in recorded.scenarios)
            self._print_progress(f"{len(self._finished)} of {text.pluralize(total, 'scenario')} finished")

    def so_far(self, recorded: Run) -> Run:
        """Return a run as if only the finished scenarios had been selected."""
        finished = tuple(
            scenario
            for scenario in recorded.scenarios
            if scenario.node in self._finished or not scenario.node
        )
        return replace(
            recorded,
            scenarios=finished,
            pins={},
            interrupted="",
            finished=recorded.finished or recorded.started,
        )

    def _get_recorder(self) -> Recorder | None:
        plugins = self._session.config.pluginmanager.get_plugins() if self._session else ()
        recorders = (plugin.recording.recorder for plugin in plugins if isinstance(plugin, RunController))
        return next(filter(None, recorders), None)

    def _find_confirmed_problems(self, partial_run: Run) -> list[DigestEntry]:
        comparison = self._comparison
        starts = ScenarioDependencies(comparison.now, partial_run.settings, comparison.series.rewind()).starts
        attribution = Attribution(comparison, self._checkout, partial_run.scenarios, starts)
        digest = build_digest_to_compare(partial_run)
        verification = verdict.compare(
            comparison, [digest], (), is_unrelated=partial(relevance.is_unrelated, attribution)
        )
        return [
            attribution.attribute(entry)
            for entry in verification.problems
            if not entry.cause.suspect and relevance.stops_scenarios(comparison, entry)
        ]

    def _print_problem(self, entry: DigestEntry) -> None:
        """Print a new problem once. Only the verdict knows whether its revert command is safe."""
        if (key := get_finding_key(entry.cause)) not in self._printed:
            self._printed.add(key)
            self._print_progress(f"a new problem: {entry.cause.object or 'its cause is unknown'}")
            lines = console.format_problem(replace(entry, cause=replace(entry.cause, revert="")))
            print(*(f"        {text.sanitize_text(line)}" for line in lines), sep="\n", file=sys.stderr)

    def _stop(self) -> None:
        """Stop scheduling scenarios. Running scenarios finish, so that they remove their objects and accounts."""
        if self._session:
            scheduler: Any = self._session.config.pluginmanager.getplugin("dsession") or self._session
            scheduler.shouldstop = "verification stopped because a new problem was found"
            self.has_stopped = True

    def _print_progress(self, line: str) -> None:
        self._last_print_time = time.monotonic()
        print(
            f"{self._last_print_time - self._start_time:4.0f} s  {text.sanitize_text(text.first_line(line))}",
            file=sys.stderr,
        )
