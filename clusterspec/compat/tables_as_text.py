"""Backward compatibility: the old plain-text formatters for the backup and preflight tables."""

from collections.abc import Iterable, Sequence
from datetime import datetime

from clusterspec.cli import backups_table
from clusterspec.health.backups.table import Row
from clusterspec.preflight import table as preflight
from clusterspec.reports.console import Style


def of_backups(rows: Sequence[Row], now: datetime) -> list[str]:
    """Return an empty line followed by the lines of the backup table, or no lines if there are no rows."""
    return ["", *backups_table.format_table(rows, now, Style())] if rows else []


def of_preflight(table: Iterable[preflight.Row], works: Iterable[str] = ()) -> str:
    """Format the preflight checks that passed (`works`) and those that failed (`table`) as text."""
    return "\n".join(preflight.format_table(table, works, Style()))
