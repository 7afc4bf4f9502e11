"""Query the Git history of a file without running filters or hooks, and without fetching."""

import subprocess
from pathlib import Path

from clusterspec.core import git

_GIT_TIMEOUT_SECONDS = 300
_COMMITS_TO_SETTLE = 10


def run_git(root: Path, *arguments: str, stdin: bytes = b"") -> bytes | None:
    """Return Git's output, or None if it fails. Raises ``OSError``, ``subprocess.TimeoutExpired``."""
    # Protocols are disabled because a partial clone would fetch missing objects.
    environment = git.build_environment() | {"GIT_ALLOW_PROTOCOL": "none", "GIT_OPTIONAL_LOCKS": "0"}
    process = git.run(
        root, "--literal-pathspecs", *arguments, env=environment, timeout=_GIT_TIMEOUT_SECONDS, stdin=stdin
    )
    return process.stdout if process.returncode == 0 else None


def is_settled(root: Path, file: str) -> bool:
    """Whether at least ``_COMMITS_TO_SETTLE`` commits have been made since a file last changed.

    A shallow clone cannot tell and returns True, so that it never reports more than a full clone.
    """

    def git_output(*arguments: str) -> str:
        return (run_git(root, *arguments) or b"").decode().strip()

    try:
        if not (last_commit := git_output("rev-list", "-1", "HEAD", "--", file)):
            return False
        later_commits = git_output(
            "rev-list", "--count", f"--max-count={_COMMITS_TO_SETTLE}", f"{last_commit}..HEAD"
        )
        return (
            later_commits == str(_COMMITS_TO_SETTLE)
            or git_output("rev-parse", "--is-shallow-repository") == "true"
        )
    except OSError, subprocess.TimeoutExpired:
        return False
