"""The table that ``clusterspec backups`` prints."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime

from clusterspec.health.backups.model import CLAIM, INLINE_VOLUME
from clusterspec.health.backups.table import Copy, Row
from clusterspec.reports import columns
from clusterspec.reports.columns import Column
from clusterspec.reports.console import Style
from clusterspec.text import age, listed, moment

_COLUMNS = (
    Column("DATA"),
    Column("APPLICATION", spare=1),
    Column("SIZE", spare=2),
    Column("REPLICAS", spare=3),
    Column(
        "STATE",
        colours={
            "backed up": "green",
            **dict.fromkeys(("failing", "lost"), "red"),
            **dict.fromkeys(("in part", "no backup", "unknown"), "yellow"),
        },
    ),
    Column("BACKUP"),
    Column("SCHEDULE", spare=4),
    Column("LAST SUCCESS"),
    Column("WHERE"),
    Column("LAST PROVEN RESTORE"),
)


def lines(rows: Sequence[Row], now: datetime, style: Style) -> list[str]:
    """Format the table. Notes that do not fit in a column are printed below their row."""
    table: list[columns.Row] = []
    for row in rows:
        *upper, last = _cells(row, now)
        remarks = dict.fromkeys(remark for copy in row.backups for remark in _remarks(copy))
        table += (*map(columns.Row, upper), columns.Row(last, (*row.findings, *row.notes, *remarks)))
    return columns.lines(_COLUMNS, table, style)


def _remarks(copy: Copy) -> Iterator[str]:
    if copy.part:
        yield f"{copy.object} covers only {copy.part}"
    limits = [
        *([] if copy.where else ["the objects do not show where the backup is stored"]),
        *([] if copy.tried else ["support is untested against the real product"]),
    ]
    if limits:
        yield f"{copy.tool}: {'; '.join(limits)}"


def _cells(row: Row, now: datetime) -> Iterator[tuple[str, ...]]:
    """Yield the table cells of a PVC or database, one line per backup."""
    name = f"{row.namespace}/{row.name}" if row.namespace else row.name
    own = (
        name if row.kind in {CLAIM, INLINE_VOLUME} else f"{name} (database)",
        listed([application.partition(" ")[2] for application in row.applications], 2)
        if row.applications
        else "-",
        row.size or "-",
        str(row.replicas or "?"),
        row.state,
    )
    first, *further = [(*_of_copy(copy, now), copy.where or "?") for copy in row.backups] or [("-",) * 4]
    proof = row.last_proven_restore
    passed = moment(proof.at) if proof else None
    yield (*own, *first, f"{age(passed, now)} ago, in {proof.seconds:.0f} s" if proof and passed else "-")
    yield from ((*[""] * len(own), *cells, "") for cells in further)


def _of_copy(copy: Copy, now: datetime) -> tuple[str, str, str]:
    name = copy.object.rpartition("/")[2]
    schedule = "suspended" if copy.suspended else copy.schedule or "none"
    last = moment(copy.last_success or "")
    if last is None:
        return f"{copy.tool} {name}", schedule, "?" if copy.last_success is None else "never"
    return f"{copy.tool} {name}", schedule, f"{age(last, now)} ago"
