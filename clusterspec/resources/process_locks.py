"""Per-process temporary directories with lock files, so that a later run can clean up after a killed process.

::

    <temporary folder>/clusterspec-<kind>-<uid>/<nonce of the run>-<pid>/alive    locked as long as the process lives

The kernel releases the lock when the process ends, also after SIGKILL. Another run removes a folder whose lock is free,
and kills its processes. A folder is created under a hidden name, and renamed once it is locked.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import shutil
import signal
import stat
import subprocess
import tempfile
from collections.abc import Generator, Iterator
from pathlib import Path

ALIVE = "alive"
_UNSEEN = "."
_PROC = Path("/proc")
_PS = ("ps", "xeww", "-o", "pid=", "-o", "command=")
"""Command that lists this user's processes with their environments, on systems without /proc."""


def place(kind: str) -> Path:
    """Return the parent of this user's folders of one kind."""
    return Path(tempfile.gettempdir()) / f"clusterspec-{kind}-{os.getuid()}"


def _own(parent: Path) -> bool:
    """Return whether this user owns the directory. Another user could have created it first in the shared location."""
    try:
        found = parent.lstat()
    except FileNotFoundError:
        return False
    return stat.S_ISDIR(found.st_mode) and found.st_uid == os.getuid()


@contextlib.contextmanager
def folder(kind: str, nonce: str) -> Generator[Path]:
    """Create a folder for this process, readable only for this user, and remove it at the end."""
    name = f"{nonce}-{os.getpid()}"
    with contextlib.suppress(FileExistsError):
        place(kind).mkdir(parents=True, mode=0o700)
    if not _own(place(kind)):
        with tempfile.TemporaryDirectory(
            prefix=f"{place(kind).name}-", ignore_cleanup_errors=True
        ) as instead:
            yield Path(instead)
        return
    mine = place(kind) / name
    unseen = Path(tempfile.mkdtemp(prefix=f"{_UNSEEN}{name}-", dir=place(kind)))
    with (unseen / ALIVE).open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        shutil.rmtree(mine, ignore_errors=True)  # left over from an earlier failed cleanup
        unseen.rename(mine)
        try:
            yield mine
        finally:
            shutil.rmtree(mine, ignore_errors=True)


def dead(kind: str) -> tuple[Path, ...]:
    """Return the directories whose owning processes have exited."""
    if not _own(place(kind)):
        return ()
    found = (each for each in sorted(place(kind).glob("*-*")) if not each.name.startswith(_UNSEEN))
    return tuple(each for each in found if not _lives(each))


def remove(left: Path) -> None:
    """Kill the processes that use the folder, and remove it. Raises NeverHappened if they do not end."""
    from clusterspec.probes.waiting import Timeouts, eventually  # noqa: PLC0415 - slow to import, and rarely needed

    eventually(
        lambda: _end_all(left),
        lambda pids: not pids,
        expected=f"no process uses {left}",
        timeouts=Timeouts(within=10.0, every=0.1),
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
    found = [pid for pid, words in _processes() if pid != os.getpid() and _belongs(words, left)]
    for pid in found:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, signal.SIGKILL)
    return found


def _processes() -> Iterator[tuple[int, list[bytes]]]:
    """Yield each process with the words of its arguments and its environment."""
    if not (_PROC / "self").exists():
        yield from _listed_by_ps()
        return
    for entry in _PROC.glob("[0-9]*"):
        with contextlib.suppress(OSError):
            said = (entry / "cmdline").read_bytes() + b"\0" + (entry / "environ").read_bytes()
            yield int(entry.name), said.split(b"\0")


def _listed_by_ps() -> Iterator[tuple[int, list[bytes]]]:
    with contextlib.suppress(FileNotFoundError):
        listed = subprocess.run(_PS, capture_output=True, check=False).stdout
        for line in listed.splitlines():
            pid, _, said = line.strip().partition(b" ")
            if pid.isdigit():
                # A value with a space ends at the next variable or option.
                yield int(pid), [*said.split(), *re.split(rb" (?=\w+=|--)", said)]


def _belongs(words: list[bytes], left: Path) -> bool:
    path = os.fsencode(left)
    return any(word.partition(b"=")[2] == path or path + b"/" in word for word in words)
