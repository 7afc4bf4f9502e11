"""Compares the changed lines of commits, to find reverted commits and reverts that would do harm.

Line numbers are compared only between two diffs that share a revision. For example, a commit counts as undone if the
diff from its parent to a later revision touches none of the parent's lines that the commit changed.
All functions that take a checkout raise `GitFailed`, unless they say otherwise.
"""

import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from clusterspec.verify.changes.checkout import Checkout, Commit, GitFailed

_HUNK_HEADER = re.compile(r"@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@")
_DIFF_OPTIONS = (
    *("--unified=0", "--inter-hunk-context=0", "--diff-algorithm=histogram"),
    *("--no-color", "--no-ext-diff", "--no-textconv", "--no-renames", "--no-relative"),
)
_COMMENT = re.compile(r"[+-]\s*(?:#.*)?")
_WHOLE_FILE = range(sys.maxsize)
_MAX_FILES = 500
_MAX_COMMITS = 20
_EARLIER_COMMITS = 5
_ROLLBACK_SECONDS = 14 * 24 * 3600
"""Without a revert message, undoing a commit that is older than this is an ordinary change."""


@dataclass(frozen=True, slots=True)
class _Hunk:
    """Adjacent changed lines, with their + or -. `old` and `new` number them before and after; `file` is the header."""

    file: str
    old: range
    new: range
    lines: list[str] = field(default_factory=list[str])


def _run_git(checkout: Checkout, *arguments: str) -> str:
    return checkout.git.run(*arguments).decode(errors="replace")


def _list_pathspecs(commit: Commit) -> list[str]:
    return [f":(top,literal){file}" for file in commit.files] if len(commit.files) <= _MAX_FILES else []


def _parse_range(start: str, count: str | None) -> range:
    # An empty range is given by the line before it.
    first = int(start) + (count == "0")
    return range(first, first + int(count or 1))


def _read_hunks(checkout: Checkout, old: str, new: str, commit: Commit) -> list[_Hunk]:
    """Return the differences between two revisions in the files of a commit."""
    hunks, file, is_in_hunk = list[_Hunk](), "", False
    patch = _run_git(checkout, "diff", *_DIFF_OPTIONS, old, new, "--", *_list_pathspecs(commit))
    for line in patch.split("\n"):
        if line.startswith("diff --git "):
            file, is_in_hunk = line, False
        elif header := _HUNK_HEADER.match(line):
            hunks.append(_Hunk(file, _parse_range(header[1], header[2]), _parse_range(header[3], header[4])))
            is_in_hunk = True
        elif line.startswith("Binary files "):
            hunks.append(_Hunk(file, _WHOLE_FILE, _WHOLE_FILE, ["+"]))
        elif is_in_hunk and line.startswith(("+", "-")):
            hunks[-1].lines.append(line)
    return hunks


def _read_commit_hunks(checkout: Checkout, commit: Commit) -> list[_Hunk]:
    return _read_hunks(checkout, commit.parents[0], commit.id, commit)


def read_additions(checkout: Checkout, commit: Commit) -> Iterator[tuple[str, str]]:
    """For each file of a commit, yield its earlier content and the added lines that are not comments."""
    for file in commit.files[:_MAX_FILES] if commit.parents else ():
        blob = checkout.tree(commit.parents[0]).get(file)
        hunks = _read_commit_hunks(checkout, replace(commit, files=(file,)))
        added = (
            line[1:]
            for hunk in hunks
            for line in hunk.lines
            if line[0] == "+" and not _COMMENT.fullmatch(line)
        )
        # In a new file, every word is new, and most are the usual ones of its application.
        if blob:
            yield _run_git(checkout, "cat-file", "blob", blob), "\n".join(added)


def _overlap(first: range, second: range) -> bool:
    return first == second or (first.start < second.stop and second.start < first.stop)


def _overlap_or_adjoin(first: range, second: range) -> bool:
    """Whether Git would report a conflict, which it also does for adjacent lines."""
    return first.start <= second.stop and second.start <= first.stop


def _collect_lines(hunks: Iterable[_Hunk]) -> set[tuple[str, str]]:
    return {(hunk.file, line) for hunk in hunks for line in hunk.lines}


def _is_undone_at(checkout: Checkout, commit: Commit, revision: str) -> bool:
    """Whether a revision has restored all lines that a commit changed. False for a comment-only commit."""
    commit_hunks = _read_commit_hunks(checkout, commit)
    remaining_hunks = _read_hunks(checkout, commit.parents[0], revision, commit)
    is_more_than_comments = not all(_COMMENT.fullmatch(line) for hunk in commit_hunks for line in hunk.lines)
    return is_more_than_comments and not any(
        hunk.file == other.file and _overlap(hunk.old, other.old)
        for hunk in commit_hunks
        for other in remaining_hunks
    )


def is_in_effect(checkout: Checkout, commit: Commit, revision: str) -> bool:
    """Whether a later revision still has a line that a commit wrote, or lacks one that it only deleted."""
    changed_lines = _collect_lines(_read_commit_hunks(checkout, commit))
    written = {(file, line) for file, line in changed_lines if line.startswith("+")} or changed_lines
    return not written.isdisjoint(_collect_lines(_read_hunks(checkout, commit.parents[0], revision, commit)))


def _find_undoing_commit(checkout: Checkout, commit: Commit, later: Sequence[Commit]) -> Commit | None:
    """Return the commit that permanently undid another one. ``later`` has the newest commit first."""
    related = [other for other in reversed(later) if not set(other.files).isdisjoint(commit.files)]
    undoing = next(
        (other for other in related[:_MAX_COMMITS] if _is_undone_at(checkout, commit, other.id)), None
    )
    if undoing is None or _is_undone_at(checkout, commit, later[0].id):
        return undoing
    # The same lines changed again later. The commit still counts as undone, unless its own edit is back.
    return None if is_in_effect(checkout, commit, later[0].id) else undoing


def find_cancelled_commits(checkout: Checkout, commits: Sequence[Commit]) -> set[Commit]:
    """Return the reverted commits and their pure reverts. `commits` must have the newest commit first."""
    cancelled = set[Commit]()
    for index in reversed(range(min(len(commits), _MAX_COMMITS))):
        commit = commits[index]
        if commit not in cancelled and (undoing := _find_undoing_commit(checkout, commit, commits[:index])):
            inverse = _collect_lines(_read_hunks(checkout, commit.id, commit.parents[0], commit))
            is_pure_revert = _collect_lines(_read_commit_hunks(checkout, undoing)) <= inverse
            cancelled |= {commit, undoing} if is_pure_revert else {commit}
    return cancelled


def _load_commit(checkout: Checkout, commit_id: str) -> Commit:
    parent = _run_git(checkout, "rev-parse", "--verify", "--end-of-options", f"{commit_id}^").strip()
    if not (commits := checkout.commits(parent, commit_id)):
        raise GitFailed(f"the checkout lacks the commit {commit_id}")
    return commits[0]


def _undoes_earlier_commit(checkout: Checkout, commit: Commit) -> bool:
    """Whether a commit is a rollback: its subject says so, or it undoes a recent commit to the same files."""
    if commit.subject.startswith('Revert "'):
        return True
    options = ("--first-parent", "--no-show-signature", f"--max-count={_EARLIER_COMMITS + 1}")
    log = _run_git(checkout, "log", *options, "--format=%ct %H %P", commit.id, "--", *_list_pathspecs(commit))
    entries = [line.split() for line in log.splitlines()]
    for seconds, commit_id, *parents in entries[1:]:
        if parents and int(entries[0][0]) - int(seconds) < _ROLLBACK_SECONDS:
            earlier = Commit(commit_id, parents=tuple(parents), files=commit.files)
            is_undone_now = _is_undone_at(checkout, earlier, commit.id)
            if is_undone_now and not _is_undone_at(checkout, earlier, commit.parents[0]):
                return True
    return False


def _has_conflict(checkout: Checkout, commit: Commit, revision: str) -> bool:
    """Whether the changes from a commit to `revision` touch the commit's lines, so that its revert would conflict."""
    later = _read_hunks(checkout, commit.id, revision, commit)
    return any(
        hunk.file == other.file and _overlap_or_adjoin(hunk.new, other.old)
        for hunk in _read_commit_hunks(checkout, commit)
        for other in later
    )


def is_safe_to_revert(checkout: Checkout, commit: Commit, revisions: tuple[str, str]) -> bool:
    """Whether reverting a commit applies cleanly to `revisions[1]` and restores its lines to `revisions[0]`.

    The revert of a rollback is never safe, because the rollback had a reason. Never raises.
    """
    try:
        earlier = _read_hunks(checkout, revisions[0], commit.parents[0], commit)
        rewrites_earlier_commit = any(
            hunk.file == other.file and _overlap(hunk.old, other.new)
            for hunk in _read_commit_hunks(checkout, commit)
            for other in earlier
            if not all(map(_COMMENT.fullmatch, other.lines))
        )
        return not (
            rewrites_earlier_commit
            or _has_conflict(checkout, commit, revisions[1])
            or _undoes_earlier_commit(checkout, commit)
        )
    except GitFailed:
        return False


def _list_later_commits(checkout: Checkout, commit_id: str, revisions: Iterable[str]) -> list[Commit]:
    """Return the commits up to the newest of these revisions that descends from a commit."""
    known = (revision for revision in sorted(set(revisions)) if checkout.has([commit_id, revision]))
    return max((checkout.commits(commit_id, revision) for revision in known), key=len, default=[])


def is_reverted(checkout: Checkout, commit_id: str, revisions: Iterable[str]) -> bool:
    """Whether a commit is known to be undone in the newest of these revisions. Never raises."""
    try:
        later = _list_later_commits(checkout, commit_id, revisions)
        return bool(later and _find_undoing_commit(checkout, _load_commit(checkout, commit_id), later))
    except GitFailed:
        return False


def can_still_revert(checkout: Checkout, commit_id: str, revisions: Iterable[str]) -> bool:
    """Whether a commit's revert is known to apply to these revisions and to HEAD. Never raises."""
    try:
        commit, head = _load_commit(checkout, commit_id), _run_git(checkout, "rev-parse", "HEAD").strip()
        later = _list_later_commits(checkout, commit_id, (*revisions, head))
        return not (later and _has_conflict(checkout, commit, later[0].id))
    except GitFailed:
        return False
