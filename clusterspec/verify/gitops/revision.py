"""The commit under verification, and read-only Git queries about it."""

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass

from clusterspec.target.inventory.problem import UserError
from clusterspec.verify.changes.checkout import Checkout, GitFailed
from clusterspec.verify.gitops.consumers import Source

_SHA = re.compile(r"[0-9a-f]{7,64}")
_FULL_SHA_LENGTHS = (40, 64)


class GitHistory(Checkout):
    """Queries a Git checkout. In a folder that is not a checkout, every query returns an empty result."""

    def resolve_commit(self, name: str) -> str:
        """Return the commit of a name such as HEAD or a tag; "" if there is none."""
        return self.git_output("rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")

    def contains(self, commit: str, ancestor: str) -> bool:
        """Whether a commit is known to be ``ancestor`` or one of its descendants."""
        return self.git_output("merge-base", commit, ancestor) == ancestor

    def list_remote_tips(self, branch: str) -> list[str]:
        """Return the commits of a branch at each remote, as of the last push or fetch."""
        return self.git_output("for-each-ref", "--format=%(objectname)", f"refs/remotes/*/{branch}").split()

    def files(self, after: str, until: str) -> list[str] | None:
        """Return the files that differ between two commits; None if the checkout lacks either."""
        if not (self.resolve_commit(after) and self.resolve_commit(until)):
            return None
        changed = self.git_output(
            "diff", "--name-only", "--no-renames", "--no-relative", "-z", after, until, "--"
        )
        return [name for name in changed.split("\0") if name]

    def get_commit_time(self, commit: str) -> str:
        """Return when a commit was made, in ISO 8601; "" if the checkout lacks it."""
        options = ("--no-patch", "--no-show-signature", "--format=%cI", "--end-of-options")
        return self.git_output("show", *options, f"{commit}^{{commit}}")

    def git_output(self, *arguments: str) -> str:
        """Run a read-only Git command and return its output, or "" if it fails."""
        try:
            return self.git.run(*arguments).decode(errors="replace").strip()
        except GitFailed:
            return ""


@dataclass(frozen=True, slots=True)
class TargetCommit:
    """The commit to verify. The SHA may be abbreviated if there is no checkout."""

    commit: str
    history: GitHistory

    @classmethod
    def from_revision(cls, name: str, history: GitHistory) -> TargetCommit:
        """Return the target of ``--revision``. Raises ``UserError``."""
        commit = history.resolve_commit(name) or name.lower()
        if not _SHA.fullmatch(commit):
            raise UserError(
                f"--revision {name!r} is neither a commit SHA nor a Git ref in {history.folder}",
                "give at least 7 digits of the SHA, or pass the checkout with --repository",
            )
        return cls(commit, history)

    @classmethod
    def find_unfetched(cls, sources: Iterable[Source], history: GitHistory) -> TargetCommit | None:
        """Return a commit that the checkout pushed to a tracked branch and the cluster has not fetched yet."""
        for source in sources:
            for commit in history.list_remote_tips(source.branch) if source.branch and source.commits else ():
                if commit != source.commits[0] and history.contains(commit, source.commits[0]):
                    return cls(commit, history)
        return None

    @classmethod
    def find_newly_fetched(
        cls, sources: Iterable[Source], history: GitHistory, tried: Collection[str]
    ) -> TargetCommit | None:
        """Return a commit that the cluster has fetched since the previous run, if the checkout has it.

        ``tried`` holds the commits that the cluster had attempted to apply by then. The result descends from one of
        them.
        """
        fetched = (commit for source in sources for commit in source.commits[:1] if commit not in tried)
        newer = (commit for commit in fetched if any(history.contains(commit, old) for old in tried))
        return next((cls(commit, history) for commit in newer), None)

    @property
    def is_whole(self) -> bool:
        """Whether the full SHA is known."""
        return len(self.commit) in _FULL_SHA_LENGTHS

    def is_in(self, commit: str) -> bool:
        """Whether a commit is the target or a known descendant of it."""
        return bool(commit) and (commit.startswith(self.commit) or self.history.contains(commit, self.commit))
