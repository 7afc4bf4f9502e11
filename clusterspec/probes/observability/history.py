"""Detect changes in series, log and notification volume, using earlier runs and the store's history.

A flow is one named volume over time, such as the log lines per second of one namespace. A reading holds the values of
all flows at one time. The store is Prometheus or the log database.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from clusterspec.probes.observability.retention import DAY, HOUR
from clusterspec.probes.observability.servers import format_duration

type VolumeReading = dict[str, float]
"""The amount of each flow at one time; empty if the store has no data for that time."""
type ReadingsUpdater = Callable[
    [Callable[[dict[str, VolumeReading]], dict[str, VolumeReading]]], dict[str, VolumeReading]
]
"""Updates the saved readings: it applies a function to them (keyed by Unix time), and saves and returns the result."""

_LOOK_BACK_SECONDS = tuple(60 * 2**power for power in range(11))
"""The ages at which the store's history is sampled, from one minute to 17 hours."""
_RETENTION_SECONDS, _MAX_CHANGE_AGE_SECONDS = 9 * DAY, 3 * DAY
"""Readings are kept for nine days. A change that has lasted for three days is the new normal and is not reported."""
_MIN_BASELINE_READINGS = 3


@dataclass(frozen=True, slots=True)
class Change:
    """A change in a flow's volume, from `usual` to `present`, first seen `age` seconds ago.

    `usual` is the baseline's minimum for a drop, and its maximum for a surge.
    """

    usual: float
    present: float
    age: float

    @property
    def since(self) -> str:
        """The duration of the change, for messages."""
        return f"for at least {format_duration(self.age)}" if self.age else "now"


@dataclass(frozen=True, slots=True)
class Flow:
    """One volume over time. `amounts` holds (age in seconds, volume) pairs, from the oldest to the current one."""

    amounts: tuple[tuple[float, float], ...]

    def detect_collapse(self, factor: float) -> Change | None:
        """Detect a drop by `factor` below the preceding readings. Suits flows without a daily cycle."""
        return self._change(
            lambda before, after: _detect_drop(before[-_MIN_BASELINE_READINGS:], after, factor)
        )

    def detect_stop(self) -> Change | None:
        """Detect an hour at zero after a week of nonzero readings. A flow that pauses at weekends never qualifies."""
        change = self._change(lambda before, after: min(before) if min(before) and not any(after) else None)
        if change and change.age >= HOUR and self.amounts[0][0] - change.age >= 7 * DAY:
            return change
        return None

    def detect_surge(self, factor: float, minimum: float) -> Change | None:
        """Detect a rise to at least `minimum` that exceeds the previous peak by `factor`."""
        if not self.amounts or self.amounts[-1][1] < minimum:
            return None
        return self._change(lambda before, after: max(before) if min(after) > max(before) * factor else None)

    def _change(self, get_baseline: Callable[[list[float], list[float]], float | None]) -> Change | None:
        """Find the earliest recent point at which `get_baseline(values_before, values_after)` detects a change."""
        values = [amount for _, amount in self.amounts]
        for first in range(_MIN_BASELINE_READINGS, len(values)):
            age = self.amounts[first][0]
            if (
                age < _MAX_CHANGE_AGE_SECONDS
                and (usual := get_baseline(values[:first], values[first:])) is not None
            ):
                return Change(usual, values[-1], age)
        return None


def _detect_drop(before: list[float], after: list[float], factor: float) -> float | None:
    return min(before) if min(before) > max(after) * factor else None


@dataclass(frozen=True, slots=True)
class History:
    """The current reading (`present`) and the `earlier` readings, keyed by age in seconds, oldest first."""

    earlier: Mapping[float, VolumeReading]
    present: VolumeReading

    @property
    def names(self) -> list[str]:
        """The flows of all readings."""
        return sorted(set(self.present).union(*self.earlier.values()))

    def level(self, name: str) -> Flow:
        """Return a flow, skipping readings that lack it. The flow is empty if it has no current reading."""
        readings = {**self.earlier, 0.0: self.present}.items() if name in self.present else ()
        return Flow(tuple((age, reading[name]) for age, reading in readings if name in reading))

    def count(self, name: str) -> Flow:
        """Return a flow that is zero where a reading lacks it."""
        readings = {**self.earlier, 0.0: self.present}.items()
        return Flow(tuple((age, reading.get(name, 0.0)) for age, reading in readings))


class HistoryCache:
    """Reads a store's history once and caches it while a scenario polls the current values."""

    def __init__(self, remember: ReadingsUpdater) -> None:
        self._remember = remember
        self._readings: dict[float, VolumeReading] | None = None

    def has_baseline(self) -> bool:
        """Whether `history` has found enough earlier readings to detect a change."""
        return len(self._readings or ()) >= _MIN_BASELINE_READINGS

    def history(self, read: Callable[[float], VolumeReading], now: float) -> History:
        """Return the earlier and current readings. `read` returns the reading at a Unix time."""
        if self._readings is None:
            # First call: sample the last 17 hours in the store, and merge them with the readings of earlier runs.
            new = {f"{now - age:.0f}": read(now - age) for age in _LOOK_BACK_SECONDS}
            stored_readings = self._remember(lambda before: _downsample(before | new, now))
            self._readings = {
                float(time): reading for time, reading in (stored_readings | new).items() if reading
            }
        earlier = {now - time: self._readings[time] for time in sorted(self._readings) if time < now}
        return History(earlier, read(now))


def _downsample(readings: dict[str, VolumeReading], now: float) -> dict[str, VolumeReading]:
    """Keep one reading per hour, so that frequent runs need no extra space."""
    times = sorted(int(time) for time, reading in readings.items() if reading and time.isdigit())
    hourly = {time // HOUR: time for time in times if 0 <= now - time < _RETENTION_SECONDS}
    return {str(time): readings[str(time)] for time in hourly.values()}
