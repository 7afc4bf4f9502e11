"""Per-process temporary directories with lock files, so that a later run can clean up after a killed process.

::

    <temporary folder>/clusterspec-<kind>-<uid>/<unique run ID>-<pid>/alive    locked as long as the process lives

The kernel releases the lock when the process exits, even on SIGKILL. Another run removes a folder whose lock is free,
and kills the processes that use it. A folder is created under a hidden name, and renamed once it is locked.
"""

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

lazy from clusterspec.probes.waiting import Timeouts, eventually

LOCK_FILE_NAME = "alive"
_HIDDEN_PREFIX = "."
_PROC = Path("/proc")
_PS = ("ps", "xeww", "-o", "pid=", "-o", "command=")
"""Command that lists this user's processes with their environments, on systems without /proc."""


def get_parent_directory(kind: str) -> Path:
    """Return the parent of this user's folders of one kind."""
    return Path(tempfile.gettempdir()) / f"clusterspec-{kind}-{os.getuid()}"


def _is_owned_directory(parent: Path) -> bool:
    """Return whether this user owns the directory. Another user could have created it first in the shared location."""
    try:
        status = parent.lstat()
    except FileNotFoundError:
        return False
    return stat.S_ISDIR(status.st_mode) and status.st_uid == os.getuid()


@contextlib.contextmanager
def create_locked_folder(kind: str, nonce: str) -> Generator[Path]:
    """Create a private folder for this process, and remove it when the context exits.

    `kind` names the folder's purpose, such as "browsers". `nonce` is the unique part of the test run's ID.
    """
    name = f"{nonce}-{os.getpid()}"
    with contextlib.suppress(FileExistsError):
        get_parent_directory(kind).mkdir(parents=True, mode=0o700)
    if not _is_owned_directory(get_parent_directory(kind)):
        with tempfile.TemporaryDirectory(
            prefix=f"{get_parent_directory(kind).name}-", ignore_cleanup_errors=True
        ) as fallback:
            yield Path(fallback)
        return
    folder = get_parent_directory(kind) / name
    hidden_folder = Path(tempfile.mkdtemp(prefix=f"{_HIDDEN_PREFIX}{name}-", dir=get_parent_directory(kind)))
    with (hidden_folder / LOCK_FILE_NAME).open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        shutil.rmtree(folder, ignore_errors=True)  # left over from an earlier failed cleanup
        hidden_folder.rename(folder)
        try:
            yield folder
        finally:
            shutil.rmtree(folder, ignore_errors=True)


def find_orphaned_folders(kind: str) -> tuple[Path, ...]:
    """Return the directories whose owning processes have exited."""
    if not _is_owned_directory(get_parent_directory(kind)):
        return ()
    candidates = (
        directory
        for directory in sorted(get_parent_directory(kind).glob("*-*"))
        if not directory.name.startswith(_HIDDEN_PREFIX)
    )
    return tuple(directory for directory in candidates if not _is_locked(directory))


def remove(directory: Path) -> None:
    """Kill the processes that use the folder, and remove it. Raises NeverHappened if they do not exit."""
    eventually(
        lambda: _kill_processes_using(directory),
        lambda pids: not pids,
        expected=f"no process uses {directory}",
        timeouts=Timeouts(within=10.0, every=0.1),
    )
    shutil.rmtree(directory, ignore_errors=True)


def _is_locked(directory: Path) -> bool:
    try:
        with (directory / LOCK_FILE_NAME).open() as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except OSError:
        return False  # its process was killed while it created or removed the folder
    return False


def _kill_processes_using(directory: Path) -> list[int]:
    """Kill the processes with the folder in their arguments or environment; return their PIDs."""
    pids = [
        pid
        for pid, words in _list_processes()
        if pid != os.getpid() and _mentions_directory(words, directory)
    ]
    for pid in pids:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, signal.SIGKILL)
    return pids


def _list_processes() -> Iterator[tuple[int, list[bytes]]]:
    """Yield each process with the words of its arguments and its environment."""
    if not (_PROC / "self").exists():
        yield from _list_processes_with_ps()
        return
    for entry in _PROC.glob("[0-9]*"):
        with contextlib.suppress(OSError):
            command_and_environment = (
                (entry / "cmdline").read_bytes() + b"\0" + (entry / "environ").read_bytes()
            )
            yield int(entry.name), command_and_environment.split(b"\0")


def _list_processes_with_ps() -> Iterator[tuple[int, list[bytes]]]:
    with contextlib.suppress(FileNotFoundError):
        output = subprocess.run(_PS, capture_output=True, check=False).stdout
        for line in output.splitlines():
            pid, _, command_and_environment = line.strip().partition(b" ")
            if pid.isdigit():
                # ps does not quote values that contain spaces, so also split only before each variable or option.
                yield (
                    int(pid),
                    [*command_and_environment.split(), *re.split(rb" (?=\w+=|--)", command_and_environment)],
                )


def _mentions_directory(words: list[bytes], directory: Path) -> bool:
    path = os.fsencode(directory)
    return any(word.partition(b"=")[2] == path or path + b"/" in word for word in words)
