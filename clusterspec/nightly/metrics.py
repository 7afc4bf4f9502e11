"""Writes Prometheus metrics about the nightly runs for node_exporter's textfile collector.

The metrics of a run are timestamps rather than states. If the runs stop, a state would stay green, whereas a timestamp
visibly ages.
"""

import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import fields
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge, generate_latest

from clusterspec.core.state import atomic
from clusterspec.nightly import scenario_metrics
from clusterspec.nightly.memory import NightlyState
from clusterspec.nightly.outcome import NightlyRun
from clusterspec.nightly.profiles import PROFILES, list_covered_profiles
from clusterspec.target.inventory.nightly import Budgets

_PREFIX = "clusterspec_night"
_COMMON_LABELS = ("cluster", "tier")
_ABANDONED_SECONDS = 26 * 3600.0
"""A profile that has not run for this many seconds is considered no longer scheduled."""


def write(
    folder: Path,
    cluster: str,
    profile: str,
    memory: NightlyState,
    budgets: Budgets,
    night: NightlyRun | None,
    due: float = 0.0,
    every: int | None = None,
) -> None:
    """Replace the metrics file of this cluster and profile. Raises OSError.

    `profile` is the profile's name, and `memory` is the saved state that supplies the timestamps. `night` is the
    finished run. While a run is in progress, `night` is None and `due` is the run's deadline as a Unix time.
    `every` is the interval between runs in minutes, if there are several a day.
    """
    registry = CollectorRegistry()

    def add_gauge(name: str, help_text: str, values: Iterable[tuple[str, float]], label: str = "") -> None:
        metric = Gauge(
            f"{_PREFIX}_{name}", help_text, (*_COMMON_LABELS, *([label] if label else [])), registry=registry
        )
        for key, value in values:
            metric.labels(cluster, profile, *([key] if label else [])).set(value)

    add_gauge("started_timestamp_seconds", "When the last nightly run began.", [("", memory.started)])
    add_gauge("finished_timestamp_seconds", "When the last nightly run ended.", [("", memory.finished)])
    add_gauge(
        "due_timestamp_seconds", "The deadline of the run in progress; 0 if there is none.", [("", due)]
    )
    add_gauge(
        "ended_timestamp_seconds",
        (
            "When the last nightly run with this outcome ended; 0 if there was none. For green, initially "
            "the first run's start."
        ),
        memory.ended.items(),
        "outcome",
    )
    add_gauge(
        "delivered_timestamp_seconds",
        "When this channel last accepted all pending messages; 0 if it never did.",
        memory.delivered.items(),
        "channel",
    )
    phase_budgets = {phase.name: getattr(budgets, phase.name) for phase in fields(budgets)}
    add_gauge(
        "phase_budget_seconds",
        "The planned duration of a phase.",
        ((name, seconds) for name, seconds in phase_budgets.items() if seconds),
        "phase",
    )
    if night is not None:
        phases = () if night.maintenance else night.phases.items()
        add_gauge("phase_seconds", "The duration of a phase of the last nightly run.", phases, "phase")
        add_gauge(
            "scenarios", "The scenarios of the last nightly run by verdict.", night.counts.items(), "verdict"
        )
    scenario_metrics.add_metrics(registry, cluster, profile, memory, every)
    atomic.publish(_get_metrics_file(folder, cluster, profile), generate_latest(registry))
    if night is not None:
        _remove_superseded(folder, cluster, profile)


def _remove_superseded(folder: Path, cluster: str, profile: str) -> None:
    """Remove the metrics files of profiles that `profile` includes or that are no longer scheduled.

    The collector would otherwise serve their stale values forever.
    """
    for other in PROFILES.keys() - {profile}:
        file = _get_metrics_file(folder, cluster, other)
        with suppress(FileNotFoundError):
            is_frequent = scenario_metrics.INTERVAL.encode() in file.read_bytes()
            is_covered = other in list_covered_profiles(profile) and not is_frequent
            if is_covered or time.time() - file.stat().st_mtime > _ABANDONED_SECONDS:
                file.unlink()


def _get_metrics_file(folder: Path, cluster: str, profile: str) -> Path:
    return folder / f"clusterspec-{cluster}-{profile}.prom"
