"""The figures of the nights, as a file for the textfile collector of node_exporter.

They are times and not states: a state stays as it was when the nights stop, and a time becomes old.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import fields
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge, write_to_textfile

from clusterspec.inventory.nightly import Budgets
from clusterspec.nightly.memory import Memory
from clusterspec.nightly.outcome import Night
from clusterspec.nightly.profiles import PROFILES, covered

_PREFIX = "clusterspec_night"
_PLACE = ("cluster", "tier")
_GIVEN_UP = 26 * 3600.0
"""Seconds after which a profile without a night no longer has any."""


def write(
    folder: Path,
    cluster: str,
    tier: str,
    memory: Memory,
    budgets: Budgets,
    night: Night | None,
    due: float = 0.0,
) -> None:
    """Replace the file of this cluster and profile. Raises OSError.

    night: the last one, None while it runs. due: when the one that runs must have ended.
    """
    registry = CollectorRegistry()

    def gauge(name: str, about: str, values: Iterable[tuple[str, float]], label: str = "") -> None:
        made = Gauge(f"{_PREFIX}_{name}", about, (*_PLACE, *([label] if label else [])), registry=registry)
        for key, value in values:
            made.labels(cluster, tier, *([key] if label else [])).set(value)

    gauge("started_timestamp_seconds", "When the last night began.", [("", memory.started)])
    gauge("finished_timestamp_seconds", "When the last night ended.", [("", memory.finished)])
    gauge("due_timestamp_seconds", "When the night that runs must have ended; 0 if none runs.", [("", due)])
    gauge(
        "ended_timestamp_seconds",
        "When the last night with this outcome ended; 0 if there was none, and for green when nights began.",
        memory.ended.items(),
        "outcome",
    )
    gauge(
        "delivered_timestamp_seconds",
        "When this channel last accepted all that was to be sent; 0 if it never did.",
        memory.delivered.items(),
        "channel",
    )
    planned = {each.name: getattr(budgets, each.name) for each in fields(budgets)}
    gauge(
        "phase_budget_seconds",
        "The planned duration of a phase.",
        ((name, seconds) for name, seconds in planned.items() if seconds),
        "phase",
    )
    if night is not None:
        phases = () if night.maintenance else night.phases.items()
        gauge("phase_seconds", "The duration of a phase of the last night.", phases, "phase")
        gauge("scenarios", "The scenarios of the last night by verdict.", night.counts.items(), "verdict")
    write_to_textfile(str(_file(folder, cluster, tier)), registry)
    if night is not None:
        _remove_superseded(folder, cluster, tier)


def _remove_superseded(folder: Path, cluster: str, profile: str) -> None:
    """Remove the files of the profiles that this one covers or has replaced: the collector serves a file for ever."""
    for other in PROFILES.keys() - {profile}:
        file = _file(folder, cluster, other)
        with suppress(FileNotFoundError):
            if other in covered(profile) or time.time() - file.stat().st_mtime > _GIVEN_UP:
                file.unlink()


def _file(folder: Path, cluster: str, profile: str) -> Path:
    return folder / f"clusterspec-{cluster}-{profile}.prom"
