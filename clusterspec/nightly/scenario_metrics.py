"""Writes the Prometheus metrics of individual scenarios and of schedules that run several times a day."""

from collections.abc import Callable
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge, generate_latest

from clusterspec.core import text
from clusterspec.core.state import atomic
from clusterspec.nightly.memory import MAINTENANCE, NightlyState
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.statuses import ScenarioStatus
from clusterspec.reports.record.model import Verdict

INTERVAL = "clusterspec_schedule_interval_seconds"
_DAY_MINUTES = 24 * 60


def write(folder: Path, cluster: str, schedule: str, state: NightlyState, every: int | None) -> None:
    """Replace the metrics file of a schedule. Raises OSError.

    The file omits the ``clusterspec_night`` series, because the newest such series counts as the latest nightly run.
    """
    registry = CollectorRegistry()
    add_metrics(registry, cluster, schedule, state, every or _DAY_MINUTES)
    is_failing = state.finished > max(state.ended.get(key, 0.0) for key in (Outcome.GREEN.word, MAINTENANCE))
    help_text = "1 if the last run of the schedule was not green, outside a maintenance window."
    _add_run_gauge(registry, "clusterspec_schedule_failing", help_text, (cluster, schedule), is_failing)
    atomic.publish(folder / f"clusterspec-{cluster}.{schedule}.prom", generate_latest(registry))


def add_metrics(
    registry: CollectorRegistry, cluster: str, profile: str, state: NightlyState, every: int | None
) -> None:
    """Add the series of each scenario, and those of the schedule if runs start every `every` minutes."""
    in_maintenance = state.ended.get(MAINTENANCE) == state.finished

    def add_gauge(name: str, help_text: str, get_value: Callable[[ScenarioStatus], float]) -> None:
        labels = ("cluster", "tier", "id", "feature")
        gauge = Gauge(f"clusterspec_scenario_{name}", help_text, labels, registry=registry)
        for status in state.scenarios:
            values = map(text.sanitize_text, (status.id, status.feature))
            gauge.labels(cluster, profile, *values).set(get_value(status))

    add_gauge(
        "success",
        "1 if the scenario passed in its last run; 0 for every other verdict.",
        lambda status: status.verdict is Verdict.PASS,
    )
    add_gauge("duration_seconds", "The duration of the scenario's last run.", lambda status: status.seconds)
    add_gauge(
        "last_run_timestamp_seconds",
        "When the last run with the scenario ended.",
        lambda status: status.finished,
    )
    add_gauge(
        "watched",
        "1 if it should raise an alert that the scenario did not pass.",
        lambda status: status.watched and not in_maintenance,
    )
    if every:
        labels = cluster, profile
        _add_run_gauge(
            registry, INTERVAL, "The interval between the runs of the schedule.", labels, every * 60
        )
        name = "clusterspec_schedule_finished_timestamp_seconds"
        _add_run_gauge(registry, name, "When the last run of the schedule ended.", labels, state.finished)


def _add_run_gauge(
    registry: CollectorRegistry, name: str, help_text: str, labels: tuple[str, str], value: float
) -> None:
    Gauge(name, help_text, ("cluster", "tier"), registry=registry).labels(*labels).set(value)
