"""Corrects the `fixes` of state files up to release 0.4.0, which recorded commits that had fixed nothing."""

from collections.abc import Sequence
from itertools import takewhile

from clusterspec.reports.record.model import Run
from clusterspec.verify.changes import Checkout, Fingerprint, commit_of
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory import resolution
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.verdicts import unresolved

SavedRun = tuple[Run, Fingerprint]


def filter_fixes(commits: Sequence[str], runs: Sequence[SavedRun], checkout: Checkout) -> tuple[str, ...]:
    """Drop each commit that the saved runs, newest first, show not to be a fix. Without such runs, it is kept."""
    history = GitHistory(checkout.folder)
    return tuple(commit for commit in commits if _may_be_fix(TargetCommit(commit, history), runs))


def _may_be_fix(target: TargetCommit, runs: Sequence[SavedRun]) -> bool:
    def includes_commit(saved: SavedRun) -> bool:
        return any(target.is_in(commit_of(revision.attempted)) for revision in saved[1].revisions)

    later = [*takewhile(includes_commit, runs)]
    if not (later and (earlier := runs[len(later) :])):
        return True
    before, after = earlier[0][1], later[-1][1]
    verification = [run for run, fingerprint in later if fingerprint.revisions == after.revisions]
    results = (result for run, _ in reversed(earlier) for result in run.scenarios)
    for result in {result.id: result for result in results if result.verdict in CONCLUSIVE_VERDICTS}.values():
        for cause in unresolved.list_failures(result):
            recheck = resolution.search_runs(OpenProblem(cause, (result.id,)), verification, [result])
            status = recheck.status if recheck else "unchecked"
            # Those releases recorded a logged error as gone whenever it paused.
            is_gone = status == "resolved" and cause.reason not in resolution.REPORTED_ONCE
            if is_gone or (status != "failing" and unresolved.has_changed_path(before, after, cause)):
                return True
    return False
