"""Former plain-text table formatters of the commands."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime

from clusterspec.cli import backups_table
from clusterspec.health.backups.table import Row
from clusterspec.preflight import table as preflight
from clusterspec.reports.console import Style


def of_backups(rows: Sequence[Row], now: datetime) -> list[str]:
    """Return the table of backups as text, after an empty line."""
    return ["", *backups_table.format_table(rows, now, Style())] if rows else []


def of_preflight(table: Iterable[preflight.Row], works: Iterable[str] = ()) -> str:
    """Format the passed preflight checks and the table of failed ones."""
    return "\n".join(preflight.format_table(table, works, Style()))
