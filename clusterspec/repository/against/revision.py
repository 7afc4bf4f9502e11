"""Export an earlier commit to a separate folder, without touching the checkout or running filters or hooks."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from clusterspec.repository.reading import history, limits
from clusterspec.repository.reading.paths import leaves

_LINK = "120000"
_SHORT = 8


class NoRevision(ValueError):
    """The commit is unavailable. The message gives the reason and the fix."""


@dataclass(frozen=True, slots=True)
class Revision:
    """A base commit. ``given`` is the user's ref; with ``is_fork``, ``commit`` is its merge base with HEAD."""

    given: str
    commit: str
    is_fork: bool

    def __str__(self) -> str:
        short = self.commit[:_SHORT]
        if self.is_fork:
            return f"{short}, where this branch left {self.given}"
        return short if self.commit.startswith(self.given) else f"{self.given} ({short})"


def find(root: Path, given: str) -> Revision:
    """Resolve the commit to compare with: the merge base, so that later commits by others are excluded."""
    if _git(root, "rev-parse", "--git-dir") is None:
        raise NoRevision(f"{root} is not in a Git checkout")
    named = (
        None
        if given.startswith("-")
        else _line(root, "rev-parse", "--verify", "--quiet", f"{given}^{{commit}}")
    )
    if not named:
        raise NoRevision(f"there is no commit {given!r}; fetch it first, also in a shallow clone")
    fork = _line(root, "merge-base", named, "HEAD") or named
    # A clean checkout of an ancestor of the ref is a rollback.
    if fork != named and fork == _line(root, "rev-parse", "HEAD") and not _git(root, "status", "--porcelain"):
        fork = named
    return Revision(given, fork, is_fork=fork != named)


def write(root: Path, revision: Revision, folder: Path) -> list[str]:
    """Write the commit's files under ``root`` to a new folder, and return their names."""
    listing = _git(root, "ls-tree", "-r", "-l", "-z", revision.commit)
    if listing is None:
        raise NoRevision(f"Git cannot list the files of {revision}")
    entries = [
        (*described.split(), name)
        for described, _, name in (line.partition("\t") for line in os.fsdecode(listing).split("\0") if line)
        if not leaves(name) and {"..", ".git"}.isdisjoint(name.split("/"))
    ]
    if any(kind == "blob" and not size.isdecimal() for _, kind, _, size, _ in entries):
        raise NoRevision(f"this clone lacks files of {revision}; fetch it without a filter")
    wanted = [
        blob for _, kind, blob, size, _ in entries if kind == "blob" and int(size) <= limits.LARGEST_MANIFEST
    ]
    contents = _contents(root, revision, wanted)
    folder.mkdir()
    # Links come last, so that nothing is written through one.
    for mode, kind, blob, size, name in sorted(entries, key=lambda entry: entry[0] == _LINK):
        path = folder / name
        if not path.parent.resolve().is_relative_to(folder.resolve()):
            continue
        path.parent.mkdir(parents=True, exist_ok=True)
        if kind != "blob":
            path.mkdir()
        elif mode == _LINK:
            path.symlink_to(os.fsdecode(contents[blob]))
        else:
            path.write_bytes(contents.get(blob, b""))
            os.truncate(path, int(size))  # An oversized file is rejected by its size alone.
    return [entry[-1] for entry in entries]


def _contents(root: Path, revision: Revision, blobs: list[str]) -> dict[str, bytes]:
    printed = _git(root, "cat-file", "--batch", stdin="".join(f"{blob}\n" for blob in blobs).encode()) or b""
    found: dict[str, bytes] = {}
    at = 0
    for blob in blobs:
        begin = printed.find(b"\n", at) + 1
        size = printed[at:begin].strip().rpartition(b" ")[2]
        if not size.isdigit():
            raise NoRevision(f"this clone lacks files of {revision}; fetch it without a filter")
        found[blob], at = printed[begin : begin + int(size)], begin + int(size) + 1
    return found


def _line(root: Path, *arguments: str) -> str:
    return (_git(root, *arguments) or b"").decode().strip()


def _git(root: Path, *arguments: str, stdin: bytes = b"") -> bytes | None:
    """Return Git's output, or None if the command fails."""
    try:
        return history.git(root, *arguments, stdin=stdin)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise NoRevision(f"git cannot be run: {error}") from None
