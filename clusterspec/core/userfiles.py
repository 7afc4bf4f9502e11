"""Reads user-written text and TOML files in any common encoding, with limits on size and nesting."""

import json
import re
import tomllib
from pathlib import Path
from typing import Any, cast

_MIB = 2**20
MAX_FILE_BYTES = _MIB
MAX_NESTING_DEPTH = 32
"""The maximum nesting depth of tables and lists, and the maximum number of parts in a dotted key."""
_STRING = r'"(?:[^"\\\n]|\\.)*+"?|' + r"'[^'\n]*+'?"
_COMMENTS_AND_STRINGS = re.compile(
    rf'''#[^\n]*+|"""(?:[^"\\]|\\[\s\S]|"(?!""))*+"*+|\'\'\'(?:[^']|'(?!\'\'))*+'*+|{_STRING}'''
)
"""Matches comments and strings. Unterminated strings match too, so that no text is scanned twice."""
_BETWEEN_KEYS = re.compile(r"[\n=,]")
_PASTE_ARTIFACTS = {
    "\u00a0": "a no-break space",
    "\u200b": "a zero-width space",
    "\u201c": "typographic quotation marks",
    "```": "a Markdown code block fence",
}
_TOO_DEEP = f"tables or lists that are nested too deeply (more than {MAX_NESTING_DEPTH} levels)"


class Unreadable(ValueError):
    """A file's content is invalid.

    The message is a noun phrase, such as "text that is not TOML", and never quotes the file's content.
    """


def read_text(path: Path, *, limit: int = MAX_FILE_BYTES) -> str:
    """Read and decode a text file. Raises OSError, or Unreadable if it exceeds ``limit`` bytes or is not text."""
    with path.open("rb") as file:
        content = file.read(limit + 1)
    if len(content) > limit:
        size = path.stat().st_size
        description = f"a file of {size / _MIB:.1f} MiB," if size > limit else "a file"
        raise Unreadable(f"{description} above the limit of {limit / _MIB:g} MiB")
    return decode_text(content)


def decode_text(content: bytes) -> str:
    """Return UTF-8, UTF-16 or UTF-32 as text without a byte order mark, and with line feeds. Raises Unreadable."""
    encoding = json.detect_encoding(content)
    try:
        decoded_text = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = content[: error.start].decode(encoding, "replace").count("\n") + 1
        raise Unreadable(f"text that is not {encoding[:6].rstrip('-').upper()} (at line {line})") from None
    return decoded_text.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")


def read_toml(path: Path, *, limit: int = MAX_FILE_BYTES) -> dict[str, Any]:
    """Parse a TOML file. Raises like `read_text`, and Unreadable if it is invalid or nested too deeply."""
    source = read_text(path, limit=limit)
    # The parser's time and memory are quadratic in the number of parts of a key.
    if any(
        fragment.count(".") >= MAX_NESTING_DEPTH
        for fragment in _BETWEEN_KEYS.split(_COMMENTS_AND_STRINGS.sub("", source))
    ):
        raise Unreadable(_TOO_DEEP)
    try:
        document = tomllib.loads(source)
    except tomllib.TOMLDecodeError as error:
        raise Unreadable(f"text that is not TOML ({error}{_describe_paste_artifact(source)})") from None
    except RecursionError:
        raise Unreadable(_TOO_DEEP) from None
    except ValueError:  # raised by int()
        raise Unreadable("a number with too many digits") from None
    if _is_deeper_than(document, MAX_NESTING_DEPTH):
        raise Unreadable(_TOO_DEEP)
    return document


def _describe_paste_artifact(source: str) -> str:
    """Name a hard-to-see copy-and-paste artifact that appears outside strings and comments, if any."""
    syntax = _COMMENTS_AND_STRINGS.sub("", source)
    return next((f"; it has {name}" for artifact, name in _PASTE_ARTIFACTS.items() if artifact in syntax), "")


def _is_deeper_than(value: object, levels: int) -> bool:
    if not isinstance(value, dict | list):
        return False
    children = (
        cast("dict[str, object]", value).values() if isinstance(value, dict) else cast("list[object]", value)
    )
    return not levels or any(_is_deeper_than(child, levels - 1) for child in children)
