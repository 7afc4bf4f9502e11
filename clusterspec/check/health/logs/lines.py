"""Identifies error lines in a log, and distinguishes ongoing errors from resolved ones.

A line's level and keywords decide whether it is an error. Lines that differ only in their numbers are occurrences of
one error, and the gaps between the occurrences show whether that error is still going on.
"""

import re
import statistics
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from clusterspec.check.health.logs import levels, log_entries, origins, signatures
from clusterspec.check.health.logs.rules import (
    CREDENTIALS_REFUSED,
    ERROR_LOGGED,
    NO_SPACE_LEFT,
    REQUESTS_FAIL,
)
from clusterspec.core.findings.rule import Rule
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import sanitize_text

NO_SPACE_PATTERN = signatures.compile_pattern(NO_SPACE_LEFT)
CREDENTIALS_REFUSED_PATTERN = signatures.compile_pattern(CREDENTIALS_REFUSED)
OMITTED_DATA_PATTERN = signatures.compile_pattern("omission")
_METHOD = re.compile(r"\b(?:GET|HEAD|POST|PUT|PATCH|DELETE)\b")
_FAILED_STATUS = re.compile(
    r"HTTP/[\d.]+\" 50[024]\b|"  # "POST /upload HTTP/1.1" 500 12
    r"\b[A-Z]{3,6} /\S* (?:for \S+ )?50[024]\b|"  # completed POST /upload for 10.42.0.1:0, 500 in 2ms
    r"\b[A-Z]{3,6} /\S* \(50[024]\)|"  # POST /upload (500) 2ms
    r"\| 50[024] \||"  # [GIN] 2030/01/02 - 03:04:05 | 500 | 2ms | 10.42.0.1 | POST "/upload"
    r"\bstatus(?:_?[cC]ode)?\"?[=:] ?\"?50[024]\b"  # method=POST path=/upload status=500
)
"""Failure statuses in an access log. 503 is excluded because standby replicas return it to probes."""
# upload failed    ValueError: …    sh: mysqldump: not found
_FAILURE_WORD = re.compile(
    r"(?i)(?<![/_.=-])\b(?:(?:\w{1,40}\.){0,12}\w{0,60}(?:error|exception)|failed|failure|can(?:no|')t|"
    r"could(?: no|n')t|unable to|permission denied)\b(?![/_-]|\.\w)|: (?:command )?not found|no such file"
)
"""Failure keywords, used only for lines without a level."""
# server returned HTTP status 500    unexpected status code: 403    502 Bad Gateway
_ERROR_STATUS = re.compile(
    r"(?i)\b(?:(?:status|response|http)(?:[ _]?code)?|returned|responded with|HTTP/[\d.]+)"
    r"\W{1,4}([45]\d\d)\b(?![.:]\d)|"
    r"\b(5\d\d)\W{1,2}(?:internal server|bad gateway|service unavailable|gateway time)"
)
# err="…"    "error":"…"
_ERROR_FIELD = re.compile(r"""(?i)(?:(?<!\S)err(?:or)?=|"err(?:or)?"[:=] ?)"?[^\s",}]""")
_FAILED_ATTEMPT = re.compile(
    r"(?i)\b(?:retry(?:ing)?|try(?:ing)? again|timed out|deadline exceeded|rpc error)\b"
)
_QUERY = re.compile(r"\?[\w.%-]+=[^\s\"\\]*")
"""A query string in an access log, which may contain credentials."""
_NUMBERS = re.compile(r"\b[a-fA-F-]*\d[\w.:-]*|\d+")  # numbers, addresses and hexadecimal IDs
_MIN_OCCURRENCES = 5
"""Minimum occurrences of an ongoing error. It must also outlast the grace period and still be recurring."""
_MIN_ONGOING_SECONDS = int(ERROR_LOGGED.grace)
_SLOW_RETRY_SECONDS = 1800
_OVERDUE_SECONDS = 10  # tolerance for the interval between two occurrences
_BACKOFF_FACTOR = 3
_MAX_LINES_PER_ERROR = 5
"""At least one in this many lines must be an error, because busy healthy programs log errors too."""
_MAX_LINE_LENGTH = 2000
_MAX_ONGOING_ERRORS = 5
_MAX_OTHER_ERRORS = 3
_MAX_OPERATOR_ERRORS = 10
_TAIL_LINES = 100
_TAIL_SECONDS = 3600
_BUSY_LOG_LINES = 5000
_BUSY_LOG_SECONDS = 3 * _MIN_ONGOING_SECONDS
_CACHE_SIZE = 2 * _BUSY_LOG_LINES
"""Cache size. Several passes classify each line, and `verify` rereads most lines at every poll."""


@dataclass(frozen=True, slots=True)
class Line:
    """A line of a log, with its time."""

    at: datetime
    text: str

    def __str__(self) -> str:
        return f"{self.at:%Y-%m-%dT%H:%M:%SZ} {self.text}"


def parse_timestamped(log: str) -> list[Line]:
    """Return the lines of a log that was read with `timestamps`."""
    split = (text.partition(" ") for text in sanitize_text(log).splitlines())
    return [Line(at, text) for stamp, _, text in split if text.strip() and (at := parse_timestamp(stamp))]


def read_tail(read: Callable[..., str], now: datetime) -> list[Line]:
    """Return the tail of a log. Read further back if it has errors and covers too little time.

    `read` takes the options of the `pods/log` API.
    """
    log = read(tailLines=_TAIL_LINES, limitBytes=_TAIL_LINES * _MAX_LINE_LENGTH, sinceSeconds=_TAIL_SECONDS)
    lines = parse_timestamped(log)
    if len(log.splitlines()) < _TAIL_LINES or not _group_error_indexes(lines):
        return lines
    if (now - lines[0].at).total_seconds() > _BUSY_LOG_SECONDS:
        return lines
    log = read(
        tailLines=_BUSY_LOG_LINES,
        limitBytes=_BUSY_LOG_LINES * _MAX_LINE_LENGTH,
        sinceSeconds=_BUSY_LOG_SECONDS,
    )
    return parse_timestamped(log) or lines


def match_rule(text: str) -> Rule | None:
    """Return the rule for the kind of failure in a line; None if it is unclear."""
    failure = signatures.match_failure(levels.without_zero_counts(text[:_MAX_LINE_LENGTH]))
    if failure and failure.rule is not ERROR_LOGGED:
        return failure.rule
    return REQUESTS_FAIL if is_failed_request(text) else None


def parse_level(text: str) -> str:
    """Return "error", "warning" or "info" as the program has marked a line; "" if it has not."""
    return levels.parse_level(text[:_MAX_LINE_LENGTH])


def is_error(text: str) -> bool:
    """Whether a line reports a failure. Indented continuation lines do not count."""
    if is_failed_request(text):
        return True
    log_level = parse_level(text)
    if log_level == "info" or text[:1].isspace():
        return False
    words = levels.without_zero_counts(text[:_MAX_LINE_LENGTH])
    failed = (
        log_level == "error"
        or signatures.match_failure(words)
        or (not log_level and _FAILURE_WORD.search(words))
    )
    return bool(failed) and not origins.is_excused(text[:_MAX_LINE_LENGTH])


def reports_failure(text: str) -> bool:
    """Whether a line is an error, or reports a failed attempt at a lower level.

    Programs log attempts that they will retry as warnings or information. Such a line matters only if it recurs.
    """
    if is_error(text):
        return True
    text = text[:_MAX_LINE_LENGTH]
    words = levels.without_zero_counts(text)
    has_error_field = bool(_ERROR_FIELD.search(words))
    if text[:1].isspace() or not (has_error_field or _FAILURE_WORD.search(words)):
        return False
    if parse_level(text) == "info":
        failed = has_server_error(words) or (has_error_field and origins.is_connection_failure(words))
    else:
        failed = has_error_field or _ERROR_STATUS.search(words) or _FAILED_ATTEMPT.search(words)
    return bool(failed) and not origins.is_excused(text) and not origins.is_inbound(text)


def has_server_error(text: str) -> bool:
    """Whether a line quotes an HTTP status from 500 to 599."""
    return any((status[1] or status[2]).startswith("5") for status in _ERROR_STATUS.finditer(text))


def is_failed_request(text: str) -> bool:
    """Whether a line is an access log entry for a failed request, not an error that quotes a status."""
    text = text[:_MAX_LINE_LENGTH]
    return bool(_FAILED_STATUS.search(text) and _METHOD.search(text)) and parse_level(text) != "error"


class _GroupKey(NamedTuple):
    """The key that groups repeated lines. Level and status are kept separately, as they can be numeric."""

    without_numbers: str
    level: str
    fails_request: bool


@lru_cache(maxsize=_CACHE_SIZE)
def _build_group_key(text: str) -> _GroupKey:
    return _GroupKey(
        _NUMBERS.sub("", levels.without_zero_counts(text)), parse_level(text), is_failed_request(text)
    )


_is_error_cached = lru_cache(maxsize=_CACHE_SIZE)(is_error)
_reports_failure_cached = lru_cache(maxsize=_CACHE_SIZE)(reports_failure)
_is_excused_cached = lru_cache(maxsize=_CACHE_SIZE)(origins.is_excused)
_is_inbound_cached = lru_cache(maxsize=_CACHE_SIZE)(origins.is_inbound)


def _filter_own_lines(lines: Sequence[Line]) -> list[Line]:
    """Return the lines about the program itself, without access logs and client errors."""
    ignored_lines, client_error_times = set[Line](), set[int]()
    # Cache the classification: a busy log has thousands of lines that differ only in their numbers.
    is_ignored: dict[tuple[str, bool], bool] = {}
    for line in lines:
        text = line.text[:_MAX_LINE_LENGTH]
        group_key, inbound = _build_group_key(text), _is_inbound_cached(text)
        key = (group_key.without_numbers, inbound)
        if key not in is_ignored:
            is_ignored[key] = _is_excused_cached(text)
        if is_ignored[key] or group_key.fails_request:
            ignored_lines.add(line)
            if inbound:
                client_error_times.add(int(line.at.timestamp()))

    def is_about_client(line: Line) -> bool:
        # Of several lines about one connection, often only one names the client.
        is_simultaneous = int(line.at.timestamp()) in client_error_times
        return is_simultaneous and origins.may_be_inbound(line.text[:_MAX_LINE_LENGTH])

    return [line for line in lines if line not in ignored_lines and not is_about_client(line)]


def list_own_errors(lines: Sequence[Line]) -> list[Line]:
    """Return the error lines that no client has caused, in their original order."""
    own_lines = _filter_own_lines(lines) if _group_error_indexes(lines, _is_error_cached) else []
    errors = _group_error_indexes(own_lines, _is_error_cached)
    return [own_lines[index] for index in sorted(index for error in errors for index in error)]


def _group_error_indexes(
    lines: Sequence[Line], is_match: Callable[[str], bool] = _reports_failure_cached
) -> list[list[int]]:
    """Return the line indexes of each distinct error, ignoring numbers; the latest error first."""
    indexes_by_key = defaultdict[_GroupKey, list[int]](list)
    for index, line in enumerate(lines):
        indexes_by_key[_build_group_key(line.text[:_MAX_LINE_LENGTH])].append(index)
    errors = (
        indexes for indexes in indexes_by_key.values() if is_match(lines[indexes[-1]].text[:_MAX_LINE_LENGTH])
    )
    return sorted(errors, key=lambda indexes: -indexes[-1])


def _measure_gaps(occurrences: Sequence[Line]) -> list[float]:
    return [(later.at - earlier.at).total_seconds() for earlier, later in pairwise(occurrences)]


def _select_last_outage(occurrences: list[Line]) -> list[Line]:
    """Return the occurrences after the last long gap, so that two short outages do not count as one."""
    gaps = _measure_gaps(occurrences)
    # A gap ends an outage if it is several times the usual gap, unless it continues an exponential backoff.
    max_gap = max(_MIN_ONGOING_SECONDS, _MIN_OCCURRENCES * statistics.median(gaps or [0]))
    outage_starts = (
        number for number, gap in enumerate(gaps, 1) if gap > max_gap and not _is_backoff(gaps[:number])
    )
    return occurrences[max(outage_starts, default=0) :]


def _is_backoff(gaps: Sequence[float]) -> bool:
    """Whether each of the last gaps is longer than the one before, by at most `_BACKOFF_FACTOR`."""
    return len(gaps) >= _MIN_OCCURRENCES - 1 and all(
        earlier < later <= _BACKOFF_FACTOR * earlier
        for earlier, later in pairwise(gaps[1 - _MIN_OCCURRENCES :])
    )


def _is_slow_retry(gaps: Sequence[float]) -> bool:
    """Whether an error has recurred at a fixed interval for a long time, which sporadic errors do not.

    A controller retries an object as rarely as every 17 minutes, and logs other work in between.
    """
    return len(gaps) > 1 and sum(gaps) >= _SLOW_RETRY_SECONDS and abs(gaps[-1] - gaps[-2]) <= _OVERDUE_SECONDS


def find_ongoing_errors(
    lines: Sequence[Line], now: datetime, *, operator: bool = False
) -> Iterator[tuple[Line, ...]]:
    """Yield the first and the last two occurrences of each ongoing error.

    Set `operator` for the log of a Kubernetes controller. A controller also retries whenever an object changes, so
    its backoff does not predict the next error.
    """
    lines = [line for line in lines if not line.text[:1].isspace()]
    yield from _find_ongoing(_filter_own_lines(lines), now, operator=operator)
    # Include all access log lines here, so that failed requests are compared with successful ones.
    if any(is_failed_request(line.text) for line in lines):
        for occurrences in _find_ongoing(lines, now, operator=operator):
            if is_failed_request(occurrences[0].text):
                yield occurrences


def _find_ongoing(lines: Sequence[Line], now: datetime, *, operator: bool) -> Iterator[tuple[Line, ...]]:
    """Yield the errors that have lasted long enough, are still recurring, and make up enough of the log."""
    errors = _group_error_indexes(lines)
    for indexes in errors:
        # Count a burst within one second as a single occurrence.
        by_second = {lines[index].at.replace(microsecond=0): lines[index] for index in indexes}
        occurrences = _select_last_outage([*by_second.values()])
        gaps = _measure_gaps(occurrences)
        is_slow_retry = operator and _is_slow_retry(gaps)
        if not is_slow_retry and (len(occurrences) < _MIN_OCCURRENCES or sum(gaps) < _MIN_ONGOING_SECONDS):
            continue
        expected_gap = statistics.median(gaps)
        if _is_backoff(gaps) and not operator:
            expected_gap = gaps[-1] ** 2 / gaps[-2]  # a backoff multiplies each gap by the same factor
        is_still_recurring = (now - occurrences[-1].at).total_seconds() <= expected_gap + _OVERDUE_SECONDS
        # The program has moved on if more lines follow the error than ever separated two of its occurrences.
        recovered = len(lines) - indexes[-1] > max(later - earlier for earlier, later in pairwise(indexes))
        error_line_count = sum(index >= indexes[0] for error in errors for index in error)
        is_frequent = _MAX_LINES_PER_ERROR * error_line_count >= len(lines) - indexes[0]
        if is_still_recurring and not recovered and (is_frequent or is_slow_retry):
            yield occurrences[0], *occurrences[-2:]


def excerpt_errors(lines: Sequence[Line], now: datetime, *, operator: bool = False) -> str:
    """Return three occurrences of each ongoing error, and the latest other errors once each."""
    if not _group_error_indexes(lines):
        return ""
    ongoing = [*find_ongoing_errors(lines, now, operator=operator)][:_MAX_ONGOING_ERRORS]
    details: dict[Line, str] = {}
    for occurrences in ongoing:
        # Use the same detail for all occurrences, so that they still group as one error.
        details |= dict.fromkeys(occurrences, _find_detail(lines, occurrences[-1]))
    # Omit single failed requests: their responses are more informative than their log lines.
    own_lines = _filter_own_lines(lines)
    others = [own_lines[indexes[-1]] for indexes in _group_error_indexes(own_lines, _is_error_cached)]
    selected_lines = {*details, *others[: _MAX_OPERATOR_ERRORS if operator else _MAX_OTHER_ERRORS]}
    ordered = (line for line in dict.fromkeys(lines) if line in selected_lines)
    return "\n".join(
        _QUERY.sub("", str(line)) if is_failed_request(line.text) else f"{line}{details.get(line, '')}"
        for line in ordered
    )


def _find_detail(lines: Sequence[Line], error: Line) -> str:
    """Return a suffix with the rest of a multi-line error, unless that counts as an error by itself."""
    texts = [line.text for line in lines[lines.index(error) :] if (line.at - error.at).total_seconds() < 1]
    detail = log_entries.find_detail(texts)[:_MAX_LINE_LENGTH]
    is_separate_error = any(text.startswith(detail[:40]) and is_error(text) for text in texts[1:])
    return f" {detail}" if detail and not is_separate_error else ""


def ends_in_error(lines: Sequence[Line]) -> bool:
    """Whether there is an error in the last second of the program's own log lines."""
    own_lines = _filter_own_lines(lines)
    return any(is_error(line.text) for line in own_lines if (own_lines[-1].at - line.at).total_seconds() < 1)


def find_omitted_data_line(lines: Sequence[Line]) -> str:
    """Return the last line in which a backup says that it has left out data; "" if there is none."""
    return next(
        (line.text for line in reversed(lines) if OMITTED_DATA_PATTERN.search(line.text[:_MAX_LINE_LENGTH])),
        "",
    )


def group_errors(errors: str) -> list[list[Line]]:
    """Group the lines of an excerpt by error, the latest error first."""
    lines = parse_timestamped(errors)
    return [[lines[index] for index in indexes] for indexes in _group_error_indexes(lines)]
