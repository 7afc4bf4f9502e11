"""Splits a log into entries: a line and the lines that continue its message, without stack frames."""

import re
from collections.abc import Iterable, Iterator, Sequence

from clusterspec.check.health.logs import levels

_STACK_FRAME = re.compile(
    r"\s*at [\w$.<>/\[\] -]+(?:\(.*\)|:\d+)|"  # Java, .NET, Node.js: at a.B.fail(B.java:12)
    r"\s+at |"
    r"\s*\.\.\. \d+ (?:more|common frames)|"  # Java: ... 19 more
    r"\s*File \".*\", line \d+|"  # Python: File "/app/main.py", line 3, in <module>
    r"Traceback \(most recent|During handling of the above|The above exception was|"
    r"goroutine \d+ |created by \S+|\[signal SIG|"  # Go
    r"[\w./-]+\.[\w.()*\[\]{}-]+\(.*\)$|panic\(.*\)$|"  # Go: main.(*Server).fail(0xc000010000)
    r"[\w.-]+/[\w./-]+\.[\w.()*]+$|"  # zap: go.uber.org/zap.(*Logger).Error
    r"\s+\S+\.go:\d+|"  # Go: /app/main.go:12 +0x1d
    r"\s+(?:from )?\S+\.rb:\d+:in |"  # Ruby: from /app/main.rb:3:in `fail'
    r"#\d+ [/{]|\s+\d+: +(?:0x|\S+::)|"  # PHP: #0 /app/index.php(3); Rust: 3: core::panicking::panic
    r"\s+throw "  # Node.js quotes the line of the source
)
_PYTHON_FRAME = re.compile(r"\s*File \".*\", line \d+")
# Usage: app [flags]    Usage of app:    and its indented rows: --port int  the port (required)
HELP = re.compile(r"(?i)usage(?: of \S+)?:|\s+--?[a-z]")
# Java and Rust: Caused by: …    .NET: ---> …    Node.js: [cause]: …
CAUSED_BY = re.compile(r"\s*(?:Caused by:|--->|\[cause\]:) \S")
# synapse.storage.IncorrectDatabaseSetup: …    PG::ConnectionBad: …
QUALIFIED_EXCEPTION = re.compile(r"(?:(?:[a-z_]\w*\.)+|(?:[A-Z]\w*::)+)[A-Z]+[a-z]\w*: ")
# PostgreSQL
_DETAIL = re.compile(r"\b(?:DETAIL|HINT):  ")
# Invalid configuration:    .NET: fail: Microsoft.Hosting[11]
_ENTRY_HEADER = re.compile(r":\s*$|^\w{4}: [\w.]+\[\d+\]$")
_TIME_OF_DAY = re.compile(r"\d\d:\d\d:\d\d")
_MAX_ENTRY_LINES = 6
_MAX_LINE_LENGTH = 2000


def _mark_frames(texts: Iterable[str]) -> Iterator[tuple[str, bool]]:
    """Yield each line that is not blank, and whether it is part of a stack trace or a usage text."""
    in_block = False
    for text in filter(str.strip, texts):
        # Skip indented blocks that could look like errors: the source lines in a Python traceback, and usage text,
        # which describes options with words such as "required" and "invalid".
        in_block = bool(_PYTHON_FRAME.match(text) or HELP.match(text)) or (in_block and text[0].isspace())
        yield (
            text,
            not CAUSED_BY.match(text) and bool(in_block or _STACK_FRAME.match(text[:_MAX_LINE_LENGTH])),
        )


def remove_frames(texts: Iterable[str]) -> list[str]:
    """Return the lines that are neither stack frames nor usage text."""
    return [text for text, is_frame in _mark_frames(texts) if not is_frame]


def split_entries(texts: Iterable[str]) -> list[list[str]]:
    """Return the lines of each entry."""
    entries: list[list[str]] = []
    is_open = False
    for text, is_frame in _mark_frames(texts):
        if is_open and not is_frame and _is_continuation(entries[-1], text):
            entries[-1].append(text)
        elif not is_frame:
            entries.append([text])
        is_open = not is_frame
    return entries


def _is_continuation(entry: Sequence[str], text: str) -> bool:
    if len(entry) >= _MAX_ENTRY_LINES or CAUSED_BY.match(text):
        return False
    if _DETAIL.search(text):
        return True
    if _TIME_OF_DAY.search(text[:40]) or (
        levels.parse_level(text[:_MAX_LINE_LENGTH]) and not text[0].isspace()
    ):
        return False
    return _measure_indent(text) > _measure_indent(entry[0]) or bool(_ENTRY_HEADER.search(entry[-1]))


def _measure_indent(text: str) -> int:
    return len(text) - len(text.lstrip())


def find_detail(texts: Sequence[str]) -> str:
    """Return the rest of the multi-line error that starts at `texts[0]`: its message or exception; "" if none."""
    entries = split_entries(texts)
    if entries and _ENTRY_HEADER.search(texts[0]):
        return " ".join(" ".join(entries[0][1:]).split())
    has_traceback = any(text.startswith("Traceback (") for text in texts[1:2])
    if len(entries) > 1 and (has_traceback or QUALIFIED_EXCEPTION.match(entries[1][0])):
        return " ".join(" ".join(entries[1]).split())
    return ""
