"""Searches the fingerprints of earlier runs to find when a failure began.

Comparing the fingerprints from before and after the start of a failure shows which changes may have caused it.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.evaluation.changes import precedes
from clusterspec.reports.evaluation.states import build_table
from clusterspec.reports.record import history, store
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.reports.record.past import PastRun
from clusterspec.verify.changes import files
from clusterspec.verify.changes.diff import diff_object
from clusterspec.verify.changes.model import Difference, Fingerprint

_MAX_RUNS_BETWEEN = 50


@dataclass(frozen=True, slots=True)
class FailureOnset:
    """The two runs between which a failure began.

    Attributes:
        good: The last run that did not have the failure and has a fingerprint, which is `before`.
        bad: The first run with the failure, or None if that is the current run.
        passed_at: When the scenario last passed, or "". This can be after `before` was taken.

    """

    good: PastRun
    before: Fingerprint
    bad: PastRun | None = None
    passed_at: str = ""


class PastRuns:
    """The history of a cluster before `run`.

    `out` is the directory of saved runs, and `now` is the fingerprint of the current run.
    """

    def __init__(self, out: Path, run: Run, now: Fingerprint) -> None:
        self._runs_dir, self._run, self.now = out, run, now
        self._fingerprints: dict[str, Fingerprint | None] = {}
        self._runs: Sequence[PastRun] = [
            past for past in history.load_cluster_runs(out, run) if past.id < run.id
        ]
        self._folders = {past.id: history.locate_run(out, past) for past in self._runs}
        self._table = build_table(self._runs)

    def _get_last_pass_time(self, scenario: str) -> str:
        """Return when a scenario last passed, or "" if it never did."""
        state = self._table.states.get(scenario)
        return state.get_time(state.last_pass) if state and state.last_pass else ""

    def onset(
        self, scenario: str, was_absent: Callable[[PastRun], bool], was_there: Callable[[PastRun], bool]
    ) -> FailureOnset | None:
        """Return when a scenario's failure began, or None if no run without the failure has a fingerprint.

        `scenario` is an id. `was_absent` and `was_there` test whether an earlier run is known to have lacked or had the
        failure.
        """
        bad: PastRun | None = None
        is_failure_continuous = True  # whether every later result is known to have this failure
        for past in self._runs:  # the newest first
            if past.verdicts.get(scenario) not in {Verdict.PASS, Verdict.FAIL}:
                continue
            if was_absent(past):
                if before := self._load_fingerprint(past.id):
                    return FailureOnset(past, before, bad, self._get_last_pass_time(scenario))
                is_failure_continuous = False
            elif was_there(past) and is_failure_continuous:
                bad = past
            else:
                is_failure_continuous = False
        return None

    def first_with(self, onset: FailureOnset) -> Fingerprint:
        """Return the fingerprint of the first failing run, or the current fingerprint if that run has none."""
        return (self._load_fingerprint(onset.bad.id) if onset.bad else None) or self.now

    def narrow_change(self, changed: Difference, onset: FailureOnset) -> Difference | None:
        """Narrow a change to the closest runs before and after it; None if it came after the failure or before a pass.

        `first` becomes the newest fingerprint without the change, and `last` the oldest with its final state. All kinds
        of runs count, so per-commit checks narrow the range between two nightly runs.
        """
        if precedes(changed.at, onset.passed_at):
            return None
        ref, last = changed.object, self.now
        until = self._run.id
        if onset.bad and (first_failing := self._load_fingerprint(onset.bad.id)):
            if diff_object(onset.before, first_failing, ref):
                last, until = first_failing, onset.bad.id
            elif not _is_before_run_end(changed.at, onset.bad):
                return None  # the scenario already failed without this change
        saved_ids = [folder.name for folder in store.list_saved_runs(self._runs_dir)]  # the newest first
        ids_between = [run_id for run_id in saved_ids if onset.good.id < run_id < until][:_MAX_RUNS_BETWEEN]
        first = onset.before
        for intermediate in filter(None, map(self._load_fingerprint, ids_between)):
            if ref not in intermediate.objects and not intermediate.lacks(ref):  # the run did not read it
                continue
            # Going back in time, stop at the first run without the change. Digests compare only with the same key.
            if not diff_object(onset.before, intermediate, ref):
                first = intermediate if intermediate.key == onset.before.key else first
                break
            if not diff_object(intermediate, last, ref) and intermediate.key == last.key:
                last = intermediate  # an older run that already has the final state
        return diff_object(first, last, ref) or changed

    def _load_fingerprint(self, run_id: str) -> Fingerprint | None:
        """Load a run's fingerprint; None if the cluster has since been rebuilt, which changes everything."""
        if run_id not in self._fingerprints:
            folder = self._folders.get(run_id) or store.run_folder(self._runs_dir, run_id)
            fingerprint = files.load_run_fingerprint(folder)
            self._fingerprints[run_id] = (
                fingerprint if fingerprint and fingerprint.cluster == self.now.cluster else None
            )
        return self._fingerprints[run_id]


def _is_before_run_end(stamp: str, run: PastRun) -> bool:
    """Whether a time precedes the end of a run. A change can break a run after it took its fingerprint."""
    changed_at, began = text.parse_utc_time(stamp), text.parse_utc_time(run.started)
    return (
        changed_at is not None and began is not None and (changed_at - began).total_seconds() <= run.seconds
    )
