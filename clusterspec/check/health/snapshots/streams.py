"""Reads compressed streams and archives, recovering what a truncated stream or tar archive has."""

import bz2
import gzip
import io
import lzma
import re
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from compression import zstd
from typing import Any, cast

CHUNK_BYTES = 2**20
_READ_ERRORS = (EOFError, OSError, zlib.error, lzma.LZMAError, zstd.ZstdError, zipfile.BadZipFile)
_COMPRESSIONS: dict[bytes, Callable[[Any], Any]] = {
    rb"\x1f\x8b\x08": gzip.open,
    rb"BZh[1-9]1AY&SY": bz2.open,
    rb"\xfd7zXZ\0": lzma.open,
    rb"\x28\xb5\x2f\xfd": zstd.open,
}


class Stream:
    """A forward-only stream that treats damaged input as the end of the file.

    Attributes:
        size: the total size in bytes; 0 if unknown.
        cut: whether the source turned out to be truncated or damaged.
        last: the result of the last `read`, if it was at most one tar block.

    """

    def __init__(self, source: Any, size: int = 0) -> None:
        self._source, self._peeked, self._position = source, b"", 0
        self._is_plain_file = type(source) is io.BufferedReader
        self.size, self.cut, self.last = size, False, b""

    def peek(self, count: int) -> bytes:
        """Return the next bytes without consuming them."""
        while len(self._peeked) < count and (chunk := self._read_chunk(count - len(self._peeked))):
            self._peeked += chunk
        return self._peeked[:count]

    def read(self, count: int) -> bytes:
        """Return `count` bytes, or fewer at the end of the stream."""
        content = io.BytesIO()
        content.write(self._peeked[:count])
        self._peeked = self._peeked[count:]
        while content.tell() < count and (chunk := self._read_chunk(count - content.tell())):
            content.write(chunk)
        self._position += content.tell()
        self.last = content.getvalue() if count <= tarfile.BLOCKSIZE else b""
        return content.getvalue()

    def tell(self) -> int:
        """Return the position."""
        return self._position

    def seek(self, position: int) -> None:
        """Go forward to a position."""
        if self._is_plain_file and self._source.seekable():
            self._peeked, self._position = b"", self._source.seek(position)
        while self._position < position and self.read(min(CHUNK_BYTES, position - self._position)):
            pass

    def _read_chunk(self, count: int) -> bytes:
        try:
            # Unlike read, read1 does not lose what it has unpacked before an error.
            return b"" if self.cut else self._source.read1(min(count, CHUNK_BYTES))
        except _READ_ERRORS:
            self.cut = True
            return b""


def decompress_stream(stream: Stream) -> Stream:
    """Decompress a stream based on its magic bytes. Browsers may decompress a file but keep its suffix."""
    head = stream.peek(16)
    opener = next((opener for magic, opener in _COMPRESSIONS.items() if re.match(magic, head)), None)
    return Stream(opener(stream)) if opener else stream


def is_tar(head: bytes) -> bool:
    """Whether a file begins with a tar header that has a valid checksum."""
    block = head[: tarfile.BLOCKSIZE]
    try:
        return b"\0" in block and bool(tarfile.TarInfo.frombuf(block, "utf-8", "replace"))
    except tarfile.HeaderError:
        return False


def is_zip(head: bytes) -> bool:
    """Whether a file begins with the signature of a zip archive, which may be empty."""
    return head.startswith((b"PK\3\4", b"PK\5\6"))


class _Member:
    """Reads one archive member of a known size."""

    def __init__(self, archive: Stream, size: int) -> None:
        self._archive, self._remaining_bytes = archive, size

    def read1(self, count: int) -> bytes:
        content = self._archive.read(min(count, self._remaining_bytes))
        if self._remaining_bytes and not content:
            raise EOFError
        self._remaining_bytes -= len(content)
        return content


def iter_tar(stream: Stream) -> Iterator[tuple[str, Stream]]:
    """Yield the files of a tar archive. Afterwards, `stream.cut` is true if the archive is truncated."""
    try:
        with tarfile.open(fileobj=cast("Any", stream), mode="r:", errors="replace") as archive:
            for entry in iter(archive.next, None):
                if entry.isfile():
                    size = 0 if entry.issparse() else entry.size
                    yield entry.name, Stream(_Member(stream, size), size)
    except tarfile.TarError:
        stream.cut = True
    # tarfile treats a missing or damaged header as the end, but the real end marker is a block of zeros.
    stream.cut |= stream.last != bytes(tarfile.BLOCKSIZE)


def iter_zip(archive: zipfile.ZipFile) -> Iterator[tuple[str, Stream]]:
    """Yield the files of a zip. Raises RuntimeError if one has a password or an unknown compression."""
    for entry in archive.infolist():
        if not entry.is_dir():
            with archive.open(entry) as file:
                yield entry.filename, Stream(file, entry.file_size)
