"""Escapes and truncates notifications. They quote the cluster, so no part may be rendered as markup."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable

from clusterspec import text

Size = Callable[[str], int]
"""A function that measures text the way a channel does."""

_ACTIVE = re.compile(r"[@#](?=[\w&])|<(?=[!@#])|:(?=//)|\](?=[(\[:])|\bwww(?=\.)", re.IGNORECASE)
_ZERO_WIDTH_SPACE = "\u200b"
_SHORTEST_PART = 80
"""A line is dropped instead of truncated if fewer than this many characters fit."""


def in_bytes(said: str) -> int:
    """The size of a text in UTF-8."""
    return len(said.encode())


def inert(said: str) -> str:
    """Insert a zero-width space into each mention, hashtag and URL, so that chat services do not link it."""
    return _ACTIVE.sub(lambda found: found[0] + _ZERO_WIDTH_SPACE, text.clean(said))


def fenced(said: str) -> str:
    """Wrap text in a Markdown code fence that the text cannot close."""
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", said))])
    return f"{fence}text\n{said}\n{fence}"


def fitted(said: str, limit: int, size: Size = in_bytes) -> str:
    """Keep the leading lines that fit within a limit, and add a line that counts the omitted ones."""
    said = text.clean(said)
    if size(said) <= limit:
        return said
    lines = said.split("\n")

    def closed(kept: list[str]) -> str:
        more = len(lines) - len(kept)
        return "\n".join(
            [*kept, *([f"… and {text.counted(more, 'more line')} in the report"] if more else [])]
        )

    whole = _most(len(lines) - 1, lambda number: size(closed(lines[:number])) <= limit)
    kept, line = lines[:whole], lines[whole]
    part = _most(len(line), lambda number: size(closed([*kept, f"{line[:number]}…"])) <= limit)
    if part >= _SHORTEST_PART:
        return closed([*kept, f"{line[:part]}…"])
    return closed(kept) if kept else shortened(line, limit, size)


def shortened(line: str, limit: int, size: Size = in_bytes) -> str:
    """Truncate a line to fit within a limit."""
    if size(line) <= limit:
        return line
    return f"{line[: _most(len(line), lambda number: size(f'{line[:number]}…') <= limit)]}…"


def _most(highest: int, fits: Callable[[int], bool]) -> int:
    """The highest number that fits, or 0."""
    return bisect_left(range(1, highest + 1), 1, key=lambda number: not fits(number))
