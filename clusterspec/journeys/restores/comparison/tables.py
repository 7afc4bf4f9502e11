"""Determines which rows a backup has lost, for any database engine.

The age of a row is rarely certain. A missing row counts as lost if the engine knows that it predates the backup,
or if two of these indicators apply. Each indicator alone has a harmless explanation:

1. the row is dated before the backup (imported rows have old dates)
2. the restored auto-increment counter is past the row's ID (a transaction may have been open)
3. the restored table is empty (the first row may be new); because of imports, an old date does not confirm this
4. the table's last transaction began before the backup (it may have committed afterwards)
5. the copy was last written before both the backup and the row's date (the database may have been idle)

A missing row of unknown age counts as newer than the backup if it references a newer row.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from enum import Enum
from fnmatch import fnmatchcase
from typing import NamedTuple

from clusterspec.core.text import join_with_and, pluralize
from clusterspec.journeys.restores.comparison import rules
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope

MAX_COMPARED_ROWS = 50_000
"""Maximum number of rows read per table, in primary key order."""
MAX_COUNTED_ROWS = 1_000_000
"""The maximum number of rows that a database server counts in one table."""
LONG_TRANSACTION_SECONDS = 3600
_EPHEMERAL_TABLE = re.compile(r"(?:^|[_.])(?:session|cache|lock|nonce)s?(?:_|$)", re.IGNORECASE)
_DATE_COLUMN_PATTERNS = tuple(
    re.compile(rf"(?:date_?|time_?)?(?:{verbs})(?:_?(?:at|on|unix|ts|time|timestamp|date))?", re.IGNORECASE)
    for verbs in ("created?|creation|inserted|added", "updated?|modified")
)
_FIRST_DATE = datetime(1990, 1, 1, tzinfo=UTC).timestamp()
_LAST_DATE = datetime(2200, 1, 1, tzinfo=UTC).timestamp()
_MAX_ZONE_OFFSET_SECONDS = 12 * 3600  # a time without a zone may be as far west as UTC-12


class Row(NamedTuple):
    """A row's fingerprint.

    Attributes:
        content: A checksum of the row's values.
        number: The row's auto-increment ID, if it has one.
        date: The row's creation or modification time as a Unix timestamp, if a column records it.
        is_old: Whether the database engine knows that the row predates the backup.
        parents: The table name and ID of each row that this row references.

    """

    content: str
    number: int | None = None
    date: float | None = None
    is_old: bool = False
    parents: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True, slots=True)
class Table:
    """The schema and row fingerprints of a table.

    Attributes:
        columns: the column names and types.
        key: the primary key columns.
        rows: the rows, indexed by a checksum of their key, or of their content if there is no key.
        count: the row count, capped at `MAX_COUNTED_ROWS` on a server; None if the table is unreadable.
        counter: the last auto-increment value.
        position: increases in the order of table creation.
        existed: the engine knows that the table predates the backup.
        is_unchanged: the engine knows that all rows predate the backup.
        seems_unchanged: all rows predate the backup, unless a transaction was open when the backup began.
        is_excluded: the backup is configured to exclude the rows.
        is_sample: the rows are an arbitrary subset, because the table is large and no primary index orders it.

    """

    columns: tuple[str, ...]
    key: tuple[str, ...] = ()
    rows: Mapping[str, Row] = field(default_factory=dict[str, Row], repr=False)
    count: int | None = 0
    counter: int = 0
    position: int = 0
    existed: bool = False
    is_unchanged: bool = False
    seems_unchanged: bool = False
    is_excluded: bool = False
    is_sample: bool = False


@dataclass(frozen=True, slots=True)
class DatabasePair:
    """The tables of an original database and its copy, by name.

    Attributes:
        name: the name to use in messages.
        start: the backup's start as a Unix timestamp.
        stale_since: the copy's last write time if it is suspiciously earlier than the backup; otherwise 0.
        has_one_writer: IDs are committed in ascending order, and the copy includes the counters.
        hint: a possible cause of data loss.

    """

    name: str
    original: Mapping[str, Table]
    copy: Mapping[str, Table]
    start: float
    stale_since: float = 0
    has_one_writer: bool = False
    hint: str = ""


def find_date_column(columns: Iterable[str]) -> str:
    """Return the column with a row's creation time, or else its modification time; "" if there is neither."""
    names = [*columns]
    return next((name for pattern in _DATE_COLUMN_PATTERNS for name in names if pattern.fullmatch(name)), "")


def parse_date(value: object) -> float | None:
    """Return the latest Unix timestamp that a value could represent; None if it is not a time."""
    try:
        number = float(str(value))
    except ValueError:
        try:
            parsed_time = datetime.fromisoformat(str(value))
        except ValueError:
            return None
        number = (
            parsed_time.timestamp()
            if parsed_time.tzinfo
            else parsed_time.replace(tzinfo=UTC).timestamp() + _MAX_ZONE_OFFSET_SECONDS
        )
    scaled = (number / per_second for per_second in (1, 10**3, 10**6, 10**9))
    return next((seconds for seconds in scaled if _FIRST_DATE < seconds < _LAST_DATE), None)


def matches_table(table: str, patterns: Iterable[str]) -> bool:
    """Whether a pattern names a table, with or without its schema or database."""
    return any(
        fnmatchcase(table, pattern) or fnmatchcase(table.rpartition(".")[2], pattern.rpartition(".")[2])
        for pattern in patterns
    )


@dataclass(slots=True)
class _RowCounts:
    """The result of comparing one table."""

    same: int = 0
    newer: int = 0  # added or changed after the backup
    lost: int = 0  # older than the backup, and missing
    different: int = 0  # older than the backup, and different
    unknown_age: int = 0  # missing or different
    is_table_lost: bool = False


class _Outcome(Enum):
    """A reason to mention a table in the result. The values are used in messages."""

    LOST = "is incomplete in the backup; this data existed when the backup started but is missing:"
    DIFFERENT = "differs from data that predates the backup in"
    UNKNOWN_AGE = "has missing or different rows that may be newer than the backup:"
    EXCLUDED = "lacks data that the backup is configured to exclude:"
    UNREAD = (
        "has tables that were not compared because they exceed the query limits or their primary key changed:"
    )
    SAMPLED = f"is not fully compared in tables with more than {MAX_COMPARED_ROWS:,} rows and no usable primary key:"
    EXCEPTED = "was compared without the scenario's excepted tables"
    EPHEMERAL = "was compared without the tables for caches, locks and sessions:"
    TRUNCATED = f"was compared using only the first {MAX_COMPARED_ROWS:,} rows of"


def compare(databases: DatabasePair, scope: ComparisonScope, result: Comparison) -> None:
    """Compare all tables of a database with their restored versions, and add the outcome to `result`."""
    names_by_outcome = defaultdict[_Outcome, list[str]](list)
    largest_first = sorted(
        databases.original, key=lambda name: (-(databases.original[name].count or 0), name)
    )
    for name in largest_first:
        table, restored_table = databases.original[name], databases.copy.get(name)
        if matches_table(name, scope.excepted):
            names_by_outcome[_Outcome.EXCEPTED].append(name)
            continue
        if table.count is None or (restored_table and not _are_comparable(table, restored_table)):
            names_by_outcome[_Outcome.UNREAD].append(name)
            continue
        if restored_table:
            counts = _compare_rows(databases, table, restored_table)
        else:
            counts = _classify_missing_table(databases, table)
        result.same += counts.same
        result.later += counts.newer
        if table.is_sample or (restored_table and restored_table.is_sample):
            outcome = _Outcome.EPHEMERAL if _EPHEMERAL_TABLE.search(name) else _Outcome.SAMPLED
            names_by_outcome[outcome].append(name)
        for outcome, description in _list_outcomes(name, table, counts, scope):
            names_by_outcome[outcome].append(description)
    _report_outcomes(databases, names_by_outcome, result)


def _report_outcomes(
    databases: DatabasePair, names_by_outcome: Mapping[_Outcome, list[str]], result: Comparison
) -> None:
    loss_outcomes = {_Outcome.LOST, _Outcome.DIFFERENT}
    for outcome, names in names_by_outcome.items():
        message = f"{databases.name} {outcome.value} {join_with_and([*dict.fromkeys(names)], 8)}"
        if outcome in loss_outcomes:
            result.losses.append((rules.BACKUP_LACKS_ROWS, message))
        elif outcome in {_Outcome.EXCEPTED, _Outcome.EPHEMERAL, _Outcome.TRUNCATED}:
            result.notes.append(message)
        else:
            result.doubts.append(message)
    if databases.hint and names_by_outcome.keys() & loss_outcomes:
        result.losses.append((rules.BACKUP_LACKS_ROWS, databases.hint))


def _list_outcomes(
    name: str, table: Table, counts: _RowCounts, scope: ComparisonScope
) -> Iterable[tuple[_Outcome, str]]:
    total = table.count or 0
    row_count = f"{'at least ' if total == MAX_COUNTED_ROWS else ''}{pluralize(total, 'row')}"
    if _is_truncated(table) and not table.is_sample:
        yield _Outcome.TRUNCATED, name
    mismatches = {
        _Outcome.LOST: counts.lost,
        _Outcome.DIFFERENT: counts.different,
        _Outcome.UNKNOWN_AGE: counts.unknown_age,
    }
    if not counts.is_table_lost and not any(mismatches.values()):
        return
    if _EPHEMERAL_TABLE.search(name):
        yield _Outcome.EPHEMERAL, name
    elif table.is_excluded and not scope.is_strict:
        yield _Outcome.EXCLUDED, name
    elif counts.is_table_lost:
        yield _Outcome.LOST, f"the table {name} ({row_count})"
    else:
        for outcome, count in mismatches.items():
            if count:
                yield outcome, f"{count:,} of {row_count} of {name}"


def _is_truncated(table: Table) -> bool:
    return (table.count or 0) > len(table.rows) >= MAX_COMPARED_ROWS


def _are_comparable(table: Table, restored_table: Table) -> bool:
    return (
        restored_table.count is not None
        and table.key == restored_table.key
        and (bool(table.key) or table.columns == restored_table.columns)
    )


def _is_dated_before(row: Row, seconds: float) -> bool:
    return row.date is not None and row.date < seconds


def _is_stale(databases: DatabasePair, missing: Sequence[Row]) -> bool:
    """Return whether the rows are missing because the backup stored an outdated file or dump.

    If a missing row is dated well before the copy's last write, the dates are not insertion times and prove nothing.
    """
    before = databases.stale_since - LONG_TRANSACTION_SECONDS
    return bool(databases.stale_since) and not any(_is_dated_before(row, before) for row in missing)


def _classify_missing_table(databases: DatabasePair, table: Table) -> _RowCounts:
    """A missing table is lost if the engine knows that it is old, or if an old row date has supporting evidence."""
    original, restored, rows = databases.original, databases.copy, [*table.rows.values()]
    was_renamed = any(restored[name].columns == table.columns for name in restored if name not in original)
    if was_renamed:
        return _RowCounts(newer=table.count or 0)
    has_old_date = any(_is_dated_before(row, databases.start) for row in rows)
    has_table_created_later = any(
        original[name].position > table.position and original[name].columns == restored[name].columns
        for name in original.keys() & restored.keys()
    )
    has_supporting_evidence = has_table_created_later or not restored or _is_stale(databases, rows)
    if table.existed or (has_old_date and has_supporting_evidence):
        return _RowCounts(is_table_lost=True)
    newer = sum(row.date is not None and row.date >= databases.start for row in rows)
    return _RowCounts(newer=newer, unknown_age=len(rows) - newer)


def _compare_rows(databases: DatabasePair, table: Table, restored_table: Table) -> _RowCounts:
    counts = _RowCounts()
    missing: list[Row] = []
    for key, row in table.rows.items():
        restored_row = restored_table.rows.get(key)
        if restored_row is None:
            missing.append(row)
        elif restored_row.content == row.content or table.columns != restored_table.columns:
            counts.same += 1
        elif row.is_old or table.is_unchanged:
            counts.different += 1
        elif table.seems_unchanged:
            counts.unknown_age += 1
        else:
            counts.newer += 1
    # If only part of the restored table was read, a row is missing only if its ID lies within that part.
    if restored_table.is_sample:
        missing = []
    elif _is_truncated(restored_table):
        highest_id = _get_highest_id(restored_table)
        missing = [row for row in missing if row.number is not None and row.number < highest_id]
    _count_missing_rows(databases, table, restored_table, missing, counts)
    if table.is_unchanged:
        counts.lost = max(counts.lost, (table.count or 0) - (restored_table.count or 0))
    return counts


def _get_highest_id(table: Table) -> int:
    return max((row.number or 0 for row in table.rows.values()), default=0)


def _count_missing_rows(
    databases: DatabasePair, table: Table, restored_table: Table, missing: Sequence[Row], counts: _RowCounts
) -> None:
    """Add each missing row to `counts` as lost, newer than the backup, or of unknown age."""
    if table.counter < restored_table.counter:  # the counter was reset, as after TRUNCATE
        missing = [row._replace(number=None) for row in missing]
    highest_id, is_stale = _get_highest_id(restored_table), _is_stale(databases, missing)
    counter = max(restored_table.counter, highest_id)
    # A schema-only dump has no auto-increment values, so a counter of 0 proves nothing.
    is_counter_reliable = counter > 0 or databases.has_one_writer
    unknown_age: list[Row] = []
    for row in missing:
        has_old_date = _is_dated_before(row, databases.start)
        has_new_id = is_counter_reliable and row.number is not None and row.number > counter
        may_be_old = has_old_date or databases.stale_since or table.seems_unchanged
        if row.is_old or table.is_unchanged:
            counts.lost += 1
        elif row.date is not None and not has_old_date:
            counts.newer += 1
        elif _has_two_indicators(row, databases, table, restored_table, highest_id, is_stale=is_stale):
            counts.lost += 1
        elif has_new_id and not may_be_old:
            counts.newer += 1
        else:
            unknown_age.append(row)
    newer = _count_children_of_new_rows(databases, unknown_age)
    counts.newer += newer
    counts.unknown_age += len(unknown_age) - newer


def _has_two_indicators(
    row: Row, databases: DatabasePair, table: Table, restored_table: Table, highest_id: int, *, is_stale: bool
) -> bool:
    """Return whether two indicators of the module docstring apply. `highest_id` is the highest restored ID."""
    is_within_counter = row.number is not None and row.number <= max(restored_table.counter, highest_id)
    if is_stale and _is_dated_before(row, databases.start):  # outdated copy, old date
        return True
    if not restored_table.count and (is_within_counter or table.seems_unchanged):  # empty, old ID or write
        return True
    if row.number is None:
        return False
    if table.seems_unchanged and row.number < highest_id:  # old last write, old ID
        return True
    if databases.has_one_writer:  # old ID, old date
        return is_within_counter and _is_dated_before(row, databases.start)
    # Old ID and old date, with a margin: a server's dump reads its counters after its rows, while rows are added.
    return row.number <= highest_id and _is_dated_before(row, databases.start - LONG_TRANSACTION_SECONDS)


def _count_children_of_new_rows(databases: DatabasePair, rows: Sequence[Row]) -> int:
    """Count the undated rows that reference a row whose ID and date are both newer than the backup."""
    parent_tables = {name for row in rows for name, _ in row.parents}
    new_parents = {
        (name, parent.number)
        for name in parent_tables & databases.original.keys() & databases.copy.keys()
        for parent in databases.original[name].rows.values()
        if (parent.number or 0) > databases.copy[name].counter and (parent.date or 0) >= databases.start
    }
    return sum(row.date is None and not new_parents.isdisjoint(row.parents) for row in rows)
