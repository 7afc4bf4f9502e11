"""The text and TOML files that users write, however their editor saved them, within limits of size and depth."""

from __future__ import annotations

import codecs
import re
import tomllib
from typing import TYPE_CHECKING, Any, cast

if TYPE_CHECKING:
    from pathlib import Path

_MIB = 2**20
LARGEST = _MIB
"""Bytes of a file."""
DEEPEST = 32
"""Tables and lists inside each other, and parts of a dotted key."""
# UTF-32 comes first, because its little-endian mark begins with that of UTF-16.
_MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_STRING = r'"(?:[^"\\\n]|\\.)*+"?|' + r"'[^'\n]*+'?"
_NO_SYNTAX = re.compile(
    rf'''#[^\n]*+|"""(?:[^"\\]|\\[\s\S]|"(?!""))*+"*+|\'\'\'(?:[^']|'(?!\'\'))*+'*+|{_STRING}'''
)
"""Comments and strings. One without its end matches too, so that no text is searched twice."""
_BETWEEN_KEYS = re.compile(r"[\n=,]")
_PASTED = {
    "\u00a0": "a no-break space",
    "\u200b": "a zero-width space",
    "\u201c": "typographic quotation marks",
    "```": "the fence of a code block",
}
_TOO_DEEP = f"tables or lists that are nested too deeply (more than {DEEPEST} levels)"


class Unreadable(ValueError):
    """The content is not what was expected. The message is a noun phrase, and quotes nothing of the file."""


def text(path: Path, *, limit: int = LARGEST) -> str:
    """Return the text of a file, as `decoded` does. limit: in bytes; no more is read.

    Raises:
        OSError: the file cannot be read.
        Unreadable: it is too large, or no text.

    """
    with path.open("rb") as file:
        content = file.read(limit + 1)
    if len(content) > limit:
        size = path.stat().st_size
        found = f"a file of {size / _MIB:.1f} MiB," if size > limit else "a file"
        raise Unreadable(f"{found} above the limit of {limit / _MIB:g} MiB")
    return decoded(content)


def decoded(content: bytes) -> str:
    """Return UTF-8, UTF-16 or UTF-32 as text without a byte order mark, and with line feeds. Raises Unreadable."""
    encoding = _encoding(content)
    try:
        found = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = content[: error.start].decode(encoding, "replace").count("\n") + 1
        raise Unreadable(f"text that is not {encoding[:6].rstrip('-').upper()} (at line {line})") from None
    return found.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")


def _encoding(content: bytes) -> str:
    for mark, encoding in _MARKS:
        if content.startswith(mark):
            return encoding
    # Without a mark, UTF-16 shows by the zero bytes of its first character: these files begin in ASCII.
    match tuple(map(bool, content[:2])):
        case (True, False):
            return "utf-16-le"
        case (False, True):
            return "utf-16-be"
        case _:
            return "utf-8"


def toml(path: Path, *, limit: int = LARGEST) -> dict[str, Any]:
    """Return the tables of a TOML file. Raises as `text`; Unreadable also if it is no TOML, or nested too deeply."""
    written = text(path, limit=limit)
    # The parser needs memory and time by the square of the number of parts of a key.
    if any(each.count(".") >= DEEPEST for each in _BETWEEN_KEYS.split(_NO_SYNTAX.sub("", written))):
        raise Unreadable(_TOO_DEEP)
    try:
        document = tomllib.loads(written)
    except tomllib.TOMLDecodeError as error:
        raise Unreadable(f"text that is not TOML ({error}{_pasted(written)})") from None
    except RecursionError:
        raise Unreadable(_TOO_DEEP) from None
    except ValueError:  # of int()
        raise Unreadable("a number with too many digits") from None
    if _deeper(document, DEEPEST):
        raise Unreadable(_TOO_DEEP)
    return document


def _pasted(written: str) -> str:
    """Name what a web page or a word processor has left outside of strings and comments, where it cannot be seen."""
    syntax = _NO_SYNTAX.sub("", written)
    return next((f"; it has {name}" for each, name in _PASTED.items() if each in syntax), "")


def _deeper(value: object, levels: int) -> bool:
    if not isinstance(value, dict | list):
        return False
    inner = (
        cast("dict[str, object]", value).values() if isinstance(value, dict) else cast("list[object]", value)
    )
    return not levels or any(_deeper(each, levels - 1) for each in inner)
