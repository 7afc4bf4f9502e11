"""Export an earlier commit to a separate folder, without touching the checkout or running filters or hooks."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from clusterspec.bootstrap.repository.reading import history, limits
from clusterspec.bootstrap.repository.reading.paths import is_outside_root

_SYMLINK_MODE = "120000"
_SHORT_HASH_LENGTH = 8


class NoRevision(ValueError):
    """The commit is unavailable. The message gives the reason and the fix."""


@dataclass(frozen=True, slots=True)
class Revision:
    """The commit with which a change is compared: its full hash, and the Git ref as ``given`` by the user.

    ``is_fork`` means that ``commit`` is the merge base of the ref and HEAD, and differs from the ref's own commit.
    """

    given: str
    commit: str
    is_fork: bool

    def __str__(self) -> str:
        short = self.commit[:_SHORT_HASH_LENGTH]
        if self.is_fork:
            return f"{short}, the merge base with {self.given}"
        return short if self.commit.startswith(self.given) else f"{self.given} ({short})"


class _TreeEntry(NamedTuple):
    mode: str
    kind: str
    object_id: str
    size: str  # in bytes; not a number if a partial clone lacks the blob
    name: str


def find(root: Path, given: str) -> Revision:
    """Resolve the commit to compare with: the merge base, so that later commits by others are excluded."""
    if _run_git(root, "rev-parse", "--git-dir") is None:
        raise NoRevision(f"{root} is not in a Git checkout")
    commit = (
        None
        if given.startswith("-")
        else _read_git_line(root, "rev-parse", "--verify", "--quiet", f"{given}^{{commit}}")
    )
    if not commit:
        raise NoRevision(
            f"there is no commit {given!r}; fetch it first, as a shallow clone may not include it"
        )
    merge_base = _read_git_line(root, "merge-base", commit, "HEAD") or commit
    # A clean checkout of an ancestor of the ref is a rollback, so compare it with the ref itself.
    if (
        merge_base != commit
        and merge_base == _read_git_line(root, "rev-parse", "HEAD")
        and not _run_git(root, "status", "--porcelain")
    ):
        merge_base = commit
    return Revision(given, merge_base, is_fork=merge_base != commit)


def write(root: Path, revision: Revision, folder: Path) -> list[str]:
    """Export the commit's version of the directory ``root`` to the new ``folder``, and return the file names."""
    listing = _run_git(root, "ls-tree", "-r", "-l", "-z", revision.commit)
    if listing is None:
        raise NoRevision(f"Git cannot list the files of {revision}")
    entries: list[_TreeEntry] = []
    for line in filter(None, os.fsdecode(listing).split("\0")):
        metadata, _, name = line.partition("\t")
        if not is_outside_root(name) and {"..", ".git"}.isdisjoint(name.split("/")):
            entries.append(_TreeEntry._make([*metadata.split(), name]))
    blobs = [entry for entry in entries if entry.kind == "blob"]
    if not all(blob.size.isdecimal() for blob in blobs):
        raise NoRevision(f"this clone lacks files of {revision}; fetch that commit without --filter")
    blob_ids = [blob.object_id for blob in blobs if int(blob.size) <= limits.MAX_MANIFEST_BYTES]
    contents = _read_blobs(root, revision, blob_ids)
    folder.mkdir()
    # Links come last, so that nothing is written through one.
    for entry in sorted(entries, key=lambda entry: entry.mode == _SYMLINK_MODE):
        path = folder / entry.name
        if not path.parent.resolve().is_relative_to(folder.resolve()):
            continue
        path.parent.mkdir(parents=True, exist_ok=True)
        if entry.kind != "blob":
            path.mkdir()
        elif entry.mode == _SYMLINK_MODE:
            path.symlink_to(os.fsdecode(contents[entry.object_id]))
        else:
            path.write_bytes(contents.get(entry.object_id, b""))
            os.truncate(path, int(entry.size))  # An oversized file is rejected by its size alone.
    return [entry.name for entry in entries]


def _read_blobs(root: Path, revision: Revision, blobs: list[str]) -> dict[str, bytes]:
    output = (
        _run_git(root, "cat-file", "--batch", stdin="".join(f"{blob}\n" for blob in blobs).encode()) or b""
    )
    contents: dict[str, bytes] = {}
    offset = 0
    for blob in blobs:
        begin = output.find(b"\n", offset) + 1
        size = output[offset:begin].strip().rpartition(b" ")[2]
        if not size.isdigit():
            raise NoRevision(f"this clone lacks files of {revision}; fetch that commit without --filter")
        contents[blob], offset = output[begin : begin + int(size)], begin + int(size) + 1
    return contents


def _read_git_line(root: Path, *arguments: str) -> str:
    return (_run_git(root, *arguments) or b"").decode().strip()


def _run_git(root: Path, *arguments: str, stdin: bytes = b"") -> bytes | None:
    """Return Git's output, or None if the command fails."""
    try:
        return history.run_git(root, *arguments, stdin=stdin)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise NoRevision(f"git cannot be run: {error}") from None
