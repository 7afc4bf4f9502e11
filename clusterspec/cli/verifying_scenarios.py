"""Runs the scenarios that a change affects, fastest first, for ``clusterspec verify``."""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from clusterspec import changes, text
from clusterspec.cli import drafted, run, session
from clusterspec.cli.output import Status
from clusterspec.fixtures import events
from clusterspec.fixtures.controller import Owner
from clusterspec.inventory import Inventory
from clusterspec.reports import store
from clusterspec.reports.digest import digest
from clusterspec.reports.judge import judge
from clusterspec.reports.model import NotJudged, Run, Verdict
from clusterspec.runner import places
from clusterspec.verify import verdict
from clusterspec.verify.comparison import Comparison

_SLOW_SECONDS = 40
_SLOW_SECONDS_IN_A_ROW = 10
"""The lower threshold for a temporary inventory, whose scenarios run serially."""
_PROGRESS_SECONDS = 5.0
_BY_THE_OPTION = "--all-scenarios runs them"


@dataclass(frozen=True, slots=True)
class Ran:
    """The scenarios that ran. ``run`` omits those that never started, and is None if none was selected."""

    run: Run | None = None
    left_out: tuple[NotJudged, ...] = ()


def of_inventory(
    given: argparse.Namespace, inventory: Inventory, comparison: Comparison, folder: Path
) -> Ran:
    """Run an inventory's affected scenarios in parallel. ``folder`` is for temporary files."""
    run.locate(given)
    # Most scenarios only wait, so the CPU count does not matter.
    workers = "auto" if inventory.cluster.provider == "lab" else places.ON_A_CLUSTER
    options = [
        *("-m", f"{given.profile or 'conformance'} and not health"),
        *(f"--numprocesses={workers}", "--with-websites"),
        *session.options_of(given),
        *run.levels(given),
    ]
    return _ran(given, options, comparison, folder, _SLOW_SECONDS)


def of_draft(
    given: argparse.Namespace, draft: drafted.Drafted, handover: object, comparison: Comparison, folder: Path
) -> Ran:
    """Run the affected scenarios among those of ``check --network``."""
    options = ["-m", "readonly and not health", *draft.options(given)]
    return _ran(given, options, comparison, folder, _SLOW_SECONDS_IN_A_ROW, [handover])


def _ran(
    given: argparse.Namespace,
    options: Sequence[str],
    comparison: Comparison,
    folder: Path,
    slow: float,
    plugins: Sequence[object] = (),
) -> Ran:
    options = [*options, "--without-refresh", "--quick-first"]
    for name, fingerprint in (("before", comparison.before), ("now", comparison.now)):
        if comparison.before and fingerprint:
            changes.save(fingerprint, folder / name)
            options.append(f"--touched={folder / name}")
    slow_ones = folder / "slow"
    if not given.all_scenarios:
        options += [f"--slow-from={slow}", f"--slow-ones={slow_ones}"]
    print("running the scenarios that the change touches", file=sys.stderr)
    follower = _Follower(comparison, stops=not given.all_scenarios)
    ended = drafted.run_quietly(options, [*plugins, follower], may_be_empty=True)
    if ended.status is Status.INTERRUPTED:
        raise KeyboardInterrupt
    names = slow_ones.read_text(encoding="utf-8").splitlines() if slow_ones.is_file() else []
    left_out = _left_out(names, "slow scenario", f"each takes more than {slow} s; {_BY_THE_OPTION}")
    if ended.is_empty or ended.folder is None:
        return Ran(None, left_out)
    whole = store.load(ended.folder)
    if not follower.has_stopped:
        return Ran(whole, left_out)
    begun = follower.so_far(whole)
    rest = [scenario.id for scenario in whole.scenarios if scenario not in begun.scenarios]
    return Ran(
        begun, (*_left_out(rest, "scenario", f"the run stopped at a new problem; {_BY_THE_OPTION}"), *left_out)
    )


def _left_out(names: Sequence[str], noun: str, why: str) -> tuple[NotJudged, ...]:
    return (NotJudged(len(names), text.counted(len(names), noun), why, tuple(names)),) if names else ()


class _Follower:
    """A pytest plugin that prints progress and starts no more scenarios after a confirmed new problem."""

    def __init__(self, comparison: Comparison, *, stops: bool) -> None:
        self._comparison, self._stops = comparison, stops
        self._finished: set[str] = set()
        self._began = self._printed = time.monotonic()
        self._session: pytest.Session | None = None
        self.has_stopped = False

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        self._session = session

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not hasattr(report, events.RECORD) or (recorded := self._recorded()) is None:
            return
        self._finished.add(report.nodeid)
        scenario = next((each for each in recorded.scenarios if each.node == report.nodeid), None)
        if scenario and scenario.verdict is Verdict.FAIL and not self.has_stopped:
            self._say(f"failed: {scenario.name}")
            if self._stops and (statement := self._confirmed(self.so_far(recorded))):
                self._say(f"a new problem: {statement}; waiting for running scenarios to finish")
                self._stop()
        elif len(self._finished) == 1 or time.monotonic() - self._printed >= _PROGRESS_SECONDS:
            total = sum(bool(each.node) for each in recorded.scenarios)
            self._say(f"{len(self._finished)} of {text.counted(total, 'scenario')} finished")

    def so_far(self, recorded: Run) -> Run:
        """Return a run as if only the finished scenarios had been selected."""
        kept = tuple(each for each in recorded.scenarios if each.node in self._finished or not each.node)
        return replace(
            recorded, scenarios=kept, pins={}, interrupted="", finished=recorded.finished or recorded.started
        )

    def _recorded(self) -> Run | None:
        plugins = self._session.config.pluginmanager.get_plugins() if self._session else ()
        recorders = (plugin.recording.recorder for plugin in plugins if isinstance(plugin, Owner))
        return next((recorder.run for recorder in recorders if recorder), None)

    def _confirmed(self, so_far: Run) -> str:
        found = verdict.compare(self._comparison, [digest(so_far, judge(so_far))], ())
        return next((entry.cause.statement for entry in found.problems if not entry.cause.suspect), "")

    def _stop(self) -> None:
        """Stop scheduling scenarios. Running scenarios finish, so that they remove their objects and accounts."""
        if self._session:
            dealer: Any = self._session.config.pluginmanager.getplugin("dsession")
            (dealer or self._session).shouldstop = "a new problem has ended the verification"
            self.has_stopped = True

    def _say(self, line: str) -> None:
        self._printed = time.monotonic()
        print(f"{self._printed - self._began:4.0f} s  {text.clean(text.first_line(line))}", file=sys.stderr)
