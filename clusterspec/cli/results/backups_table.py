"""The table that ``clusterspec backups`` prints."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from clusterspec.check.health.backups.model import INLINE_VOLUME, PVC_KIND
from clusterspec.check.health.backups.table import Copy, Row
from clusterspec.core.text import format_age, join_with_and, parse_utc_time
from clusterspec.reports.text import columns
from clusterspec.reports.text.columns import Column
from clusterspec.reports.text.console import Style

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


def format_table(rows: Sequence[Row], now: datetime, style: Style) -> list[str]:
    """Format the table. Notes that do not fit in a column are printed below their row."""
    table: list[columns.Row] = []
    for row in rows:
        *leading_lines, last = _format_cells(row, now)
        remarks = dict.fromkeys(remark for backup in row.backups for remark in _describe_limits(backup))
        table += (*map(columns.Row, leading_lines), columns.Row(last, (*row.findings, *row.notes, *remarks)))
    return columns.format_table(_COLUMNS, table, style)


def _describe_limits(backup: Copy) -> Iterator[str]:
    """Yield a note if a backup is partial, its location is unknown, or support for its tool is untested."""
    if backup.part:
        yield f"{backup.object} covers only {backup.part}"
    limits = [
        *([] if backup.where else ["the backup's Kubernetes objects do not specify a storage location"]),
        *([] if backup.tried else ["support is untested against the real product"]),
    ]
    if limits:
        yield f"{backup.tool}: {'; '.join(limits)}"


def _format_cells(row: Row, now: datetime) -> Iterator[tuple[str, ...]]:
    """Yield the table cells of a PVC or database, one line per backup."""
    name = f"{row.namespace}/{row.name}" if row.namespace else row.name
    applications = [application.partition(" ")[2] for application in row.applications]
    data_cells = (
        name if row.kind in {PVC_KIND, INLINE_VOLUME} else f"{name} (database)",
        join_with_and(applications, 2) if applications else "-",
        row.size or "-",
        str(row.replicas or "?"),
        row.state,
    )
    backup_cells = [(*_format_backup(backup, now), backup.where or "?") for backup in row.backups]
    first_backup = backup_cells[0] if backup_cells else ("-",) * 4
    yield (*data_cells, *first_backup, _format_last_restore(row, now))
    for cells in backup_cells[1:]:
        yield (*[""] * len(data_cells), *cells, "")


def _format_last_restore(row: Row, now: datetime) -> str:
    restore = row.last_proven_restore
    if restore and (restored_at := parse_utc_time(restore.at)):
        return f"{format_age(restored_at, now)} ago, in {restore.seconds:.0f} s"
    return "-"


def _format_backup(backup: Copy, now: datetime) -> tuple[str, str, str]:
    name = backup.object.rpartition("/")[2]
    schedule = "suspended" if backup.suspended else backup.schedule or "none"
    last = parse_utc_time(backup.last_success or "")
    if last is None:
        return f"{backup.tool} {name}", schedule, "?" if backup.last_success is None else "never"
    return f"{backup.tool} {name}", schedule, f"{format_age(last, now)} ago"
