"""Compares the restored files with the production files.

A missing or different file counts as lost only if it predates the backup.
"""

from __future__ import annotations

import stat
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace

from clusterspec.drills.comparison import rules, sqlite, trees
from clusterspec.drills.comparison.originals import ProductionContainer
from clusterspec.drills.comparison.result import Comparison, ComparisonScope, format_count_with_verb
from clusterspec.drills.comparison.trees import FileTree, FileTreePair
from clusterspec.drills.model import RestoredFiles
from clusterspec.drills.site import Shell
from clusterspec.text import join_with_and, pluralize

_MAX_CHECKSUM_BYTES = 2**30
"""Maximum amount of original data to read for checksums."""
_CHECKSUM = 'md5sum "$@" 2>/dev/null'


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
    different, unread_count = _find_differences(
        first_trees, [path for path in expected_paths if path in restored_entries]
    )
    mismatched_paths = [path for path in expected_paths if path not in restored_entries or path in different]
    result.same = len(expected_paths) - len(mismatched_paths)
    # List again, because a file may have changed during the first listing or before its checksum was taken.
    second_listing = (
        trees.list_files(original.shell, original.mounts, str(original))
        if mismatched_paths
        else first_trees.original
    )
    second_trees = replace(first_trees, original=second_listing)
    databases = sqlite.find_databases(first_trees.copy, different)
    by_kind: dict[str, list[str]] = {}
    for path in mismatched_paths:
        kind = _classify_file(first_trees, path, databases)
        is_confirmed = (
            path in second_listing.entries and _classify_file(second_trees, path, databases) == kind
        )
        by_kind.setdefault(kind if is_confirmed else "later", []).append(path)
    result.later = len(by_kind.pop("later", ()))
    for kind, paths in by_kind.items():
        message = (
            f"{format_count_with_verb(len(paths), 'file')} {_DESCRIPTIONS[kind]}: "
            f"{_format_paths(first_trees, paths)}"
        )
        if kind in {"missing", "different"}:
            result.losses.append((rules.BACKUP_LACKS_FILES, message))
        else:
            (result.doubts if kind in {"excluded", "undated"} else result.notes).append(message)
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


_DESCRIPTIONS = {
    "missing": "missing from the backup despite existing when the backup started",
    "different": "different from the backup despite being unchanged since the backup started",
    "excluded": "missing, as the backup is configured to exclude such files",
    "undated": "missing or different whose age is not known",
    "excepted": "excepted",
    "passing": "left out as caches, locks and sessions",
    "database": "in SQLite format and can only be compared by rows",
}


def _classify_file(tree_pair: FileTreePair, path: str, databases: Collection[str]) -> str:
    """Classify a missing or different file as a key of `_DESCRIPTIONS`, or as "later".

    "later" means changed after the backup, "passing" means temporary, and "excepted" means that the scenario lists
    the file as an exception.
    """
    entry, is_missing = tree_pair.original.entries[path], path not in tree_pair.copy.entries
    if tree_pair.is_excepted(path):
        return "excepted"
    if path in databases:
        return "database"
    is_old = tree_pair.predates(path) if is_missing else tree_pair.is_unchanged(path)
    if not is_old and entry.mtime >= tree_pair.start:
        return "later"
    if tree_pair.is_ephemeral(path):
        return "passing"
    if is_missing and tree_pair.is_excluded(path):
        return "excluded"
    return "undated" if not is_old else "missing" if is_missing else "different"


def _find_differences(tree_pair: FileTreePair, paths: Iterable[str]) -> tuple[set[str], int]:
    """Return the files whose content differs, and the number of files that were not read."""
    original_entries, restored_entries = tree_pair.original.entries, tree_pair.copy.entries
    files = [path for path in paths if original_entries[path].is_file]
    different = {
        path
        for path in files
        if original_entries[path].size != restored_entries[path].size or not restored_entries[path].is_file
    }
    same_size = [path for path in files if path not in different and original_entries[path].size]
    paths_to_checksum: list[str] = []
    remaining_bytes = _MAX_CHECKSUM_BYTES
    for path in sorted(
        same_size,
        key=lambda path: (
            original_entries[path].mtime == restored_entries[path].mtime,
            original_entries[path].size,
        ),
    ):
        if original_entries[path].size <= remaining_bytes:
            paths_to_checksum.append(path)
            remaining_bytes -= original_entries[path].size
    original_checksums, restored_checksums = (
        _compute_checksums(tree_pair.original, paths_to_checksum),
        _compute_checksums(tree_pair.copy, paths_to_checksum),
    )
    checksummed_paths = original_checksums.keys() & restored_checksums.keys()
    return different | {
        path for path in checksummed_paths if original_checksums[path] != restored_checksums[path]
    }, len(same_size) - len(checksummed_paths)


def _compute_checksums(tree: FileTree, paths: Collection[str]) -> dict[str, str]:
    lines = (line.partition("  ") for line in tree.run_on_files(_CHECKSUM, paths).split("\n"))
    checksums = {tree.in_claim(name): checksum for checksum, _, name in lines}
    return {path: checksums[path] for path in paths if path in checksums}


def _format_paths(tree_pair: FileTreePair, paths: Iterable[str]) -> str:
    """Format paths for a message, collapsing the files of a missing directory into one entry."""
    groups = Counter(
        next(
            (
                folder
                for folder in reversed([*trees.list_parents(path)])
                if folder not in tree_pair.copy.entries
            ),
            path,
        )
        for path in paths
    )
    entries = tree_pair.original.entries
    return join_with_and(
        [
            tree_pair.shown(path)
            + ("" if path in entries and not entries[path].is_folder else f"/ ({count:,})")
            for path, count in groups.most_common()
        ]
    )
