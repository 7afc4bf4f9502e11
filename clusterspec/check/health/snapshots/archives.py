"""Reads a directory, an archive or stdin and classifies files by content. Logs keep only their tail."""

import io
import os
import re
import sys
import zipfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

from clusterspec.check.health.snapshots import streams
from clusterspec.check.health.snapshots.omissions import Omissions, Omitted
from clusterspec.check.health.snapshots.streams import Stream

MAX_BYTES = 512 * 2**20
"""The size limit in bytes for one file, and for everything read from an archive or directory."""
SAVE_OBJECTS_HINT = "; save objects with `kubectl get … -o json` or `clusterspec snapshot`"
DOCUMENT_SUFFIXES = (".json", ".yaml", ".yml")
_PACKED_SUFFIX = re.compile(r"\.(?:gz|bz2|xz)$")
_LOG_BYTES = 2_000_000
_HEAD_BYTES = 16_384
_MAX_DEPTH = 8
"""Maximum nesting of archives and compression. `sos collect` nests node reports and rotated logs."""
_MAX_EXPANSION_FACTOR = 16
"""Inner archives may expand to this multiple of the size limit while log tails are read."""
_BINARY = re.compile(rb"\0{4}")
"""Four NUL bytes, which do not occur in text, even in UTF-32."""
_COMMENT = re.compile(rb"(?m)^[ \t]*(?:#.*)?\r?\n")
_OBJECT_START = re.compile(
    rb"(?:.*\n){0,5}?(?:"  # up to five lines of other terminal output
    rb"==== START logs|"
    rb"(?:- )?(?:apiVersion|items|kind|metadata):\s|"
    rb'\s*(?:\[\s*)?\{\s*"(?:apiVersion|items|kind|metadata|schema)"\s*:)'
)
_INDENTED_JSON = re.compile(rb'\s*[\[{]\s*\n(?s:.*)"metadata": ?\{')
_AUDIT_LOG = re.compile(rb'\{"kind":"Event","apiVersion":"audit\.k8s\.io/')


class Unreadable(ValueError):
    """A file is not a valid snapshot. The message says why without quoting the content."""


@dataclass
class Files:
    """The files of a cluster dump, by name. A single input file has the name "".

    Attributes:
        documents: The content of the files that may contain Kubernetes objects.
        texts: The tails of the other text files, which may be logs.
        cut: The names of the documents that are truncated.

    """

    documents: dict[str, bytes] = field(default_factory=dict[str, bytes])
    texts: dict[str, bytes] = field(default_factory=dict[str, bytes])
    cut: set[str] = field(default_factory=set[str])
    omissions: Omissions = field(default_factory=Omissions)


def unpack(path: Path, limit: int = MAX_BYTES) -> Files:
    """Return the files of a directory or an archive, including nested archives. "-" means stdin.

    Raises `Unreadable` for invalid or oversized input, and OSError if reading fails.
    """
    reader = _Reader(limit)
    if str(path) == "-":
        reader.add("", Stream(sys.stdin.buffer), 0)
    elif path.is_dir():
        reader.add_folder(path)
    else:
        with path.open("rb") as file:
            reader.add_file("", file)
    return reader.files


def read(path: Path, limit: int = MAX_BYTES) -> dict[str, bytes]:
    """Like `unpack`, but return one mapping from file name to content. Files in a directory use their path."""
    files = unpack(path, limit)
    parent = path.parent if path.is_dir() else None
    return {
        (parent / name).as_posix() if parent else name: content
        for name, content in (files.documents | files.texts).items()
    }


def tail_log(log: bytes) -> bytes:
    """Return the tail of a log, up to the size limit."""
    # Drop the partial first line, which may begin in the middle of a secret.
    return log if len(log) <= _LOG_BYTES else log[-_LOG_BYTES:].partition(b"\n")[2]


def _may_have_objects(name: str, head: bytes) -> bool:
    # Without its NUL bytes and byte order mark, UTF-16 reads as ASCII.
    text = _COMMENT.sub(b"", head.replace(b"\0", b"").lstrip(b"\xef\xbb\xbf\xfe\xff"))
    if _AUDIT_LOG.match(text):
        return False
    return name.lower().endswith(DOCUMENT_SUFFIXES) or bool(
        _OBJECT_START.match(text) or _INDENTED_JSON.match(text)
    )


class _Reader:
    def __init__(self, limit: int) -> None:
        self.files = Files()
        self._omissions = self.files.omissions
        self._limit, self._document_bytes, self._text_bytes, self._unpacked_bytes = limit, 0, 0, 0

    def add_folder(self, folder: Path) -> None:
        """Add all files of a directory. Names include the directory's own name, which may be a namespace."""

        def record_walk_error(error: OSError) -> None:
            if Path(error.filename) == folder:
                raise error
            name = Path(error.filename).relative_to(folder.parent).as_posix()
            self._omissions.add(Omitted.UNOPENED, name)
            self._omissions.record_damage(name, "cannot be opened")

        walked = os.walk(folder, onerror=record_walk_error)
        for path in sorted(Path(parent, name) for parent, _, names in walked for name in names):
            name = path.relative_to(folder.parent).as_posix()
            is_document = name.endswith(DOCUMENT_SUFFIXES)
            try:
                # Skip symlinks: in a node's sosreport they point to duplicates, or to files of the local machine.
                if (path.is_symlink() and not is_document and path.suffix != ".log") or not path.is_file():
                    self._omissions.add(Omitted.UNOPENED, name)
                    continue
                with path.open("rb") as file:
                    self.add_file(name, file)
            except OSError:
                self._omissions.add(Omitted.UNOPENED, name)
                if is_document:
                    self._omissions.record_damage(name, "cannot be opened")

    def add_file(self, name: str, file: io.BufferedReader) -> None:
        if file.seekable() and streams.is_zip(file.peek(4)):
            self._add_zip(name, file, 0)
        else:
            self.add(name, Stream(file, os.fstat(file.fileno()).st_size), 0)

    def add(self, name: str, packed: Stream, depth: int) -> None:
        """Add a file. `depth` is the number of archive and compression layers around it."""
        stream = streams.decompress_stream(packed)
        is_compressed = stream is not packed
        if is_compressed and depth <= _MAX_DEPTH:
            self.add(_PACKED_SUFFIX.sub("", name), stream, depth + 1)
            return
        head = packed.peek(_HEAD_BYTES)
        is_tar = streams.is_tar(head)
        if is_compressed or is_tar or streams.is_zip(head):
            self._add_archive(name, packed, depth, is_tar=is_tar)
        elif _BINARY.search(head) and not name.endswith(".log"):
            if not name:
                raise Unreadable(f"it is neither text nor an archive{SAVE_OBJECTS_HINT}")
            self._omissions.add(Omitted.NO_OBJECTS, name)
        elif not name or _may_have_objects(name, head):
            self._add_document(name, stream)
        else:
            self._add_text(name, stream)
        if name and depth > 1:
            self._unpacked_bytes += packed.tell()
        # Documents have priority: drop the most recently added log tails to stay within the limit.
        while self.files.texts and self._document_bytes + self._text_bytes > self._limit:
            last, content = self.files.texts.popitem()
            self._text_bytes -= len(content)
            self._omissions.add(Omitted.BEYOND_LIMIT, last)

    def _add_archive(self, name: str, stream: Stream, depth: int, *, is_tar: bool) -> None:
        if depth > _MAX_DEPTH or self._unpacked_bytes > self._limit * _MAX_EXPANSION_FACTOR:
            self._omissions.add(Omitted.BEYOND_LIMIT, name)
            self._omissions.record_damage(name, "is nested too deeply or is too large")
        elif is_tar:
            self._add_members(name, streams.iter_tar(stream), depth)
            if stream.cut:
                self._omissions.record_damage(name, "ends early, or is damaged")
        elif len(content := stream.read(self._limit + 1)) <= self._limit:
            self._add_zip(name, io.BytesIO(content), depth)
        else:
            raise self._too_large()

    def _add_zip(self, name: str, file: IO[bytes], depth: int) -> None:
        try:
            with zipfile.ZipFile(file) as archive:
                self._add_members(
                    name, self._stop_at_unreadable_member(name, streams.iter_zip(archive)), depth
                )
        except zipfile.BadZipFile:
            self._omissions.record_damage(name, "ends early, or is damaged")

    def _stop_at_unreadable_member(
        self, name: str, members: Iterable[tuple[str, Stream]]
    ) -> Iterator[tuple[str, Stream]]:
        try:
            yield from members
        except RuntimeError:
            if not name:
                raise Unreadable(
                    "the archive is password-protected or uses an unsupported compression format: unpack it first"
                ) from None
            self._omissions.add(Omitted.UNOPENED, name)
            self._omissions.record_damage(
                name, "is password-protected or uses an unsupported compression format"
            )

    def _add_members(self, archive: str, members: Iterable[tuple[str, Stream]], depth: int) -> None:
        for inner, stream in members:
            # Windows' own zip has backslashes.
            name = "/".join(filter(None, (archive, inner.replace("\\", "/").removeprefix("./")))) or "."
            if "__MACOSX/" in name or name.rpartition("/")[2].startswith("._"):
                self._omissions.add(Omitted.NO_OBJECTS, name)
            else:
                self.add(name, stream, depth + 1)

    def _add_document(self, name: str, stream: Stream) -> None:
        remaining_bytes = self._limit - self._document_bytes
        if (
            stream.size > remaining_bytes
            or len(content := stream.read(remaining_bytes + 1)) > remaining_bytes
        ):
            raise self._too_large()
        self._document_bytes += len(content)
        self.files.documents[name] = content
        if stream.cut:
            self.files.cut.add(name)

    def _add_text(self, name: str, stream: Stream) -> None:
        stream.seek(max(stream.size - _LOG_BYTES - 1, 0))
        buffer = b""
        while chunk := stream.read(streams.CHUNK_BYTES):
            buffer = buffer[-_LOG_BYTES:] + chunk
            too_much = self._unpacked_bytes > self._limit * _MAX_EXPANSION_FACTOR
            if not stream.size and (stream.tell() > self._limit or too_much):
                self._omissions.add(Omitted.BEYOND_LIMIT, name)
                return
        # Drop a truncated last line, which may end in the middle of a secret.
        tail = tail_log(buffer[: buffer.rfind(b"\n") + 1] if stream.cut else buffer)
        self._text_bytes += len(tail)
        self.files.texts[name] = tail

    def _too_large(self) -> Unreadable:
        return Unreadable(f"it is larger than {self._limit // 2**20} MiB")
