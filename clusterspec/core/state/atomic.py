"""Atomic file writes: a reader sees the old or the new content, even if the writer is killed or the disk is full.

Choose the function by whose file it is:

* `write`: a file that clusterspec keeps, such as a report or a state file. It is private to its owner.
* `publish`: a file for another program's user, such as a web server. Everyone can read it.
* `save`: a file that the user named or edits, such as a snapshot or a pins file.
* `create`: a new file for the user, which must not replace anything.

Each creates missing folders and raises OSError. None checks for secrets; `reports.record.store.write` does.
"""

import errno
import os
import secrets
import stat
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

from clusterspec.core.state import permissions

_DEFAULT_MODE = 0o666  # reduced by the umask
_NAME_LENGTH = 40
"""Characters of a file's name that its temporary name repeats. The whole name might exceed the length limit."""


def write(file: Path, content: bytes) -> None:
    """Replace a file with one that only its owner can read, from the moment it is created."""
    permissions.create_folder(file.parent, permissions.PRIVATE_FOLDER)
    with _replacing(file, content, permissions.PRIVATE_FILE):
        pass


def publish(file: Path, content: bytes) -> None:
    """Replace a file with one that everyone can read, whatever the umask is."""
    permissions.create_public_folder(file.parent)
    with _replacing(file, content, permissions.PUBLIC_FILE) as descriptor, suppress(PermissionError):
        os.fchmod(descriptor, permissions.PUBLIC_FILE)


def save(file: Path, content: bytes, *, private: bool = False) -> None:
    """Write a user's file as an editor does: keep its mode, its owner and any symlink to it.

    A write-protected file is refused. A ``private`` file becomes readable only by its owner. A device or a pipe, such
    as /dev/stdout, cannot be replaced and is written directly.
    """
    try:
        previous = file.stat()
    except FileNotFoundError:
        previous = None
    if previous and not stat.S_ISREG(previous.st_mode):
        file.write_bytes(content)
        return
    if previous and not os.access(file, os.W_OK):  # a rename would succeed
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(file))
    mode = permissions.PRIVATE_FILE if private or previous else _DEFAULT_MODE
    with _replacing(file.resolve(), content, mode) as descriptor:
        if previous:
            # Only root can give a file away, but anyone can choose among their own groups.
            for owner in ((-1, previous.st_gid), (previous.st_uid, -1)):
                with suppress(OSError):
                    os.fchown(descriptor, *owner)
        if previous and not private:
            with suppress(PermissionError):  # FAT and SMB have no modes
                os.fchmod(descriptor, stat.S_IMODE(previous.st_mode))
        os.fsync(descriptor)


def create(file: Path, content: bytes) -> None:
    """Create a user's file completely or not at all. Raises FileExistsError if the name is taken."""
    with _replacing(file, content, _DEFAULT_MODE) as descriptor:
        os.fsync(descriptor)
        # A hard link would leave no gap before the rename, but FAT and SMB have none.
        if os.path.lexists(file):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST))


@contextmanager
def _replacing(file: Path, content: bytes, mode: int) -> Generator[int]:
    """Write a temporary file and yield its descriptor. Rename it to ``file`` unless the block raises."""
    permissions.create_folder(file.parent)
    temporary = file.with_name(f".{file.name[:_NAME_LENGTH]}.{secrets.token_hex(4)}.tmp")
    try:
        descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
        try:
            with os.fdopen(descriptor, "wb") as stream:
                permissions.inherit_owner(descriptor, file.parent)
                stream.write(content)
                stream.flush()
                yield descriptor
            temporary.replace(file)
        finally:
            temporary.unlink(missing_ok=True)
    except OSError as error:
        if error.errno is None:
            raise
        raise type(error)(error.errno, error.strerror, str(file)) from None  # not the temporary name
