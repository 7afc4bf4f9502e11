"""Writes Prometheus metrics about the nightly runs for node_exporter's textfile collector.

The metrics are timestamps rather than states. If the runs stop, a state would stay green, whereas a timestamp visibly
ages.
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
"""A profile that has not run for this many seconds is considered no longer scheduled."""


def write(
    folder: Path,
    cluster: str,
    tier: str,
    memory: Memory,
    budgets: Budgets,
    night: Night | None,
    due: float = 0.0,
) -> None:
    """Replace the metrics file of this cluster and profile. Raises OSError.

    ``night`` is the finished run, or None while a run is in progress. ``due`` is the deadline of the run in progress.
    """
    registry = CollectorRegistry()

    def gauge(name: str, about: str, values: Iterable[tuple[str, float]], label: str = "") -> None:
        made = Gauge(f"{_PREFIX}_{name}", about, (*_PLACE, *([label] if label else [])), registry=registry)
        for key, value in values:
            made.labels(cluster, tier, *([key] if label else [])).set(value)

    gauge("started_timestamp_seconds", "When the last nightly run began.", [("", memory.started)])
    gauge("finished_timestamp_seconds", "When the last nightly run ended.", [("", memory.finished)])
    gauge("due_timestamp_seconds", "The deadline of the run in progress; 0 if there is none.", [("", due)])
    gauge(
        "ended_timestamp_seconds",
        "When the last nightly run with this outcome ended; 0 if there was none. For green, initially the first run's start.",
        memory.ended.items(),
        "outcome",
    )
    gauge(
        "delivered_timestamp_seconds",
        "When this channel last accepted all pending messages; 0 if it never did.",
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
        gauge("phase_seconds", "The duration of a phase of the last nightly run.", phases, "phase")
        gauge("scenarios", "The scenarios of the last nightly run by verdict.", night.counts.items(), "verdict")
    write_to_textfile(str(_file(folder, cluster, tier)), registry)
    if night is not None:
        _remove_superseded(folder, cluster, tier)


def _remove_superseded(folder: Path, cluster: str, profile: str) -> None:
    """Remove the files of covered or abandoned profiles, which the collector would serve forever."""
    for other in PROFILES.keys() - {profile}:
        file = _file(folder, cluster, other)
        with suppress(FileNotFoundError):
            if other in covered(profile) or time.time() - file.stat().st_mtime > _GIVEN_UP:
                file.unlink()


def _file(folder: Path, cluster: str, profile: str) -> Path:
    return folder / f"clusterspec-{cluster}-{profile}.prom"
