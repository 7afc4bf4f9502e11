"""Versioned file formats. The version is stored under the key ``schema``, and defaults to 1."""

import json
import zlib
from collections.abc import Callable, Mapping
from dataclasses import KW_ONLY, dataclass, field
from pathlib import Path
from typing import Any, cast

from clusterspec.core.state import atomic

Document = dict[str, Any]
Migration = Callable[[Document], Document]
VERSION_KEY = "schema"
_DECODING_ERRORS = (ValueError, LookupError, TypeError, AttributeError, EOFError, RecursionError, zlib.error)


class Unreadable(ValueError):
    """A stored file is missing, damaged or from a newer release. ``why`` is the reason without the file name."""

    def __init__(self, why: str, file: Path | None = None) -> None:
        super().__init__(f"{file} cannot be read: {why}" if file else why)
        self.why = why


class Newer(Unreadable):
    """The file was written by a newer release and must not be overwritten."""


def _load_json(file: Path) -> object:
    return json.loads(file.read_bytes())


@dataclass(frozen=True, slots=True)
class Format:
    """The format of one kind of stored file. The module that owns the file declares it as ``FORMAT``.

    Attributes:
        name: a noun for error messages, such as "fingerprint".
        version: the version that this release writes, and the newest that it reads.
        migrations: for each older version, the function that upgrades a document to the next version.
        indented: write one value per line with sorted keys, for files that people read and diff.

    """

    name: str
    version: int = 1
    _: KW_ONLY
    migrations: Mapping[int, Migration] = field(default_factory=dict[int, Migration])
    load: Callable[[Path], object] = _load_json
    indented: bool = False

    def current(self, document: Mapping[str, Any], file: Path | None = None) -> Document:
        """Migrate a document to the newest version and drop the version key. Raises Unreadable or Newer."""
        version = document.get(VERSION_KEY, 1)
        if type(version) is not int or version < 1:
            raise Unreadable(f"its {VERSION_KEY} is not a positive integer", file)
        if version > self.version:
            reason = f"it has {VERSION_KEY} {version}; this version reads up to {self.version}: upgrade clusterspec"
            raise Newer(reason, file)
        content = {key: value for key, value in document.items() if key != VERSION_KEY}
        for old_version in range(version, self.version):
            content = self.migrations[old_version](content)
        return content

    def add_version(self, content: Mapping[str, Any]) -> Document:
        """Add the version key to the content."""
        return {VERSION_KEY: self.version, **content}

    def read[T](self, file: Path, decode: Callable[[Document], T]) -> T:
        """Load, migrate and decode a file. Raises Unreadable, also if ``decode`` rejects the structure."""
        try:
            return decode(self.current(cast("Document", self.load(file)), file))
        except Unreadable:
            raise
        except OSError as error:
            raise Unreadable(error.strerror or str(error), file) from None
        except _DECODING_ERRORS:
            raise Unreadable(f"it is not a valid {self.name}", file) from None

    def recall[T](self, file: Path, decode: Callable[[Document], T]) -> T | None:
        """Like `read`, but return None if the file is missing or corrupt. Raises Newer."""
        try:
            return self.read(file, decode)
        except Newer:
            raise
        except Unreadable:
            return None

    def write(self, file: Path, content: Mapping[str, Any]) -> bytes:
        """Replace a private file atomically with JSON, and return its bytes. Raises OSError."""
        encoded = self.encode(content)
        atomic.write(file, encoded)
        return encoded

    def encode(self, content: Mapping[str, Any]) -> bytes:
        """Return the bytes of a JSON file with this content."""
        document = self.add_version(content)
        if self.indented:
            serialized = json.dumps(document, indent=1, sort_keys=True, ensure_ascii=False) + "\n"
        else:
            serialized = json.dumps(document)
        return serialized.encode("utf-8", "backslashreplace")
