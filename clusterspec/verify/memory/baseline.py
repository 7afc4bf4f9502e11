"""Chooses the baseline of ``clusterspec verify``: the saved run that shows the cluster before a change.

Saved runs are searched newest first. With a target commit, the baseline is the last run before the cluster attempted
that commit. Otherwise it is the last run in which the objects differed, so a check after the change does not hide the
change. A repeated verification reuses the baseline of the first one, and so gives the same result.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.verify import changes
from clusterspec.verify.changes import Fingerprint
from clusterspec.verify.gitops.revision import TargetCommit
from clusterspec.verify.memory import state_file
from clusterspec.verify.memory.change_records import Series
from clusterspec.verify.memory.earlier import (
    COMPARED_WITH,
    CONCLUSIVE_VERDICTS,
    NO_RUN,
    VERIFIED,
    BaselineRun,
    get_cluster_uid,
    load_cluster_run,
)
from clusterspec.verify.verdicts.comparison import Comparison

_MAX_RUNS = 60


class Baseline:
    """Chooses a baseline run once, and compares each snapshot with that run.

    `out` is the directory of the saved runs, and `target` is the commit to verify. `before` is the run made just
    before executing a user's command; if given, it is the baseline.
    """

    def __init__(
        self, out: Path, cluster: str, target: TargetCommit | None, before: BaselineRun | None = None
    ) -> None:
        self._runs_folder, self._cluster, self._target = out, cluster, target
        self._baseline, self._is_chosen = before, before is not None
        self._state = state_file.VerificationState()
        self._checkout = changes.Checkout(target.history.folder) if target else None

    def compare(self, snapshot: Snapshot, now: Fingerprint) -> Comparison:
        """Compare a snapshot with the baseline run."""
        self._state = state_file.load_state(
            state_file.locate_state(self._runs_folder, get_cluster_uid(snapshot) or self._cluster)
        )
        if not self._is_chosen:
            self._baseline = self._choose_baseline(snapshot, now)
            self._is_chosen = True
        target = self._target
        committed = target.history.get_commit_time(target.commit) if target else ""
        comparison = Comparison(self._baseline, now, is_of_a_commit=target is not None, committed=committed)
        comparison.state = self._state
        baseline_id = self._baseline.run.id if self._baseline else ""
        comparison.series = Series(
            self._state.records, baseline_id, comparison.before, now, snapshot, self._checkout
        )
        return comparison

    def _choose_baseline(self, snapshot: Snapshot, now: Fingerprint) -> BaselineRun | None:
        candidates = self._iter_candidates(snapshot)
        if target := self._target:
            chosen = next((run for run in candidates if not _includes_commit(run, target)), None)
        else:
            chosen = self._find_run_before_change(candidates, now)
        return self._add_later_runs(chosen) if chosen else None

    def _find_run_before_change(self, runs: Iterator[BaselineRun], now: Fingerprint) -> BaselineRun | None:
        """Skip the runs that saw the current objects. Fall back to the newest plain check among those runs."""
        newest_check: BaselineRun | None = None
        for candidate in runs:
            if not candidate.fingerprint:
                return newest_check or candidate
            if not _is_same_state(candidate.fingerprint, now):
                return candidate
            is_verification = COMPARED_WITH in candidate.run.facts
            if not is_verification:
                newest_check = newest_check or candidate
                continue
            # After a settled verification and then a check, the change is outside the cluster's objects, such as in
            # Vault or DNS, and the check shows the state before the change.
            is_checked_since_settling = newest_check and candidate.run.id <= self._state.last_settled
            its_baseline_id = str(candidate.run.facts[COMPARED_WITH])
            if is_checked_since_settling or its_baseline_id == NO_RUN:
                return newest_check
            return next((older for older in runs if older.run.id <= its_baseline_id), newest_check)
        return newest_check

    def _iter_candidates(self, snapshot: Snapshot) -> Iterator[BaselineRun]:
        """Yield the saved runs that checked this cluster's objects, newest first."""
        uid = get_cluster_uid(snapshot)
        folders = store.list_run_folders(self._runs_folder)[:_MAX_RUNS]
        for index, folder in enumerate(folders):
            run = load_cluster_run(folder, uid, self._cluster)
            if run and run.namespace in {"", snapshot.namespace} and _has_checked_objects(run):
                fingerprint = changes.load_run_fingerprint(folder)
                yield BaselineRun(run, fingerprint, tuple(folders[index:]))

    def _add_later_runs(self, baseline: BaselineRun) -> BaselineRun:
        """Add the directly following runs that saw the same objects, such as a verification's scenario run."""
        folders = list(baseline.folders)
        for folder in reversed(store.list_run_folders(self._runs_folder)):
            if folder.name <= baseline.run.id:
                continue
            if not _is_same_state(changes.load_run_fingerprint(folder), baseline.fingerprint):
                break
            folders.insert(0, folder)
        return replace(baseline, folders=tuple(folders))


def _has_checked_objects(run: Run) -> bool:
    """Whether a run checked workloads. This includes finding that the cluster has none."""
    results = (result for result in run.scenarios if result.id == SCENARIOS["workloads"].id)
    return any(
        result.verdict in {*CONCLUSIVE_VERDICTS, Verdict.UNSUPPORTED} or result.not_judged
        for result in results
    )


def _is_same_state(first: Fingerprint | None, second: Fingerprint | None) -> bool:
    if not (first and second):
        return False
    return first.revisions == second.revisions and not changes.list_differences(first, second)


def _includes_commit(earlier: BaselineRun, target: TargetCommit) -> bool:
    """Whether a run already included the target commit.

    The run's own target is checked first, because an Application that cannot read a commit does not report it.
    """
    if target.is_in(str(earlier.run.facts.get(VERIFIED, ""))):
        return True
    revisions = earlier.fingerprint.revisions if earlier.fingerprint else ()
    commits = {
        changes.commit_of(revision_name)
        for revision in revisions
        for revision_name in (revision.applied, revision.attempted)
    }
    return any(map(target.is_in, commits))
