"""The figures of the nights, as a file for the textfile collector of node_exporter.

They are times and not states: a state stays as it was when the nights stop, and a time becomes old.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import fields
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge, write_to_textfile

from clusterspec.inventory.nightly import Budgets
from clusterspec.nightly.memory import Memory
from clusterspec.nightly.outcome import Night

_PREFIX = "clusterspec_night"
_PLACE = ("cluster", "tier")


def write(
    folder: Path, cluster: str, tier: str, memory: Memory, budgets: Budgets, night: Night | None
) -> None:
    """Replace the file of this cluster and tier. night: the last one, None while it runs. Raises OSError."""
    registry = CollectorRegistry()

    def gauge(name: str, about: str, values: Iterable[tuple[str, float]], label: str = "") -> None:
        made = Gauge(f"{_PREFIX}_{name}", about, (*_PLACE, *([label] if label else [])), registry=registry)
        for key, value in values:
            made.labels(cluster, tier, *([key] if label else [])).set(value)

    gauge("started_timestamp_seconds", "When the last night began.", [("", memory.started)])
    gauge("finished_timestamp_seconds", "When the last night ended.", [("", memory.finished)])
    gauge(
        "ended_timestamp_seconds",
        "When the last night with this outcome ended; 0 if there was none, and for green when nights began.",
        memory.ended.items(),
        "outcome",
    )
    gauge(
        "delivered_timestamp_seconds",
        "When this channel last accepted all that was to be sent.",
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
        gauge("phase_seconds", "The duration of a phase of the last night.", night.phases.items(), "phase")
        gauge("scenarios", "The scenarios of the last night by verdict.", night.counts.items(), "verdict")
    write_to_textfile(str(folder / f"clusterspec-{cluster}-{tier}.prom"), registry)
