"""The pytest plugin of one rerun.

Each rerun is a new pytest session, so that no fixture or hook carries state over. The session starts before the file
is saved and waits just before the collection, so the user does not wait for its start-up.
"""

import gc
import re
import shutil
import signal
import time
from collections.abc import Generator, Iterable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from pytest_bdd.parser import Step

from clusterspec.cli.watch import output
from clusterspec.cli.watch.browsers import TESTS_LOGIN, KeptBrowsers, KeptWindows
from clusterspec.cli.watch.files import FEATURE_SUFFIX, WatchedFiles
from clusterspec.cli.watch.triggers import Triggers
from clusterspec.reports.evaluation.run_evaluation import evaluate_scenario
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.attachments import AttachmentWriter
from clusterspec.reports.record.model import Verdict
from clusterspec.runner import controller, options, target, watching
from clusterspec.runner.collection import scenarios
from clusterspec.runner.display import progress
from clusterspec.runner.evidence.log import get_scenario_log
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.fixtures import evidence
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.verdicts import OUTCOME, NotRun

_SHORTENED_TIMEOUT = "website_answers"
_LOGIN_AS_ACTION = re.compile(r"\bsigns? in to\b")
_INTERRUPTED = "interrupted"


@dataclass(slots=True)
class WatchState:
    """Everything that outlives a rerun.

    Attributes:
        evidence: The temporary folder for the attachments of the latest rerun.
        texts: The text of each scenario when it last ran, by id.
        latest: The ids of the scenarios that the latest rerun selected.

    """

    files: WatchedFiles
    triggers: Triggers
    browsers: KeptBrowsers
    printer: output.Printer
    evidence: Path
    timeout_seconds: float
    texts: dict[str, object] = field(default_factory=dict[str, object])
    latest: set[str] = field(default_factory=set[str])


class Rerun:
    """Waits for a trigger, and runs the affected scenarios.

    Attributes:
        is_outdated: Whether the session ended unused, because files that it had already read have changed.
        started_at: When the trigger arrived, on the monotonic clock; None until then.

    """

    def __init__(self, state: WatchState) -> None:
        self.is_outdated = False
        self.started_at: float | None = None
        self._state, self._triggers = state, state.triggers
        self._known_features = state.files.features
        self._saved: set[Path] = set()
        self._results: list[ScenarioResult] = []
        self._item: pytest.Item | None = None
        self._is_in_step = False

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_sessionstart(self, session: pytest.Session) -> Generator[None]:
        """Replace the recording, the progress display, the browser and the default timeout."""
        config, state = session.config, self._state
        config.option.verbose, config.option.no_summary = progress.SILENT_VERBOSITY, True
        config.stash[watching.BROWSERS], config.stash[watching.WINDOWS_TYPE] = state.browsers, KeptWindows
        config.stash[evidence.STORE_ATTACHMENT] = AttachmentWriter(
            state.evidence, get_redactor(config)
        ).attach
        config.stash[progress.SINK] = partial(self._print_progress, config)
        inventory = options.get_inventory(config)
        timeouts: Any = inventory.timeouts
        default_timeouts = timeouts[_SHORTENED_TIMEOUT]
        timeouts[_SHORTENED_TIMEOUT] = replace(default_timeouts, within=state.timeout_seconds)
        state.files.add_inputs(entry.file for entry in inventory.credentials.values() if entry.file)
        yield
        config.pluginmanager.unregister(name=controller.OWNER)  # `RunController`, which would record the run
        signal.signal(signal.SIGTERM, self._triggers.handle_signal)  # the controller has installed its own

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> bool | None:
        """Attach to the cluster and wait for a trigger. Collect nothing if this session is outdated."""
        triggers = self._triggers
        if not target.is_lab(session.config) and (failure := target.check(session.config, ())):
            get_shared_state(session.config).break_target(failure)
        if not triggers.poll():
            # Use the idle time to free the previous session. `gc.freeze` then spares the rerun a scan of the rest.
            gc.unfreeze()
            gc.collect()
        gc.freeze()
        triggers.wait()
        self.is_outdated = self._state.files.features != self._known_features or any(
            file.suffix != FEATURE_SUFFIX for file in triggers.saved
        )
        if self.is_outdated or triggers.is_stopping:
            return True  # skips pytest's own collection; None lets it run
        self.started_at, self._saved = time.monotonic(), triggers.saved
        triggers.clear()
        shutil.rmtree(self._state.evidence / "evidence", ignore_errors=True)
        self._print(session.config, [""])
        return None

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Print a mistake in a feature or a step module."""
        if report.failed:
            first, *further = output.shorten_traceback(report.longreprtext).splitlines() or [""]
            self._state.printer.print_lines([f"error: {report.nodeid}: {first}", *further], "red")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        """Run the chosen scenarios, until a file is saved or the user stops."""
        if self.started_at is None:
            return True  # nothing was collected; True always replaces pytest's own loop
        state, config = self._state, session.config
        has_errors = session.testsfailed and not config.option.continue_on_collection_errors
        items = [] if has_errors else self._choose_items(scenarios.filter_scenarios(session.items))
        for item in items:
            state.texts.pop(_get_id(item), None)  # so that it stays due if this rerun ends early
        state.latest = {*map(_get_id, items)} or state.latest
        for item in items:
            self._item = item
            config.hook.pytest_runtest_protocol(item=item, nextitem=None)
            state.texts[_get_id(item)] = _read_text(item)
            if self._triggers.poll() and (self._triggers.saved or self._triggers.is_stopping):
                break
        is_green = bool(self._results) and not any(result.red for result in self._results)
        summary = output.summarize_results(self._results, time.monotonic() - self.started_at)
        self._print(config, [summary], "green" if is_green else "red")
        state.files.add_inputs(())  # also watch the modules that this rerun has imported
        if items and state.browsers.current and not self._triggers.is_stopping:
            state.browsers.current.finish_rerun()
        return True

    def _choose_items(self, items: list[pytest.Item]) -> list[pytest.Item]:
        """Return the changed scenarios. Without any, repeat the latest ones, preferring those in the saved files."""
        changed = [item for item in items if self._state.texts.get(_get_id(item)) != _read_text(item)]
        candidates = [item for item in items if not self._saved or _get_file(item) in self._saved]
        return changed or [item for item in candidates if _get_id(item) in self._state.latest] or candidates

    @pytest.hookimpl(tryfirst=True)
    def pytest_bdd_before_step(self, request: pytest.FixtureRequest, step: Step) -> None:
        """End the scenario after Ctrl-C, with its usual clean-up. Note whether the step tests a login."""
        if self._triggers.is_stopping:
            raise NotRun(_INTERRUPTED)
        self._is_in_step = True
        request.config.stash[TESTS_LOGIN] = step.type != "given" or bool(_LOGIN_AS_ACTION.search(step.name))

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Print a failure and pause before the clean-up, or print the verdict after it."""
        self._is_in_step = False
        if (item := self._item) is None:
            return
        outcome = item.stash[OUTCOME]
        scenario = get_scenario_log(item).finished(outcome, worker="")
        if report.when == "teardown":
            self._results.append(result := evaluate_scenario(scenario))
            if outcome.clean_up:
                lines = [f"The clean-up of “{scenario.name}” failed:", *output.indent_lines(outcome.clean_up)]
                self._print(item.config, lines, "red")
            elif not result.red:
                reason = f": {result.reason}" if result.reason else ""
                self._print(item.config, [f"{result.verdict.value.upper()} {scenario.name}{reason}"])
            elif scenario.verdict is Verdict.PASS:  # a pass that its record contradicts
                self._print(item.config, [f"UNKNOWN {scenario.name}: {result.reason}"], "red")
        elif report.failed:
            lines = list(
                output.describe_failure(scenario, outcome.verdict, outcome.reason, self._state.evidence)
            )
            if outcome.broken:
                lines += output.indent_lines(output.shorten_traceback(report.longreprtext))
            self._print(item.config, [*lines, *output.indent_lines(report.capstdout)], "red")
            self._pause(item.config)

    def _pause(self, config: pytest.Config) -> None:
        if self._triggers.is_stopping or not self._state.browsers.is_visible:
            return
        self._triggers.poll()
        self._triggers.has_enter = False  # it was pressed before the failure
        self._print(
            config, ["Paused before the clean-up. Save a file to rerun, or press Enter to continue."], "bold"
        )
        self._triggers.wait()
        self._triggers.has_enter = False

    @pytest.hookimpl(wrapper=True)
    def pytest_report_teststatus(self) -> Generator[None, object, tuple[str, str, str]]:
        """Keep pytest from printing a letter for each scenario."""
        yield
        return "", "", ""

    def _print_progress(self, config: pytest.Config, message: progress.Message) -> None:
        if message.awaited and self._is_in_step and self._triggers.is_stopping:
            raise NotRun(_INTERRUPTED)  # between two polls of a long wait
        if not message.is_detail:
            self._print(config, [message.line])

    def _print(self, config: pytest.Config, lines: Iterable[str], colour: str = "") -> None:
        self._state.printer.print_lines(map(get_redactor(config).text, lines), colour)


def _get_id(item: pytest.Item) -> str:
    return str(scenarios.get_name(item))


def _get_file(item: pytest.Item) -> Path:
    return Path(scenarios.render_scenario(item).feature.filename)


def _read_text(item: pytest.Item) -> object:
    """Return everything that decides what a scenario does, including its background but not its line numbers."""
    scenario = scenarios.render_scenario(item)
    steps = [
        (step.type, step.name, step.docstring, step.datatable.raw() if step.datatable else None)
        for step in scenario.steps
    ]
    return scenario.name, scenarios.get_tags(item), steps
