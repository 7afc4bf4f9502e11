"""Separates a cause's message from the log lines and notes that are shown below it."""

import re
from collections.abc import Callable

from clusterspec.core import text
from clusterspec.core.findings.excerpts import read_excerpts, read_notes
from clusterspec.reports.record.model import Cause

_LINE_LENGTH = 360
_REVISION_NOTE = "It began "
# 2030/01/02 03:04:05    [2030-01-02T03:04:05.678Z]    E0102 03:04:05.678901 1 main.go:3]
_LEADING_TIME = re.compile(
    r"^\[?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z| UTC| ?[+-]\d\d:?\d\d)?\]? (?:- )?|^[EWIF]\d{4} [\d:.]+ \d+ \S+\] "
)
_METADATA_FIELDS = re.compile(
    r'(?i)(?<!\S)(?:ts?|time|caller|(?:trace|span|org)_?id)=(?:"[\w:.+ -]*"|[^\s"]+) '
)
# Accept-Encoding: gzip; Connection: close; User-Agent: kube-probe/1.34;
_HEADERS = re.compile(r"(?:\b[A-Z][A-Za-z]+(?:-[A-Za-z]+)+: [^;]{1,200}; (?:Connection: \S+; )?){2,}")


def split_message(cause: Cause, shorten: Callable[[str], str]) -> tuple[str, list[str]]:
    """Return the shortened message, and the log lines that the message lacks or would truncate.

    A line is prefixed with the name of its container or controller, unless the message already has that name.
    """
    excerpts = [*read_excerpts(cause.evidence)]
    message, shortened = " ".join(cause.message.split()), shorten(cause.message)
    all_lines = [line for _, lines in excerpts for line in lines]
    if all(line in shortened for line in all_lines):
        return shortened, []
    # If the message ends by quoting a log line, cut it off at the colon before the quote.
    for colon in re.finditer(r": ", message):
        quote = message[colon.end() :]
        is_quoted = any(line.startswith(quote) or line.endswith(quote) for line in all_lines)
        if is_quoted and not quote.isdecimal():  # a status code may also end a log line
            shortened = shorten(message[: colon.start() + 1])
            break
    shown_lines: list[str] = []
    for origin, lines in excerpts:
        prefix = "" if f"{origin} " in message else f"{origin}: "
        shown_lines += [prefix + _shorten_line(line) for line in lines if line not in shortened]
    return shortened, shown_lines


def list_notes(cause: Cause, shorten: Callable[[str], str]) -> list[str]:
    """Return the shortened notes. A known change replaces the note on the revision with which the failure began."""
    notes = read_notes(cause.evidence)
    return [shorten(note) for note in notes if not (cause.change and note.startswith(_REVISION_NOTE))]


def has_revision_note(cause: Cause) -> bool:
    """Whether a note names the revision with which the failure began."""
    return any(note.startswith(_REVISION_NOTE) for note in read_notes(cause.evidence))


def _shorten_line(line: str) -> str:
    line = _HEADERS.sub("… ", _METADATA_FIELDS.sub("", _LEADING_TIME.sub("", line)))
    return text.shorten_error(line, _LINE_LENGTH)
