"""Chooses the baseline of ``clusterspec verify``: the saved run that shows the cluster before a change.

The choice ensures that repeating a verification gives the same result.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import takewhile
from pathlib import Path

from clusterspec import changes
from clusterspec.changes import Fingerprint
from clusterspec.health.scenarios.definitions import SCENARIOS
from clusterspec.health.snapshot import Snapshot
from clusterspec.reports import store
from clusterspec.reports.model import Run, Verdict
from clusterspec.verify import state_file
from clusterspec.verify._records import Series
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.earlier import (
    COMPARED_WITH,
    CONCLUSIVE_VERDICTS,
    NO_RUN,
    VERIFIED,
    BaselineRun,
    get_cluster_uid,
    load_cluster_run,
)
from clusterspec.verify.revision import TargetCommit

_MAX_RUNS = 60


class Baseline:
    """Selects the last run from before the cluster attempted the target commit.

    Without a target, the baseline is the newest run in which the objects differed, so a check after the change does
    not hide it. If a verification has already seen the current objects, its baseline is reused.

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
            chosen = self._choose_baseline(snapshot, now)
            self._baseline, self._is_chosen = chosen and self._add_later_runs(chosen), True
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
            return next(
                (candidate for candidate in candidates if not _includes_commit(candidate, target)), None
            )
        # Walk back through the runs that saw the current objects: verifications (`COMPARED_WITH`) and plain checks.
        newest_check: BaselineRun | None = None
        for candidate in candidates:
            if not _is_same(candidate.fingerprint, now):
                return candidate if candidate.fingerprint else newest_check or candidate
            if COMPARED_WITH in candidate.run.facts:
                baseline_id = str(candidate.run.facts[COMPARED_WITH])
                # If the user ran a check after that verification had settled, the next change is outside the
                # cluster's objects, such as in Vault or DNS, and the check shows the state before it.
                if baseline_id == NO_RUN or (newest_check and candidate.run.id <= self._state.last_settled):
                    return newest_check
                # Reuse that verification's baseline; the iterator continues with the older runs.
                return next((older for older in candidates if older.run.id <= baseline_id), newest_check)
            newest_check = newest_check or candidate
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
        later = [
            folder for folder in store.list_run_folders(self._runs_folder) if folder.name > baseline.run.id
        ]
        return replace(
            baseline, folders=(*_find_runs_with_same_state(later, baseline.fingerprint), *baseline.folders)
        )


def _has_checked_objects(run: Run) -> bool:
    """Whether a run checked workloads. This includes finding that the cluster has none."""
    results = (result for result in run.scenarios if result.id == SCENARIOS["workloads"].id)
    return any(
        result.verdict in {*CONCLUSIVE_VERDICTS, Verdict.UNSUPPORTED} or result.not_judged
        for result in results
    )


def _find_runs_with_same_state(later: Sequence[Path], fingerprint: Fingerprint | None) -> list[Path]:
    """Return the subsequent runs that saw the same objects, such as a verification's scenario run."""
    return [
        *takewhile(
            lambda folder: _is_same(changes.load_run_fingerprint(folder), fingerprint), reversed(later)
        )
    ][::-1]


def _is_same(first: Fingerprint | None, second: Fingerprint | None) -> bool:
    return bool(
        first
        and second
        and first.revisions == second.revisions
        and not changes.list_differences(first, second)
    )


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
