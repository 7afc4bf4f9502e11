"""Progress updates (ticks) of artifact builds, and plain text output for commands without a progress display."""

import contextlib
import sys
import threading
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from enum import Enum
from typing import TextIO

from clusterspec.target.progress.status import format_minutes


class State(Enum):
    """The state of one artifact."""

    CACHED = "cached"
    WAITING = "waiting for another build of it"
    BUILDING = "building"
    BUILT = "built"
    FAILED = "failed"

    @property
    def final(self) -> bool:
        """Whether the state is final."""
        return self in (State.CACHED, State.BUILT, State.FAILED)


@dataclass(frozen=True, slots=True)
class Tick:
    """One progress update of an artifact's build.

    `number` is the artifact's position among `total`, starting at 1. `elapsed` is the seconds since its build began.
    """

    name: str
    number: int
    total: int
    state: State
    elapsed: float
    detail: str = ""


Progress = Callable[[Tick], None]


def silent(_: Tick) -> None:
    """Show nothing."""


@dataclass(slots=True)
class Task:
    """The work on one artifact; reports its progress as ticks."""

    progress: Progress
    name: str
    number: int
    total: int
    started: float = field(default_factory=time.monotonic)

    def report_state(self, state: State, detail: str = "") -> None:
        """Report one tick."""
        elapsed = time.monotonic() - self.started
        self.progress(Tick(self.name, self.number, self.total, state, elapsed, detail))

    def report_waiting(self) -> None:
        """Report that another process is building this artifact."""
        self.report_state(State.WAITING)


_redirections: list[Progress] = []


@contextlib.contextmanager
def redirect_progress(to: Progress) -> Generator[None]:
    """Send the updates of every ``Console`` to another callback while a progress display owns the terminal."""
    _redirections.append(to)
    try:
        yield
    finally:
        _redirections.remove(to)


@dataclass(slots=True)
class Console:
    """A thread-safe progress printer.

    On a terminal it rewrites one line. Otherwise it prints a line at each state change, and every 15 s.
    """

    stream: TextIO = field(default_factory=lambda: sys.stderr)
    every: float = 15.0
    _last: dict[str, Tick] = field(default_factory=dict[str, Tick])
    _printing: threading.Lock = field(default_factory=threading.Lock)

    def __call__(self, tick: Tick) -> None:
        """Print one tick."""
        if _redirections:
            _redirections[-1](tick)
            return
        with self._printing:
            if self.stream.isatty():
                self.stream.write("\r\x1b[K" + line(tick) + ("\n" if tick.state.final else ""))
            elif self._should_print(tick):
                self.stream.write(line(tick) + "\n")
            else:
                return
            self.stream.flush()
            self._last[tick.name] = tick

    def _should_print(self, tick: Tick) -> bool:
        last = self._last.get(tick.name)
        return last is None or last.state is not tick.state or tick.elapsed - last.elapsed >= self.every


def line(tick: Tick) -> str:
    """Format a progress update as one line."""
    text = (
        f"[{tick.number}/{tick.total}] {tick.name:<22} {tick.state.value:<9} {format_minutes(tick.elapsed)}"
    )
    return f"{text}  {tick.detail}" if tick.detail else text
