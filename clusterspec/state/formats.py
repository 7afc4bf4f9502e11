"""The format of a stored file. Each file has its version under the key ``schema``; one without it has version 1."""

from __future__ import annotations

import json
import zlib
from collections.abc import Callable, Mapping
from dataclasses import KW_ONLY, dataclass, field
from pathlib import Path
from typing import Any, TypeVar, cast

from clusterspec.state import atomic

T = TypeVar("T")
Document = dict[str, Any]
Migration = Callable[[Document], Document]
KEY = "schema"
_DAMAGE = (ValueError, LookupError, TypeError, AttributeError, EOFError, RecursionError, zlib.error)


class Unreadable(ValueError):
    """A stored file is missing, damaged or newer. Without a file, the message completes "FILE cannot be read: "."""

    def __init__(self, why: str, file: Path | None = None) -> None:
        super().__init__(f"{file} cannot be read: {why}" if file else why)
        self.why = why


class Newer(Unreadable):
    """A later release has written the file, so it must stay as it is."""


def _json(file: Path) -> object:
    return json.loads(file.read_bytes())


@dataclass(frozen=True, slots=True)
class Format:
    """One kind of stored file. The module that gives it its meaning declares it as ``FORMAT``.

    Attributes:
        name: a noun for messages: "fingerprint".
        version: the newest that this release reads, and the one that it writes.
        migrations: by version, what makes a document of the next version from one of that version.
        load: returns the document in a file, if that is not plain JSON.
        indented: people read and compare it, so it has a line for each value, and sorted keys.
        private: only its owner can read it.

    """

    name: str
    version: int = 1
    _: KW_ONLY
    migrations: Mapping[int, Migration] = field(default_factory=dict[int, Migration])
    load: Callable[[Path], object] = _json
    indented: bool = False
    private: bool = False

    def current(self, document: Mapping[str, Any], file: Path | None = None) -> Document:
        """Return a document as the newest version has it, without the version. Raises Unreadable, or Newer."""
        version = document.get(KEY, 1)
        if type(version) is not int or version < 1:
            raise Unreadable(f"its {KEY} is not a whole number from 1", file)
        if version > self.version:
            why = f"it has {KEY} {version}; this version reads up to {self.version}: upgrade clusterspec"
            raise Newer(why, file)
        content = {key: value for key, value in document.items() if key != KEY}
        for earlier in range(version, self.version):
            content = self.migrations[earlier](content)
        return content

    def versioned(self, content: Mapping[str, Any]) -> Document:
        """Return the document that stores this content."""
        return {KEY: self.version, **content}

    def read(self, file: Path, decode: Callable[[Document], T]) -> T:
        """Return what a file holds. decode: gets `current`, and may fail on another shape. Raises Unreadable."""
        try:
            return decode(self.current(cast("Document", self.load(file)), file))
        except Unreadable:
            raise
        except OSError as error:
            raise Unreadable(error.strerror or str(error), file) from None
        except _DAMAGE:
            raise Unreadable(f"it is not a whole {self.name}", file) from None

    def recall(self, file: Path, decode: Callable[[Document], T]) -> T | None:
        """Like `read`, for a file that can begin anew: None if it is missing or damaged. Raises Newer."""
        try:
            return self.read(file, decode)
        except Newer:
            raise
        except Unreadable:
            return None

    def write(self, file: Path, content: Mapping[str, Any]) -> bytes:
        """Replace a file atomically by JSON, and return its bytes. Raises OSError."""
        document = self.versioned(content)
        if self.indented:
            written = json.dumps(document, indent=1, sort_keys=True, ensure_ascii=False) + "\n"
        else:
            written = json.dumps(document)
        encoded = written.encode("utf-8", "backslashreplace")
        atomic.write(file, encoded, private=self.private)
        return encoded
