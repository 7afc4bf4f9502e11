"""Unpacks archives and images, and rewrites them without secrets."""

import io
import json
import re
import struct
import zipfile
import zlib
from collections.abc import Callable, Iterable, Iterator

_MAX_UNPACKED_BYTES = 64 * 1024 * 1024
_MAX_DEPTH = 3
_ZIP = b"PK\x03\x04"
_GZIP = b"\x1f\x8b"
_PNG = b"\x89PNG\r\n\x1a\n"
_IMAGE_CHUNKS = frozenset({b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"gAMA", b"sRGB", b"pHYs", b"cHRM"})
"""The PNG chunks that are needed to render the image. All other chunks hold metadata."""
_COMPRESSED_CHUNKS = frozenset({b"zTXt", b"iTXt", b"iCCP"})
_IMAGE_AND_FONT_MAGIC = (
    _PNG,
    b"\xff\xd8\xff",
    b"GIF8",
    b"RIFF",
    b"wOFF",
    b"wOF2",
    b"\x00\x01\x00\x00",
    b"OTTO",
)
"""Magic bytes of image and font formats, which are not redacted."""
_PLACEHOLDER = "[redacted: {}]"


def unpack_contents(content: bytes, depth: int = 0) -> Iterator[bytes]:
    """Yield the contents of a zip or gzip file, including nested archives, and the text chunks of a PNG.

    Raises ValueError, or the format reader's exception, if the file is too large or corrupt.
    """
    if depth > _MAX_DEPTH:
        raise ValueError("the archive is nested too deeply")
    parts: Iterable[bytes] = ()
    if content.startswith(_ZIP):
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            members = archive.infolist()
            if sum(member.file_size for member in members) > _MAX_UNPACKED_BYTES:
                raise ValueError("the unpacked archive exceeds 64 MiB")
            parts = [archive.read(member) for member in members]
            parts += [f"{member.filename}\n".encode() + member.comment for member in members]
    elif content.startswith(_GZIP):
        decompressor = zlib.decompressobj(wbits=31)
        part = decompressor.decompress(content, _MAX_UNPACKED_BYTES)
        if decompressor.unconsumed_tail or not decompressor.eof or decompressor.unused_data:
            raise ValueError("the gzip data exceeds 64 MiB, is truncated, or has trailing bytes")
        parts = [part]
    elif content.startswith(_PNG):
        parts = [_inflate_chunk(data) for kind, data in _read_chunks(content) if kind in _COMPRESSED_CHUNKS]
    for part in parts:
        yield part
        yield from unpack_contents(part, depth + 1)


def redact_file(content: bytes, text: Callable[[str], str], document: Callable[[str], str]) -> bytes | None:
    """Return a zip with every member redacted, a PNG without text chunks, or None for other formats.

    `document` redacts JSON and JSON Lines, and `text` other text. Images and fonts are kept. Other members become a
    placeholder. Raises ValueError, or the format reader's exception, if the file is too large or corrupt.
    """
    if content.startswith(_PNG):
        return _strip_png_metadata(content)
    if not content.startswith(_ZIP):
        return None
    buffer = io.BytesIO()
    with (
        zipfile.ZipFile(io.BytesIO(content)) as archive,
        zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as output,
    ):
        if sum(member.file_size for member in archive.infolist()) > _MAX_UNPACKED_BYTES:
            raise ValueError("the unpacked archive exceeds 64 MiB")
        for member in archive.infolist():
            output.writestr(text(member.filename), _redact_member(archive.read(member), text, document))
    return buffer.getvalue()


def _redact_member(
    content: bytes, redact_text: Callable[[str], str], redact_json: Callable[[str], str]
) -> bytes:
    if content.startswith(_PNG):
        return _strip_png_metadata(content)
    if content.startswith(_IMAGE_AND_FONT_MAGIC) or not content:
        return content
    try:
        decoded = content.decode("utf-8")
    except UnicodeDecodeError:
        return _PLACEHOLDER.format("the file is neither text nor an image").encode()
    if not decoded.lstrip().startswith(("{", "[")):
        return redact_text(decoded).encode()
    if _is_json(decoded):
        return redact_json(decoded).encode()
    return "\n".join(redact_json(line) if line else line for line in decoded.split("\n")).encode()


def _is_json(decoded: str) -> bool:
    try:
        json.loads(decoded)
    except ValueError, RecursionError:
        return False
    return True


def _strip_png_metadata(content: bytes) -> bytes:
    pieces = [_PNG]
    for kind, data in _read_chunks(content):
        if kind in _IMAGE_CHUNKS:
            pieces += [struct.pack(">I", len(data)), kind, data, struct.pack(">I", zlib.crc32(kind + data))]
    return b"".join(pieces)


def _read_chunks(content: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Yield the type and data of each PNG chunk. Raises ValueError if the file is truncated."""
    offset, kind = len(_PNG), b""
    while kind != b"IEND":
        (length,) = struct.unpack(">I", content[offset : offset + 4].ljust(4, b"\xff"))
        kind, data = content[offset + 4 : offset + 8], content[offset + 8 : offset + 8 + length]
        if len(data) != length:
            raise ValueError("the PNG file is truncated")
        yield kind, data
        offset += length + 12


def _inflate_chunk(data: bytes) -> bytes:
    """Return a compressed chunk followed by its decompressed text, which starts somewhere after the keyword."""
    pieces = [data]
    for offset in (match.start() for match in re.finditer(rb"\x78[\x01\x5e\x9c\xda]", data)):
        try:
            pieces.append(zlib.decompressobj().decompress(data[offset:], _MAX_UNPACKED_BYTES))
        except zlib.error:
            continue
    return b"\n".join(pieces)
