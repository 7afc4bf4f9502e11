"""The fault journal: one small file per injected fault, written before the injection.

The journal lets a later test run revert the faults that a killed run left in the cluster. The injecting process
holds a lock on the file. An unlocked file therefore belongs to a process that has exited, and faults of running
processes are never touched.
"""

import contextlib
import fcntl
import json
import os
import re
from collections.abc import Generator
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import TextIO

from clusterspec.core.state.formats import Format
from clusterspec.lab.faults.fault import SavedState
from clusterspec.target.inventory.problem import reject_unreadable_files

FORMAT = Format("fault journal entry")
_SLUG = re.compile(r"[a-z0-9_]+")


@dataclass(frozen=True, slots=True)
class Entry:
    """The record of a fault that has been injected, or was about to be injected.

    Attributes:
        fault: The name of the fault.
        started: When the entry was written, as an ISO 8601 timestamp in UTC.
        identity: The unique ID of the affected cluster; "" if unknown.

    """

    file: Path
    fault: str
    memo: SavedState
    started: str
    identity: str = ""

    def forget(self) -> None:
        """Remove the entry of a reverted fault."""
        self.file.unlink(missing_ok=True)
        with contextlib.suppress(OSError):
            self.file.parent.rmdir()  # fails while it contains other entries


@contextlib.contextmanager
def write_entry(folder: Path, fault: str, memo: SavedState, identity: str = "") -> Generator[Entry]:
    """Write one entry and hold its lock; the file remains until ``forget``.

    Raises:
        FileExistsError: the same fault is already injected.

    """
    if not _SLUG.fullmatch(fault):
        raise ValueError(f"{fault!r} is not a valid fault name")
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    now = datetime.now(UTC).isoformat(timespec="seconds")
    new_entry = Entry(folder / f"{fault}.json", fault, memo, now, identity)
    content = {"fault": new_entry.fault, "started": new_entry.started, "identity": identity, "memo": memo}
    text = json.dumps(FORMAT.add_version(content), indent=1)
    # Written and locked under a temporary name: no process sees a partial entry, or one without a lock.
    temporary_path = folder / f".{fault}.{os.getpid()}"
    with temporary_path.open("w", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
        try:
            os.link(temporary_path, new_entry.file)
        finally:
            temporary_path.unlink()
        yield new_entry


@contextlib.contextmanager
def lock_abandoned_entries(folder: Path) -> Generator[tuple[Entry, ...]]:
    """Lock and yield the entries of exited processes, newest first. Raises UserError if one is unreadable."""
    with contextlib.ExitStack() as locks:
        entries = [
            locked_entry
            for file in sorted(folder.glob("*.json"))
            if (locked_entry := _try_lock_entry(locks, file))
        ]
        yield tuple(sorted(entries, key=lambda locked_entry: locked_entry.started, reverse=True))


def _try_lock_entry(locks: contextlib.ExitStack, file: Path) -> Entry | None:
    with contextlib.ExitStack() as file_stack:
        try:
            handle = file_stack.enter_context(file.open(encoding="utf-8"))
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError, BlockingIOError:
            return None  # just removed, or locked by another process
        if not file.exists():
            return None
        with reject_unreadable_files():
            locked_entry = _read_locked_entry(file, handle)
        locks.push(file_stack.pop_all())
        return locked_entry


def _read_locked_entry(file: Path, handle: TextIO) -> Entry:
    """Read an entry through its locked handle, because another process may have reused the path."""

    def load(_file: Path) -> object:
        return json.load(handle)

    return replace(FORMAT, load=load).read(
        file, lambda data: Entry(file, data["fault"], data["memo"], data["started"], data.get("identity", ""))
    )


def get_user_dir(identity: str) -> Path:  # pyright: ignore[reportUnusedFunction]
    """Return the journal folder of a target that is not a lab."""
    state = os.environ.get("XDG_STATE_HOME") or str(Path.home() / ".local/state")
    return Path(state) / "clusterspec/lab/faults" / identity
