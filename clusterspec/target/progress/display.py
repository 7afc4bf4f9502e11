"""Shows the progress of a long command.

A terminal gets a display that is redrawn in place. Any other stream, such as a CI log, gets one status line a
minute. All lines can also be written to a details file.
"""

import contextlib
import math
import os
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Self, TextIO

from clusterspec.core.state import permissions
from clusterspec.core.text import truncate_end
from clusterspec.target.progress.forecast import Stage, TimeEstimator, format_time_left
from clusterspec.target.progress.status import ProgressStatus, TaskRow, format_minutes
lazy from clusterspec.target.progress import live as drawing
lazy from clusterspec.target.progress.live import StatusArea

LOG_INTERVAL_SECONDS = 60.0
"""Seconds between two status lines in a log."""
_REDRAW_SECONDS = 0.5
_FORECAST_INTERVAL_SECONDS = 2.0
"""Seconds between two estimates of the remaining time. Each estimate simulates the rest of the run."""
_LOG_FORECAST_INTERVAL_SECONDS = 15.0
_MIN_OBSERVED_SECONDS = 30.0
"""Seconds for which the estimate must have been compared with the real pace before it is shown."""
_STALE_SECONDS = 7.0
"""Seconds without a report after which a wait counts as finished. Waits report at least every five seconds."""
_MAX_LINE_LENGTH = 200


@dataclass(slots=True)
class _Task:
    """A task in progress. `since` and `reported` are the clock times of its start and of its latest `detail`."""

    since: float
    begun: bool
    """True if `ProgressDisplay.begins` announced the task, so `ends` will follow; False if only `waits` did."""
    detail: str = ""
    reported: float = 0.0


def is_interactive(stream: TextIO) -> bool:
    """Whether the stream is a terminal that can be redrawn. Some CI services pretend to be one."""
    return (
        stream.isatty()
        and os.environ.get("TERM", "dumb") not in {"dumb", "unknown"}
        and not os.environ.get("CI")
    )


def escape_control_characters(text: str) -> str:
    """Escape all terminal control characters except newlines."""
    return "".join(
        character if character.isprintable() or character == "\n" else ascii(character)[1:-1]
        for character in text
    )


class ProgressDisplay:
    """Shows progress while its ``with`` block runs. Thread-safe, and ignores write errors such as a closed pipe."""

    def __init__(
        self,
        stream: TextIO | None,
        outlook: TimeEstimator,
        *,
        live: bool = True,
        colours: bool = True,
        details: Path | None = None,
        redact: Callable[[str], str] = str,
        poll: Callable[[], None] = lambda: None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        """Set up the display. With `stream` None, nothing is printed.

        `live` allows redrawing in place on a terminal. Every line is also appended to the file `details`. `redact`
        removes secrets from each text before it is truncated, shown or stored. `poll` is called in the background
        thread before each redraw. `clock` returns seconds.
        """
        self.outlook, self.details = outlook, details
        self.lock = threading.RLock()
        """Held by whatever changes the outlook or one of its stages."""
        self._stream, self._redact, self._poll, self._clock = stream, redact, poll, clock
        self._started_at = self._printed_at = clock()
        self._seconds_left, self._estimated_at, self._fraction_done = 0.0, -math.inf, 0.0
        self._estimates: deque[tuple[float, float]] = deque()
        self._is_estimate_confirmed = False
        self._tasks: dict[str, _Task] = {}
        self._screen: StatusArea | None = None
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, name="display", daemon=True)
        if live and stream is not None and is_interactive(stream):
            self._screen = drawing.StatusArea(stream, colours=colours)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        try:
            self._thread.join()
            self._poll()
        finally:
            self.stop_drawing()

    @property
    def is_live(self) -> bool:
        """Whether the display redraws a terminal."""
        return self._screen is not None

    def stop_drawing(self) -> None:
        """Leave the terminal to a prompt or to other output, and continue as in a log."""
        with self.lock, contextlib.suppress(OSError):
            screen, self._screen = self._screen, None
            if screen is not None:
                screen.close()

    def say(self, line: str, style: str = "") -> None:
        """Print a line that stays on the screen. `style` is a style name of the `rich` library."""
        line = escape_control_characters(self._redact(line))
        with self.lock:
            self._store(line)
            with contextlib.suppress(OSError):
                if self._screen is not None:
                    self._screen.print(line, style)
                elif self._stream is not None:
                    self._stream.write(f"{line}\n")
                    self._stream.flush()

    def note(self, line: str) -> None:
        """Write a line to the details file without printing it."""
        with self.lock:
            self._store(escape_control_characters(self._redact(line)))

    def stage(self, stage: Stage) -> None:
        """Start a stage and announce it."""
        with self.lock:
            self.outlook.begin(stage)
            self._estimated_at, self._printed_at = -math.inf, self._clock()
            self.say(str(self.status()), "bold")

    def begins(self, what: str) -> None:
        """Show a task as in progress until ``ends`` is called."""
        with self.lock:
            self._tasks[what] = _Task(self._clock(), begun=True)

    def waits(self, what: str, detail: str, elapsed: float = 0.0) -> None:
        """Show the condition that a task has been waiting on for ``elapsed`` seconds."""
        detail = self._format_single_line(detail)
        with self.lock:
            task = self._tasks.setdefault(what, _Task(self._clock() - elapsed, begun=False))
            task.detail, task.reported = detail, self._clock()

    def ends(self, what: str) -> None:
        """Remove a task from the display."""
        with self.lock:
            self._tasks.pop(what, None)

    def status(self) -> ProgressStatus:
        """Return the current progress."""
        with self.lock:
            now, outlook = self._clock(), self.outlook
            elapsed = now - self._started_at
            self._refresh_estimate(elapsed)
            self._expire_waits(now)
            shows_time_left = self._is_estimate_confirmed and not outlook.guessed
            rows = (
                TaskRow(self._format_single_line(what), now - task.since, task.detail)
                for what, task in self._tasks.items()
            )
            return ProgressStatus(
                outlook.stage.name if outlook.stage else "starting",
                outlook.stage.count if outlook.stage else "",
                elapsed,
                format_time_left(self._seconds_left) if shows_time_left else "",
                None if outlook.guessed else self._fraction_done,
                tuple(sorted(rows, key=lambda row: -row.seconds)),
            )

    def _refresh_estimate(self, elapsed: float) -> None:
        interval = _FORECAST_INTERVAL_SECONDS if self.is_live else _LOG_FORECAST_INTERVAL_SECONDS
        if elapsed - self._estimated_at >= interval:
            self._seconds_left, self._estimated_at = self.outlook.left(), elapsed
            self._is_estimate_confirmed = self._compare_with_pace(elapsed, self._seconds_left)
            self._fraction_done = max(self._fraction_done, elapsed / (elapsed + self._seconds_left + 1))

    def _expire_waits(self, now: float) -> None:
        for name, task in tuple(self._tasks.items()):
            if now - task.reported > _STALE_SECONDS:
                task.detail = ""
                if not task.begun:
                    del self._tasks[name]

    def _compare_with_pace(self, elapsed: float, seconds_left: float) -> bool:
        """Record an estimate, and return whether it has recently fallen at least half as fast as time has passed."""
        self._estimates.append((elapsed, seconds_left))
        # A long estimate fluctuates more, so it is compared over a longer period.
        period = max(2 * _MIN_OBSERVED_SECONDS, seconds_left / 4)
        while len(self._estimates) > 1 and self._estimates[1][0] <= elapsed - period:
            self._estimates.popleft()
        earlier_elapsed, earlier_seconds_left = self._estimates[0]
        return (
            elapsed - earlier_elapsed >= _MIN_OBSERVED_SECONDS
            and earlier_seconds_left - seconds_left >= (elapsed - earlier_elapsed) / 2
        )

    def tick(self) -> None:
        """Redraw, and report the state if a minute has passed."""
        self._poll()
        with self.lock:
            if self.outlook.stage is None:
                return
            status = self.status()
            if self._screen is not None:
                with contextlib.suppress(OSError):
                    self._screen.draw(status)
            if self._clock() - self._printed_at >= LOG_INTERVAL_SECONDS:
                self._printed_at = self._clock()
                self._estimated_at = -math.inf
                (self.note if self.is_live else self.say)(_summarize_status(self.status()))

    def _run(self) -> None:
        while not self._ended.wait(_REDRAW_SECONDS):
            self.tick()

    def _format_single_line(self, text: str) -> str:
        return escape_control_characters(" ".join(self._redact(text).split()))

    def _store(self, line: str) -> None:
        if self.details is not None:
            with contextlib.suppress(OSError), permissions.open_log(self.details) as file:
                file.write(f"{format_minutes(self._clock() - self._started_at):>6} {line}\n")


def _summarize_status(status: ProgressStatus) -> str:
    """Summarize the status in one line, with the oldest task; tasks with a wait detail are preferred."""
    line = f"  … {format_minutes(status.elapsed)} {status}"
    if row := min(status.rows, key=lambda task: not task.detail, default=None):
        line += f"; {row.what} ({format_minutes(row.seconds)}){f': {row.detail}' if row.detail else ''}"
    return truncate_end(line, _MAX_LINE_LENGTH)
