"""Finds a known error that a failing container retries until the end of its log.

Programs often log retries at level info, so the level is ignored. Use this only for containers that are known to fail.
"""

import re
from collections import defaultdict
from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise

from clusterspec.check.health.logs import lines, origins
from clusterspec.check.health.logs.rules import CANNOT_CONNECT
from clusterspec.core.text import sanitize_text

_MIN_ATTEMPTS = 3
_SHUTDOWN_LINES = 10
"""The number of lines that a program may log after its last attempt, while it is being stopped."""
_MAX_LINE_LENGTH = 2000
_NUMBER = re.compile(r"\b[a-fA-F-]*\d[\w.:-]*|\d+")
_PROGRESS = re.compile(
    r"(?i)(?<!not )\b(?:connected|succe\w+|established|listening|serving|ready|started|migrat\w+)\b"
)
# PostgreSQL: … UTC [41] FATAL:  password authentication failed    MariaDB: … 7 [Warning] Access denied for user
_CLIENT_LOGIN = re.compile(
    r"(?:\[\d+\]|UTC|GMT)(?: \S+@\S+)? FATAL:  password|"
    r"\[(?:Warning|Note)\].* Access denied for user|\"error_severity\""
)


@lru_cache(maxsize=8)
def find_last_attempts(log: str) -> tuple[str, ...]:
    """Return the last three occurrences of the retried error, oldest first; empty if there is none."""
    texts = [text for text in sanitize_text(log).splitlines() if text[:1].strip()]
    normalized = [_NUMBER.sub("", text[:_MAX_LINE_LENGTH]) for text in texts]
    indexes_by_text = defaultdict[str, list[int]](list)
    for index, normalized_text in enumerate(normalized):
        indexes_by_text[normalized_text].append(index)
    retried_errors = [
        indexes
        for indexes in indexes_by_text.values()
        if len(indexes) >= _MIN_ATTEMPTS
        and _is_own_failure(texts[indexes[-1]][:_MAX_LINE_LENGTH])
        and not _has_recovered(normalized, indexes)
    ]
    # A built-in proxy cannot connect to its backend while that backend is stuck on another error.
    retried_errors.sort(
        key=lambda indexes: (lines.match_rule(texts[indexes[-1]]) is CANNOT_CONNECT, -indexes[-1])
    )
    return tuple(texts[index] for index in retried_errors[0][-_MIN_ATTEMPTS:]) if retried_errors else ()


def _is_own_failure(text: str) -> bool:
    return lines.match_rule(text) is not None and not (
        lines.is_failed_request(text) or origins.is_excused(text) or _CLIENT_LOGIN.search(text)
    )


def _has_recovered(normalized: Sequence[str], attempts: Sequence[int]) -> bool:
    """Whether the program moved on after the last attempt. A success that is part of the retry loop does not count."""
    later_lines = normalized[attempts[-1] + 1 :]
    loop_length = max(later - earlier for earlier, later in pairwise(attempts))
    new_lines = set(later_lines).difference(normalized[attempts[0] : attempts[-1]])
    return len(later_lines) > loop_length + _SHUTDOWN_LINES or any(map(_PROGRESS.search, new_lines))
