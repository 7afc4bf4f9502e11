"""The events of a build: passed to listeners, appended to a file, read from it."""

from __future__ import annotations

import dataclasses
import json
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Protocol, TextIO

from clusterspec import formats
from clusterspec.inventory.problem import readable
from clusterspec.probes.describe import describe

SCHEMA = 1


class Outcome(StrEnum):
    """How a unit ended in a build."""

    READY = "ready"
    FAILED = "failed"
    ABANDONED = "abandoned"
    """The unit was in progress when another unit failed or the user interrupted."""


@dataclass(frozen=True, slots=True)
class PhaseEvent:
    """The end of one unit in one build. ``started`` is a Unix time; ``seconds`` is the duration."""

    build: str
    layer: str
    unit: str
    started: float
    seconds: float
    outcome: Outcome
    detail: str = ""


@dataclass(frozen=True, slots=True)
class Wait:
    """A gate that has waited for more than two seconds, and its last observation; times in seconds."""

    layer: str
    unit: str
    expected: str
    observed: object
    elapsed: float
    within: float


class Listener(Protocol):
    """Receives the events of a build. ``converge`` never calls a listener from two threads at once."""

    def waiting(self, wait: Wait) -> None:
        """A gate is still waiting: called after each changed observation, and every few seconds."""
        ...

    def finished(self, event: PhaseEvent) -> None:
        """A unit ended, with any outcome."""
        ...


class Silence:
    """Ignores the events."""

    def waiting(self, wait: Wait) -> None:
        """Nothing."""

    def finished(self, event: PhaseEvent) -> None:
        """Nothing."""


@dataclass(frozen=True, slots=True)
class Everyone:
    """Passes events to several listeners, in this order."""

    listeners: Sequence[Listener]

    def waiting(self, wait: Wait) -> None:
        """A gate waits."""
        for listener in self.listeners:
            listener.waiting(wait)

    def finished(self, event: PhaseEvent) -> None:
        """A unit ended."""
        for listener in self.listeners:
            listener.finished(event)


class PhaseLog(Silence):
    """Appends each finished unit to a file, one JSON object per line, so that a killed build leaves a record."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def finished(self, event: PhaseEvent) -> None:
        """Append one line with a single write."""
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with self.path.open("a", encoding="utf-8") as file:
            file.write(json.dumps({formats.KEY: SCHEMA, **dataclasses.asdict(event)}) + "\n")


class Console(Silence):
    """Prints a line for each finished unit and for each event of a long wait."""

    def __init__(self, stream: TextIO = sys.stderr) -> None:
        self.stream = stream

    def waiting(self, wait: Wait) -> None:
        """Print the expected and the current state."""
        seen = " ".join(describe(wait.observed, 120).split())
        self._print(
            wait.layer, wait.unit, wait.elapsed, f"of {wait.within:g} s for: {wait.expected}; now: {seen}"
        )

    def finished(self, event: PhaseEvent) -> None:
        """Print the outcome."""
        outcome = f"{event.outcome}{f' ({event.detail.splitlines()[0]})' if event.detail else ''}"
        self._print(event.layer, event.unit, event.seconds, outcome)

    def _print(self, layer: str, unit: str, seconds: float, text: str) -> None:
        print(f"{layer:<20} {unit:<22} {seconds:6.1f} s  {text}", file=self.stream, flush=True)


def read(path: Path) -> tuple[PhaseEvent, ...]:
    """The events of a file that ``PhaseLog`` wrote; none if the file does not exist.

    An incomplete last line, which a kill during a write leaves, is ignored. Raises Problem for a newer format.
    """
    if not path.exists():
        return ()
    complete = path.read_text(encoding="utf-8").rpartition("\n")[0]
    lines = [json.loads(line) for line in complete.splitlines()]
    for line in lines:
        readable(path, line, SCHEMA)
        line.pop(formats.KEY, None)
    events = (PhaseEvent(**line) for line in lines)
    return tuple(dataclasses.replace(event, outcome=Outcome(event.outcome)) for event in events)
