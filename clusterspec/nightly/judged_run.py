"""Runs the scenarios of a nightly run with pytest, and derives the outcome from the saved results.

Whatever only the nightly run knows, such as a missed deadline or a missing pins file, is added to the saved run. The
outcome is then that run's verdict.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.nightly import session
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.profiles import PROFILES
from clusterspec.nightly.session import ProcessResult
from clusterspec.reports import publish
from clusterspec.reports.evaluation import pins
from clusterspec.reports.evaluation.digest import Digest, build_digest, group_unsupported
from clusterspec.reports.evaluation.roots import group_by_root_cause, list_run_reasons
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation as RunVerdicts
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.reports.text import summary

_NO_PINS_MESSAGE = (
    "No scenario is pinned (recorded as expected), so a missing scenario would go unnoticed: run "
    "`clusterspec report pin`."
)


@dataclass(frozen=True, slots=True)
class RunEvaluation:
    """The outcome of one pytest run.

    Attributes:
        reasons: Sentences that say what is wrong, most important first.
        run: The record that pytest saved, if any.
        judged: The verdict of each scenario in that record.
        blind: The reasons that make the record unreliable, such as an interrupted run. A subset of `reasons`.

    """

    outcome: Outcome
    reasons: tuple[str, ...]
    run: Run | None = None
    judged: RunVerdicts | None = None
    blind: tuple[str, ...] = ()

    @property
    def counts(self) -> Mapping[str, int]:
        """The number of scenarios by verdict."""
        return (
            {verdict.value: number for verdict, number in self.judged.counts.items()} if self.judged else {}
        )

    @property
    def remarks(self) -> tuple[str, ...]:
        """The run's warnings, and notes on what was not checked."""
        if not (self.run and self.judged):
            return ()
        excused = [result for result in self.judged.results if pins.is_excused(self.run, result)]
        return (
            *pins.describe_outdated(self.run, self.judged.results),
            *summary.format_remarks(build_digest(self.run, self.judged)),
            *(f"not checked: {gap}" for gap in group_unsupported(excused)),
        )

    @property
    def short(self) -> Digest | None:
        """The summary of the run, or None if no record was saved."""
        return build_digest(self.run, self.judged) if self.run and self.judged else None


@dataclass(frozen=True, slots=True)
class NewRunTracker:
    """Finds the run that is saved next in the folder `out`. `before` holds the ids of the existing runs."""

    out: Path
    before: frozenset[str] = field(default_factory=frozenset[str])

    @classmethod
    def now(cls, out: Path) -> NewRunTracker:
        """Record the runs that exist now."""
        return cls(out, frozenset(folder.name for folder in store.list_run_folders(out)))

    def load_new_run(self) -> Run:
        """Load the newest run saved since the tracker was created. Raises ``store.UnreadableRun``."""
        new_folders = [
            folder for folder in store.list_run_folders(self.out) if folder.name not in self.before
        ]
        if not new_folders:
            raise store.UnreadableRun("The run left no record.")
        return store.load(new_folders[0])


def run_specification(
    config: NightlyConfig, within: float, selection: Sequence[str] | None = None, how: Sequence[str] = ()
) -> RunEvaluation:
    """Run the profile's scenarios for at most ``within`` seconds, and evaluate the saved run.

    ``selection`` replaces the profile's pytest selection options. ``how`` holds extra options that do not affect the
    selection.
    """
    tracker = NewRunTracker.now(config.out)
    default_selection = (
        *PROFILES[config.profile],
        *(f"--scenario={selector}" for selector in config.selectors),
    )
    selection_options = default_selection if selection is None else selection
    worker_count = config.inventory.nightly.workers
    workers = [f"--numprocesses={worker_count}"] if worker_count > 1 else []
    arguments = ["-q", "--no-header", *config.arguments(config.out), *workers, *selection_options, *how]
    process_result = session.run(arguments, config.folder, within)
    # A selector that matches nothing stops the run, so a schedule needs no pins.
    needs_pins = config.own_pins is None and not config.schedule
    return evaluate_session(process_result, tracker, " ".join(selection_options), needs_pins=needs_pins)


def evaluate_session(
    ended: ProcessResult, tracker: NewRunTracker, selection: str, *, needs_pins: bool = True
) -> RunEvaluation:
    """Evaluate the run that pytest just saved.

    `ended` describes how pytest exited. `selection` holds the pytest options that were meant to select the scenarios;
    a run that was filtered differently does not pass.
    """
    reliability_errors = [ended.why_unknown] if ended.why_unknown else []
    try:
        run = tracker.load_new_run()
    except store.UnreadableRun as problem:
        return evaluate_unsaved_run([*reliability_errors, text.ensure_full_stop(str(problem))])
    return evaluate_saved_run(
        run, reliability_errors, selection, failed=ended.code == 1, needs_pins=needs_pins, out=tracker.out
    )


def evaluate_unsaved_run(blind: Sequence[str]) -> RunEvaluation:
    """Return an unknown outcome, with these reasons, for a run that saved no record."""
    return RunEvaluation(Outcome.UNKNOWN, tuple(blind), blind=tuple(blind))


def evaluate_saved_run(
    run: Run,
    blind: Sequence[str],
    selection: str,
    *,
    failed: bool = False,
    needs_pins: bool = True,
    out: Path | None = None,
) -> RunEvaluation:
    """Evaluate a saved run.

    ``blind`` lists reasons why the record is unreliable, and ``failed`` says whether pytest reported a failure.
    ``needs_pins`` is false for a run that creates the first pins file itself. ``out`` is the folder with its history.
    """
    run = replace(run, conclusion=None)  # an upgrade gate adds its own
    verdicts, blind = evaluate_run(run), [*blind]
    # The pins file is not enforced for a narrowed run, so missing scenarios would go unnoticed.
    is_narrowed = run.selection not in {"", selection} and not run.is_attempt
    narrowed = [f"The run was narrowed by more than its profile: {run.selection}."] if is_narrowed else []
    if verdicts.red and not (run.finished or run.is_attempt):
        blind.append("The run did not finish.")
    if failed and not verdicts.red and not narrowed:
        blind.append("pytest failed, although no verdict is red.")
    missing_pins = [_NO_PINS_MESSAGE] if needs_pins and not (run.pins or run.is_attempt) else []
    doubts = () if run.is_attempt and run.interrupted else (*blind, *missing_pins)
    run = replace(run, doubts=(*run.doubts, *doubts), problems=(*run.problems, *narrowed))
    verdicts = publish.evaluate_with_history(out, run) if out else evaluate_run(run)
    run_digest = build_digest(run, verdicts)
    ranked_causes = [entry.root for entry in (*run_digest.problems, *run_digest.unobserved) if entry.root]
    reasons = (
        # A doubt explains an unknown outcome, but not a failure that was observed.
        *(() if verdicts.counts[Verdict.FAIL] else doubts),
        *map(summary.format_cause_line, ranked_causes),
        *(pins.compare(run, verdicts.results)[0] if run.pins else ()),
        *list_run_reasons(verdicts, group_by_root_cause(run, verdicts)),
    )
    return RunEvaluation(
        Outcome[verdicts.colour.upper()], tuple(dict.fromkeys(reasons)), run, verdicts, tuple(blind)
    )


def add_reasons(evaluation: RunEvaluation, reasons: Sequence[str]) -> RunEvaluation:
    """Add reasons to an evaluation. For a green run, they become doubts, which make it unknown."""
    new = [one for one in reasons if not any(one.rstrip(".") in known for known in evaluation.reasons)]
    evaluation = replace(evaluation, reasons=(*evaluation.reasons, *new))
    if not (new and evaluation.run and evaluation.outcome is Outcome.GREEN):
        return evaluation
    verdicts = evaluate_run(run := replace(evaluation.run, doubts=(*evaluation.run.doubts, *new)))
    return replace(evaluation, outcome=Outcome[verdicts.colour.upper()], run=run, judged=verdicts)
