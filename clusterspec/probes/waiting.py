"""Poll until a condition is true, and report the observed values if it never is.

`eventually` waits until a condition becomes true and stays true for a given time. `holds` requires the condition
from the first poll on. A report lists only the observations that changed, with their times; changes between two
polls are not seen.

A wait stops immediately if a server rejects a credential (see `refusals`). In the lab, time lost to CPU starvation
does not count against the timeout (see `deadlines`).
"""

import math
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Protocol

from clusterspec.probes import deadlines, refusals
from clusterspec.probes.describe import describe
from clusterspec.probes.outcomes import CannotObserve

PROGRESS_DELAY_SECONDS = 2.0
"""Seconds before a wait reports progress."""
PROGRESS_INTERVAL_SECONDS = 5.0
"""The maximum seconds between progress reports. Changes are reported immediately."""
_MAX_CHANGES = 12
"""The maximum number of changes in a report. A longer history keeps its first two and its latest changes."""
_LONG_WAIT_SECONDS, _BACKOFF_FRACTION, _MAX_PAUSE_SECONDS = 600.0, 0.02, 60.0
"""A wait of more than ten minutes pauses for 2 % of the time that it has taken, but at most for a minute."""


@dataclass(frozen=True, slots=True)
class Timeouts:
    """The time limits of a wait, in seconds.

    Attributes:
        within: The time after the first observation by which the condition must become true. An observation that
            starts in time counts, so a wait takes at most `within` plus `hold` plus one observation. If the time
            runs out while `abort_if` is running, one more observation decides.
        every: The pause between observations. Long waits extend it (see `pause_after`).
        hold: How long the condition must then stay true. A false or failed observation restarts this period.

    """

    within: float
    every: float = 0.5
    hold: float = 0.0

    def __post_init__(self) -> None:
        if self.within < 0 or self.every <= 0 or self.hold < 0:
            raise ValueError(f"timeouts must have within >= 0, every > 0 and hold >= 0, in seconds: {self!r}")

    def pause_after(self, elapsed: float) -> float:
        """Return the pause after a false observation. Long waits back off to reduce the load on the target."""
        return (
            max(self.every, min(elapsed * _BACKOFF_FRACTION, _MAX_PAUSE_SECONDS))
            if self.within > _LONG_WAIT_SECONDS
            else self.every
        )

    def __str__(self) -> str:
        return f"within {self.within:g} s" + (f", and then for {self.hold:g} s" if self.hold else "")


class Clock(Protocol):
    """A monotonic clock that can sleep."""

    def now(self) -> float:
        """Return the time in seconds since an arbitrary origin."""
        ...

    def sleep(self, seconds: float) -> None:
        """Sleep for the given number of seconds."""
        ...


class _SystemClock:
    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


SYSTEM_CLOCK: Clock = _SystemClock()
pause = SYSTEM_CLOCK.sleep  # use only for a known delay, such as one that a server requests


class Progress(Protocol):
    """Receives the progress of a long wait; times in seconds."""

    def __call__(self, expected: str, observed: object, elapsed: float, within: float) -> None:
        """Receive the latest observation. `within` is the deadline, or the end of a hold that lasts beyond it."""
        ...


def _ignore_progress(expected: str, observed: object, elapsed: float, within: float) -> None:
    """Report no progress."""


NO_PROGRESS: Progress = _ignore_progress


def never_give_up(_value: object) -> str | None:
    """Never give up early."""
    return None


@dataclass(frozen=True, slots=True)
class Seen:
    """An observation, and its time in seconds after the first one."""

    at: float
    value: object


@dataclass(frozen=True, slots=True)
class WaitReport:
    """The record of a failed wait.

    `history` has each observation that differed from the previous one, and `looks` counts all observations. `elapsed`
    is the duration of the wait and `held` the longest time for which the condition stayed true, in seconds. `gave_up`
    is the reason why the wait stopped early, or None. `overload` is any evidence that this machine was overloaded.
    """

    expected: str
    timeouts: Timeouts
    history: tuple[Seen, ...]
    looks: int
    elapsed: float
    held: float = 0.0
    gave_up: str | None = None
    overload: deadlines.Overload | None = None

    def __str__(self) -> str:
        last = self.history[-1]
        count_text = "1 observation" if self.looks == 1 else f"{self.looks} observations"
        limit_text = f", {self.timeouts}" if self.timeouts.within or self.timeouts.hold else ""
        lines = [
            f"expected: {self.expected}{limit_text}",
            f"last observed: {describe(last.value)}",
            f"  (from {last.at:.1f} s to {self.elapsed:.1f} s; {count_text} in all)",
        ]
        if self.gave_up is not None:
            lines.append(f"gave up early: {self.gave_up}")
        if self.timeouts.hold and self.held:
            lines.append(f"the condition was true for at most {self.held:.1f} s of {self.timeouts.hold:g} s")
        elif self.timeouts.hold and len(self.history) > 1:
            lines.append(f"the condition was never true; it must hold for {self.timeouts.hold:g} s")
        earlier_lines = [f"  {seen.at:7.1f} s  {describe(seen.value, 300)}" for seen in self.history[:-1]]
        if len(earlier_lines) > _MAX_CHANGES:
            earlier_lines[2 : 2 - _MAX_CHANGES] = [
                f"        ...  {len(earlier_lines) - _MAX_CHANGES} more changes"
            ]
        if earlier_lines:
            lines += ["before that:", *earlier_lines]
        return "\n".join(lines)


class NeverHappened(AssertionError):
    """The condition did not become or stay true, so the scenario fails. `story` is the `WaitReport`."""

    def __init__(self, report: WaitReport) -> None:
        super().__init__(report)
        self.story = report
        self.expected = report.expected
        self.history = list(report.history)
        self.held = report.held


class NeverObserved(CannotObserve):
    """The last observation raised an error, so the verdict is `unknown`. `story` is the `WaitReport`."""

    def __init__(self, report: WaitReport) -> None:
        last = report.history[-1].value
        if not isinstance(last, CannotObserve):
            raise TypeError(f"the last observation did not fail: {last!r}")
        super().__init__(last.what, last.vantage, last.because)
        self.args = (report,)
        self.story = report
        self.expected = report.expected
        self.history = list(report.history)
        self.held = report.held

    def __str__(self) -> str:
        return str(self.story)


def eventually[T](
    observe: Callable[[], T],
    until: Callable[[T], bool],
    *,
    expected: str,
    timeouts: Timeouts,
    abort_if: Callable[[T], str | None] = never_give_up,
    clock: Clock = SYSTEM_CLOCK,
    progress: Progress = NO_PROGRESS,
    abort_unseen: Callable[[CannotObserve], str | None] = never_give_up,
) -> T:
    """Observe until the condition is true and has stayed true; return the last observation.

    Args:
        observe: returns one observation, in bounded time. After `CannotObserve` it is called again; any other
            exception ends the wait.
        until: the condition.
        expected: the condition as text, for reports and progress ("5 of 5 nodes Ready").
        timeouts: the time limits.
        abort_if: returns why the condition can never become true, or None; called while it is false.
        clock: the clock.
        progress: receives observations after `PROGRESS_DELAY_SECONDS` seconds.
        abort_unseen: returns why an observation that failed can never succeed, or None.

    Raises:
        NeverHappened: the condition was false at the end.
        NeverObserved: the last observation raised `CannotObserve`.

    """
    return _Wait(expected, timeouts, clock, progress).run(observe, until, abort_if, abort_unseen)


def holds[T](
    observe: Callable[[], T],
    until: Callable[[T], bool],
    *,
    expected: str,
    timeouts: Timeouts,
    clock: Clock = SYSTEM_CLOCK,
    progress: Progress = NO_PROGRESS,
) -> T:
    """Observe for `timeouts.hold` seconds and require the condition each time; return the last observation.

    The first false observation fails. `CannotObserve` restarts the hold, until `timeouts.within` is over. Raises as
    `eventually`.
    """

    def broken(_value: T) -> str | None:
        return "the condition must be true from the first observation on"

    return _Wait(expected, timeouts, clock, progress).run(observe, until, broken)


class _Wait:
    """The state of one wait."""

    def __init__(self, expected: str, timeouts: Timeouts, clock: Clock, progress: Progress) -> None:
        self.expected = expected
        self.timeouts = timeouts
        self.clock = clock
        self.progress = progress
        self.start = clock.now()
        self.deadline = deadlines.Deadline(timeouts.within)
        self.history: list[Seen] = []
        self.observation_count = 0
        self.longest_hold_seconds = 0.0
        self.end = timeouts.within  # seconds from the start to the timeout, or to the end of the current hold
        self.reported = 0  # the length of the history at the last report
        self.reported_at = 0.0

    def run[T](
        self,
        observe: Callable[[], T],
        until: Callable[[T], bool],
        abort_if: Callable[[T], str | None],
        abort_unseen: Callable[[CannotObserve], str | None] = never_give_up,
    ) -> T:
        """Poll until `until` has been true for the hold time. A hold in progress may continue past the timeout."""
        hold_start: float | None = None  # when the condition was first seen true; None while it is not true
        while True:
            started_at, get_refusal = self._elapsed(), refusals.watch()
            try:
                value = observe()
            except CannotObserve as error:
                is_expired = self.deadline.limit <= self._elapsed()
                self._record(started_at, error)
                hold_start = None
                if (reason := get_refusal() or abort_unseen(error)) is not None:
                    raise NeverObserved(self._build_report(reason)) from None
            else:
                is_expired = self.deadline.limit <= self._elapsed()
                self._record(started_at, value)
                if until(value):
                    hold_start = self._elapsed() if hold_start is None else hold_start
                    self.longest_hold_seconds = max(self.longest_hold_seconds, started_at - hold_start)
                    # Written as a sum, like the end of the pause below: a difference may round to less than hold.
                    if started_at >= hold_start + self.timeouts.hold or not self.timeouts.hold:
                        return value
                else:
                    hold_start = None
                    reason = get_refusal() or abort_if(value)
                    if reason is not None:
                        raise NeverHappened(self._build_report(reason))
            # Expiry was checked right after the observation, because a slow `abort_if` can make it out of date.
            if hold_start is None and is_expired:
                raise self._build_failure()
            self.end = self.deadline.limit if hold_start is None else hold_start + self.timeouts.hold
            every = self.timeouts.pause_after(self._elapsed()) if hold_start is None else self.timeouts.every
            self._pause(min(self._elapsed() + every, self.end))

    def _elapsed(self) -> float:
        return self.clock.now() - self.start

    def _record(self, at: float, value: object) -> None:
        self.observation_count += 1
        if not self.history or self.history[-1].value != value:
            self.history.append(Seen(at, value))
        else:
            # Equal values may differ in their messages, as findings do; a report needs the latest.
            self.history[-1] = Seen(self.history[-1].at, value)
        self._report_progress()

    def _report_progress(self) -> None:
        elapsed, last = self._elapsed(), self.history[-1]
        if elapsed >= PROGRESS_DELAY_SECONDS and (
            len(self.history) > self.reported or elapsed - self.reported_at >= PROGRESS_INTERVAL_SECONDS
        ):
            self.reported, self.reported_at = len(self.history), elapsed
            self.progress(self.expected, last.value, elapsed, max(self.end, self._round_limit()))

    def _round_limit(self) -> float:
        """Return the timeout for display, in whole seconds if it was extended."""
        limit = self.deadline.limit
        return math.ceil(limit) if limit > self.timeouts.within else limit

    def _pause(self, until: float) -> None:
        """Sleep, and report progress in long pauses."""
        while (remaining := until - self._elapsed()) > 0:
            due = self.reported_at + PROGRESS_INTERVAL_SECONDS if self.reported else PROGRESS_DELAY_SECONDS
            self.clock.sleep(max(min(remaining, due - self._elapsed()), 0.001))
            self._report_progress()

    def _build_report(self, gave_up: str | None = None) -> WaitReport:
        return WaitReport(
            self.expected,
            self.timeouts,
            tuple(self.history),
            self.observation_count,
            self._elapsed(),
            self.longest_hold_seconds,
            gave_up,
        )

    def _build_failure(self) -> NeverHappened | NeverObserved:
        is_unobserved = isinstance(self.history[-1].value, CannotObserve)
        report = replace(self._build_report(), overload=self.deadline.record_expiry())
        return NeverObserved(report) if is_unobserved else NeverHappened(report)
