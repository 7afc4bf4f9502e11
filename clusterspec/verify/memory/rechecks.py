"""Searches the saved runs for the state of each stored problem that a verification did not report."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from clusterspec.check.websites import promises
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.evaluation.findings import get_finding_key, is_among
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Cause, Run
from clusterspec.verify import changes
from clusterspec.verify.changes import Checkout, origin
from clusterspec.verify.changes.data_risks import VOLUME_DELETED
from clusterspec.verify.memory import former_fixes, resolution, undoing
from clusterspec.verify.memory.earlier import get_cluster_uid, load_cluster_run
from clusterspec.verify.memory.resolution import Recheck
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import unresolved
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.faults import AttributedEntry, list_broken
from clusterspec.verify.verdicts.verdict import Verification

_RUNS_SEARCHED = 60


@dataclass(frozen=True, slots=True)
class SavedRuns:
    """The runs in the directory `out`, of which `first_run` is the first of the current verification."""

    observation: ClusterObservation
    out: Path
    cluster: str
    checkout: Checkout
    first_run: str

    def _recheck(self, problem: OpenProblem) -> Recheck:
        """Decide whether a stored problem that this verification did not report is still open."""
        observation, cause = self.observation, problem.cause
        subject, comparison = origin.parse_finding_object(cause.object), observation.comparison
        if observation.pending or observation.snapshot.namespace not in {"", subject.namespace}:
            return Recheck(problem, "unchecked")
        # Every verification repeats the data checks.
        if cause.reason == VOLUME_DELETED.reason or not problem.scenarios:
            return Recheck(problem, "dropped")
        earlier_runs = [run for _, run in comparison.earlier.iter_runs()] if comparison.earlier else []
        failures = [
            result
            for run in reversed(earlier_runs)
            for result in run.scenarios
            if result.id in problem.scenarios and is_among(cause, result.diagnosis)
        ]
        recheck = resolution.search_runs(problem, self.iter_runs_after(problem.last_seen), failures)
        if recheck and not recheck.is_open:
            old = resolution.search_runs(
                problem, (run for run in earlier_runs if run.id > problem.last_seen), failures
            )
            return replace(recheck, was_gone=bool(old and not old.is_open))
        if recheck and (recheck.status == "unchecked" or recheck.run >= self.first_run):
            return recheck
        # The records of the other candidates stay open, so a later run would find the problem again.
        if undoing.is_reverted(problem, comparison.now, self.checkout) or (
            not recheck and undoing.has_reverted_candidate(problem, comparison.now, self.checkout)
        ):
            return Recheck(problem, "reverted")
        message = f"not checked again; last result: {cause.message}"
        last_known = replace(cause, message=message, remediation=_advise_on_recheck(problem))
        # A failure in a run before this verification says nothing about the current change.
        return Recheck(problem, "unchecked", recheck.finding if recheck else last_known)

    def follow_wrong_fixes(self, observed: Sequence[AttributedEntry]) -> tuple[OpenProblem, ...]:
        """Return the stored problems, with the findings into which wrong fixes have turned them."""
        comparison, problems = self.observation.comparison, list[OpenProblem]()
        stored = comparison.state.problems
        unknown = [entry for entry in observed if not any(is_reported(problem, entry) for problem in stored)]
        for problem in stored:
            reports = [entry for entry in observed if is_reported(problem, entry)]
            is_check = comparison.has_snapshot_check(problem.scenarios)
            current, added = problem, list[OpenProblem]()
            for entry in reports if reports and is_check else (*reports, *unknown):
                if followed := undoing.follow_wrong_fix(problem, entry, comparison, self.checkout):
                    is_rechecked = is_check or not {*entry.scenarios}.isdisjoint(problem.scenarios)
                    # A finding that is still there, or that was not checked again, stays beside the new one.
                    if entry in reports or (is_rechecked and not reports and current is problem):
                        current = followed
                    else:
                        added.append(followed)
            problems += (current, *added)
        return tuple(problems)

    def recheck_problems(self, observed: Sequence[DigestEntry]) -> list[Recheck]:
        """Return the state of each stored problem that is not among the observed ones."""
        comparison = self.observation.comparison
        stored = comparison.state.problems
        unreported = [
            problem for problem in stored if not any(is_reported(problem, entry) for entry in observed)
        ]
        rechecks = [*map(self._recheck, unreported)]
        closed = [recheck.problem for recheck in rechecks if not recheck.is_open]
        faulty = {
            name
            for problem in stored
            if problem not in closed
            for name in undoing.list_blamed_objects(problem)
        }

        def is_pause(problem: OpenProblem) -> bool:
            """Whether a symptom has stopped although its fault remains, and nothing near it has changed."""
            is_touched = undoing.list_blamed_edits(comparison, problem) or (
                comparison.before
                and unresolved.has_changed_path(comparison.before, comparison.now, problem.cause)
            )
            return not (
                is_touched or problem.attempts or faulty.isdisjoint(undoing.list_blamed_objects(problem))
            )

        failing = [problem for problem in stored if problem not in unreported]
        resolved = [recheck.problem for recheck in rechecks if recheck.status == "resolved"]

        def is_dropped(recheck: Recheck) -> bool:
            """Whether a resolved finding's fault remains, or an unchecked URL was the effect of a resolved one."""
            problem = recheck.problem
            if recheck.status == "resolved":
                return is_pause(problem) or _shares_fault(problem, failing)
            is_effect = problem.scenarios == (promises.STILL_SERVED,)
            return recheck.status == "unchecked" and is_effect and _shares_fault(problem, resolved)

        return [
            replace(recheck, status="dropped", finding=None) if is_dropped(recheck) else recheck
            for recheck in rechecks
        ]

    def correct_former_fixes(self) -> None:
        """Correct the fixes in the loaded state, if an earlier release recorded them."""
        comparison = self.observation.comparison
        if comparison.state.fixes and comparison.state.possible_fixes is None:
            runs = [
                (run, fingerprint)
                for run in islice(self.iter_runs_after(""), _RUNS_SEARCHED)
                if (fingerprint := changes.load_run_fingerprint(store.run_folder(self.out, run.id)))
            ]
            fixes = former_fixes.filter_fixes(comparison.state.fixes, runs, self.checkout)
            comparison.state = replace(comparison.state, fixes=fixes)

    def iter_runs_after(self, run_id: str) -> Iterator[Run]:
        """Yield the later runs of this cluster, newest first."""
        uid = get_cluster_uid(self.observation.snapshot)
        folders = (folder for folder in store.list_run_folders(self.out) if folder.name > run_id)
        return filter(None, (load_cluster_run(folder, uid, self.cluster) for folder in folders))


def _shares_fault(problem: OpenProblem, others: Sequence[OpenProblem]) -> bool:
    fault = (problem.baseline, problem.commits, problem.original_values)
    return bool(problem.original_values) and any(
        (other.baseline, other.commits, other.original_values) == fault for other in others
    )


def report_closed(
    verification: Verification, stored: Sequence[OpenProblem], rechecks: Sequence[Recheck]
) -> Verification:
    """Let the rechecks decide which stored problems are resolved. The baseline decides it for the other findings."""
    subjects = {get_finding_key(problem.cause)[0] for problem in stored}
    # In a repeated verification, the baseline still has the finding that a wrong fix has replaced.
    broken = {name for problem in stored for name in list_broken(problem.cause)}
    untracked = (
        cause
        for cause in verification.mended
        if get_finding_key(cause)[0] not in subjects and broken.isdisjoint(cause.effects)
    )
    resolved = (recheck.problem.cause for recheck in rechecks if recheck.status == "resolved")
    reverted = (recheck.problem.cause for recheck in rechecks if recheck.status == "reverted")
    return replace(verification, mended=(*resolved, *untracked), reverted=tuple(reverted))


def list_other_closed(
    comparison: Comparison, resolved: Sequence[Cause], open_warnings: Sequence[OpenProblem]
) -> Iterator[Recheck]:
    """Yield the baseline's resolved problems that no change had caused, and the warnings that have ended."""
    stored = [problem.cause for problem in comparison.state.problems]
    for cause in resolved:
        if is_among(cause, comparison.baseline_causes.values()) and not is_among(cause, stored):
            yield Recheck(OpenProblem(cause), "resolved")
    for warning in comparison.state.warnings:
        if not is_among(warning.cause, [other.cause for other in open_warnings]):
            yield Recheck(warning, "reverted")


def _advise_on_recheck(problem: OpenProblem) -> str:
    scenario = problem.scenarios[0]
    if scenario.startswith("cronjob-runs["):
        return "If the problem is fixed, verify again with --run-cronjobs."
    if scenario in {*promises.HOST_SCENARIOS, promises.URGENT_ALERTS}:
        return "If the problem is fixed, verify again with --network."
    return f"If the problem is fixed, run the scenario {scenario} again with the same options."


def is_reported(problem: OpenProblem, entry: DigestEntry) -> bool:
    """Whether an entry reports a stored problem."""
    return any(problem.matches(scenario, entry.cause) for scenario in entry.scenarios or ("",))
