"""Lists original and restored files, and determines which files predate the backup.

Paths start with "/" at the PVC root. No single timestamp is reliable: `cp -p` and uploads set the mtime, `fsGroup`
updates every ctime on each mount, and neither changes when a parent directory is renamed. `FileTreePair.predates`
therefore checks the file and each of its parent directories, and relies on three facts:

* A ctime cannot be set, so an entry with a ctime before the backup has not been written or renamed since then.
* Adding or renaming an entry updates its directory's mtime, so all entries of a directory with an old mtime are old.
* After a directory is renamed, the copy still has its files under the previous path.
"""

import posixpath
import re
import stat
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import PurePosixPath
from typing import NamedTuple

from clusterspec.core.text import first_line
from clusterspec.journeys.restores.comparison.originals import Mount, ProductionContainer
from clusterspec.journeys.restores.comparison.result import ComparisonScope
from clusterspec.journeys.restores.model import CannotDrill, RestoredFiles
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.outcomes import CannotObserve

_LIST_FILES_SCRIPT = """
command -v find >/dev/null && command -v stat >/dev/null || exit 127
find -H "$@" -xdev -name lost+found -prune -o -exec stat -c '%Z %Y %s %f %n' {} +
echo end
"""
_ENTRY = re.compile(r"(-?\d+) (-?\d+) (\d+) ([0-9a-f]+) (/.*)")
_FILE_DELETED_ERROR = re.compile(r"No such file|Stale file handle")
_EPHEMERAL_FOLDERS = ("cache", "caches", ".cache", "tmp", "temp", ".tmp", "sessions", "locks")
_EPHEMERAL_FILES = ("*.lock", "lock", ".lock", "*.pid", "*.tmp", ".nfs*", "*-wal", "*-shm", "*-journal")
"""Ephemeral files. SQLite WALs and journals are covered by the row comparison."""
_MIN_TRUSTED_MTIME = 10**9
"""Older mtimes (before September 2001) are not trusted: reproducible builds give all files one fixed, early mtime."""
_CACHE_MARK = "CACHEDIR.TAG"


class FileStat(NamedTuple):
    """A file's `stat` result, with Unix timestamps."""

    ctime: int
    mtime: int
    size: int
    mode: int

    @property
    def is_folder(self) -> bool:
        """Whether the entry is a directory."""
        return stat.S_ISDIR(self.mode)

    @property
    def is_file(self) -> bool:
        """Whether the entry is a regular file."""
        return stat.S_ISREG(self.mode)


@dataclass(frozen=True, slots=True)
class FileTree:
    """A PVC's files as seen from a container. `unread` counts the directories that could not be listed."""

    shell: Shell = field(repr=False)
    mounts: tuple[Mount, ...]
    entries: Mapping[str, FileStat] = field(repr=False)
    unread: int = 0

    def to_container_path(self, path: str) -> str:
        """Convert a PVC path to a container path."""
        mount = next(mount for mount in self.mounts if PurePosixPath(path).is_relative_to(mount.folder))
        return str(PurePosixPath(mount.path, PurePosixPath(path).relative_to(mount.folder)))

    def in_claim(self, name: str) -> str:
        """Convert a container path to a PVC path; return "" if it is outside the PVC."""
        return _to_pvc_path(self.mounts, name)

    def run_on_files(self, script: str, paths: Iterable[str]) -> str:
        """Run a script with these files as arguments and return its output."""
        names = "".join(f"{self.to_container_path(path)}\0" for path in paths)
        return self.shell('xargs -0 sh -c "$1" sh', script, stdin=names).stdout if names else ""


def _to_pvc_path(mounts: Sequence[Mount], name: str) -> str:
    for mount in mounts:
        if _is_below(name, mount.path) and not any(_is_below(name, other) for other in mount.hidden):
            return mount.folder.rstrip("/") + name[len(mount.path) :] or "/"
    return ""


def _is_below(name: str, folder: str) -> bool:
    return name == folder or name.startswith(f"{folder}/")


def list_files(shell: Shell, mounts: Sequence[Mount], whose: str) -> FileTree:
    """List a PVC's files. Raises CannotObserve, or CannotDrill if `find` or `stat` is missing.

    `whose` is the name of the pod to use in error messages.
    """
    process = shell(_LIST_FILES_SCRIPT, *(mount.path for mount in mounts))
    if process.returncode == EXIT_PROGRAM_MISSING:
        raise CannotDrill(f"the image of {whose} lacks `find` or `stat`, so its files cannot be compared")
    named_entries: list[tuple[str, FileStat]] = []
    for line in process.stdout.removesuffix("end\n").split("\n")[:-1]:
        if match := _ENTRY.fullmatch(line):
            ctime, mtime, size, mode, name = match.groups()
            named_entries.append((name, FileStat(int(ctime), int(mtime), int(size), int(mode, 16))))
        elif named_entries:  # a name with a line break
            name, entry = named_entries.pop()
            named_entries.append((f"{name}\n{line}", entry))
    if not (named_entries and process.stdout.endswith("\nend\n")):
        raise CannotObserve(
            "the files", whose, first_line(process.stderr) or "the file listing is incomplete"
        )
    entries = {path: entry for name, entry in named_entries if (path := _to_pvc_path(mounts, name))}
    errors = [line for line in process.stderr.splitlines() if not _FILE_DELETED_ERROR.search(line)]
    unread = sum(line.startswith(("find:", "stat:")) for line in errors)
    return FileTree(shell, tuple(mounts), entries, unread)


def matches_path(path: str, patterns: Iterable[str]) -> bool:
    """Whether a path or one of its parents matches a pattern in the syntax of `RestoredBackup.excluded`."""
    for raw_pattern in patterns:
        pattern = raw_pattern.rstrip("/").removeprefix("./").replace("**/", "*")
        pattern = pattern if pattern.startswith(("/", "*")) else f"*/{pattern}"
        if fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*"):
            return True
    return False


def list_parents(path: str) -> Iterator[str]:
    """Yield a path's parent directories, nearest first, without the root."""
    while (path := posixpath.dirname(path)) != "/":
        yield path


@dataclass(frozen=True)
class FileTreePair:
    """The file listings of the production PVC and the restored PVC.

    Attributes:
        start: The backup's start as a Unix timestamp.
        scope: The files that are allowed to be missing from the restored PVC.

    """

    original: FileTree
    copy: FileTree
    start: float
    scope: ComparisonScope = field(default_factory=ComparisonScope)

    def shown(self, path: str) -> str:
        """Return a path as the application sees it."""
        is_mounted = any(PurePosixPath(path).is_relative_to(mount.folder) for mount in self.original.mounts)
        return self.original.to_container_path(path) if is_mounted else path

    def is_excepted(self, path: str) -> bool:
        """Whether the scenario lists the path as an exception."""
        return matches_path(path, self._excepted)

    @cached_property
    def _excepted(self) -> list[str]:
        return [self.original.in_claim(pattern) or pattern for pattern in self.scope.excepted]

    def is_ephemeral(self, path: str) -> bool:
        """Whether the path is a cache, lock or session file."""
        name = posixpath.basename(path).lower()
        if any(fnmatchcase(name, pattern) for pattern in _EPHEMERAL_FILES):
            return True
        return any(
            posixpath.basename(folder).lower() in _EPHEMERAL_FOLDERS
            or f"{folder}/{_CACHE_MARK}" in self.original.entries
            for folder in list_parents(path)
        )

    def is_excluded(self, path: str) -> bool:
        """Whether the backup excludes the path and the scenario allows exclusions."""
        return not self.scope.is_strict and self._is_excluded_by_backup(path)

    def _is_excluded_by_backup(self, path: str) -> bool:
        backup, entries = self.scope.selection, self.original.entries
        return (
            matches_path(path, backup.files)
            or (entries[path].is_file and 0 < backup.largest_bytes < entries[path].size)
            or any(
                f"{folder}/{mark}" in entries
                for mark in backup.markers
                for folder in (path, *list_parents(path))
            )
        )

    def predates(self, path: str) -> bool:
        """Whether the original had something at this path when the backup began."""
        existed = all(map(self._existed_in_parent_at_backup, (path, *list_parents(path))))
        return existed and not self._has_moved(path)

    def is_unchanged(self, path: str) -> bool:
        """Whether a file already had its current content when the backup began."""
        entry, restored_entry = self.original.entries[path], self.copy.entries.get(path)
        if entry.ctime < self.start:
            return self.predates(path)
        # A new ctime is harmless if `fsGroup` caused it. Unlike `cp -p`, that also updates the parent's ctime.
        # The file must also still have the mtime that the backup stored.
        folder = self.original.entries.get(posixpath.dirname(path), entry)
        is_metadata_change = folder.ctime >= self.start and self._has_no_new_entries(posixpath.dirname(path))
        has_same_old_mtime = (
            restored_entry is not None
            and _MIN_TRUSTED_MTIME < entry.mtime == restored_entry.mtime < self.start
        )
        return is_metadata_change and has_same_old_mtime and self.predates(path)

    def _existed_in_parent_at_backup(self, path: str) -> bool:
        """Whether the parent directory had an entry of this name when the backup began. The parent may have moved."""
        entry = self.original.entries.get(path)
        # Directories above a mounted subPath are not visible.
        if entry is None or entry.ctime < self.start or self._has_no_new_entries(posixpath.dirname(path)):
            return True
        if not entry.is_folder:
            return False
        # A changed directory that the copy lacks may have been renamed. A plain rename leaves ctime and mtime unequal;
        # `_has_moved` detects other renames by the files under the old name, unless the backup excluded them.
        return path in self.copy.entries or (entry.ctime == entry.mtime and not self._excludes_folders)

    def _has_no_new_entries(self, folder: str) -> bool:
        """Whether a directory has gained no entries since the backup.

        `rsync` can backdate the directory's mtime, but rarely to the exact value that the restored directory has.
        """
        entry, restored_entry = self.original.entries.get(folder), self.copy.entries.get(folder)
        if entry is None or entry.mtime >= self.start:
            return False
        if entry.ctime < self.start:
            return True
        has_same_mtime = restored_entry is None or restored_entry.mtime == entry.mtime
        return has_same_mtime and entry.mtime > _MIN_TRUSTED_MTIME

    @cached_property
    def _excludes_folders(self) -> bool:
        folders = (path for path, entry in self.original.entries.items() if entry.is_folder and path != "/")
        return any(map(self._is_excluded_by_backup, folders))

    def _has_moved(self, path: str) -> bool:
        """Whether a file may have come here with a renamed directory: the copy has a similar file at a former path."""
        entries = self.original.entries
        # Both adding an entry and renaming update a directory's ctime, but only renaming also changes its parent.
        may_be_renamed = any(
            entries[folder].ctime >= self.start and not self._has_no_new_entries(posixpath.dirname(folder))
            for folder in list_parents(path)
            if folder in entries
        )
        entry = entries[path]
        if not may_be_renamed:
            return False
        same_name_in_copy = self._files_only_in_copy.get(posixpath.basename(path), ())
        if entry.mtime >= self.start:  # the file has changed, so only its name can be compared
            return bool(same_name_in_copy)
        same_size = (other for other in same_name_in_copy if other.size == entry.size)
        return any(other.mtime == entry.mtime or not self._preserves_mtimes for other in same_size)

    @cached_property
    def _preserves_mtimes(self) -> bool:
        """Whether the restore kept mtimes: at least one path has the same old mtime in both trees."""
        entries = self.original.entries
        return any(
            path in entries and entries[path].mtime == entry.mtime < self.start
            for path, entry in self.copy.entries.items()
        )

    @cached_property
    def _files_only_in_copy(self) -> Mapping[str, list[FileStat]]:
        """The files that exist only in the copy, by base name."""
        entries_by_name: dict[str, list[FileStat]] = {}
        for path, entry in self.copy.entries.items():
            if not entry.is_folder and path not in self.original.entries:
                entries_by_name.setdefault(posixpath.basename(path), []).append(entry)
        return entries_by_name


def list_trees(
    original: ProductionContainer, files: RestoredFiles, reader: Shell, scope: ComparisonScope
) -> FileTreePair:
    """List the production files and the restored files.

    `reader` is a shell with access to the restored files. Raises the same errors as `list_files`.
    """
    restored_tree = list_files(
        reader, [Mount(files.folder, str(PurePosixPath("/", files.sub_path)))], "the restore test's pod"
    )
    if restored_tree.unread:
        raise CannotObserve(
            "the restored files", "the restore test's pod", "some restored directories cannot be listed"
        )
    original_tree = list_files(original.shell, original.mounts, str(original))
    return FileTreePair(original_tree, restored_tree, original.start.seconds, scope)
