"""Folders that each belong to one running process, so that a later run finds what a killed one left.

::

    <temporary folder>/clusterspec-<kind>/<nonce of the run>-<pid>/alive    locked as long as the process lives

The kernel releases the lock when the process ends, also after SIGKILL. Another run removes a folder whose lock is free,
with all that belongs to it. A folder is created under a hidden name, and renamed once it is locked.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
import signal
import tempfile
from collections.abc import Generator, Iterator
from pathlib import Path

from clusterspec.probes.waiting import Patience, eventually

ALIVE = "alive"
_UNSEEN = "."
_GONE = Patience(within=10.0, every=0.1)


def place(kind: str) -> Path:
    """Return the parent of all folders of one kind."""
    return Path(tempfile.gettempdir()) / f"clusterspec-{kind}"


@contextlib.contextmanager
def folder(kind: str, nonce: str) -> Generator[Path]:
    """Create a folder for this process, readable only for this user, and remove it at the end."""
    name = f"{nonce}-{os.getpid()}"
    mine = place(kind) / name
    place(kind).mkdir(parents=True, exist_ok=True)
    unseen = Path(tempfile.mkdtemp(prefix=f"{_UNSEEN}{name}-", dir=place(kind)))
    with (unseen / ALIVE).open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        shutil.rmtree(mine, ignore_errors=True)  # the rest of an earlier one that could not be removed
        unseen.rename(mine)
        try:
            yield mine
        finally:
            shutil.rmtree(mine, ignore_errors=True)


def dead(kind: str) -> tuple[Path, ...]:
    """Return the folders whose processes have ended."""
    found = (each for each in sorted(place(kind).glob("*-*")) if not each.name.startswith(_UNSEEN))
    return tuple(each for each in found if not _lives(each))


def remove(left: Path) -> None:
    """Kill the processes that use the folder, and remove it. Raises NeverHappened if they do not end."""
    eventually(
        lambda: _end_all(left), lambda pids: not pids, expected=f"no process uses {left}", patience=_GONE
    )
    shutil.rmtree(left, ignore_errors=True)


def _lives(each: Path) -> bool:
    try:
        with (each / ALIVE).open() as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except OSError:
        return False  # its process was killed while it created or removed the folder
    return False


def _end_all(left: Path) -> list[int]:
    """Kill the processes with the folder in their arguments or environment; return their PIDs."""
    found = [pid for pid in _pids() if pid != os.getpid() and _belongs(pid, left)]
    for pid in found:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    return found


def _pids() -> Iterator[int]:
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            yield int(entry.name)


def _belongs(pid: int, left: Path) -> bool:
    try:
        said = Path(f"/proc/{pid}/cmdline").read_bytes() + b"\0" + Path(f"/proc/{pid}/environ").read_bytes()
    except OSError:
        return False
    words = said.split(b"\0")
    path = os.fsencode(left)
    return any(word.partition(b"=")[2] == path or path + b"/" in word for word in words)
