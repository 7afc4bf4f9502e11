"""Lets one process at a time change a stored file."""

import contextlib
import fcntl
from collections.abc import Generator
from pathlib import Path

from clusterspec.core.state import permissions


@contextlib.contextmanager
def lock_exclusively(lock: Path, *, busy: Exception | None = None) -> Generator[None]:
    """Hold an exclusive lock on a file, creating it if needed. The kernel releases the lock on exit.

    If another process holds the lock, raise ``busy``, or wait if ``busy`` is None.
    """
    permissions.create_folder(lock.parent, permissions.PRIVATE_FOLDER)
    with permissions.open_log(lock) as lock_file:
        try:
            fcntl.flock(lock_file, fcntl.LOCK_EX | (fcntl.LOCK_NB if busy else 0))
        except BlockingIOError as error:
            raise busy or error from None
        yield
