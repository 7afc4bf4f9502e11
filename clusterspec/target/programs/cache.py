"""A cache of builds, with the hash of their inputs as key.

An entry is the folder ``<root>/<name>-<first 12 digits of the key>/`` with the build and a manifest of all its files.
It is created by one rename under a lock, so that several checkouts can share a cache and a killed build leaves no
entry. An entry is compared with its manifest before use; a damaged one is built again.

An entry is not protected against a program that writes into it through a hard link: see ``images.planting``.
"""

import fcntl
import hashlib
import json
import os
import re
import shutil
import stat
import threading
import time
from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.target.inventory.problem import UserError

MANIFEST = "manifest.json"
_KEY_PREFIX_LENGTH = 12
_TIMESTAMP_RESOLUTION = 0.05
"""The resolution of file timestamps, in seconds.

A new entry is marked as verified only if hashing it took longer than this. Otherwise a later change could leave
the timestamps unchanged, and such a small entry is cheap to verify again.
"""
_LOCK_POLL_SECONDS = 1.0  # seconds between two calls of `waiting`

Make = Callable[[Path], None]
Waiting = Callable[[], None]


def key(inputs: Mapping[str, bytes]) -> str:
    """Return a SHA-256 of named inputs, independent of their order. Length prefixes keep the parts unambiguous."""
    digest = hashlib.sha256()
    for name in sorted(inputs):
        for part in (name.encode(), inputs[name]):
            digest.update(len(part).to_bytes(8, "big") + part)
    return digest.hexdigest()


def default_root() -> Path:
    """``clusterspec`` in ``$CLUSTERSPEC_CACHE``, else in ``$XDG_CACHE_HOME``, else in ``~/.cache``."""
    base = os.environ.get("CLUSTERSPEC_CACHE") or os.environ.get("XDG_CACHE_HOME") or "~/.cache"
    return Path(base).expanduser().absolute() / "clusterspec"


@dataclass(frozen=True, slots=True)
class Store:
    """A cache of builds in ``root``, which is created with the first entry."""

    root: Path

    def entry(self, name: str, digest: str) -> Path:
        """Return the path of an entry, whether it exists or not."""
        return self.root / f"{name}-{digest[:_KEY_PREFIX_LENGTH]}"

    def holds(self, name: str, digest: str) -> bool:
        """Return whether the entry exists; its files are not read."""
        return (self.entry(name, digest) / MANIFEST).is_file()

    def damage(self, name: str, digest: str) -> str | None:
        """Return what is wrong with an entry, or None. Reads every file."""
        entry = self.entry(name, digest)
        try:
            manifest = json.loads((entry / MANIFEST).read_bytes())
        except FileNotFoundError:
            return "missing"
        except (OSError, ValueError) as error:
            return f"its manifest cannot be read: {error}"
        if manifest.get("key") != digest:
            return "its manifest has a different cache key"
        return difference(manifest["files"], entry)

    def obtain(self, name: str, digest: str, make: Make, waiting: Waiting = lambda: None) -> Path:
        """Return the entry; if it is missing or damaged, ``make(folder)`` fills an empty folder first.

        ``waiting`` is called about every second while another process holds this entry's lock. Errors of ``make``
        propagate, and then there is no entry.
        """
        entry = self.entry(name, digest)
        with self._lock_entry(entry.name, waiting):
            if self._is_valid(name, digest):
                return entry
            unfinished = self.root / ".unfinished" / entry.name
            remove(unfinished)  # left by a killed build, whose lock is free
            unfinished.mkdir(parents=True)
            make(unfinished)
            built_at = time.monotonic()
            manifest = {"name": name, "key": digest, "files": describe(unfinished)}
            (unfinished / MANIFEST).write_text(json.dumps(manifest, indent=1, sort_keys=True))
            remove(entry)
            unfinished.rename(entry)
            # The files have just been hashed for the manifest, so the entry counts as verified.
            if time.monotonic() - built_at > _TIMESTAMP_RESOLUTION:
                self._verification_marker(entry).write_text(_metadata_hash(entry, digest))
        return entry

    def _is_valid(self, name: str, digest: str) -> bool:
        """Return whether an entry is undamaged. File contents are hashed only once a day, or after a file changes."""
        entry = self.entry(name, digest)
        if not self.holds(name, digest):
            return False
        metadata_hash, marker_file = _metadata_hash(entry, digest), self._verification_marker(entry)
        if not marker_file.exists() or marker_file.read_text() != metadata_hash:
            if self.damage(name, digest) is not None:
                return False
            marker_file.write_text(metadata_hash)
        return True

    def _verification_marker(self, entry: Path) -> Path:
        return self.root / ".locks" / f"{entry.name}.verified"

    @contextmanager
    def _lock_entry(self, name: str, waiting: Waiting) -> Generator[None]:
        locks = self.root / ".locks"
        locks.mkdir(parents=True, exist_ok=True)
        with (locks / name).open("w") as lock:
            # The lock is awaited in a thread, so that the caller can show progress.
            lock_thread = threading.Thread(target=fcntl.flock, args=(lock, fcntl.LOCK_EX), daemon=True)
            lock_thread.start()
            while lock_thread.join(_LOCK_POLL_SECONDS) or lock_thread.is_alive():
                waiting()
            yield


def _metadata_hash(entry: Path, digest: str) -> str:
    """Hash today's date and the metadata of an entry's files, without reading their contents."""
    stats = {path: os.lstat(f"{entry}/{path}") for path in (MANIFEST, *walk(entry))}
    files = [
        (path, status.st_ino, status.st_mode, status.st_size, status.st_mtime_ns)
        for path, status in stats.items()
    ]
    return hashlib.sha256(repr((digest, time.strftime("%F"), sorted(files))).encode()).hexdigest()


def content_hash(file: Path) -> bytes:
    """Return a file's SHA-256. For a top-level file of a cache entry, use the hash in the verified manifest."""
    manifest = file.with_name(MANIFEST)
    file_info = (
        json.loads(manifest.read_bytes())["files"][file.name] if manifest.exists() else _describe_path(file)
    )
    return bytes.fromhex(file_info["sha256"])


def describe(folder: Path) -> dict[str, dict[str, Any]]:
    """Map every path below ``folder``, except the manifest, to its mode and its content hash or link target."""
    return {path: _describe_path(folder / path) for path in walk(folder)}


def walk(folder: Path) -> Iterator[str]:
    """Every path below ``folder`` except the manifest; links are not followed."""
    for parent, directories, files in os.walk(folder):
        # Join strings, which is faster than Path objects: every build walks 60,000 paths.
        prefix = "".join(f"{name}/" for name in Path(parent).relative_to(folder).parts)
        for name in (*directories, *files):
            if (path := prefix + name) != MANIFEST:
                yield path


def _describe_path(path: Path) -> dict[str, Any]:
    status = path.lstat()
    file_info: dict[str, Any] = {"mode": oct(status.st_mode)}
    if stat.S_ISLNK(status.st_mode):
        file_info["to"] = str(path.readlink())
    elif stat.S_ISREG(status.st_mode):
        with path.open("rb") as file:
            file_info["sha256"] = hashlib.file_digest(file, "sha256").hexdigest()
    return file_info


def difference(expected: Mapping[str, Mapping[str, Any]], folder: Path) -> str | None:
    """Return the first difference between a folder and its description, or None."""
    actual_paths = set(walk(folder))
    for path in sorted(expected.keys() ^ actual_paths):
        return f"{path} is {'missing' if path in expected else 'not in the manifest'}"
    for path, file_info in expected.items():
        if _describe_path(folder / path) != file_info:
            return f"{path} has changed"
    return None


def is_intact(folder: Path) -> bool:
    """Return whether a folder at the top of a cache entry matches the entry's manifest."""
    try:
        files = json.loads(folder.with_name(MANIFEST).read_bytes())["files"]
    except OSError, ValueError, KeyError:
        return False
    prefix = f"{folder.name}/"
    expected = {
        path.removeprefix(prefix): file_info for path, file_info in files.items() if path.startswith(prefix)
    }
    return difference(expected, folder) is None


def refuse_mounts(folder: Path) -> None:
    """Raise UserError if anything is mounted below a folder: removing the folder would remove what is mounted."""
    table, top = Path("/proc/self/mountinfo"), folder.resolve()
    for line in table.read_bytes().splitlines() if table.exists() else ():
        unescaped = re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), line.split()[4])
        if top in (mount_point := Path(os.fsdecode(unescaped))).parents:
            raise UserError(f"{folder} was not removed, because {mount_point} is a mount point", "unmount it")


def remove(path: Path) -> None:
    """Remove a folder if it exists. It is renamed first, so that no process uses a partial one.

    Raises UserError, and removes nothing, if it has a mount.
    """
    if path.exists():
        renamed = path.parent / f".removing-{path.name}"
        refuse_mounts(path)
        refuse_mounts(renamed)
        shutil.rmtree(renamed, ignore_errors=True)
        path.rename(renamed)
        shutil.rmtree(renamed)
