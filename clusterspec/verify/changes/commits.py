"""Finds the commit that introduced a change, and the command that reverts it."""

import shlex
from collections.abc import Container
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.kube.gitops import commit_of
from clusterspec.verify.changes import manifests, reverts
from clusterspec.verify.changes.checkout import Checkout, Commit, GitFailed
from clusterspec.verify.changes.manifests import Affected, KustomizeInputs
from clusterspec.verify.changes.model import SHORT_COMMIT_LENGTH, Difference

_CANDIDATES_SHOWN = 5
_MAX_COMMITS = 300
"""Longer commit ranges are not searched."""


@dataclass(frozen=True, slots=True)
class Blame:
    """Where a change came from.

    Attributes:
        range: the last revision without the change and the first with it; None if GitOps did not apply it.
        candidates: the commits in the range that changed or may have changed the manifests, newest first.
        commit: the commit that made the change; None if unknown.
        revert: a command that undoes the change; "" unless that is known to be safe. It is never run.

    """

    range: tuple[str, str] | None = None
    candidates: tuple[Commit, ...] = ()
    commit: Commit | None = None
    revert: str = ""

    def __str__(self) -> str:
        if self.commit:
            return f"commit {self.commit}"
        if self.range is None:
            return ""
        if self.candidates:
            return f"possibly caused by {text.join_with_and([*map(str, self.candidates)], _CANDIDATES_SHOWN)}"
        return f"within {'..'.join(_abbreviate_revision(revision) for revision in self.range)}"


def blame_change(
    changed: Difference, checkout: Checkout | Path | None = None, *, cleared: Container[Commit] = ()
) -> Blame:
    """Return the commit that made a change, or only the revision range if the commit is unknown.

    `checkout` is ignored if it lacks the two revisions. `cleared` lists commits that are already ruled out.
    """
    if changed.range is None or changed.revisions is None:
        return Blame(revert=_build_rollback_command(changed))
    after, until = changed.range
    if not (commit_of(after) and commit_of(until)):
        return Blame(changed.range)
    if checkout is not None:
        with suppress(GitFailed):
            history = Checkout(checkout) if isinstance(checkout, Path) else checkout
            commits = history.commits(after, until)
            return _blame_commits(history, commits, changed, changed.revisions[1].path, cleared)
    return Blame(changed.range)


def _blame_commits(
    checkout: Checkout, commits: list[Commit], changed: Difference, folder: str, ruled_out: Container[Commit]
) -> Blame:
    """Rate each commit, and name one only if it is alone in the range or alone certain to have made the change."""
    if len(commits) > _MAX_COMMITS:
        return Blame(changed.range)
    ratings = _classify_commits(checkout, commits, changed, folder)
    ratings |= {commit: Affected.NO for commit in commits if commit in ruled_out}
    affecting_commits = [commit for commit in commits if ratings[commit] is not Affected.NO]
    ratings |= dict.fromkeys(_find_cancelled(checkout, affecting_commits), Affected.NO)
    certain_commits = [commit for commit in commits if ratings[commit] is Affected.YES]
    possible_commits = [commit for commit in commits if ratings[commit] is not Affected.NO]
    if not possible_commits:
        # The branch was reset, or the change came from elsewhere: a variable, a chart, another client.
        return Blame(changed.range)
    is_alone_certain = len(certain_commits) == 1 and not _has_other_candidates(ratings, changed)
    is_known = is_alone_certain or len(commits) == 1
    candidates = tuple(certain_commits if is_alone_certain else possible_commits)
    return build_blame(checkout, changed.range, candidates, is_known=is_known)


def is_restored(changed: Difference, checkout: Checkout) -> bool:
    """Whether commits have edited an object's manifests, and they are now the same as before. Never raises."""
    if changed.range is None or changed.revisions is None:
        return False
    (after, until), folder = changed.range, changed.revisions[1].path
    with suppress(GitFailed):
        commits = checkout.commits(after, until)
        if 1 < len(commits) <= _MAX_COMMITS:
            files = tuple({file for commit in commits for file in commit.files})
            before, now = checkout.tree(after), checkout.tree(until)
            squashed = Commit(  # the net effect of the whole range
                until,
                parents=(after,),
                files=tuple(file for file in files if before.get(file) != now.get(file)),
            )
            return (
                _classify_commits(checkout, [squashed], changed, folder)[squashed] is Affected.NO
                and Affected.YES in _classify_commits(checkout, commits, changed, folder).values()
            )
    return False


def _find_cancelled(checkout: Checkout, candidates: list[Commit]) -> set[Commit]:
    """Return the reverted candidates and their reverts; empty if that would leave no commit to blame."""
    cancelled = reverts.find_cancelled_commits(checkout, candidates)
    return cancelled if len(cancelled) < len(candidates) else set()


def build_blame(
    checkout: Checkout, revisions: tuple[str, str] | None, candidates: tuple[Commit, ...], *, is_known: bool
) -> Blame:
    """Name the first candidate if it `is_known` to be the cause, with its revert command if that is safe."""
    is_safe = is_known and revisions and reverts.is_safe_to_revert(checkout, candidates[0], revisions)
    revert = format_revert_command(candidates[:1]) if is_safe else ""
    return Blame(revisions, candidates, candidates[0] if is_known else None, revert)


def blame_folder(failed: Difference, checkout: Checkout | None) -> Blame:
    """Blame a revision that failed to apply on the commits that changed the applied directory."""
    range_blame = blame_change(failed)
    if checkout is None or failed.range is None or failed.revisions is None:
        return range_blame
    try:
        commits = checkout.commits(*failed.range)
        inputs = KustomizeInputs(checkout, failed.revisions[1].path, failed.range)
        editing_commits = [commit for commit in commits if not inputs.files.isdisjoint(commit.files)]
        cancelled = _find_cancelled(checkout, editing_commits)
    except GitFailed:
        return range_blame
    candidates = tuple(commit for commit in editing_commits if commit not in cancelled)
    return build_blame(checkout, failed.range, candidates, is_known=len(candidates) == 1)


def _classify_commits(
    checkout: Checkout, commits: list[Commit], changed: Difference, folder: str
) -> dict[Commit, Affected]:
    range_endpoints = (commits[0].id, commits[-1].parents[0]) if commits else ()
    inputs = KustomizeInputs(checkout, folder, range_endpoints)
    return {commit: manifests.assess_commit(checkout, commit, inputs, changed) for commit in commits}


def _has_other_candidates(ratings: dict[Commit, Affected], changed: Difference) -> bool:
    """Return whether a commit rated PERHAPS may also have contributed to the change.

    A change of a single field, or the addition or removal of an object, is attributed to one commit only.
    """
    return Affected.PERHAPS in ratings.values() and changed.action == "changed" and len(changed.fields) != 1


def format_revert_command(commits: tuple[Commit, ...]) -> str:
    """Return the command that reverts commits, given the newest first."""
    mainline = ["-m", "1"] if any(len(commit.parents) > 1 for commit in commits) else []
    return shlex.join(
        ["git", "revert", "--no-edit", *mainline, *(_abbreviate_revision(commit.id) for commit in commits)]
    )


def _build_rollback_command(changed: Difference) -> str:
    """Return a `kubectl rollout undo` command if only a Deployment's pod template changed."""
    only_template = changed.fields and all(
        field.path.startswith("spec.template.") for field in changed.fields
    )
    if changed.object.kind != "Deployment" or not (only_template and changed.rollout.isdecimal()):
        return ""
    return changed.object.kubectl("rollout undo", f"--to-revision={changed.rollout}")


def _abbreviate_revision(revision: str) -> str:
    return revision[:SHORT_COMMIT_LENGTH] if commit_of(revision) == revision else revision
