"""Parse Markdown files into lines, each with its section heading."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.paths import HIDDEN_FOLDER
from clusterspec.bootstrap.repository.values import UnreadFile

_FENCE = re.compile(r"^ {0,3}(```+|~~~+)")
_HEADING = re.compile(r"^ {0,3}#{1,6}\s(.*)")


@dataclass(frozen=True, slots=True)
class Line:
    """A line of a document. ``fenced`` is true in a code block; ``heading`` is the closest preceding heading."""

    number: int
    text: str
    heading: str
    fenced: bool


@dataclass(frozen=True, slots=True)
class MarkdownFile:
    """A Markdown file and its parsed lines."""

    file: str
    lines: tuple[Line, ...]


def read(files: CheckoutFiles) -> tuple[MarkdownFile, ...]:
    """Read all Markdown files, replacing invalid UTF-8."""
    return read_with_errors(files)[0]


def read_with_errors(files: CheckoutFiles) -> tuple[tuple[MarkdownFile, ...], tuple[UnreadFile, ...]]:
    """Return the parsed Markdown files and the unreadable ones."""
    documents: list[MarkdownFile] = []
    unread: list[UnreadFile] = []
    for name in files.with_suffixes(".md", ".markdown"):
        if HIDDEN_FOLDER.search(name):
            continue
        try:
            text = files.data(name, limits.MAX_SOURCE_BYTES).decode("utf-8-sig", "replace")
        except (OSError, limits.LimitExceeded) as error:
            unread.append(files.failure(name, "markdown", error))
        else:
            documents.append(MarkdownFile(name, tuple(_parse_lines(text))))
    return tuple(documents), tuple(unread)


def _parse_lines(text: str) -> Iterator[Line]:
    heading, fence = "", ""
    for number, line in enumerate(text.splitlines(), 1):
        fence_match = _FENCE.match(line)
        if fence_match and (not fence or fence_match[1].startswith(fence)):
            fence = "" if fence else fence_match[1]
            yield Line(number, line, heading, fenced=True)
            continue
        if not fence and (heading_match := _HEADING.match(line)):
            heading = heading_match[1].strip().rstrip("#").strip()
        yield Line(number, line, heading, fenced=bool(fence))
