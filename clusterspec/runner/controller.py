"""Hooks of the controller (the main pytest process), which builds the target, records the run and cleans up.

After collection, `RunController.prepare` starts the record, attaches to the cluster or builds the lab, injects the
``--fault`` faults and cleans up after killed runs. The scenarios then run in the pytest-xdist workers, or else in this
process. Finally, `pytest_sessionfinish` reverts the faults, removes the lab and writes the report.
"""

import contextlib
import signal
import sys
import time
from dataclasses import replace
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from clusterspec.core.text import first_line, pluralize
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.refusals import use_ledger
from clusterspec.reports.publish import PAGE
from clusterspec.reports.record import gitignore, store
from clusterspec.reports.text import console
from clusterspec.runner import building, check_mode, harmless_choices, options, rebuilding, target, throwaway
from clusterspec.runner.collection import broken_features, refresh
from clusterspec.runner.display import build_listener, interrupts, streams
from clusterspec.runner.display.progress import log_detail, print_progress
from clusterspec.runner.display.terminal import Terminal
from clusterspec.runner.evidence import events
from clusterspec.runner.evidence.recording import Recording
from clusterspec.runner.fixtures import cleanup_recovery, evidence, faults, refusals, repository, scratch
from clusterspec.runner.scheduling import durations
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.runner.verdicts import NotRun
from clusterspec.target.no_cluster import NO_CLUSTER, ClusterlessTarget
from clusterspec.target.progress.forecast import TimedStage
from clusterspec.target.target import Target
lazy from clusterspec.bootstrap.rebuild.handover import CRON_JOB_NOTE

OWNER = "clusterspec-owner"
"""The name under which `RunController` is registered as a pytest plugin."""


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Register the controller's hooks if this is the main process of a specification run."""
    config = session.config
    if (
        options.get_settings(config).is_controller
        and options.is_specification_run(config)
        and not config.option.collectonly
    ):
        config.pluginmanager.register(RunController(session), OWNER)


class RunController:
    """pytest hooks of the controller process.

    Attributes:
        recording: The writer of the run record, from which the reports are generated.
        began: Whether `prepare` has started the run.
        built: Whether this run builds the lab from scratch, and is therefore responsible for removing it.
        begun: The start time of the session, on the monotonic clock.
        interrupted: The reason why the run stopped early; "" if it did not.
        previous: The previous SIGTERM handler, which is restored at the end.

    """

    def __init__(self, session: pytest.Session) -> None:
        self.session = session
        self.config = session.config
        self.recording = Recording(session.config)
        self.began = False
        self.built = False
        self.looks_ahead = False
        """Whether the otherwise idle controller still has to prefetch evidence about the injected faults."""
        self.before_faults: set[str] = set()
        """The scenarios that run before the faults are injected; empty once they are."""
        self.building = 0.0
        """Duration of the build before the first scenario, in seconds."""
        self.terminal: Terminal | None = None
        self.begun = time.monotonic()
        self.interrupted = ""
        self.cleanup = contextlib.ExitStack()
        self.config.stash[build_listener.PHASE_SINK] = self.recording.phase
        # SIGTERM ends the run as Ctrl-C does: the lab is removed and the report is written.
        self.previous = signal.signal(signal.SIGTERM, _interrupt)
        self.config.add_cleanup(self._release_resources)
        if (settings := options.get_settings(self.config)).keeps_report:
            gitignore.create_ignored_folder(settings.out)  # before the shared state creates it as a parent
        try:
            self.cleanup.enter_context(get_shared_state(self.config).alive())
        except OSError as problem:
            raise pytest.UsageError(f"--run-dir: the run cannot be recorded: {problem}") from None

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Record collection errors."""
        if report.failed:
            self.recording.problems.append(f"{report.nodeid}: {_describe_collection_error(report)}")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> None:
        """Without workers, build after the collection."""
        distributed = self.config.pluginmanager.hasplugin("dsession")
        if not distributed and (not session.testsfailed or self.config.option.continue_on_collection_errors):
            self.prepare()

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self) -> None:
        """With workers, build after the first one has collected; no scenario starts before this returns."""
        problems = self.recording.problems
        if problems and not self.began and not broken_features.is_run_allowed(self.config):
            number = pluralize(len(problems), "error")
            raise self.session.Interrupted(f"{number} during collection")
        self.prepare()

    def prepare(self) -> None:
        """Start the record and build or attach to the target, once."""
        if self.began:
            return
        selected = get_shared_state(self.config).selection()
        if not selected:
            return
        self.began = True
        try:
            self._prepare(selected)
        except pytest.UsageError as error:
            # pytest has no hook for usage errors, and prints them only after the record has ended.
            self.interrupted = str(error)
            raise

    def _prepare(self, selected: tuple[SelectedScenario, ...]) -> None:
        faults.check(self.config)
        self.before_faults = _list_rebuilding_before_faults(self.config, selected)
        needs_target = any(entry.uses_target for entry in selected)
        attaches = needs_target and not target.is_lab(self.config)
        failure = target.check(self.config, selected) if needs_target and not attaches else ""
        self.recording.begin(selected)
        if attaches:
            failure = self._attach(selected)
        unsupported = _list_unsupported(self.config, selected)
        self.terminal = terminal = Terminal(self.config, selected, get_shared_state(self.config), unsupported)
        if self.recording.page is not None:
            print_progress(self.config, f"live report: {self._get_report_path()}")
        refresh.announce_refresh_waits(self.config, selected)
        if any(entry.phase == repository.PROFILE for entry in selected):
            print_progress(self.config, "reading the repository")
            self.recording.check_repository()
        if needs_target and not failure and target.is_lab(self.config):
            from_scratch = any(entry.needs_new_cluster for entry in selected)
            # A lab that was kept is used and kept again, unless the run has bootstrap scenarios.
            self.built = from_scratch or not target.provider_of(self.config).generation()
            failure = self._build(terminal, anew=from_scratch)
        elif needs_target and not failure and target.starts_with_build(self.config, selected):
            failure = rebuilding.build_destroyed_cluster(self.config)
        if failure:
            get_shared_state(self.config).break_target(failure)
            self._continue_without_cluster(failure)
        elif needs_target:
            self._prepare_target(is_attached=attaches)

    def _prepare_target(self, *, is_attached: bool) -> None:
        """Record the target, inject this run's faults, and remove what killed runs left behind."""
        config = self.config
        self.recording.record_target(target.get_target(config), target.provider_of(config).stand_ins())
        may_write, is_check = options.may_write(config), check_mode.is_check(config)
        if may_write and not (is_check or self.before_faults):  # a check does not even revert faults
            self.cleanup.enter_context(faults.inject_run_faults(config))
        self.looks_ahead = bool(options.get_settings(config).faults) and durations.get_concurrency(config) > 1
        if may_write and not (self.built or self.recording.only_reads):
            self._remove_leftovers()
        if not is_check:
            self._finish_cleanups(target.get_target(config))
            inventory = options.get_inventory(config)
            # Scenarios that ran without the cluster did not know its identity, and have their own journal.
            if is_attached and not inventory.cluster.identity:
                self._finish_cleanups(ClusterlessTarget.of(inventory))

    def _continue_without_cluster(self, failure: str) -> None:
        inventory = options.get_inventory(self.config)
        if failure != NO_CLUSTER:
            print_progress(self.config, f"the target cluster is unavailable: {failure}")
        if failure == NO_CLUSTER or not inventory.names_cluster:
            self._finish_cleanups(ClusterlessTarget.of(inventory))

    def _attach(self, selected: tuple[SelectedScenario, ...]) -> str:
        """Attach to a running cluster. Return the failure reason, or ``""`` on success."""
        if (cluster := options.get_inventory(self.config).cluster).provider != "none":
            print_progress(self.config, f"attaching to {cluster.name}")
        try:
            if any(entry.needs_new_cluster for entry in selected):
                rebuilding.require_prerequisites(self.config, selected)
            failure = target.check(self.config, selected)
        except pytest.UsageError:
            # The scenarios of a refused run do not belong in the history. `runner.evidence.attempt` records the
            # refusal.
            self.recording.stop_the_page()
            self.recording.recorder = None
            (options.get_settings(self.config).folder / store.RUN_FILE).unlink(missing_ok=True)
            raise
        self.recording.record_permissions(events.take_used_permissions(self.config))
        return failure

    def _build(self, terminal: Terminal, *, anew: bool) -> str:
        """Build the lab, from scratch if `anew` is true. Return the failure reason, or ``""`` on success."""
        if throwaway.is_selected(self.config):
            return self._bootstrap_throwaway(terminal)
        unit_count = target.provider_of(self.config).planned
        will_be_removed = self.built and not options.get_settings(self.config).keep
        self.recording.record_build_start(unit_count)
        with terminal.building(unit_count, from_nothing=self.built, removed=will_be_removed):
            failure = target.build(self.config, anew=anew)
        self.recording.record_build_end(failure)
        if self.built and not failure:
            self.building = terminal.display.outlook.elapsed
        return failure

    def _bootstrap_throwaway(self, terminal: Terminal) -> str:
        """Create and bootstrap a throwaway cluster. Return why there is none, or ``""``."""
        with terminal.display.lock:
            terminal.display.outlook.guessed = True
            terminal.display.stage(TimedStage("bootstrapping a throwaway cluster", 0.0))
        throwaway.remove_abandoned_clusters(self.config)
        throwaway.announce(self.config, self.recording.recorder)
        return target.build(self.config, anew=False)

    def _remove_leftovers(self) -> None:
        """Remove the resources that killed runs left on the cluster."""
        with contextlib.suppress(CannotObserve):
            for name in scratch.remove_leftovers(target.get_target(self.config), self.config):
                print_progress(self.config, f"removed the namespace {name} of an earlier run")

    def _finish_cleanups(self, cluster: Target) -> None:
        """Carry out the `afterwards` steps of killed runs, or report the data that they left."""
        may_write = not self.recording.only_reads and (
            options.may_write(self.config) or isinstance(cluster, ClusterlessTarget)
        )
        with use_ledger(refusals.open_run_ledger(self.config)):
            for note in cleanup_recovery.finish_abandoned_cleanups(cluster, may_write=may_write):
                self.recording.add_note(note)

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        """Record that a scenario has started."""
        if self.before_faults and nodeid not in self.before_faults:
            self.before_faults = set()
            with contextlib.suppress(NotRun):  # the scenario reports that there is no cluster
                self.cleanup.enter_context(faults.inject_run_faults(self.config))
        self.recording.record_start(nodeid)
        if self.looks_ahead:
            self.looks_ahead = False
            evidence.prefetch_snapshots(self.config, target.get_target(self.config))

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record the result of a scenario's setup, call or teardown."""
        self.recording.record_report(report)

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        """Remember why the run ends early."""
        self.interrupted = str(excinfo.value) or "Ctrl-C"
        if excinfo.type is KeyboardInterrupt:  # pytest's own interruptions are subclasses
            interrupts.report_interrupt(self.config, self.interrupted)

    def pytest_internalerror(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        """Record an internal error of pytest or a plugin. It replaces any earlier reason for interruption."""
        self.interrupted = f"{excinfo.typename}: {excinfo.value}"

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Revert faults, remove the lab, evaluate the run and set the exit status from the result."""
        collected_nothing = not self.began and not self.recording.problems
        if collected_nothing:
            return
        if not self.began:
            self.recording.begin(())
        if self.interrupted and self.terminal is not None:
            log_detail(self.config, f"the run ends early: {self.interrupted}")
        try:
            self._clean_up()
        finally:
            self._close_terminal()
            self._finish_record()
        evaluation = self.recording.judged
        if evaluation is None or evaluation.red:
            if session.exitstatus == pytest.ExitCode.OK:
                session.exitstatus = pytest.ExitCode.TESTS_FAILED
        elif session.exitstatus == pytest.ExitCode.TESTS_FAILED:
            has_only_known_failures = session.testsfailed == len(evaluation.known)
            if has_only_known_failures:
                session.exitstatus = pytest.ExitCode.OK

    def _finish_record(self) -> None:
        """Evaluate the run. A run that cannot be evaluated fails."""
        try:
            recorder = self.recording.recorder
            if recorder and (advice := harmless_choices.advise_after_run(self.config, recorder.run)):
                self.recording.add_note(advice)
            self.recording.end(self.interrupted)
            if self.recording.recorder is not None:
                durations.save_durations(self.config, self.recording.recorder.run, self.building)
        except Exception as error:  # noqa: BLE001 - such as a module or a template that is gone
            print_progress(
                self.config, f"red: the run could not be evaluated: {type(error).__name__}: {error}"
            )

    def _close_terminal(self) -> None:
        if self.terminal is not None:
            self.terminal.close()

    def _release_resources(self) -> None:
        """Release the controller's resources and remove the run's temporary files."""
        self._close_terminal()
        self.recording.stop_the_page()
        self.cleanup.close()
        get_shared_state(self.config).clear()
        signal.signal(signal.SIGTERM, self.previous)
        with contextlib.suppress(OSError):
            options.get_settings(self.config).folder.rmdir()  # only if nothing was recorded

    def _clean_up(self) -> None:
        try:
            self.cleanup.close()
        except Exception as error:  # noqa: BLE001 - the rest must be cleaned up too
            self.recording.problem(f"A fault of this run was not restored: {error}")
        if options.get_settings(self.config).rebuild:
            self._record_new_cluster()
        if not self.built:
            return
        if throwaway.is_selected(self.config):
            throwaway.conclude(self.config, self.recording.recorder)
            if problem := throwaway.finish(self.config):
                self.recording.problem(problem)
            if self.session.testsfailed:
                self.recording.add_note(throwaway.KUBECTL_NOTE)
            return
        provider = target.provider_of(self.config)
        self.recording.measure(provider.read_measurements())
        if options.get_settings(self.config).keep:
            with contextlib.suppress(NotRun, CannotObserve):
                self.recording.record_identity(target.get_target(self.config))
            print_progress(
                self.config, f"the lab is kept; attach with --inventory={provider.attached_inventory}"
            )
        else:
            if self.terminal is not None:
                self.terminal.removing()
            try:
                provider.remove()
            except Exception as error:  # noqa: BLE001 - the verdicts must be written in any case
                self.recording.problem(f"The lab was not removed: {error}")

    def _record_new_cluster(self) -> None:
        """Make a run that has rebuilt the user's cluster describe the new one, and add the rebuild's messages."""
        for record in get_shared_state(self.config).records(building.MESSAGES):
            self.recording.add_note(record["text"])
        if building.find_failed_phase(self.config) or not building.list_bootstraps(self.config):
            return
        self.recording.add_note(CRON_JOB_NOTE)
        if options.has_old_cluster(self.config):
            with contextlib.suppress(NotRun, CannotObserve):
                self.recording.record_target(target.get_target(self.config), {})

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        """Print the run's result and the path of the report."""
        evaluation = self.recording.judged
        if evaluation is None:
            return
        stream = sys.__stdout__ or sys.stdout
        style = console.Style.for_stream(stream, verbose=self.config.get_verbosity() > 0)
        for line in self.recording.lines(replace(style, colours=terminalreporter.hasmarkup)):
            terminalreporter.write_line(line)
        for line in repository.format_annotations(self.config, evaluation):
            terminalreporter.write_line(line)
        if options.get_settings(self.config).keeps_report:
            working_dir = self.config.invocation_params.dir
            terminalreporter.write_line(f"report: {self._get_report_path()}")
            if self.terminal is not None and self.terminal.details.exists():
                streams.append_to_summary(
                    terminalreporter,
                    f"details: {_shorten_path(self.terminal.details, working_dir)}",
                    self.begun,
                )

    def _get_report_path(self) -> str:
        return _shorten_path(options.get_settings(self.config).out / PAGE, self.config.invocation_params.dir)


def _list_rebuilding_before_faults(config: pytest.Config, selected: tuple[SelectedScenario, ...]) -> set[str]:
    """Return the node ids of the bootstrap scenarios, if they would destroy the run's faults with the cluster."""
    if not options.get_settings(config).faults or not any(
        "destroys" in entry.scenario.tags for entry in selected
    ):
        return set()
    if config.pluginmanager.hasplugin("dsession"):
        raise pytest.UsageError(
            "--fault is injected after the rebuild, which needs one process: leave out -n"
        )
    return {entry.scenario.node for entry in selected if entry.phase in {"decision", "bootstrap"}}


def _list_unsupported(config: pytest.Config, selected: tuple[SelectedScenario, ...]) -> list[str]:
    """Return the node ids of the scenarios that require a capability which an existing cluster lacks."""
    if target.is_lab(config) or not any(entry.uses_target for entry in selected):
        return []
    offered_tags = {f"requires:{capability}" for capability in target.provider_of(config).capabilities}
    return [
        entry.scenario.node
        for entry in selected
        if any(tag.startswith("requires:") and tag not in offered_tags for tag in entry.scenario.tags)
    ]


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt("SIGTERM")


def _describe_collection_error(report: pytest.CollectReport) -> str:
    return first_line(report.longreprtext) or "it could not be collected"


def _shorten_path(path: Path, working_dir: Path) -> str:
    return str(path.relative_to(working_dir)) if path.is_relative_to(working_dir) else str(path)
