"""Compares restored files with the original files."""

from __future__ import annotations

import stat
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace

from clusterspec.drills.comparison import rules, sqlite, trees
from clusterspec.drills.comparison.originals import Original
from clusterspec.drills.comparison.result import Comparison, Scope, are
from clusterspec.drills.comparison.trees import Tree, Trees
from clusterspec.drills.model import Files
from clusterspec.drills.site import Shell
from clusterspec.text import counted, listed

_MOST_BYTES = 2**30
"""Maximum amount of original data to read for checksums."""
_CHECKSUM = 'md5sum "$@" 2>/dev/null'


def compare(original: Original, copy: Files, reader: Shell, scope: Scope) -> Comparison:
    """Compare the files of both sides. reader: a shell with access to the restored files. Raises as `trees.of`."""
    first = trees.of(original, copy, reader, scope)
    result = Comparison("files", original.start.words)
    own, copied = first.original.entries, first.copy.entries
    wanted = [path for path, entry in own.items() if entry.is_file or stat.S_ISLNK(entry.mode)]
    different, unread = _differences(first, [path for path in wanted if path in copied])
    suspects = [path for path in wanted if path not in copied or path in different]
    result.same = len(wanted) - len(suspects)
    # List again, because a file may have changed during the first listing or before its checksum was taken.
    again = trees.listed(original.shell, original.mounts, str(original)) if suspects else first.original
    second = replace(first, original=again)
    databases = sqlite.among(first.copy, different)
    by_kind: dict[str, list[str]] = {}
    for path in suspects:
        kind = _kind(first, path, databases)
        is_confirmed = path in again.entries and _kind(second, path, databases) == kind
        by_kind.setdefault(kind if is_confirmed else "later", []).append(path)
    result.later = len(by_kind.pop("later", ()))
    for kind, paths in by_kind.items():
        words = f"{are(len(paths), 'file')} {_WORDS[kind]}: {_named(first, paths)}"
        if kind in {"missing", "different"}:
            result.losses.append((rules.BACKUP_LACKS_FILES, words))
        else:
            (result.doubts if kind in {"excluded", "undated"} else result.notes).append(words)
    if unread:
        result.notes.append(f"{are(unread, 'file')} compared only by size")
    if again.unread:
        result.doubts.append(f"{original} may not list {counted(again.unread, 'folder')}")
    if all(mount.folder != "/" for mount in original.mounts):
        folders = listed([mount.folder for mount in original.mounts])
        result.notes.append(f"{original} mounts only {folders} of the PVC")
    return result


_WORDS = {
    "missing": "missing that the original already had",
    "different": "different from what the original already had",
    "excluded": "missing that the backup is configured to exclude",
    "undated": "missing or different whose age is not known",
    "excepted": "excepted",
    "passing": "left out as caches, locks and sessions",
    "database": "in SQLite format and can only be compared by rows",
}


def _kind(both: Trees, path: str, databases: Collection[str]) -> str:
    """Classify a missing or different file as a key of `_DESCRIPTIONS`, or as "later"."""
    own, is_missing = both.original.entries[path], path not in both.copy.entries
    if both.is_excepted(path):
        return "excepted"
    if path in databases:
        return "database"
    is_old = both.predates(path) if is_missing else both.is_unchanged(path)
    if not is_old and own.mtime >= both.start:
        return "later"
    if both.is_passing(path):
        return "passing"
    if is_missing and both.is_excluded(path):
        return "excluded"
    return "undated" if not is_old else "missing" if is_missing else "different"


def _differences(both: Trees, paths: Iterable[str]) -> tuple[set[str], int]:
    """Return the files whose content differs, and the number of files that were not read."""
    own, copied = both.original.entries, both.copy.entries
    files = [path for path in paths if own[path].is_file]
    different = {path for path in files if own[path].size != copied[path].size or not copied[path].is_file}
    alike = [path for path in files if path not in different and own[path].size]
    chosen: list[str] = []
    left = _MOST_BYTES
    for path in sorted(alike, key=lambda path: (own[path].mtime == copied[path].mtime, own[path].size)):
        if own[path].size <= left:
            chosen.append(path)
            left -= own[path].size
    ours, theirs = _checksums(both.original, chosen), _checksums(both.copy, chosen)
    read = ours.keys() & theirs.keys()
    return different | {path for path in read if ours[path] != theirs[path]}, len(alike) - len(read)


def _checksums(tree: Tree, paths: Collection[str]) -> dict[str, str]:
    lines = (line.partition("  ") for line in tree.each(_CHECKSUM, paths).split("\n"))
    found = {tree.in_claim(name): checksum for checksum, _, name in lines}
    return {path: found[path] for path in paths if path in found}


def _named(both: Trees, paths: Iterable[str]) -> str:
    """Format paths for a message, collapsing the files of a missing directory into one entry."""
    groups = Counter(
        next((folder for folder in reversed([*trees.above(path)]) if folder not in both.copy.entries), path)
        for path in paths
    )
    entries = both.original.entries
    return listed(
        [
            both.shown(path) + ("" if path in entries and not entries[path].is_folder else f"/ ({count:,})")
            for path, count in groups.most_common()
        ]
    )
