"""Executes a nightly run: preflight, scenarios, evaluation, fault injection and report publication.

After a passing (green) run, a fault is injected, if allowed, to verify that the scenarios can detect it. The first
passing run also records the pins file if there is none yet.
"""

import contextlib
import time
from collections.abc import Generator
from dataclasses import dataclass, field
from datetime import date

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults.catalogue import discover
from clusterspec.nightly import bucket, fault_injection, news, own_pins, schedules, session, shards
from clusterspec.nightly.configuration import NightlyConfig, Refused
from clusterspec.nightly.judged_run import NewRunTracker, RunEvaluation, add_reasons, run_specification
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.nightly.publication import get_published_path, publish_reports
from clusterspec.nightly.statuses import build_statuses
from clusterspec.reports import publish
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.attempts import Attempt, describe_error
from clusterspec.reports.record.model import Run
from clusterspec.target.inventory.problem import UserError

FAULT_RUNS_DIR = "planted"
"""The subfolder for fault-injection runs, which keeps them out of the history."""


@dataclass
class _PhaseTimer:
    """Times the phases of a nightly run and tracks the time left.

    `deadline` is the total time allowed in seconds, `started` is the Unix start time, and `phases` holds the duration
    of each phase in seconds.
    """

    deadline: float
    started: float
    monotonic_start: float = field(default_factory=time.monotonic)
    phases: dict[str, float] = field(default_factory=dict[str, float])

    @property
    def seconds_left(self) -> float:
        return self.deadline - (time.monotonic() - self.monotonic_start)

    @contextlib.contextmanager
    def phase(self, name: str) -> Generator[None]:
        started = time.monotonic()
        try:
            yield
        finally:
            self.phases[name] = time.monotonic() - started


def run(config: NightlyConfig, started: float | None = None) -> NightlyRun:
    """Execute a nightly run and return its outcome. An internal error makes the outcome unknown.

    ``started`` is the Unix time that was reported as the start, by default now.
    """
    timer = _PhaseTimer(config.inventory.nightly.deadline, time.time() if started is None else started)
    evaluation, fault = RunEvaluation(Outcome.UNKNOWN, ()), ""
    # `evaluation.reasons` explain the outcome of the whole run. A doubt also makes each passed scenario unknown.
    doubts: tuple[str, ...] = ()
    attempt = begin_attempt(config)
    try:
        # Its readers must not see the last result as the newest one if this process is killed.
        _publish_run(config, attempt.folder.name, with_runs=False)
        with _remove_lab_afterwards(config):
            with timer.phase("preflight"):
                preflight_errors = config.preflight()
            with timer.phase("run"):
                evaluation = _run_scenarios(config, timer)
            doubts = evaluation.blind
            is_green = evaluation.outcome is Outcome.GREEN
            # A run that overlaps a maintenance window neither injects a fault nor records expected results.
            if is_green and config.plants and not _describe_maintenance(config, timer):
                with timer.phase("fault"):
                    # This doubt remains if the injection raises an exception.
                    doubts = ("The self-test with an injected fault did not finish.",)
                    fault, doubts = _run_fault_injection(config, evaluation, timer.seconds_left)
                evaluation = add_reasons(evaluation, doubts)
            if not _describe_maintenance(config, timer):
                pin_errors = own_pins.write_first_pins(config, evaluation, timer.seconds_left)
                evaluation = add_reasons(evaluation, pin_errors)
        if evaluation.outcome is not Outcome.GREEN:  # preflight errors only help to explain another problem
            evaluation = add_reasons(evaluation, preflight_errors)
    except Refused as refused:
        evaluation = RunEvaluation(Outcome.REFUSED, (str(refused),))
    except UserError as problem:
        evaluation = add_reasons(evaluation, (str(problem),))
    except KeyboardInterrupt as interrupt:
        if config.shard:  # report nothing: an evicted pod is restarted and reports then
            raise
        evaluation = add_reasons(
            evaluation, (f"The nightly run was interrupted: {str(interrupt) or 'Ctrl-C'}.",)
        )
    except Exception as error:  # noqa: BLE001 - every error must be reported to the user
        evaluation = add_reasons(evaluation, (f"The nightly run crashed: {type(error).__name__}: {error}",))
    try:
        evaluation = _save_and_publish(config, evaluation, attempt)
    except (Exception, KeyboardInterrupt) as error:  # noqa: BLE001 - the outcome must still be reported
        evaluation = add_reasons(evaluation, (f"The report was not published: {describe_error(error)}",))
    return _build_nightly_run(config, timer, evaluation, fault, doubt=doubts[0] if doubts else "")


def _save_and_publish(config: NightlyConfig, evaluation: RunEvaluation, attempt: Attempt) -> RunEvaluation:
    """Store the outcome in the saved run, and publish its reports. A failure to publish is stored too."""
    if evaluation.run is None:
        attempt.fail(next(iter(evaluation.reasons), "the run left no record"))
        return add_reasons(evaluation, _publish_run(config, attempt.folder.name))
    attempt.withdraw()
    run = evaluation.run
    is_changed = run != store.load(store.run_folder(config.out, run.id))
    errors = publish.save_run(config.out, run, attempt.redactor) if is_changed else ()
    evaluation = add_reasons(evaluation, (*errors, *_publish_run(config, run.id)))
    if evaluation.run and evaluation.run != run:  # the destinations that work have a green report
        publish.save_run(config.out, evaluation.run, attempt.redactor)
        _publish_run(config, run.id)
    _prune_runs(config)
    return evaluation


def begin_attempt(config: NightlyConfig) -> Attempt:
    """Record that a nightly run has begun. The caller holds the lock."""
    with contextlib.suppress(OSError):
        (config.out / "runs").mkdir(exist_ok=True)
        if config.schedule:  # schedules share their history through this folder, even without a nightly run
            (config.out.parent.parent / "runs").mkdir(exist_ok=True)
    attempt = Attempt(config.out, config.file.stem, "clusterspec nightly", Redactor())
    attempt.cluster = config.inventory.cluster.name
    attempt.begin()
    return attempt


def _run_scenarios(config: NightlyConfig, timer: _PhaseTimer) -> RunEvaluation:
    if config.shard:
        return shards.join_shards(config, config.shard, timer.seconds_left)
    restore_options = config.build_restore_test_options(str(timer.started))
    return run_specification(config, timer.seconds_left, how=restore_options)


def _publish_run(config: NightlyConfig, run_id: str, *, with_runs: bool = True) -> tuple[str, ...]:
    errors = publish_reports(config.out, run_id, config.inventory.nightly.pages, with_runs=with_runs)
    return (*errors, *bucket.upload_reports(config, run_id, with_runs=with_runs))


def _build_link(config: NightlyConfig, run: Run | None) -> str:
    """Return the address of a run's permanent page, or of the newest page if there is no result; "" if unknown."""
    settings = config.inventory.nightly
    folder = f"{store.SCHEDULES}/{config.schedule}/" if config.schedule else ""
    path = f"{folder}runs/{run.id}/{publish.PAGE}" if run and run.scenarios else f"{folder}{publish.PAGE}"
    published = get_published_path(path) if settings.pages else path
    return f"{settings.report_url.rstrip('/')}/{published}" if settings.report_url else ""


def _build_nightly_run(
    config: NightlyConfig, timer: _PhaseTimer, evaluation: RunEvaluation, fault: str, doubt: str
) -> NightlyRun:
    run_digest, finished = evaluation.short, time.time()
    results = evaluation.judged.results if evaluation.judged else ()
    statuses = ()
    if evaluation.run and evaluation.judged:
        statuses = build_statuses(
            evaluation.run, results, finished, doubt=doubt, is_selection=bool(config.schedule)
        )
    return NightlyRun(
        cluster=config.inventory.cluster.name,
        profile=config.profile,
        outcome=evaluation.outcome,
        started=timer.started,
        finished=finished,
        reasons=evaluation.reasons,
        run_id=evaluation.run.id if evaluation.run else "",
        counts=evaluation.counts,
        phases=timer.phases,
        fault=fault,
        maintenance=_describe_maintenance(config, timer),
        remarks=(*own_pins.describe_pins(config, evaluation), *evaluation.remarks),
        findings=news.findings_of(evaluation.judged) if evaluation.judged else (),
        verdicts={result.scenario.id: result.verdict for result in results},
        scope=run_digest.scope if run_digest else "",
        to_pin=run_digest.to_pin if run_digest and not config.schedule else "",
        schedule=config.schedule,
        scenarios=statuses,
        link=_build_link(config, evaluation.run),
    )


def _prune_runs(config: NightlyConfig) -> None:
    if config.schedule or config.every:
        schedules.prune_frequent_runs(config.out)
    else:
        archive.prune_runs(config.out)


def _describe_maintenance(config: NightlyConfig, timer: _PhaseTimer) -> str:
    """Describe the maintenance window that the run has overlapped so far, or return ""."""
    now, windows = time.time(), config.inventory.nightly.maintenance
    overlapping = [window for window in windows if window.touches(timer.started, now)]
    return str(max(overlapping, key=lambda window: window.end)) if overlapping else ""


def _run_fault_injection(
    config: NightlyConfig, evaluation: RunEvaluation, timeout_seconds: float
) -> tuple[str, tuple[str, ...]]:
    """Inject today's fault. Return its name, and any reasons why the suite cannot be trusted."""
    target = config.provider.attach()
    faults = [fault for fault in discover().values() if config.is_lab or fault.harmless]
    today = date.today()  # noqa: DTZ011 - the local date
    plan = evaluation.judged and fault_injection.plan_injection(faults, today, evaluation.judged, target)
    if not plan:
        return "", (
            "No fault could be injected: no available fault is detectable by the scenarios in this run.",
        )
    tracker = NewRunTracker.now(config.out / FAULT_RUNS_DIR)
    # Use no workers: a worker that attaches after the injection might not reach the cluster.
    arguments = [*config.arguments(tracker.out), f"--fault={plan.fault.slug}", *plan.tests]
    process_result = session.run(arguments, config.folder, timeout_seconds)
    try:
        errors = fault_injection.check_detection(plan, tracker.load_new_run())
    except store.UnreadableRun as problem:
        errors = (text.ensure_full_stop(f"The fault {plan.fault.slug} could not be injected: {problem}"),)
    return plan.fault.slug, (*([process_result.why_unknown] if process_result.why_unknown else []), *errors)


@contextlib.contextmanager
def _remove_lab_afterwards(config: NightlyConfig) -> Generator[None]:
    """Destroy the lab on exit, unless it existed before this run."""
    get_lab_generation = getattr(config.provider, "generation", None)
    should_destroy = get_lab_generation is not None and not get_lab_generation()
    try:
        yield
    finally:
        if should_destroy:
            config.provider.destroy()
