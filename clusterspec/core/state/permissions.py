"""Decides who owns the files and folders that clusterspec creates, and who can read them."""

import os
import stat
from contextlib import suppress
from pathlib import Path
from typing import TextIO

PRIVATE_FILE, PRIVATE_FOLDER = 0o600, 0o700
PUBLIC_FILE, PUBLIC_FOLDER = 0o644, 0o755
_DEFAULT_FOLDER = 0o777  # reduced by the umask
_GROUP_AND_OTHERS = stat.S_IRWXG | stat.S_IRWXO


def create_folder(folder: Path, mode: int = _DEFAULT_FOLDER) -> bool:
    """Create a folder and its parents, and return whether it is new. Raises OSError.

    ``mode`` applies only to the folder itself. An existing folder is left as it is.
    """
    if folder.is_dir():
        return False
    if folder.parent != folder and not folder.parent.exists():
        create_folder(folder.parent)
    try:
        folder.mkdir(mode)
    except FileExistsError:
        if folder.is_dir():  # another process was faster
            return False
        raise
    inherit_owner(folder, folder.parent)
    return True


def create_public_folder(folder: Path) -> None:
    """Create a folder and its parents so that everyone can read them. An existing folder is left as it is."""
    for path in reversed([path for path in (folder, *folder.parents) if not path.exists()]):
        if create_folder(path):
            with suppress(PermissionError):  # FAT and SMB have no modes
                path.chmod(PUBLIC_FOLDER)


def open_log(file: Path) -> TextIO:
    """Open a file for appending. A new file is private. Raises OSError."""
    create_private_file(file)
    return file.open("a", encoding="utf-8")


def create_private_file(file: Path) -> None:
    """Create an empty private file unless the name is taken. Raises OSError."""
    with suppress(FileExistsError):
        file.touch(PRIVATE_FILE, exist_ok=False)
        inherit_owner(file, file.parent)


def make_private(path: Path) -> None:
    """Take all permissions from the group and from others, if this user may. A symlink's target is left alone."""
    with suppress(OSError):
        status = path.lstat()
        if status.st_mode & _GROUP_AND_OTHERS and not stat.S_ISLNK(status.st_mode):
            path.chmod(stat.S_IMODE(status.st_mode) & ~_GROUP_AND_OTHERS)
            if status.st_uid == 0:
                inherit_owner(path, path.parent)


def inherit_owner(created: Path | int, folder: Path) -> None:
    """If root has created something in or below another user's folder, give it to that user.

    Otherwise a run under sudo or in a container would leave private files that the user cannot open. The owner of a
    folder in which everyone can write has no such claim.
    """
    if os.geteuid() != 0:
        return
    with suppress(OSError):  # the owner may be unknown in this user namespace
        resolved = folder.resolve()
        for status in map(Path.stat, (resolved, *resolved.parents)):
            if status.st_mode & stat.S_IWOTH:
                return
            if status.st_uid != 0:
                os.chown(created, status.st_uid, status.st_gid, follow_symlinks=isinstance(created, int))
                return
