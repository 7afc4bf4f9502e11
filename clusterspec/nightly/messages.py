"""Escapes and truncates the notifications of nightly runs.

Notifications include untrusted text from the cluster, so no part may be rendered as markup.
"""

import re
from bisect import bisect_left
from collections.abc import Callable

from clusterspec.core import text

SizeFunction = Callable[[str], int]
"""A function that returns the size of a text in the unit of the receiving service's limit."""

_LINK_TRIGGERS = re.compile(r"[@#](?=[\w&])|<(?=[!@#])|:(?=//)|\](?=[(\[:])|\bwww(?=\.)", re.IGNORECASE)
_ZERO_WIDTH_SPACE = "\u200b"
_MIN_TRUNCATED_LENGTH = 80
"""A line is dropped instead of truncated if fewer than this many characters fit."""


def count_bytes(message: str) -> int:
    """The size of a text in UTF-8."""
    return len(message.encode())


def escape_mentions(message: str, link: str = "") -> str:
    """Insert a zero-width space into each mention, hashtag and URL, so that chat services do not link it.

    A line that is exactly `link` stays as it is.
    """
    return "\n".join(
        line if line == link else _LINK_TRIGGERS.sub(lambda match: match[0] + _ZERO_WIDTH_SPACE, line)
        for line in text.sanitize_text(message).split("\n")
    )


def truncate_message(message: str, limit: int, size: SizeFunction = count_bytes) -> str:
    """Keep the leading lines that fit within a limit, and add a line that counts the omitted ones."""
    message = text.sanitize_text(message)
    if size(message) <= limit:
        return message
    lines = message.split("\n")

    def join_with_footer(fitting_lines: list[str]) -> str:
        omitted_count = len(lines) - len(fitting_lines)
        footer = f"… and {text.pluralize(omitted_count, 'more line')} in the report"
        return "\n".join([*fitting_lines, footer] if omitted_count else fitting_lines)

    line_count = _find_largest_fit(
        len(lines) - 1, lambda number: size(join_with_footer(lines[:number])) <= limit
    )
    fitting_lines, line = lines[:line_count], lines[line_count]
    character_count = _find_largest_fit(
        len(line), lambda number: size(join_with_footer([*fitting_lines, f"{line[:number]}…"])) <= limit
    )
    if character_count >= _MIN_TRUNCATED_LENGTH:
        return join_with_footer([*fitting_lines, f"{line[:character_count]}…"])
    return join_with_footer(fitting_lines) if fitting_lines else truncate_line(line, limit, size)


def truncate_line(line: str, limit: int, size: SizeFunction = count_bytes) -> str:
    """Truncate a line to fit within a limit."""
    if size(line) <= limit:
        return line
    length = _find_largest_fit(len(line), lambda number: size(f"{line[:number]}…") <= limit)
    return f"{line[:length]}…"


def _find_largest_fit(highest: int, fits: Callable[[int], bool]) -> int:
    """Return the largest number from 1 to `highest` for which `fits` is true, or 0 if there is none."""
    return bisect_left(range(1, highest + 1), 1, key=lambda number: not fits(number))
