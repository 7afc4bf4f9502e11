"""The xdist controller's progress display: stages, waits, failures as they happen, and remaining time.

The display shows a run as a sequence of stages: building the lab, each phase of scenarios, and removing the lab.
"""

import contextlib
from collections import Counter
from collections.abc import Collection, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import pytest

from clusterspec.core.text import first_line
from clusterspec.reports.record import store
from clusterspec.reports.text import page_failure
from clusterspec.runner import options
from clusterspec.runner.collection import scenarios
from clusterspec.runner.display import build_listener, progress, streams
from clusterspec.runner.display.printed import PRINTED_FAILURES
from clusterspec.runner.display.progress import Message
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.scheduling import durations
from clusterspec.runner.scheduling.durations import BUILD, Forecast, Task
from clusterspec.runner.scheduling.shared import SelectedScenario, SharedRunState
from clusterspec.target.progress import reference, units
from clusterspec.target.progress.display import ProgressDisplay
from clusterspec.target.progress.forecast import TimedStage, TimeEstimator, UnitsStage
lazy from clusterspec.lab.artifacts import build_display
lazy from clusterspec.lab.units import discovery

PROGRESS_LOG_NAME = "progress.log"
"""The file in a run's folder with every line of its progress."""
_IDLE_FRACTIONS = {"decision": 0.0, "bootstrap": 0.3, "conformance": 0.4, "disruptive": 0.8}
"""The estimated fraction of each phase that is spent waiting. Used only until the phase has been measured."""
_MIN_SAMPLES = 10
"""Number of scenarios that must finish before unknown durations can be estimated."""


@dataclass(frozen=True, slots=True, eq=False)
class _Phase:
    """The display stage for the scenarios of one phase.

    `expected` is the total duration in seconds, of which the fraction `idle` is spent waiting rather than computing.
    """

    name: str
    forecast: Forecast
    expected: float
    idle: float

    @property
    def count(self) -> str:
        return f"{self.forecast.over} of {len(self.forecast.tasks)} scenarios finished"

    def rest(self, elapsed: float, stretch: float) -> float:
        """Estimate the remaining seconds if running scenarios take ``stretch`` times as long as expected."""
        del elapsed
        return self.forecast.left(stretch)


def build_phase_stages(tasks: Sequence[Task], workers: int) -> dict[str, _Phase]:
    """The stage of each phase that has scenarios, in order."""
    forecasts = {
        name: Forecast({task.id: task for task in tasks if task.phase == name}, workers)
        for name in scenarios.PHASES
    }
    return {
        name: _Phase(name, forecast, forecast.left(), _IDLE_FRACTIONS[name])
        for name, forecast in forecasts.items()
        if forecast.tasks
    }


def _split_page_failure(step: Mapping[str, Any]) -> dict[str, str]:
    return page_failure.split_error(step["error"], (attachment["name"] for attachment in step["attachments"]))


class Terminal:
    """Displays the progress of a run, including clean-up. It is registered as a pytest plugin until closed."""

    def __init__(
        self,
        config: pytest.Config,
        selected: Sequence[SelectedScenario],
        shared_state: SharedRunState,
        unsupported: Collection[str] = (),
    ) -> None:
        """`unsupported` has the node ids of scenarios that will take no time."""
        tasks = (durations.make_selected_task(config, entry) for entry in selected)
        self._config = config
        self._selected = {entry.scenario.node: entry for entry in selected}
        self._phases = build_phase_stages(
            [replace(task, seconds=0.0) if task.id in unsupported else task for task in tasks],
            durations.get_concurrency(config),
        )
        self._removal = TimedStage("removing the lab", reference.load().removal)
        self._read_new_messages = shared_state.follow(progress.TOPIC)
        self._failed_verdicts: dict[str, str] = {}
        self._verbosity: int = getattr(config.option, "verbose", 0)
        self._exit_stack = contextlib.ExitStack()
        self.details = options.get_settings(config).folder / PROGRESS_LOG_NAME
        self.display = self._open()

    def _open(self) -> ProgressDisplay:
        config, enter = self._config, self._exit_stack.enter_context
        reporter: Any = config.pluginmanager.getplugin("terminalreporter")
        is_printing = reporter is not None and self._verbosity > progress.SILENT_VERBOSITY
        estimator = TimeEstimator(self._phases.values())
        estimator.guessed = self._is_estimate_unreliable()
        self._exit_stack.callback(self._redact_again)
        display = ProgressDisplay(
            enter(streams.open_uncaptured(reporter)) if is_printing else None,
            estimator,
            # A live display would overwrite uncaptured output and prompts.
            live=self._verbosity <= 0 and config.getoption("capture", "no") != "no",
            colours=getattr(reporter, "hasmarkup", False),
            details=self.details,
            redact=get_redactor(config).text,
            poll=self._poll_workers,
        )
        if is_printing and self._verbosity <= 0:
            streams.hide_test_progress(reporter)
        if display.is_live:
            enter(streams.redirect_output(reporter, display.say))
        config.stash[progress.SINK] = self._show_message
        self._exit_stack.callback(config.stash.__delitem__, progress.SINK)
        self._exit_stack.callback(
            config.pluginmanager.unregister, name=config.pluginmanager.register(self, "clusterspec-terminal")
        )
        self.display = display
        return enter(display)

    def _is_estimate_unreliable(self) -> bool:
        """Whether most scenarios of the run, or of a long phase, have no known duration and few have finished."""
        known = durations.load_durations(self._config)
        unknown = Counter(entry.phase for entry in self._selected.values() if entry.scenario.id not in known)
        if unknown.total() > len(self._selected) / 2:
            return sum(phase.forecast.over for phase in self._phases.values()) < _MIN_SAMPLES
        return any(
            unknown[name] > max(len(phase.forecast.tasks) / 2, _MIN_SAMPLES)
            and phase.forecast.over < _MIN_SAMPLES
            for name, phase in self._phases.items()
        )

    def close(self) -> None:
        """Stop the display so that pytest can print its summary. Calling this method twice is safe."""
        self._exit_stack.close()

    @contextlib.contextmanager
    def building(self, total: int, *, from_nothing: bool, removed: bool) -> Generator[None]:
        """Show the progress of the lab build, which has `total` provisioning tasks.

        `from_nothing` is false if a running lab is reused. `removed` is true if the run removes the lab at the end.
        """
        variants = options.get_inventory(self._config).cluster.variants
        stage = UnitsStage("using the running lab", 0.0, {}, total)
        if from_nothing:
            names = [unit.name for unit in discovery.discover(variants)] if variants else []
            stage = units.create_build_stage(total, durations.load_durations(self._config)[BUILD], names)
        with self.display.lock:
            self.display.outlook.ahead += [self._removal] if removed else []
            self.display.stage(stage)
        self._config.stash[build_listener.DISPLAY_LISTENER] = units.BuildProgressListener(
            self.display, stage, verbose=self._verbosity > 0
        )
        try:
            with build_display.report_to_display(self.display, reference.estimate_slowness(), variants):
                yield
        finally:
            del self._config.stash[build_listener.DISPLAY_LISTENER]

    def removing(self) -> None:
        """Show that the lab is being removed."""
        self._removal.count = "after a second Ctrl-C, the next run removes it"
        with self.display.lock:
            self.display.outlook.guessed = True
            self.display.stage(self._removal)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logstart(self, nodeid: str) -> None:
        """Show that a scenario has started, and advance to its phase if necessary."""
        if (selected := self._selected.get(nodeid)) is None:
            return
        phase = self._phases[selected.phase]
        with self.display.lock:
            if phase in self.display.outlook.ahead:
                self.display.stage(phase)
            phase.forecast.begins(nodeid)
            self.display.begins(selected.scenario.name)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Print a failure as soon as its scenario has finished, which is after teardown or a worker crash."""
        if (selected := self._selected.get(report.nodeid)) is None:
            return
        self._poll_workers()
        verdict = getattr(report, "verdict", "unknown")
        if report.failed:
            self._failed_verdicts.setdefault(report.nodeid, verdict)
        if report.when in {"setup", "call"}:
            return
        with self.display.lock:
            self._phases[selected.phase].forecast.ends(report.nodeid)
            self.display.ends(selected.scenario.name)
            self.display.outlook.guessed &= self._is_estimate_unreliable()
        record = getattr(report, "scenario_record", {"reason": report.longreprtext})
        verdict = self._failed_verdicts.get(report.nodeid) or record.get("verdict", verdict)
        reason = first_line(record.get("reason", ""))
        heading = f"{verdict.upper()} {selected.scenario.name} [{selected.scenario.id}]"
        line = f"{heading}: {reason}" if reason else heading
        # Scenarios that were not run share one reason, which the summary prints once.
        if self._failed_verdicts.get(report.nodeid) in {"fail", "unknown"} and self._verbosity <= 0:
            # A clean-up is written before the step that has failed, but runs after it.
            steps = [step for step in record.get("steps", ()) if step["error"]]
            steps.sort(key=lambda step: step["text"].startswith("afterwards"))
            is_whole = bool(steps and _split_page_failure(steps[0]))
            if is_whole and self._verbosity > progress.SILENT_VERBOSITY:
                self._config.stash.setdefault(PRINTED_FAILURES, set()).add(selected.scenario.id)
            self.display.say(heading if is_whole else line, "bold red")
            for detail in self._describe_failed_step(selected.scenario.feature_file, steps):
                self.display.say(f"  {detail}")
        else:
            self.display.note(line)

    def _describe_failed_step(self, feature_file: str, steps: Sequence[Mapping[str, Any]]) -> Iterator[str]:
        """Yield each failed step with its location, the state of its page, and the paths of its screenshots."""
        for step in steps:
            yield f"Step: {step['keyword']} {step['text']} ({feature_file}:{step['line']})"
            yield from (f"{label}: {words}" for label, words in _split_page_failure(step).items())
            for attachment in step["attachments"]:
                if attachment["media_type"] == "image/png" and attachment["path"]:
                    yield f"Screenshot: {self.details.parent / attachment['path']}"

    @pytest.hookimpl(wrapper=True)
    def pytest_report_teststatus(self) -> Iterator[Any]:
        """Print no letter for each scenario."""
        category, _letter, word = yield
        return category, "", word

    def pytest_enter_pdb(self) -> None:
        """Leave the terminal to the debugger."""
        self.close()

    def pytest_keyboard_interrupt(self) -> None:
        """Clear the running scenarios from the display and show the clean-up stage."""
        with self.display.lock:
            self.display.outlook.guessed = True
            for row in self.display.status().rows:
                self.display.ends(row.what)
            self.display.stage(TimedStage("cleaning up", 0.0))

    def _poll_workers(self) -> None:
        with self.display.lock:
            for record in self._read_new_messages():
                self._show_message(Message(**record))

    def _show_message(self, message: Message) -> None:
        if message.what:
            self.display.waits(message.what, message.awaited, message.elapsed)
        if message.is_detail and self._verbosity <= 0:
            self.display.note(message.line)
        else:
            self.display.say(message.line)

    def _redact_again(self) -> None:
        """Redact secrets that were learned after they were logged. The log is deleted if one remains."""
        run_redactor = get_redactor(self._config)
        with contextlib.suppress(OSError, store.SecretFound):
            text = self.details.read_text(encoding="utf-8")
            store.write(
                self.details, run_redactor.text(text), run_redactor, lambda: ["the progress of the run"]
            )
