"""``nightly --gate``: run the nightly scenarios before and after an upgrade, and compare the results.

The "before" step saves the id of its run in the nightly state file (``config.memory``). The "after" step runs the
same selection of scenarios (the profile) and advises whether to keep or undo the upgrade.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from clusterspec.core import text
from clusterspec.core.findings.slugs import format_reason
from clusterspec.nightly import command, memory
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.judged_run import NewRunTracker, run_specification
from clusterspec.nightly.night import begin_attempt
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports import publish
from clusterspec.reports.evaluation.digest import DigestEntry, build_digest_to_compare
from clusterspec.reports.evaluation.findings import extract_from_results
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.record import store
from clusterspec.reports.record.attempts import Attempt, recording_failure
from clusterspec.reports.record.model import VERDICT_BY_COLOUR, Cause, Conclusion, Item, Run, Verdict
from clusterspec.verify.verdicts import verdict
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.verdict import Verification

STEPS = ("before", "after")


def run(config: NightlyConfig, step: str) -> command.CommandResult:
    """Run the "before" or "after" step and print its outcome. In a sharded Job, only shard 0 does this."""
    if config.shard and config.shard.number:
        return command.run(config)

    def run_locked() -> command.CommandResult:
        with config.hold_lock(), recording_failure(begin_attempt(config)) as attempt:
            tracker = NewRunTracker.now(config.out)
            outcome, reason = run_before_upgrade(config) if step == "before" else run_after_upgrade(config)
            _store_outcome(attempt, tracker, outcome, reason)
        print(f"{config.inventory.cluster.name}: {text.sanitize_text(reason)}")  # noqa: T201 - a command prints
        return command.CommandResult(outcome, {"outcome": outcome.word, "reasons": [reason]})

    return command.run_with_error_handling(run_locked)


def _store_outcome(attempt: Attempt, tracker: NewRunTracker, outcome: Outcome, reason: str) -> None:
    try:
        saved = tracker.load_new_run()
    except store.UnreadableRun:
        attempt.fail(reason)
        return
    attempt.withdraw()
    item = Item("upgrade-gate", VERDICT_BY_COLOUR[outcome.word], reason)
    publish.save_run(attempt.out, replace(saved, conclusion=Conclusion((item,), reason)), attempt.redactor)


def run_before_upgrade(config: NightlyConfig) -> tuple[Outcome, str]:
    """Run the scenarios and save the run's id as the baseline. Scenarios may fail, but the run must finish."""
    baseline_run, error = _run_profile(config)
    if baseline_run is None:
        return Outcome.UNKNOWN, f"do not upgrade: {error}"
    memory.write(config.memory, replace(memory.read(config.memory), gate=baseline_run.id))
    passed = len(Comparison.of_repetition(baseline_run).must_pass)
    return Outcome.GREEN, f"upgrade: {text.pluralize(passed, 'scenario')} that pass now must pass afterwards"


def run_after_upgrade(config: NightlyConfig) -> tuple[Outcome, str]:
    """Run the scenarios again, and compare the results with the run from before the upgrade."""
    baseline_id = memory.read(config.memory).gate
    try:
        baseline_run = store.load(store.run_folder(config.out, baseline_id))
    except ValueError, store.UnreadableRun:
        return Outcome.UNKNOWN, "there is no run from before the upgrade: begin with --gate=before"
    current_run, error = _run_profile(config)
    if current_run is None:
        return Outcome.UNKNOWN, f"the upgrade could not be verified: {error}"
    return evaluate_upgrade(baseline_run, current_run)


def evaluate_upgrade(then: Run, now: Run) -> tuple[Outcome, str]:
    """Compare the runs before (``then``) and after (``now``) an upgrade, and advise whether to keep it."""
    comparison, evaluation = Comparison.of_repetition(then), evaluate_run(now)
    verification = verdict.compare(comparison, [build_digest_to_compare(now)], now.scenarios)
    if verification.colour == "red":
        return Outcome.RED, f"undo the upgrade: {_describe_regressions(verification, comparison.must_pass)}"
    if not comparison.must_pass:
        return Outcome.UNKNOWN, f"no scenario passed before the upgrade, in the run {then.id}"
    if verification.colour == "unknown":
        names = {scenario.id: scenario.name for scenario in (*then.scenarios, *now.scenarios)}
        return Outcome.UNKNOWN, _describe_unknowns(verification, names)
    passed = f"all {len(comparison.must_pass)} scenarios that passed before the upgrade still pass"
    return (
        Outcome.GREEN,
        f"the upgrade may stay: {'; '.join((passed, *_list_notes(verification, evaluation)))}",
    )


def _run_profile(config: NightlyConfig) -> tuple[Run | None, str]:
    """Run the profile. Return the run if it finished, or else the reason why it did not."""
    missing = config.preflight()
    evaluation = run_specification(config, config.inventory.nightly.deadline, how=["--pending-verdict"])
    if evaluation.run and evaluation.run.finished and not evaluation.run.interrupted:
        return replace(evaluation.run, doubts=()), ""
    return None, next(iter((*evaluation.reasons, *missing)), "the run has no verdict")


def _describe_regressions(verification: Verification, passed: Mapping[str, str]) -> str:
    breaking = [entry for entry in verification.problems if not passed.keys().isdisjoint(entry.scenarios)]
    other_problems = _format_causes(entry.cause for entry in verification.problems if entry not in breaking)
    if not breaking:
        return f"it introduced {other_problems}"
    causes = [*dict.fromkeys(entry.cause.name for entry in breaking if entry.cause.name)]
    cause_note = f" ({text.join_with_and(causes)})" if causes else ""
    return (
        "it broke "
        f"{_format_entry_titles(breaking, passed)}{cause_note}{other_problems and f'; also new: {other_problems}'}"
    )


def _describe_unknowns(verification: Verification, names: Mapping[str, str]) -> str:
    if unobserved_entries := [
        entry for entry in verification.unobserved if not entry.cause.object or entry.cause.suspect
    ]:
        return f"nothing is known about {_format_entry_titles(unobserved_entries, names)}"
    if verification.unobserved:
        return (
            "it is not known whether the upgrade introduced "
            f"{_format_causes(entry.cause for entry in verification.unobserved)}"
        )
    return f"the upgrade could not be verified: {verification.flaws[0]}"


def _list_notes(verification: Verification, evaluation: RunEvaluation) -> list[str]:
    explained = {
        scenario for finding in extract_from_results(evaluation.results) for scenario in finding.scenarios
    }
    failed = (result.scenario for result in evaluation.results if result.verdict is Verdict.FAIL)
    unexplained = [scenario.name for scenario in failed if scenario.id not in explained]
    remarks = {
        "resolved": _format_causes(verification.mended),
        "still there": _format_causes(
            cause for cause in (*verification.still_there, *verification.unrelated) if cause.object
        ),
        "also failed before the upgrade, without a cause that could be compared": _format_titles(unexplained)
        if unexplained
        else "",
    }
    return [f"{label}: {names}" for label, names in remarks.items() if names]


def _format_causes(causes: Iterable[Cause]) -> str:
    names = [
        f"{cause.object}: {format_reason(cause.reason)}" if cause.object else cause.message
        for cause in causes
    ]
    return text.join_with_and(names) if names else ""


def _format_entry_titles(entries: Iterable[DigestEntry], names: Mapping[str, str]) -> str:
    scenarios = dict.fromkeys(scenario for entry in entries for scenario in entry.scenarios)
    return _format_titles([names[scenario] for scenario in scenarios if scenario in names])


def _format_titles(names: list[str]) -> str:
    joined_names = text.join_with_and([f"“{name}”" for name in names], 4)
    return joined_names if len(names) == 1 else f"{len(names)} scenarios: {joined_names}"
