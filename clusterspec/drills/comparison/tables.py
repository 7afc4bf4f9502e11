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

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from fnmatch import fnmatchcase
from typing import NamedTuple

from clusterspec.drills.comparison import rules
from clusterspec.drills.comparison.result import Comparison, ComparisonScope
from clusterspec.text import join_with_and, pluralize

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
class _Verdict:
    """The row counts of one compared table. `is_lost` means that the whole table is missing from the copy.

    A row that is not the `same` in the copy is `later` if it is newer than the backup, `lost` (missing) or `different`
    if it is older, and `undecided` if its age is unknown.
    """

    same: int = 0
    later: int = 0
    lost: int = 0
    different: int = 0
    undecided: int = 0
    is_lost: bool = False


def compare(databases: DatabasePair, scope: ComparisonScope, result: Comparison) -> None:
    """Compare all tables of a database with their restored versions, and add the outcome to `result`."""
    names_by_kind: dict[str, list[str]] = {}
    for name, table in sorted(
        databases.original.items(), key=lambda named: (-(named[1].count or 0), named[0])
    ):
        restored_table = databases.copy.get(name)
        if matches_table(name, scope.excepted):
            names_by_kind.setdefault("excepted", []).append(name)
            continue
        if (restored_table and not _are_comparable(table, restored_table)) or table.count is None:
            names_by_kind.setdefault("unread", []).append(name)
            continue
        verdict = (
            _compare_rows(databases, table, restored_table)
            if restored_table
            else _classify_missing_table(databases, table)
        )
        if table.is_sample or (restored_table and restored_table.is_sample):
            names_by_kind.setdefault("passing" if _EPHEMERAL_TABLE.search(name) else "sampled", []).append(
                name
            )
        result.same += verdict.same
        result.later += verdict.later
        for kind, description in _describe_verdict(name, table, verdict, scope):
            names_by_kind.setdefault(kind, []).append(description)
    for kind, names in names_by_kind.items():
        description = f"{databases.name} {_DESCRIPTIONS[kind]} {join_with_and([*dict.fromkeys(names)], 8)}"
        if kind in {"lost", "different"}:
            result.losses.append((rules.BACKUP_LACKS_ROWS, description))
        else:
            (result.notes if kind in {"excepted", "passing", "cut"} else result.doubts).append(description)
    if databases.hint and names_by_kind.keys() & {"lost", "different"}:
        result.losses.append((rules.BACKUP_LACKS_ROWS, databases.hint))


_DESCRIPTIONS = {
    "lost": "is incomplete in the backup; this data existed when the backup started but is missing:",
    "different": "differs from data that predates the backup in",
    "undecided": "has missing or different rows that may be newer than the backup:",
    "excluded": "lacks data that the backup is configured to exclude:",
    "unread": "has tables that were not compared because they exceed the query limits or their primary key changed:",
    "sampled": f"is not fully compared in tables with more than {MAX_COMPARED_ROWS:,} rows and no usable primary key:",
    "excepted": "was compared without the scenario's excepted tables",
    "passing": "was compared without the tables for caches, locks and sessions:",
    "cut": f"was compared using only the first {MAX_COMPARED_ROWS:,} rows of",
}


def _describe_verdict(
    name: str, table: Table, verdict: _Verdict, scope: ComparisonScope
) -> Iterable[tuple[str, str]]:
    total = table.count or 0
    row_count = f"{'at least ' if total == MAX_COUNTED_ROWS else ''}{pluralize(total, 'row')}"
    if total > len(table.rows) >= MAX_COMPARED_ROWS and not table.is_sample:
        yield "cut", name
    if not (verdict.is_lost or verdict.lost or verdict.different or verdict.undecided):
        return
    if _EPHEMERAL_TABLE.search(name):
        yield "passing", name
    elif table.is_excluded and not scope.is_strict:
        yield "excluded", name
    elif verdict.is_lost:
        yield "lost", f"the table {name} ({row_count})"
    else:
        for kind in ("lost", "different", "undecided"):
            if count := getattr(verdict, kind):
                yield kind, f"{count:,} of {row_count} of {name}"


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


def _classify_missing_table(databases: DatabasePair, table: Table) -> _Verdict:
    """A missing table is lost if the engine knows that it is old, or if an old row date has supporting evidence."""
    rows, total = [*table.rows.values()], table.count or 0
    if any(
        other.columns == table.columns
        for name, other in databases.copy.items()
        if name not in databases.original
    ):
        return _Verdict(later=total)  # it was renamed
    has_old_date = any(_is_dated_before(row, databases.start) for row in rows)
    has_newer_restored_table = any(
        other.position > table.position
        and name in databases.copy
        and databases.copy[name].columns == other.columns
        for name, other in databases.original.items()
    )
    if table.existed or (
        has_old_date and (has_newer_restored_table or not databases.copy or _is_stale(databases, rows))
    ):
        return _Verdict(is_lost=True)
    later = sum(row.date is not None and row.date >= databases.start for row in rows)
    return _Verdict(later=later, undecided=len(rows) - later)


def _compare_rows(databases: DatabasePair, table: Table, restored_table: Table) -> _Verdict:
    verdict, highest_restored_id = _Verdict(), _get_highest_id(restored_table)
    is_truncated = (restored_table.count or 0) > len(restored_table.rows) >= MAX_COMPARED_ROWS
    missing: list[Row] = []
    for key, row in table.rows.items():
        if (other := restored_table.rows.get(key)) is None:
            # If only part of the restored table was read, a row is missing only if its ID lies within that part.
            if not restored_table.is_sample and (
                not is_truncated or (row.number is not None and row.number < highest_restored_id)
            ):
                missing.append(row)
        elif other.content == row.content or table.columns != restored_table.columns:
            verdict.same += 1
        elif row.is_old or table.is_unchanged:
            verdict.different += 1
        elif table.seems_unchanged:
            verdict.undecided += 1
        else:
            verdict.later += 1
    _classify_missing_rows(databases, table, restored_table, missing, verdict)
    if table.is_unchanged:
        verdict.lost = max(verdict.lost, (table.count or 0) - (restored_table.count or 0))
    return verdict


def _get_highest_id(table: Table) -> int:
    return max((row.number or 0 for row in table.rows.values()), default=0)


def _classify_missing_rows(
    databases: DatabasePair, table: Table, restored_table: Table, missing: Sequence[Row], verdict: _Verdict
) -> None:
    if table.counter < restored_table.counter:  # the counter was reset, as after TRUNCATE
        missing = [row._replace(number=None) for row in missing]
    highest_restored_id = _get_highest_id(restored_table)
    is_stale, counter = _is_stale(databases, missing), max(restored_table.counter, highest_restored_id)
    # A server's dump reads its counters after its rows, while further rows are added.
    last_committed_id, committed_before = (
        (counter, databases.start)
        if databases.has_one_writer
        else (highest_restored_id, databases.start - LONG_TRANSACTION_SECONDS)
    )
    # A schema-only dump has no auto-increment values, so a counter of 0 proves nothing.
    is_counter_reliable = counter > 0 or databases.has_one_writer
    undecided: list[Row] = []
    for row in missing:
        has_old_date, number = _is_dated_before(row, databases.start), row.number
        if row.is_old or table.is_unchanged:
            verdict.lost += 1
        elif row.date is not None and not has_old_date:
            verdict.later += 1
        elif (
            (has_old_date and is_stale)  # indicators 1 and 5 of the module docstring
            or (  # 1 and 2
                number is not None and number <= last_committed_id and _is_dated_before(row, committed_before)
            )
            or (number is not None and number <= counter and not restored_table.count)  # 2 and 3
            or (  # 4, and 3 or 2
                table.seems_unchanged
                and (not restored_table.count or (number is not None and number < highest_restored_id))
            )
        ):
            verdict.lost += 1
        elif (  # the ID was assigned after the backup, and no indicator contradicts that
            number is not None
            and number > counter
            and is_counter_reliable
            and not (has_old_date or databases.stale_since or table.seems_unchanged)
        ):
            verdict.later += 1
        else:
            undecided.append(row)
    newer = _count_children_of_new_rows(databases, undecided)
    verdict.later += newer
    verdict.undecided += len(undecided) - newer


def _count_children_of_new_rows(databases: DatabasePair, rows: Sequence[Row]) -> int:
    """Count the undated rows that reference a row whose ID and date are both newer than the backup."""
    new_parents = {
        (name, parent.number)
        for name in {name for row in rows for name, _ in row.parents}
        & databases.original.keys()
        & databases.copy.keys()
        for parent in databases.original[name].rows.values()
        if (parent.number or 0) > databases.copy[name].counter and (parent.date or 0) >= databases.start
    }
    return sum(row.date is None and not new_parents.isdisjoint(row.parents) for row in rows)
