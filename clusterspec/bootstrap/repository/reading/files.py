"""List the files of a repository, and read their content within size limits."""

import codecs
import os
import stat
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.paths import walk_parents
from clusterspec.bootstrap.repository.values import FileLocation, UnreadFile
from clusterspec.core import git

SKIPPED_FOLDERS = frozenset({".git", ".terraform", ".venv", "__pycache__", "node_modules"})
"""Folders with generated or downloaded files."""
MAX_FILE_BYTES = limits.MAX_MANIFEST_BYTES
_GIT_TIMEOUT_SECONDS = 60
_KIND_BY_SUFFIX = {
    ".yaml": "yaml",
    ".yml": "yaml",
    ".tf": "hcl",
    ".tofu": "hcl",
    ".sh": "shell",
    ".bash": "shell",
}


@dataclass(frozen=True)
class CheckoutFiles:
    """The files of a checkout that Git does not ignore. Without Git, all files except generated ones.

    Attributes:
        names: The regular files, as sorted POSIX paths relative to ``root``.
        links: The symbolic links whose targets are inside the checkout.
        refused: The entries that are not read, such as submodules and links to the outside, each with the reason.
        copies: Set only when this describes a Flux source artifact. It maps each path in the artifact to the
            original file, and those paths are then the only entries.
        open: The folders of such an artifact that also receive files from outside the repository.

    """

    root: Path
    names: tuple[str, ...]
    links: tuple[str, ...] = ()
    refused: Mapping[str, UnreadFile] = field(default_factory=dict[str, UnreadFile])
    copies: Mapping[str, str] = field(default_factory=dict[str, str], kw_only=True)
    open: tuple[str, ...] = field(default=(), kw_only=True)

    @property
    def entries(self) -> tuple[str, ...]:
        """The paths of files and links."""
        return tuple(self.copies) or (*self.names, *self.links)

    @cached_property
    def folders(self) -> frozenset[str]:
        """The folders that have files."""
        return frozenset(
            {"", *(folder for name in self.entries for folder in walk_parents(name))},
        )

    @cached_property
    def _all(self) -> frozenset[str]:
        return frozenset(self.names)

    def __contains__(self, name: str) -> bool:
        return name in self._all

    def with_suffixes(self, *suffixes: str) -> tuple[str, ...]:
        """Return the file names with one of these suffixes, ignoring case."""
        return tuple(name for name in self.names if name.lower().endswith(suffixes))

    def real(self, name: str) -> str:
        """Resolve symbolic links and artifact copies to the original path."""
        if self.copies:
            return self.copies.get(name, name)
        if not any(name == link or name.startswith(f"{link}/") for link in self.links):
            return name
        path = os.path.relpath(os.path.realpath(self.root / name), self.root.resolve())
        return "" if path == "." else path

    def size(self, name: str) -> int:
        """Return the size of a file in bytes, or 0 if it no longer exists."""
        try:
            return (self.root / name).stat().st_size
        except OSError:
            return 0

    def data(self, name: str, limit: int = MAX_FILE_BYTES) -> bytes:
        """The content of a file. Raises ``OSError``, ``limits.LimitExceeded``."""
        with (self.root / name).open("rb") as file:
            if (size := os.fstat(file.fileno()).st_size) > limit:
                raise limits.LimitExceeded(
                    f"the file size is {size / limits.MIB:.1f} MiB, above the limit of {limit // limits.MIB} MiB"
                )
            return file.read()

    def text(self, name: str, limit: int = MAX_FILE_BYTES) -> str:
        """The text of a file. Raises ``OSError``, ``limits.LimitExceeded``, ``UnicodeDecodeError``."""
        data = self.data(name, limit)
        is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        return data.decode("utf-16" if is_utf16 else "utf-8-sig").replace("\r\n", "\n")

    def read_lossy(self, name: str) -> str | None:
        """Return a file's text with undecodable bytes replaced, or None if it cannot be read."""
        try:
            return self.data(name).decode("utf-8", "replace").replace("\0", "")
        except OSError, limits.LimitExceeded:
            return None

    def begin(self, name: str, size: int = 4096) -> str:
        """The first bytes of a file as text; "" if it cannot be opened."""
        try:
            with (self.root / name).open("rb") as file:
                return file.read(size).decode("utf-8-sig", "replace")
        except OSError:
            return ""

    def failure(self, name: str, kind: str, error: Exception) -> UnreadFile:
        """Convert an error from ``data`` or ``text`` to an ``UnreadFile``."""
        reason = str(error)
        if isinstance(error, OSError):
            reason = f"it cannot be opened: {error.strerror}"
        elif isinstance(error, UnicodeDecodeError):
            reason = f"the file is not valid UTF-8 at byte {error.start}"
        return UnreadFile(FileLocation(name), kind, reason, text=self.read_lossy(name))


def discover(root: Path, known: Iterable[str] = ()) -> CheckoutFiles:
    """List the files below ``root``, or use the names in ``known`` if there are any.

    Raises ``NotADirectoryError`` if ``root`` is not a directory.
    """
    if not root.is_dir():
        raise NotADirectoryError(f"{root} is not a folder")
    refused: dict[str, UnreadFile] = {}
    names: list[str] = []
    links: list[str] = []
    for name in sorted(
        {entry.rstrip("/") for entry in list(known) or _list_git_files(root) or _walk_files(root, refused)}
        - {""}
    ):
        if not SKIPPED_FOLDERS.isdisjoint(name.split("/")[:-1]):
            continue
        path = root / name
        try:
            mode = path.lstat().st_mode
        except FileNotFoundError, NotADirectoryError:
            continue  # Deleted, and not yet committed.
        except OSError as error:
            refused[name] = UnreadFile(FileLocation(name), "yaml", f"it cannot be opened: {error.strerror}")
            continue
        if stat.S_ISREG(mode):
            names.append(name)
        elif stat.S_ISLNK(mode) and _is_internal_link(root, path):
            links.append(name)
        elif stat.S_ISDIR(mode):
            reason = "it is a separate Git repository; check it separately"
            refused[name] = UnreadFile(FileLocation(name), "rendered", reason, text=name, elsewhere=True)
        elif kind := _KIND_BY_SUFFIX.get(path.suffix.lower()):
            reason = (
                "it is a symlink whose target is not in the repository"
                if stat.S_ISLNK(mode)
                else "it is not a regular file"
            )
            refused[name] = UnreadFile(FileLocation(name), kind, reason)
    return CheckoutFiles(root, tuple(names), tuple(links), refused)


def _list_git_files(root: Path) -> list[str]:
    """The files that Git does not ignore; none without Git or outside a checkout."""
    command = ("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    listing = git.read(root, *command, timeout=_GIT_TIMEOUT_SECONDS)
    return listing.split("\0") if listing else []


def _walk_files(root: Path, refused: dict[str, UnreadFile]) -> Iterator[str]:
    def record_error(error: OSError) -> None:
        name = Path(error.filename).relative_to(root).as_posix()
        refused[name] = UnreadFile(FileLocation(name), "yaml", f"it cannot be opened: {error.strerror}")

    for folder, subfolders, files in os.walk(root, onerror=record_error):
        if "pyvenv.cfg" in files:
            subfolders.clear()
            continue
        if (
            subfolders and len(Path(folder).relative_to(root).parts) >= limits.MAX_DEPTH
        ):  # os.walk is recursive
            name = Path(folder).relative_to(root).as_posix()
            reason = f"its folders are nested more than {limits.MAX_DEPTH} levels deep"
            refused[name] = UnreadFile(FileLocation(name), "yaml", reason)
            subfolders.clear()
        subfolders[:] = [entry for entry in subfolders if entry not in SKIPPED_FOLDERS]
        linked = (entry for entry in subfolders if Path(folder, entry).is_symlink())
        yield from (Path(folder, name).relative_to(root).as_posix() for name in (*files, *linked))


def _is_internal_link(root: Path, link: Path) -> bool:
    target = Path(os.path.realpath(link))
    return os.path.exists(target) and target.is_relative_to(root.resolve())  # noqa: PTH110 - never raises
