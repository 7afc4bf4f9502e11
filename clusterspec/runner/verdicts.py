"""Derives the verdict of a step or scenario from the exception that it raised, and reports it to pytest.

* ``AssertionError``: *fail*. The cluster does not behave as specified.
* ``CannotObserve``: *unknown*. The cluster could not be queried.
* Either of these, if an overloaded test host caused a timeout (see `overload`): *unknown*.
* ``NotRun``: *not run*. A prerequisite is missing.
* ``Unsupported``, ``LeftOut``, ``CannotDrill``: *unsupported*. The cluster or its inventory lacks something that
  the scenario or restore test needs. In the user's own scenario, that is *not run* unless it is declared (`gaps`).
* Any other exception, or a ``pytest.skip`` or ``pytest.xfail`` in a step: *unknown*. The test code has a bug.

The failure of a planned scenario is reported as *planned*, unless the test code has a bug. For all other scenarios,
pytest counts *fail*, *unknown* and *not run* as failed, so that its exit status, its JUnit file and every plugin agree.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

import pytest
from _pytest._code import Traceback
from _pytest._code.code import TerminalRepr, TracebackEntry

from clusterspec.core import paths
from clusterspec.core.text import first_line
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.probes.outcomes import CannotObserve, CleanupFailed
from clusterspec.reports.record.model import Verdict
from clusterspec.runner import gaps, overload
from clusterspec.runner.collection import layout, scenarios
from clusterspec.runner.gaps import NotRun, Unsupported
from clusterspec.target.inventory import LeftOut


@dataclass(slots=True)
class Outcome:
    """The outcome of one scenario so far."""

    verdict: Verdict = Verdict.UNKNOWN
    reason: str = "it did not run"
    clean_up: str = ""
    """Why the clean-up failed; empty if it did not."""
    broken: bool = False
    """Whether the suite's own code failed. This is an error even in a planned scenario."""

    def add(self, when: str, error: BaseException | None) -> None:
        """Add the outcome of one part: "setup", "call" (the scenario itself) or "teardown"."""
        if error is None:
            if when == "call":
                self.verdict, self.reason = Verdict.PASS, ""
            return
        if when == "teardown":
            # A failed clean-up only invalidates a pass.
            self.clean_up = describe_error(error)
            if self.verdict is Verdict.PASS:
                self.verdict, self.reason = Verdict.UNKNOWN, f"its clean-up failed: {describe_error(error)}"
            return
        self.verdict, self.reason = classify_error(error), first_line(describe_error(error))
        # pytest.xfail.Exception is a subclass of pytest.fail.Exception.
        self.broken = isinstance(error, pytest.xfail.Exception) or not isinstance(error, _EXPECTED_ERRORS)
        if when == "setup" and self.verdict is Verdict.FAIL:
            # The assertion of a fixture is not an observation of the cluster.
            self.verdict = Verdict.UNKNOWN


_EXPECTED_ERRORS = (
    AssertionError,
    CannotObserve,
    CleanupFailed,
    NotRun,
    Unsupported,
    LeftOut,
    CannotDrill,
    pytest.fail.Exception,
)
_HIDDEN_FILES = frozenset({"timeouts.py", "waiting.py"})

OUTCOME = pytest.StashKey[Outcome]()
NOT_RUN = pytest.StashKey[str]()
"""Why a scenario must not run."""


def classify_error(error: BaseException) -> Verdict:
    """The verdict for an exception."""
    if overload.get_finding(error):
        return Verdict.UNKNOWN
    match error:
        case NotRun():
            return Verdict.NOT_RUN
        case Unsupported() | LeftOut() | CannotDrill():
            return Verdict.UNSUPPORTED
        case CannotObserve() | pytest.xfail.Exception() | pytest.skip.Exception():
            return Verdict.UNKNOWN
        case AssertionError() | pytest.fail.Exception():
            return Verdict.FAIL
        case _:
            return Verdict.UNKNOWN


def describe_error(error: BaseException) -> str:
    """The message of an exception; an unexpected one has its type too."""
    if finding := overload.get_finding(error):
        return f"{finding.message}\n{error}"
    if isinstance(error, pytest.skip.Exception | pytest.xfail.Exception):
        return (
            f"a step skipped the rest ({error.msg}); only @requires:… and unsupported(…) may skip a scenario"
        )
    if isinstance(error, _EXPECTED_ERRORS):
        return str(error) or "an assertion without a message"
    return f"{type(error).__name__}: {error}"


def get_assertion_message(error: AssertionError) -> str:
    """The message that an assertion was given; "" if it has only the source text that pytest adds."""
    text = str(error)
    return "" if text.startswith("assert ") else text.partition("\nassert ")[0]


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip scenarios that must not run."""
    if NOT_RUN in item.stash:
        raise NotRun(item.stash[NOT_RUN])


def apply_origin(item: pytest.Item, error: BaseException) -> BaseException:
    """Return the error that decides the verdict, which depends on whether the scenario is the user's own."""
    if not gaps.is_undeclared(error):
        return error
    suite = layout.find_suite(item.config, item.path)
    return NotRun(gaps.describe(error)) if suite and suite.own else error


def record_outcome(item: pytest.Item, call: pytest.CallInfo[None], report: pytest.TestReport) -> Outcome:
    """Record the result of a scenario's setup, call or teardown, and make pytest's report match the verdict."""
    if call.when == "setup" or OUTCOME not in item.stash:
        item.stash[OUTCOME] = Outcome()
    outcome = item.stash[OUTCOME]
    error = call.excinfo.value if call.excinfo else None
    outcome.add(call.when, error and apply_origin(item, error))
    skipped = isinstance(error, pytest.skip.Exception | pytest.xfail.Exception)
    if call.when == "call" or error is not None:
        _set_report_outcome(item, report, outcome, skipped=skipped)
    return outcome


def shorten_traceback(item: pytest.Item) -> None:
    """Print only the scenario's own frames if it fails, unless the user chose another style.

    pytest would print the source of the code that calls each step, which is slow.
    """
    if getattr(item.config.option, "tbstyle", "auto") == "auto":
        setattr(item, "repr_failure", _format_short_traceback)  # noqa: B010 - overrides the method for this item only


def _format_short_traceback(excinfo: pytest.ExceptionInfo[BaseException]) -> TerminalRepr:
    return excinfo.getrepr(style="short", tbfilter=_own_frames)


def _own_frames(excinfo: pytest.ExceptionInfo[BaseException]) -> Traceback:
    """Return the traceback without the frames of pytest, pytest-bdd and the polling helpers."""

    def is_own_frame(entry: TracebackEntry) -> bool:
        path = Path(str(entry.path))
        installed = "site-packages" in path.parts and not path.is_relative_to(paths.PACKAGE)
        return not installed and path.name not in _HIDDEN_FILES

    return excinfo.traceback.filter(is_own_frame) or excinfo.traceback


def _set_report_outcome(
    item: pytest.Item, report: pytest.TestReport, outcome: Outcome, *, skipped: bool
) -> None:
    verdict, reason = outcome.verdict, outcome.reason
    planned = scenarios.is_planned(item) and not outcome.broken
    report.__dict__["verdict"] = verdict.value  # sent to the xdist controller with the report
    report.__dict__["planned"] = planned
    if verdict is Verdict.PASS:
        return
    if verdict is Verdict.UNSUPPORTED:
        report.outcome, report.longrepr = "skipped", (str(item.path), 0, f"unsupported: {reason}")
    elif planned and report.when != "teardown":
        report.outcome = "skipped"
        report.__dict__["wasxfail"] = f"planned: {reason}"
    else:
        report.outcome = "failed"
        report.__dict__.pop("wasxfail", None)  # with it, pytest does not count the test as failed
        if verdict is Verdict.NOT_RUN:
            report.longrepr = f"not run: {reason}"
        elif skipped or not report.longrepr:
            report.longrepr = f"{verdict.value}: {reason}"


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(
    report: pytest.TestReport,
) -> tuple[str, str, str | tuple[str, dict[str, bool]]] | None:
    """Display the verdicts of the specification."""
    verdict = Verdict(getattr(report, "verdict", None)) if hasattr(report, "verdict") else None
    if verdict is None or (report.when == "teardown" and verdict is not Verdict.UNKNOWN):
        return None
    # As in the run's result, planned takes precedence over unsupported.
    if getattr(report, "planned", False):
        if verdict is Verdict.PASS:
            return "planned-passes", "P", ("PLANNED, BUT PASSES", {"yellow": True, "bold": True})
        return "planned", "p", ("PLANNED", {"cyan": True})
    statuses: dict[Verdict, tuple[str, str, str | tuple[str, dict[str, bool]]]] = {
        Verdict.UNKNOWN: ("error", "U", ("UNKNOWN", {"red": True})),
        Verdict.NOT_RUN: ("not-run", "N", ("NOT RUN", {"red": True})),
        Verdict.UNSUPPORTED: ("unsupported", "-", ("UNSUPPORTED", {"yellow": True})),
    }
    return statuses.get(verdict)


@pytest.fixture
def unsupported() -> Callable[[str], NoReturn]:
    """``unsupported("the platform has no registry")`` ends the scenario as unsupported."""
    return gaps.raise_unsupported
