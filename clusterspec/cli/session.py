"""Runs pytest in this process, from any directory, and converts its result into a ``Status``."""

import argparse
import json
from collections.abc import Generator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.core import suites
from clusterspec.reports.record.model import Verdict
lazy from clusterspec.reports.record import store
lazy from clusterspec.runner import options, target
lazy from clusterspec.runner.collection import pins
lazy from clusterspec.runner.evidence import attempt

_FORWARDED_OPTIONS = ("inventory", "kubeconfig", "context", "run_dir", "confirm_target", "suite")


@dataclass(frozen=True, slots=True)
class SessionResult:
    """The result of a pytest session.

    Attributes:
        folder: The directory in which the run was saved, or None if it was not saved.
        results: The content of the run's ``results.json``; empty if the run did not start.
        pinned: A description of the file of expected results that ``--pin`` wrote.

    """

    status: Status
    folder: Path | None = None
    results: dict[str, Any] = field(default_factory=dict[str, Any])
    pinned: dict[str, Any] = field(default_factory=dict[str, Any])
    is_empty: bool = False
    """No scenario was selected."""

    @property
    def answer(self) -> CommandResult:
        """The command result, for commands that add nothing to pytest's output."""
        page = {"report": str(self.folder / "index.html")} if self.folder else {}
        return CommandResult(data={**self.results, **page}, status=self.status)

    @property
    def short_answer(self) -> CommandResult:
        """The command result for ``--short``, with only the root causes and next steps."""
        page = {"report": str(self.folder / "index.html")} if self.folder else {}
        return CommandResult(data={**self.results.get("brief", {}), **page}, status=self.status, compact=True)


def build_pytest_options(args: argparse.Namespace) -> list[str]:
    """Translate the shared command-line options into pytest options."""
    values = {name: getattr(args, name, None) for name in _FORWARDED_OPTIONS}
    return [f"--{name.replace('_', '-')}={value}" for name, value in values.items() if value is not None]


def run(
    arguments: Sequence[str], *, cache: Path | None = None, plugins: Sequence[object] = ()
) -> SessionResult:
    """Run pytest with these options. Configuration files of pytest in the working folder are not read.

    `cache` is pytest's cache directory, which ``--lf`` needs. If it is None, the cache is disabled.

    Raises:
        Failure: the run is refused, or an option or a file is wrong.

    """
    collector = _ResultCollector()
    cache_options = ("-o", f"cache_dir={cache}") if cache else suites.NO_CACHE
    code = pytest.main([*suites.pytest_options(), *cache_options, *arguments], plugins=[collector, *plugins])
    status = collector.status or _get_exit_status(code, collector.results)
    is_empty = code == pytest.ExitCode.NO_TESTS_COLLECTED
    return SessionResult(status, collector.folder, collector.results, collector.pinned, is_empty)


def _get_exit_status(code: int, results: dict[str, Any]) -> Status:
    """Derive the status of a run that was not refused or interrupted from pytest's exit code and results."""
    if code == pytest.ExitCode.OK:
        return Status.OK
    if code in {pytest.ExitCode.USAGE_ERROR, pytest.ExitCode.NO_TESTS_COLLECTED}:
        return Status.USAGE
    if code == pytest.ExitCode.INTERNAL_ERROR or (code == pytest.ExitCode.TESTS_FAILED and not results):
        return Status.UNKNOWN
    # Without scenarios, the specification could not be collected.
    if not results.get("scenarios"):
        return Status.USAGE
    return Status.from_colour(Verdict(results["verdict"]).colour) or Status.RED


class _ResultCollector:
    """A plugin that captures the results, because ``--no-report`` deletes them before pytest returns."""

    def __init__(self) -> None:
        self.folder: Path | None = None
        self.results: dict[str, Any] = {}
        self.pinned: dict[str, Any] = {}
        self.status: Status | None = None

    @pytest.hookimpl(wrapper=True)
    def pytest_cmdline_main(self) -> Generator[None, int, int]:
        """Convert pytest's usage errors into `Failure`."""
        try:
            return (yield)
        except pytest.UsageError as error:
            raise Failure("\n".join(map(str, error.args)).rstrip(), self.status or Status.USAGE) from None

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        if excinfo.type is KeyboardInterrupt:  # pytest's own interruptions are subclasses
            self.status = Status.INTERRUPTED

    @pytest.hookimpl(tryfirst=True)
    def pytest_unconfigure(self, config: pytest.Config) -> None:
        """Read the results before other plugins clean up."""
        if config.stash.get(target.REFUSED, False):
            self.status = Status.REFUSED
        self.pinned = config.stash.get(pins.PIN_SUMMARY, self.pinned)
        settings = config.stash.get(options.SETTINGS, None)
        if settings is None or attempt.is_unrecorded(config):
            return
        if (file := settings.folder / store.RESULTS_FILE).is_file():
            self.results = json.loads(file.read_bytes())
            self.folder = settings.folder if settings.keeps_report else None
