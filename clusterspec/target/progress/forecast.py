"""Estimates the remaining time of a multi-stage command.

Each stage has an expected duration. The ratio of actual to expected time for finished work (the slowness) scales the
estimate for all remaining work.
"""

import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Protocol

_PRIOR_WEIGHT_SECONDS = 20.0
"""The weight of the previous slowness estimate, in seconds of observed computation."""
_MIN_SLOWNESS, _MAX_SLOWNESS = 0.1, 20.0


class Stage(Protocol):
    """A part of a command. Durations are expected seconds at a slowness of 1."""

    @property
    def name(self) -> str:
        """The stage's description, such as "building the lab"."""
        ...

    @property
    def idle(self) -> float:
        """The share of its time that a faster machine does not shorten: timers, downloads."""
        ...

    @property
    def expected(self) -> float:
        """The expected total duration in seconds."""
        ...

    @property
    def count(self) -> str:
        """The progress text, such as "3 of 74 units ready"; may be empty."""
        ...

    def rest(self, elapsed: float, stretch: float) -> float:
        """Return the remaining work, in seconds at a slowness of 1.

        `elapsed` is the wall-clock seconds since the stage started, and `stretch` is its current slowdown factor.
        """
        ...


def compute_slowdown(idle: float, slowness: float) -> float:
    """Return the slowdown factor for work of which the fraction ``idle`` is spent waiting."""
    return idle + (1 - idle) * slowness


@dataclass(slots=True, eq=False)
class TimedStage:
    """A stage of which only the duration is known."""

    name: str
    expected: float
    idle: float = 0.3
    count: str = ""

    def rest(self, elapsed: float, stretch: float) -> float:
        """Return the expected duration minus the elapsed time."""
        return max(self.expected - elapsed / stretch, 0.0)


@dataclass(slots=True, eq=False)
class UnitsStage:
    """A stage whose progress is measured by the number of units that are ready.

    `ends` maps each unit to the seconds after which it was ready in an earlier build. `total` is the number of
    units in this build. `Stage` describes the other public fields.
    """

    name: str
    expected: float
    ends: Mapping[str, float]
    total: int
    idle: float = 0.3
    _ready: set[str] = field(default_factory=set[str])
    _counted: int = 0
    _counted_at: float = 0.0

    @property
    def count(self) -> str:
        """The units that are ready."""
        return f"{len(self._ready)} of {self.total} units ready" if self.total else ""

    def ready(self, unit: str) -> None:
        """Record that a unit is ready."""
        self._ready.add(unit)

    def rest(self, elapsed: float, stretch: float) -> float:
        """Estimate the remaining time from when the earlier build had the same number of units ready."""
        milestones = [0.0, *sorted(self.ends.values()), self.expected]
        ready_count = len(self._ready & self.ends.keys())
        if ready_count != self._counted:
            self._counted, self._counted_at = ready_count, elapsed
        # Progress follows the clock since the last unit became ready, but stops at the next milestone.
        reached = min(
            milestones[ready_count] + (elapsed - self._counted_at) / stretch, milestones[ready_count + 1]
        )
        return max(self.expected - reached, 0.0)


class TimeEstimator:
    """Tracks the stages of a command and estimates the remaining time.

    `stage` is the current stage, and `ahead` lists the stages that have not started. This class is not thread-safe;
    ``ProgressDisplay`` guards it with a lock.
    """

    def __init__(
        self, stages: Iterable[Stage] = (), slowness: float = 1.0, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self.ahead = list(stages)
        self.stage: Stage | None = None
        self.slowness = slowness
        self.guessed = False
        """True if too few durations are known to show a remaining time."""
        self._clock = clock
        self._slowness_at_stage_start = slowness
        self._stage_started_at = clock()

    @property
    def elapsed(self) -> float:
        """Seconds since the current stage began."""
        return self._clock() - self._stage_started_at

    def begin(self, stage: Stage) -> None:
        """Start a stage, and drop any planned stages before it."""
        if stage in self.ahead:
            del self.ahead[: self.ahead.index(stage) + 1]
        self.stage = stage
        self._stage_started_at = self._clock()
        self._slowness_at_stage_start = self.slowness

    def left(self) -> float:
        """Seconds until the last stage has ended. Each call improves the estimate of the slowness."""
        remaining_seconds = 0.0
        if (stage := self.stage) is not None:
            elapsed = self.elapsed
            remaining_seconds = stage.rest(elapsed, compute_slowdown(stage.idle, self.slowness))
            if stage.expected:
                self._update_slowness(stage, elapsed, max(stage.expected - remaining_seconds, 0.0))
            remaining_seconds *= compute_slowdown(stage.idle, self.slowness)
        return remaining_seconds + sum(
            later_stage.expected * compute_slowdown(later_stage.idle, self.slowness)
            for later_stage in self.ahead
        )

    def _update_slowness(self, stage: Stage, elapsed: float, done_seconds: float) -> None:
        """Divide actual by expected computing time. The prior weight on both damps early samples."""
        actual = elapsed - done_seconds * stage.idle + _PRIOR_WEIGHT_SECONDS * self._slowness_at_stage_start
        expected = done_seconds * (1 - stage.idle) + _PRIOR_WEIGHT_SECONDS
        self.slowness = min(max(actual / expected, _MIN_SLOWNESS), _MAX_SLOWNESS)


def format_time_left(left: float) -> str:
    """Format the remaining time, rounded to reflect the estimate's precision."""
    if left >= 150:  # noqa: PLR2004 - below it, rounding to minutes is an error of more than a fifth
        return f"about {round(left / 60)} min left"
    if left < 60:  # noqa: PLR2004 - a minute
        return "less than a minute left"
    minutes, seconds = divmod(round(left / 30) * 30, 60)
    return f"about {minutes} min {seconds} s left" if seconds else f"about {minutes} min left"
