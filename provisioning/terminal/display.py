"""The progress of a command: a live display on a terminal, a line a minute in a log, and everything in a file."""

from __future__ import annotations

import contextlib
import math
import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Self, TextIO

from clusterspec.provisioning.terminal.forecast import Outlook, Stage, format_time_left
from clusterspec.provisioning.terminal.status import Row, Status, minutes

if TYPE_CHECKING:
    from clusterspec.provisioning.terminal.live import Screen

EVERY = 60.0
"""Seconds between two lines about the state in a log."""
_TICK = 0.5
_FORECAST = 2.0
"""Seconds between two forecasts: each simulates the rest of the run."""
_FORECAST_IN_A_LOG = 15.0
_STALE_SECONDS = 7.0
"""Seconds without a report after which a wait counts as finished. Waits report at least every five seconds."""
_MAX_LINE_LENGTH = 200


@dataclass(slots=True)
class _Work:
    since: float
    begun: bool
    """Whether the task's end will be reported; otherwise the task is only known from its wait reports."""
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


class Display:
    """Shows progress while its ``with`` block runs; safe for several threads, and silent if its reader is gone.

    stream: None prints nothing. live: redraw, if the stream is a terminal. details: the file that gets every line.
    redact: applied to each text before it is truncated, shown or stored. poll: called before each redraw, in a thread.
    """

    def __init__(
        self,
        stream: TextIO | None,
        outlook: Outlook,
        *,
        live: bool = True,
        colours: bool = True,
        details: Path | None = None,
        redact: Callable[[str], str] = str,
        poll: Callable[[], None] = lambda: None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.outlook, self.details = outlook, details
        self.lock = threading.RLock()
        """Held by whatever changes the outlook or one of its stages."""
        self._stream, self._redact, self._poll, self._clock = stream, redact, poll, clock
        self._begun = self._printed_at = clock()
        self._left, self._left_at, self._done = 0.0, -math.inf, 0.0
        self._work: dict[str, _Work] = {}
        self._screen: Screen | None = None
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, name="display", daemon=True)
        if live and stream is not None and is_interactive(stream):
            from clusterspec.provisioning.terminal import live as drawing  # noqa: PLC0415 - a log does not need rich

            self._screen = drawing.Screen(stream, colours=colours)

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
        """Print a permanent line. style: a rich style name."""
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
        """Add a line to the details only."""
        with self.lock:
            self._store(escape_control_characters(self._redact(line)))

    def stage(self, stage: Stage) -> None:
        """Start a stage and announce it."""
        with self.lock:
            self.outlook.begin(stage)
            self._left_at, self._printed_at = -math.inf, self._clock()
            self.say(str(self.status()), "bold")

    def begins(self, what: str) -> None:
        """Show a task as in progress until ``ends`` is called."""
        with self.lock:
            self._work[what] = _Work(self._clock(), begun=True)

    def waits(self, what: str, detail: str, elapsed: float = 0.0) -> None:
        """Show the condition that a task has been waiting on for ``elapsed`` seconds."""
        detail = self._in_one_line(detail)
        with self.lock:
            work = self._work.setdefault(what, _Work(self._clock() - elapsed, begun=False))
            work.detail, work.reported = detail, self._clock()

    def ends(self, what: str) -> None:
        """Remove a task from the display."""
        with self.lock:
            self._work.pop(what, None)

    def status(self) -> Status:
        """Return the current progress."""
        with self.lock:
            now, outlook = self._clock(), self.outlook
            elapsed = now - self._begun
            if elapsed - self._left_at >= (_FORECAST if self.is_live else _FORECAST_IN_A_LOG):
                self._left, self._left_at = outlook.left(), elapsed
                self._done = max(self._done, elapsed / (elapsed + self._left + 1))
            for what, work in tuple(self._work.items()):
                if now - work.reported > _STALE_SECONDS:
                    work.detail = ""
                    if not work.begun:
                        del self._work[what]
            rows = (
                Row(self._in_one_line(what), now - task.since, task.detail)
                for what, task in self._work.items()
            )
            return Status(
                outlook.stage.name if outlook.stage else "starting",
                outlook.stage.count if outlook.stage else "",
                elapsed,
                "" if outlook.guessed else format_time_left(self._left),
                None if outlook.guessed else self._done,
                tuple(sorted(rows, key=lambda row: -row.seconds)),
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
            if self._clock() - self._printed_at >= EVERY:
                self._printed_at = self._clock()
                self._left_at = -math.inf
                (self.note if self.is_live else self.say)(_summarize_status(self.status()))

    def _run(self) -> None:
        while not self._ended.wait(_TICK):
            self.tick()

    def _in_one_line(self, text: str) -> str:
        return escape_control_characters(" ".join(self._redact(text).split()))

    def _store(self, line: str) -> None:
        if self.details is not None:
            with contextlib.suppress(OSError), self.details.open("a", encoding="utf-8") as file:
                file.write(f"{minutes(self._clock() - self._begun):>6} {line}\n")


def _summarize_status(status: Status) -> str:
    """Summarize the status in one line, with the oldest task; tasks with a wait detail are preferred."""
    line = f"  … {minutes(status.elapsed)} {status}"
    if row := min(status.rows, key=lambda task: not task.detail, default=None):
        line += f"; {row.what} ({minutes(row.seconds)}){f': {row.detail}' if row.detail else ''}"
    return line if len(line) <= _MAX_LINE_LENGTH else f"{line[: _MAX_LINE_LENGTH - 2]} …"
