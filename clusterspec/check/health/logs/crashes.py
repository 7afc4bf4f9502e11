"""Selects the log lines that explain why a container failed.

The last group of nearby error lines counts as the failure. Its most informative line, the "key line", goes into the
finding's message, and the best few entries around that line go into the excerpt.
"""

import re
from enum import IntEnum, auto
from itertools import takewhile

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.logs import launchers, levels, lines, log_entries, origins, retries, signatures
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import sanitize_text

_OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z]|\boption\b")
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
_SHOWN_ENTRIES = 3
_NEARBY_ENTRIES = 3
_WORD = re.compile(r"[^\W\d]{2,}")
_NUMBERS_AND_IDS = re.compile(r"\b[a-fA-F-]*\d[\w.:-]*|\d+")
_MAX_LINE_LENGTH = 2000


class _Relevance(IntEnum):
    """The reasons to show a log entry, best first."""

    KEY_LINE = auto()
    FIRST_ERROR = auto()
    ERROR = auto()
    WARNING = auto()
    FINAL_OUTPUT = auto()
    NEARBY_WARNING_OR_KEYWORD = auto()
    BEFORE_UNRECOGNIZED_KEY_LINE = auto()


def find_key_line(log: str) -> str:
    """Return the line that most likely says why a container has failed; its last line if none does."""
    return to_single_line(find_raw_key_line(log))


def find_raw_key_line(log: str) -> str:
    """Return the line that best explains a failure, exactly as it was logged.

    In order of preference: a "Caused by" line, a panic, a fatal line, an exception, a retried error, any other error,
    a complaint about a command-line option, and the last line. A program's error outranks its launcher's.
    """
    texts = _strip_stack_frames(log)
    program_texts = texts[: launchers.find_epilogue(texts)]
    if _has_severe_error(program_texts[-_SAME_FAILURE_LINES:]):
        texts = program_texts
    errors = _list_last_failure_errors(texts)
    for is_match in (log_entries.CAUSED_BY.match, _PANIC.match):
        if matches := [text for text in errors if is_match(text)]:
            return matches[-1]
    if fatal := [text for text in errors if levels.is_fatal(text[:_MAX_LINE_LENGTH])]:
        return fatal[-1]
    exceptions = [text for text in errors if _is_exception(text)]
    severe_errors = [text for text in errors if lines.parse_level(text) != "warning"]
    attempts = retries.find_last_attempts(log)
    if attempts and not exceptions and _is_retry_decisive(attempts[-1], severe_errors, texts):
        return attempts[-1]
    # The last error is often only advice, or an exception that wraps the one with the cause.
    latest_first = (exceptions or severe_errors or errors)[-_LAST_ERRORS:][::-1]
    return min(
        latest_first, key=_rank_vagueness, default=_find_option_error(log) or _get_last_line(texts, log)
    )


def _has_severe_error(texts: list[str]) -> bool:
    return any(_is_error_line(text) and lines.parse_level(text) != "warning" for text in texts)


def select_failure_entries(log: str, *, has_exited: bool) -> list[list[str]]:
    """Return up to three distinct entries of the last failure, oldest first, each as its lines.

    One line is rarely enough: the fatal line often says only what failed, and the first error says why. If the
    container has exited, its last lines count even if they do not look like errors.
    """
    entries = _split_worded_entries(log)
    relevance = _rate_entries(log, entries, has_exited=has_exited)
    texts = {index: " ".join(entries[index]) for index in relevance}
    # Among duplicate entries, keep the most relevant one, and then the latest.
    worst_first = sorted(relevance, key=lambda index: (-relevance[index], index))
    distinct = {_NUMBERS_AND_IDS.sub("", texts[index]): index for index in worst_first}.values()

    def rank(index: int) -> tuple[int, bool, int]:
        # Later errors tend to be consequences of earlier ones, whereas any other line matters near the end.
        position = index if relevance[index] is _Relevance.ERROR else -index
        return relevance[index], not signatures.match_failure(texts[index][:_MAX_LINE_LENGTH]), position

    return [entries[index] for index in sorted(sorted(distinct, key=rank)[:_SHOWN_ENTRIES])]


def _split_worded_entries(log: str) -> list[list[str]]:
    entries = log_entries.split_entries(sanitize_text(log).splitlines())
    return [entry for entry in entries if _WORD.search(entry[0])]


def _rate_entries(log: str, entries: list[list[str]], *, has_exited: bool) -> dict[int, _Relevance]:
    """Return the relevance of each entry that is worth showing, by index."""
    key_line, texts = find_raw_key_line(log), _strip_stack_frames(log)
    epilogue = launchers.find_epilogue([entry[0] for entry in entries])
    key_index = max((index for index, entry in enumerate(entries) if key_line in entry), default=epilogue - 1)
    errors = {*_list_last_failure_errors(texts), *retries.find_last_attempts(log)}
    relevance: dict[int, _Relevance] = (
        {key_index: _Relevance.KEY_LINE} if entries and (has_exited or errors) else {}
    )
    # The program's last output precedes the launcher's lines, which only repeat that it has exited.
    is_unexplained = not errors or key_index >= epilogue
    for index, entry in enumerate(entries[:epilogue]):
        text, level = " ".join(entry)[:_MAX_LINE_LENGTH], lines.parse_level(entry[0])
        is_near = min(abs(index - key_index), epilogue - 1 - index) <= _NEARBY_ENTRIES
        has_keyword = not all(_rank_vagueness(levels.without_zero_counts(text)))
        may_explain_exit = has_exited and not level
        if index in relevance:
            continue
        if not errors.isdisjoint(entry):
            relevance[index] = _Relevance.WARNING if level == "warning" else _Relevance.ERROR
        elif is_near and may_explain_exit and (index > key_index or is_unexplained):
            relevance[index] = _Relevance.FINAL_OUTPUT
        elif is_near and (level == "warning" or has_keyword) and not origins.is_excused(text):
            relevance[index] = _Relevance.NEARBY_WARNING_OR_KEYWORD
        elif may_explain_exit and index == key_index - 1 and not lines.match_rule(key_line):
            relevance[index] = _Relevance.BEFORE_UNRECOGNIZED_KEY_LINE
    first_error = min((index for index in relevance if relevance[index] is _Relevance.ERROR), default=None)
    return relevance if first_error is None else {**relevance, first_error: _Relevance.FIRST_ERROR}


def _is_retry_decisive(retried_error: str, severe_errors: list[str], texts: list[str]) -> bool:
    """Whether a retried error is the best explanation of the failure.

    Other errors outrank it if they are known failures or are near the end of the log. The exception is that a
    connection failure does not outrank a more specific retried error.
    """
    is_specific = not origins.is_connection_failure(retried_error)
    final_lines = texts[-_SAME_FAILURE_LINES:]
    return all(
        is_specific and origins.is_connection_failure(text)
        for text in severe_errors
        if text in final_lines or lines.match_rule(text)
    )


def _get_last_line(texts: list[str], log: str) -> str:
    """Return the last line, or the first line of the usage text if the log has nothing else."""
    return texts[-1] if texts else next(filter(log_entries.HELP.match, sanitize_text(log).splitlines()), "")


def _find_option_error(log: str) -> str:
    """Return the error about a command-line option that precedes a usage text; "" if there is none."""
    texts = sanitize_text(log).splitlines()
    before = [*takewhile(lambda text: not log_entries.HELP.match(text), texts)]
    last = before[-_SAME_FAILURE_LINES:] if len(before) < len(texts) else []
    return next((text for text in reversed(last) if _OPTION.search(text[:_MAX_LINE_LENGTH])), "")


def error_lines(log: str) -> list[str]:
    """Return the error lines, oldest first, without stack frames and informational lines other than failed retries."""
    attempts = retries.find_last_attempts(log)
    return [text for text in _strip_stack_frames(log) if text in attempts or _is_error_line(text)]


def classify_failure_line(text: str) -> Rule | None:
    """Return the rule for the kind of failure in a line; None if it is unclear."""
    rule = lines.match_rule(text)
    return rule if lines.parse_level(text) != "info" and not lines.is_failed_request(text) else None


def _strip_stack_frames(log: str) -> list[str]:
    return log_entries.remove_frames(sanitize_text(log).splitlines())


def _is_exception(text: str) -> bool:
    is_qualified = log_entries.QUALIFIED_EXCEPTION.match(text) and lines.parse_level(text) != "info"
    return bool(is_qualified or _EXCEPTION.match(text))


def _is_error_line(text: str) -> bool:
    level, words = lines.parse_level(text), levels.without_zero_counts(text[:_MAX_LINE_LENGTH])
    if log_entries.CAUSED_BY.match(text) or _PANIC.match(text) or _is_exception(text):
        return True
    if level == "info" or not (
        level == "error" or signatures.match_failure(words) or _FAILURE_KEYWORD.search(words)
    ):
        return False
    # A lost connection or a cancellation can make a program exit, but a client's error does not.
    is_client_error = origins.is_inbound(words) and not origins.is_own(words)
    return not is_client_error or levels.is_fatal(words)


def _list_last_failure_errors(texts: list[str]) -> list[str]:
    """Return the last group of nearby error lines."""
    indexes = [index for index, text in enumerate(texts) if _is_error_line(text)]
    first = len(indexes) - 1
    while first > 0 and indexes[first] - indexes[first - 1] <= _SAME_FAILURE_LINES:
        first -= 1
    return [texts[index] for index in indexes[max(first, 0) :]]


def _rank_vagueness(text: str) -> tuple[bool, bool]:
    """Return the sort key (lacks a known failure phrase, lacks a failure keyword), which puts specific lines first."""
    message = _LEVEL_WORD.sub("", text[:_MAX_LINE_LENGTH])
    return not signatures.match_failure(message), not _FAILURE_KEYWORD.search(message)
