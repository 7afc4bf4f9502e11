"""Find the files that a Git filter encrypts, such as those of git-crypt, transcrypt, git-agecrypt or strongbox.

An unlocked working tree has them in plain text, so only their attributes identify them. Users choose the names of
filters, so every filter counts unless it is known to have another purpose.
"""

import os
import re
import subprocess
import tempfile
from collections.abc import Collection
from pathlib import Path

from clusterspec.core import git
from clusterspec.target.inventory.problem import UserError

_NOT_ENCRYPTING = re.compile(
    r"unspecified|unset|set|lfs|annex|fat|media|(rcs-)?keywords?|indent|tabspace|prettier|jq|yamlfmt"
    r"|nbstripout|(strip-?)?(ipynb|notebook)([-_].*)?"
)
"""Git's words for no filter, stores of large files, and formatters."""
_TIMEOUT_SECONDS = 60


def find_encrypted(root: Path, names: Collection[str]) -> dict[str, str]:
    """Return the filter of each encrypted file among `names`, which are relative to `root`. Raises UserError."""
    by_repository: dict[Path, list[str]] = {}
    submodules = {folder for name in names for folder in Path(name).parents[:-1]}
    submodules = {folder for folder in submodules if (root / folder / ".git").exists()}
    for name in names:
        folder = next((folder for folder in Path(name).parents if folder in submodules), Path())
        by_repository.setdefault(folder, []).append(Path(name).relative_to(folder).as_posix())
    return {
        (folder / name).as_posix(): value
        for folder, files in by_repository.items()
        for name, value in _read_filters(root / folder, files).items()
        if not _NOT_ENCRYPTING.fullmatch(value)
    }


def list_unchanged(checkout: Path, commit: str, names: Collection[str]) -> set[str]:
    """Return the files that are as in a commit. Only Git can compare a plain text with its encrypted form."""
    if not names:
        return set()
    options = ("diff", "--name-only", "--no-renames", "--relative", "-z", commit, "--")
    try:
        changed = _run_git(checkout, "--literal-pathspecs", *options, *names)
    except UserError:  # the filter may not be installed
        return set()
    return {*names} - {*changed}


def _read_filters(root: Path, names: list[str]) -> dict[str, str]:
    query, stdin = ("check-attr", "-z", "--stdin", "filter"), b"\0".join(map(os.fsencode, names))
    if any((folder / ".git").exists() for folder in (root, *root.parents)):
        fields = _run_git(root, *query, stdin=stdin)
    elif any(Path(name).name == ".gitattributes" for name in names):
        # Git reads attributes only inside a repository, and an exported tree has none.
        with tempfile.TemporaryDirectory() as repository:
            _run_git(root, "init", "--quiet", "--bare", repository)
            fields = _run_git(root, f"--git-dir={repository}", "--work-tree=.", *query, stdin=stdin)
    else:
        return {}
    return dict(zip(fields[:-1:3], fields[2::3], strict=True))


def _run_git(folder: Path, *arguments: str, stdin: bytes = b"") -> list[str]:
    """Return the NUL-separated fields of Git's output."""
    try:
        process = git.run(folder, *arguments, timeout=_TIMEOUT_SECONDS, stdin=stdin)
    except (OSError, subprocess.TimeoutExpired) as error:
        cause = str(error)
    else:
        if process.returncode == 0:
            return os.fsdecode(process.stdout).split("\0")
        cause = os.fsdecode(process.stderr).strip().partition("\n")[0]
    raise UserError(
        f"Git cannot tell which files in {folder} are encrypted: {cause}", "make `git status` work there"
    )
