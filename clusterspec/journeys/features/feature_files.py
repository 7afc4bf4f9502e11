"""Detects the encoding of feature files, and feature files with a mistyped extension."""

import codecs
import difflib
from collections.abc import Iterator
from pathlib import Path

from clusterspec.core.suites import list_files

SUFFIX = ".feature"
_ADDED_BY_EDITORS = frozenset({".txt", ".text", ".rtf", ".doc", ".docx", ".odt"})
"""Extensions that editors append by accident. Any other, such as ".off" or ".orig", disables a file on purpose."""


def encoding_of(file: Path) -> str:
    """Return the codec that reads a file without its byte order mark. Raises OSError."""
    with file.open("rb") as opened:
        start = opened.read(4)
    if start.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        return "utf-32"
    if start.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    # UTF-16 without a byte order mark is recognised by the zero byte in its first character.
    return {0: "utf-16-be", 1: "utf-16-le"}.get(start.find(0), "utf-8-sig")


def find_misnamed_files(folder: Path) -> Iterator[tuple[Path, str]]:
    """Yield each file whose extension looks like a mistyped ".feature", together with its corrected name."""
    for file in list_files(folder, "[!.]*"):
        if file.suffix == SUFFIX or file.name.endswith(("~", "#")) or not file.is_file():
            continue
        name = Path(file.stem if file.suffix.lower() in _ADDED_BY_EDITORS else file.name)
        if difflib.get_close_matches(name.suffix.lower(), [SUFFIX], cutoff=0.85):
            yield file, name.stem + SUFFIX
