"""Recognizes the lines that a launcher, such as npm, s6 or a shell, logs after the program has exited."""

import re
from collections.abc import Sequence

from clusterspec.check.health.logs import levels, lines

# Exit status 1    exited with code 4    python3 exited 1
_EXIT_STATUS = re.compile(r"(?i)\bexit(?:ed)?(?: with)?(?: exit)?(?: (?:status|code))?:? [1-9]\d{0,2}\b(?!:)")
_LINE_START = re.compile(r"[IWEF](?=\d{4} )|\W*(?:[^\W\d]+|\d)?")
_PROCESS_ID = re.compile(r"\[\d+\]")
_HEADER_LENGTH = 60
_MAX_EPILOGUE_LINES = 15
_MAX_LINE_LENGTH = 2000


def identify_writer(text: str) -> str:
    """Return a key that is equal for the lines of one format and process: their first word and process ID."""
    header = text[:_HEADER_LENGTH]
    start = match[0] if (match := _LINE_START.match(header)) else ""
    return re.sub(r"\d|^[IWEF]$", "0", start) + "".join(_PROCESS_ID.findall(header)[:1])


def find_epilogue(texts: Sequence[str]) -> int:
    """Return the index of the launcher's first line after the program's exit; the number of lines if there is none.

    A launcher is a writer that reports an exit status near the end of the log, after another writer's lines.
    """
    tail = range(max(len(texts) - _MAX_EPILOGUE_LINES, 0), len(texts))
    start = next((index for index in tail if _EXIT_STATUS.search(texts[index][:_MAX_LINE_LENGTH])), 0)
    while start and identify_writer(texts[start - 1]) == identify_writer(texts[start]):
        start -= 1
    # A program may also report the exit of its own helper, and then go on to its actual error.
    states_cause = any(
        levels.is_fatal(text[:_MAX_LINE_LENGTH]) or lines.match_rule(text) for text in texts[start:] if start
    )
    return start if start and not states_cause else len(texts)
