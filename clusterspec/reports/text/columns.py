"""Formats a table as text that fits the terminal."""

import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest

from clusterspec.core import text
from clusterspec.reports.text.console import Style

_GAP = "  "
_EMPTY = {"", "-", "?"}
_SPACE_BEFORE_TIME_UNIT = re.compile(r"(?<=\d) (?=(?:s|min|h)\b)")
_NO_BREAK = "\u00a0"
_FIRST_COLUMN_SHARE = 0.4
"""Fraction of the terminal width for the first column. A longer name gets its own line."""


@dataclass(frozen=True, slots=True)
class Column:
    """A table column.

    Attributes:
        spare: 0 if the column is always shown. Otherwise a narrow terminal may drop it, highest value first.
        colours: The colour for each cell text that should be highlighted.

    """

    heading: str = ""
    spare: int = 0
    colours: Mapping[str, str] = field(default_factory=dict[str, str])


@dataclass(frozen=True, slots=True)
class Row:
    """A table row, with ``notes`` that are printed below it."""

    cells: Sequence[str]
    notes: Sequence[str] = ()


def format_table(columns: Sequence[Column], rows: Sequence[Row], style: Style) -> list[str]:
    """Format a table without its empty columns. If it is too wide, drop spare columns, then wrap cells."""
    if not rows:
        return []
    # Both mappings are keyed by column number. The texts of a column are its heading, followed by its cells.
    texts = {
        number: [column.heading, *(_normalize_cell(row.cells[number]) for row in rows)]
        for number, column in enumerate(columns)
    }
    widths = {number: max(map(len, cells)) for number, cells in texts.items() if not {*cells[1:]} <= _EMPTY}
    if _measure_overflow(widths, style):
        first, max_width = min(widths), style.width * _FIRST_COLUMN_SHARE
        widths[first] = max(length for length in (1, *map(len, texts[first])) if length <= max_width)
    dropped = _drop_spare_columns(widths, columns, style)
    _shrink_columns(widths, texts, style)
    output: list[str] = []
    if any(column.heading for column in columns):
        output += _format_row([(texts[number][0], width, "bold") for number, width in widths.items()], style)
    for row_index, row in enumerate(rows, 1):
        cells: list[tuple[str, int, str]] = []
        for number, width in widths.items():
            cell = texts[number][row_index]
            cells.append((cell, width, columns[number].colours.get(cell, "")))
        output += _format_row(cells, style)
        output += (line for note in row.notes for line in style.paragraph(note, "dim", further="    "))
    if dropped:
        headings = [columns[number].heading.lower() for number in sorted(dropped)]
        output += style.paragraph(f"A wider terminal also shows {text.join_with_and(headings)}.", "dim", "")
    return output


def _normalize_cell(words: str) -> str:
    return _SPACE_BEFORE_TIME_UNIT.sub(_NO_BREAK, text.collapse_lines(text.sanitize_text(words)))


def _measure_overflow(widths: Mapping[int, int], style: Style) -> int:
    return max(0, sum(widths.values()) + len(_GAP) * (len(widths) - 1) - style.width) if style.width else 0


def _drop_spare_columns(widths: dict[int, int], columns: Sequence[Column], style: Style) -> list[int]:
    """Remove spare columns from `widths` until the table fits, and return their numbers."""
    droppable = sorted((number for number in widths if columns[number].spare), key=lambda n: columns[n].spare)
    dropped: list[int] = []
    while droppable and _measure_overflow(widths, style):
        dropped.append(droppable.pop())
        del widths[dropped[-1]]
    return dropped


def _shrink_columns(widths: dict[int, int], texts: Mapping[int, Sequence[str]], style: Style) -> None:
    """Shrink the widest columns until the table fits, but never below their longest word."""
    min_widths = {number: max(map(len, " ".join(texts[number]).split(" "))) for number in widths}
    while _measure_overflow(widths, style):
        shrinkable = [number for number in widths if widths[number] > min_widths[number]]
        if not shrinkable:
            return
        widths[max(shrinkable, key=widths.__getitem__)] -= 1


def _format_row(cells: Sequence[tuple[str, int, str]], style: Style) -> Iterator[str]:
    """Yield the lines of one row. Each cell is a tuple of text, width and colour."""
    wrapped = [
        textwrap.wrap(cell, max(width, 1), break_long_words=False, break_on_hyphens=False)
        for cell, width, _ in cells
    ]
    first, width, colour = cells[0]
    if any(len(line) > width for line in wrapped[0]):
        yield from style.paragraph(first, colour, "")
        wrapped[0] = []
    for parts in zip_longest(*wrapped, fillvalue=""):
        yield _GAP.join(
            style.colorize(part.replace(_NO_BREAK, " "), colour) + " " * (width - len(part))
            for part, (_, width, colour) in zip(parts, cells, strict=True)
        ).rstrip()
