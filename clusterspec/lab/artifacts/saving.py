"""Save the lab's build cache entries to one file, and restore them on another machine.

The file is a compressed tar with the entries' folders, each beginning with its manifest. A restored entry is compared
with that manifest, which detects damage; a hash of the whole file, transferred separately, detects tampering.
"""

import hashlib
import itertools
import json
import re
import shutil
import tarfile
import zlib
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache

_NAME = re.compile(r"[a-z][a-z0-9-]*")
_KEY = re.compile(r"[0-9a-f]{64}")
_MAX_MANIFEST_BYTES = 64 << 20


def save(entries: Iterable[Path], file: Path) -> str:
    """Write the entries to ``file``, which appears only when it is complete; return its sha256."""
    unfinished = file.with_name(f".{file.name}.unfinished")
    try:
        with tarfile.open(unfinished, "w:gz", compresslevel=1) as archive:
            for entry in entries:
                for path in (cache.MANIFEST, *cache.walk(entry)):
                    archive.inodes.clear()  # pyright: ignore[reportAttributeAccessIssue, reportUnknownMemberType] - no hard links
                    archive.add(entry / path, f"{entry.name}/{path}", recursive=False)
        unfinished.replace(file)
    except OSError as error:
        raise UserError(f"{file} cannot be written: {error.strerror}", "choose another path") from error
    finally:
        if unfinished.is_file():
            unfinished.unlink()
    return _sha256(file)


def restore(file: Path, store: cache.Store, sha256: str | None = None) -> list[str]:
    """Add the entries of ``file`` that ``store`` lacks, and return the names of all entries in the file.

    Raises UserError before any change if the file's hash differs from ``sha256``. Also raises UserError if the file is
    damaged; the complete entries before the damage stay in the cache.
    """
    try:
        if sha256 is not None and (actual_digest := _sha256(file)) != sha256.strip().lower():
            raise UserError(
                f"{file} has sha256 {actual_digest}, not {sha256}", "copy the file again, or correct the hash"
            )
        with tarfile.open(file, "r|gz") as archive:
            entries = itertools.groupby(archive, lambda member: member.name.partition("/")[0])
            return [_restore_entry(archive, members, store) for _, members in entries]
    except (tarfile.TarError, zlib.error, EOFError, ValueError) as error:
        raise UserError(
            f"{file} is damaged, or is not a saved cache: {error}", "save the cache again"
        ) from error
    except OSError as error:
        raise UserError(f"{file} cannot be restored: {error}", "") from error


def _restore_entry(archive: tarfile.TarFile, members: Iterator[tarfile.TarInfo], store: cache.Store) -> str:
    first = next(members)
    if (
        first.name.partition("/")[2] != cache.MANIFEST
        or not first.isreg()
        or first.size > _MAX_MANIFEST_BYTES
    ):
        raise ValueError(f"{first.name!r} is not the manifest of an artifact")
    try:
        manifest = json.load(archive.extractfile(first))  # pyright: ignore[reportArgumentType] - a regular file
        name, key, files = manifest["name"], manifest["key"], dict(manifest["files"])
        is_valid = _NAME.fullmatch(name) and _KEY.fullmatch(key)
    except (KeyError, TypeError) as error:
        raise ValueError(f"{first.name!r} is incomplete") from error
    if not is_valid:
        raise ValueError(f"{first.name!r} has an invalid artifact name or key")

    def make(folder: Path) -> None:
        for member in members:
            _extract(archive, member, folder)
        if difference := cache.difference(files, folder):
            raise ValueError(f"in {name}, {difference}")

    store.obtain(name, key, make)
    return name


def _extract(archive: tarfile.TarFile, member: tarfile.TarInfo, folder: Path) -> None:
    """Extract one file, folder or symlink. Paths that leave `folder` or pass through a symlink are rejected."""
    _, *parts = PurePosixPath(member.name).parts
    path = folder.resolve().joinpath(*parts)
    if not parts or ".." in parts or path.parent.resolve() != path.parent:
        raise ValueError(f"{member.name!r} is outside its artifact")
    if member.issym():
        path.symlink_to(member.linkname)
        return
    if member.isdir():
        path.mkdir()
    elif member.isreg() and (content := archive.extractfile(member)):
        with path.open("xb") as target:
            shutil.copyfileobj(content, target, 1 << 20)
    else:
        raise ValueError(f"{member.name!r} is not a file, folder or link")
    path.chmod(member.mode & 0o1777)


def _sha256(file: Path) -> str:
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()
