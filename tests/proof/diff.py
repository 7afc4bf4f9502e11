"""The files of a checkout that differ from where it left another branch, whether committed or not."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path


class NoDiff(Exception):
    """There is nothing to compare with; the text says why."""


@dataclass(frozen=True, slots=True)
class Change:
    """path: from the root of the checkout. old, new: the text; None where there is no such file."""

    path: str
    old: str | None
    new: str | None


def changes(root: Path, base: str) -> list[Change]:
    """Return what differs from the merge base with ``base``. A renamed file is a deleted and a new one."""
    top = _git(root, "rev-parse", "--show-toplevel")
    if top is None or Path(top.removesuffix("\n")) != root.resolve():
        raise NoDiff(f"{root} is not the root of a Git checkout")
    commit = _git(root, "rev-parse", "--verify", "--quiet", "--end-of-options", f"{base}^{{commit}}")
    if commit is None:
        raise NoDiff(f"there is no branch or commit {base!r}; name another, as in BASE=origin/main")
    common = (_git(root, "merge-base", commit.strip(), "HEAD") or "").strip()
    if not common:
        raise NoDiff(f"{base} and HEAD have no common commit; a shallow clone needs `git fetch --unshallow`")
    tracked = _git(root, "diff", "--name-only", "--no-renames", "-z", common, "--")
    untracked = _git(root, "ls-files", "--others", "--exclude-standard", "-z")
    if tracked is None or untracked is None:
        raise NoDiff(f"git cannot compare {root} with {base}; see `git status`")
    return [
        Change(path, _git(root, "cat-file", "blob", f"{common}:{path}"), _text(root / path))
        for path in sorted(set(f"{tracked}{untracked}".split("\0")) - {""})
    ]


def _text(file: Path) -> str | None:
    """Return what Git would store."""
    if file.is_symlink():
        return str(file.readlink())
    return os.fsdecode(file.read_bytes()) if file.is_file() else None


def _git(root: Path, *words: str) -> str | None:
    """Return the output; None if the command fails."""
    try:
        done = subprocess.run(["git", *words], cwd=root, capture_output=True, check=False)
    except FileNotFoundError:
        raise NoDiff("git is not installed") from None
    return None if done.returncode else os.fsdecode(done.stdout)
