"""Compares the restored files with the production files.

A missing or different file counts as lost only if it predates the backup.
"""

import stat
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace
from enum import Enum

from clusterspec.core.text import join_with_and, pluralize
from clusterspec.journeys.restores.comparison import rules, sqlite, trees
from clusterspec.journeys.restores.comparison.originals import ProductionContainer
from clusterspec.journeys.restores.comparison.result import (
    Comparison,
    ComparisonScope,
    format_count_with_verb,
)
from clusterspec.journeys.restores.comparison.trees import FileTree, FileTreePair
from clusterspec.journeys.restores.model import RestoredFiles
from clusterspec.journeys.restores.site import Shell

_MAX_CHECKSUM_BYTES = 2**30
"""Maximum amount of original data to read for checksums."""
_CHECKSUM = 'md5sum "$@" 2>/dev/null'


class _Mismatch(Enum):
    """The classification of a missing or different file. The values are used in messages."""

    NEWER = "newer than the backup"
    MISSING = "missing from the backup despite existing when the backup started"
    DIFFERENT = "different from the backup despite being unchanged since the backup started"
    EXCLUDED = "missing, as the backup is configured to exclude such files"
    UNKNOWN_AGE = "missing or different whose age is not known"
    EXCEPTED_BY_SCENARIO = "excepted"
    EPHEMERAL = "left out as caches, locks and sessions"
    DATABASE = "in SQLite format and can only be compared by rows"


def compare(
    original: ProductionContainer, copy: RestoredFiles, reader: Shell, scope: ComparisonScope
) -> Comparison:
    """Compare the production files with the restored files, to which the shell `reader` has access.

    Raises the same errors as `trees.list_trees`.
    """
    first_trees = trees.list_trees(original, copy, reader, scope)
    result = Comparison("files", original.start.words)
    original_entries, restored_entries = first_trees.original.entries, first_trees.copy.entries
    expected_paths = [
        path for path, entry in original_entries.items() if entry.is_file or stat.S_ISLNK(entry.mode)
    ]
    restored_paths = [path for path in expected_paths if path in restored_entries]
    different, unread_count = _find_differences(first_trees, restored_paths)
    mismatched_paths = [path for path in expected_paths if path not in restored_entries or path in different]
    result.same = len(expected_paths) - len(mismatched_paths)

    # List again, because a file may have changed during the first listing or before its checksum was taken.
    second_listing = first_trees.original
    if mismatched_paths:
        second_listing = trees.list_files(original.shell, original.mounts, str(original))
    second_trees = replace(first_trees, original=second_listing)
    databases = sqlite.find_databases(first_trees.copy, different)
    paths_by_mismatch: dict[_Mismatch, list[str]] = {}
    for path in mismatched_paths:
        mismatch = _classify_file(first_trees, path, databases)
        if path not in second_listing.entries or _classify_file(second_trees, path, databases) != mismatch:
            mismatch = _Mismatch.NEWER
        paths_by_mismatch.setdefault(mismatch, []).append(path)

    for mismatch, paths in paths_by_mismatch.items():
        _report_mismatch(first_trees, mismatch, paths, result)
    if unread_count:
        result.notes.append(f"{format_count_with_verb(unread_count, 'file')} compared only by size")
    if second_listing.unread:
        result.doubts.append(
            f"{original} has no permission to list {pluralize(second_listing.unread, 'folder')}"
        )
    if all(mount.folder != "/" for mount in original.mounts):
        folders = join_with_and([mount.folder for mount in original.mounts])
        result.notes.append(f"{original} mounts only {folders} of the PVC")
    return result


def _classify_file(tree_pair: FileTreePair, path: str, databases: Collection[str]) -> _Mismatch:  # noqa: PLR0911
    if tree_pair.is_excepted(path):
        return _Mismatch.EXCEPTED_BY_SCENARIO
    if path in databases:
        return _Mismatch.DATABASE
    is_missing = path not in tree_pair.copy.entries
    is_old = tree_pair.predates(path) if is_missing else tree_pair.is_unchanged(path)
    if not is_old and tree_pair.original.entries[path].mtime >= tree_pair.start:
        return _Mismatch.NEWER
    if tree_pair.is_ephemeral(path):
        return _Mismatch.EPHEMERAL
    if is_missing and tree_pair.is_excluded(path):
        return _Mismatch.EXCLUDED
    if not is_old:
        return _Mismatch.UNKNOWN_AGE
    return _Mismatch.MISSING if is_missing else _Mismatch.DIFFERENT


def _report_mismatch(tree_pair: FileTreePair, kind: _Mismatch, paths: list[str], result: Comparison) -> None:
    if kind is _Mismatch.NEWER:
        result.later = len(paths)
        return
    message = f"{format_count_with_verb(len(paths), 'file')} {kind.value}: {_format_paths(tree_pair, paths)}"
    if kind in {_Mismatch.MISSING, _Mismatch.DIFFERENT}:
        result.losses.append((rules.BACKUP_LACKS_FILES, message))
    elif kind in {_Mismatch.EXCLUDED, _Mismatch.UNKNOWN_AGE}:
        result.doubts.append(message)
    else:
        result.notes.append(message)


def _find_differences(tree_pair: FileTreePair, paths: Iterable[str]) -> tuple[set[str], int]:
    """Return the files whose content differs, and the number of files that were not read."""
    original, restored = tree_pair.original.entries, tree_pair.copy.entries
    files = [path for path in paths if original[path].is_file]
    different = {
        path for path in files if original[path].size != restored[path].size or not restored[path].is_file
    }
    same_size = [path for path in files if path not in different and original[path].size]
    # Within the byte limit, prefer files whose mtime differs, and then small files.
    same_size.sort(key=lambda path: (original[path].mtime == restored[path].mtime, original[path].size))
    paths_to_checksum: list[str] = []
    remaining_bytes = _MAX_CHECKSUM_BYTES
    for path in same_size:
        if original[path].size <= remaining_bytes:
            paths_to_checksum.append(path)
            remaining_bytes -= original[path].size

    original_checksums = _compute_checksums(tree_pair.original, paths_to_checksum)
    restored_checksums = _compute_checksums(tree_pair.copy, paths_to_checksum)
    read_paths = original_checksums.keys() & restored_checksums.keys()
    different |= {path for path in read_paths if original_checksums[path] != restored_checksums[path]}
    return different, len(same_size) - len(read_paths)


def _compute_checksums(tree: FileTree, paths: Collection[str]) -> dict[str, str]:
    lines = (line.partition("  ") for line in tree.run_on_files(_CHECKSUM, paths).split("\n"))
    checksums = {tree.in_claim(name): checksum for checksum, _, name in lines}
    return {path: checksums[path] for path in paths if path in checksums}


def _format_paths(tree_pair: FileTreePair, paths: Iterable[str]) -> str:
    """Format paths for a message, collapsing the files of a missing directory into one entry."""
    file_counts = Counter[str]()
    for path in paths:
        missing_parents = [
            parent for parent in trees.list_parents(path) if parent not in tree_pair.copy.entries
        ]
        file_counts[missing_parents[-1] if missing_parents else path] += 1
    labels: list[str] = []
    for path, count in file_counts.most_common():
        entry = tree_pair.original.entries.get(path)
        is_folder = entry is None or entry.is_folder
        labels.append(f"{tree_pair.shown(path)}/ ({count:,})" if is_folder else tree_pair.shown(path))
    return join_with_and(labels)
