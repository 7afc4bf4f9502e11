"""Selects the log lines that explain why a container failed."""

from __future__ import annotations

import re
from itertools import takewhile

from clusterspec.findings.rule import Rule
from clusterspec.health.fields import to_single_line
from clusterspec.health.logs import levels, lines, origins, retries, signatures
from clusterspec.text import sanitize_text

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
_HELP = re.compile(r"(?i)usage(?: of \S+)?:|\s+--?[a-z]")
_OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z]|\boption\b")
_CAUSED_BY = re.compile(r"\s*Caused by: \S")
# panic: runtime error: index out of range    thread 'main' panicked at src/main.rs:3:5
_PANIC = re.compile(r"panic: |fatal error: |thread '.*' panicked")
# django.db.utils.OperationalError: …    Exception in thread "main" java.lang.IllegalStateException: …
_EXCEPTION = re.compile(r"(?:Exception in thread \S+ )?[\w.$:]*\w(?:Error|Exception)\b(?: \[\w+\])?(?::|$)")
_FAILURE_KEYWORD = re.compile(
    r"(?i)\b(?:\w*error|\w*exception|fatal|fail(?:s|ed|ure)?|denied|forbidden|refused|not (?:found|set|defined)|"
    r"undefined|missing|invalid|unknown|can(?:no|')t|could(?: no|n')t|unable to|does(?: no|n')t exist|no such|"
    r"in use|timed? ?out|unavailable|unreachable|sealed|waiting for|no response|must be|required)\b"
)
"""Failure keywords for a container that is known to fail; broader than those for a ready container."""
_LEVEL_WORD = re.compile(r"\bERROR\b|(?i:level\W{1,3}error|\[error\])")
_SAME_FAILURE_LINES = 10
"""Errors that are more than this many lines apart belong to different failures."""
_LAST_ERRORS = 3
_MAX_LINE_LENGTH = 2000


def find_key_line(log: str) -> str:
    """Return the line that most likely says why a container has failed; its last line if none does."""
    return to_single_line(find_raw_key_line(log))


def find_raw_key_line(log: str) -> str:
    """Return the line that best explains a failure, exactly as it was logged."""
    texts = _without_frames(log)
    errors = _last_failure(texts)
    for kind in (_CAUSED_BY.match, _PANIC.match):
        if matches := [text for text in errors if kind(text)]:
            return matches[-1]
    if fatal := [text for text in errors if levels.is_fatal(text[:_MAX_LINE_LENGTH])]:
        return fatal[-1]
    exceptions = [text for text in errors if _EXCEPTION.match(text)]
    severe_errors = [text for text in errors if lines.parse_level(text) != "warning"]
    attempts = retries.find_last_attempts(log)
    if attempts and not exceptions and _outranks(attempts[-1], severe_errors, texts):
        return attempts[-1]
    # The last error is often only advice, or an exception that wraps the one with the cause.
    latest_first = (exceptions or severe_errors or errors)[-_LAST_ERRORS:][::-1]
    return min(latest_first, key=_rank_vagueness, default=_find_option_error(log) or _last_line(texts, log))


def _outranks(retried_error: str, severe_errors: list[str], texts: list[str]) -> bool:
    """Whether an error that is retried explains a failure better than the log's last severe errors."""
    is_specific = not origins.is_connection_failure(retried_error)
    final_lines = texts[-_SAME_FAILURE_LINES:]
    return all(
        is_specific and origins.is_connection_failure(text)
        for text in severe_errors
        if text in final_lines or lines.match_rule(text)
    )


def _last_line(texts: list[str], log: str) -> str:
    """Return the last line, or the first line of the usage text if the log has nothing else."""
    return texts[-1] if texts else next(filter(_HELP.match, sanitize_text(log).splitlines()), "")


def _find_option_error(log: str) -> str:
    """Return the error about a command-line option that precedes a usage text; "" if there is none."""
    texts = sanitize_text(log).splitlines()
    before = [*takewhile(lambda text: not _HELP.match(text), texts)]
    last = before[-_SAME_FAILURE_LINES:] if len(before) < len(texts) else []
    return next((text for text in reversed(last) if _OPTION.search(text[:_MAX_LINE_LENGTH])), "")


def error_lines(log: str) -> list[str]:
    """Return the error lines, oldest first, without stack frames and informational lines other than failed retries."""
    attempts = retries.find_last_attempts(log)
    return [text for text in _without_frames(log) if text in attempts or _is_error_line(text)]


def classify_failure_line(text: str) -> Rule | None:
    """Return the rule for the kind of failure in a line; None if it is unclear."""
    rule = lines.match_rule(text)
    return rule if lines.parse_level(text) != "info" and not lines.is_failed_request(text) else None


def _without_frames(log: str) -> list[str]:
    texts: list[str] = []
    in_block = False
    for text in filter(str.strip, sanitize_text(log).splitlines()):
        # Skip indented blocks that could look like errors: the source lines in a Python traceback, and usage text,
        # which describes options with words such as "required" and "invalid".
        in_block = bool(_PYTHON_FRAME.match(text) or _HELP.match(text)) or (in_block and text[0].isspace())
        if not in_block and not _STACK_FRAME.match(text[:_MAX_LINE_LENGTH]):
            texts.append(text)
    return texts


def _is_error_line(text: str) -> bool:
    level, words = lines.parse_level(text), levels.without_zero_counts(text[:_MAX_LINE_LENGTH])
    if _CAUSED_BY.match(text) or _PANIC.match(text) or _EXCEPTION.match(text):
        return True
    if level == "info" or not (
        level == "error" or signatures.match_failure(words) or _FAILURE_KEYWORD.search(words)
    ):
        return False
    # A lost connection or a cancellation can make a program exit, but a client's error does not.
    is_client_error = origins.is_inbound(words) and not origins.is_own(words)
    return not is_client_error or levels.is_fatal(words)


def _last_failure(texts: list[str]) -> list[str]:
    """Return the last group of nearby error lines."""
    indexes = [index for index, text in enumerate(texts) if _is_error_line(text)]
    first = len(indexes) - 1
    while first > 0 and indexes[first] - indexes[first - 1] <= _SAME_FAILURE_LINES:
        first -= 1
    return [texts[index] for index in indexes[max(first, 0) :]]


def _rank_vagueness(text: str) -> tuple[bool, bool]:
    """Return a sort key that puts known failure phrases first, then lines with failure keywords."""
    message = _LEVEL_WORD.sub("", text[:_MAX_LINE_LENGTH])
    return not signatures.match_failure(message), not _FAILURE_KEYWORD.search(message)
