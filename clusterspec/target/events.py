"""The progress events of a cluster build, their listeners, and the event log file."""

import dataclasses
import itertools
import json
import math
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Protocol, TextIO

from clusterspec.core.state import permissions
from clusterspec.core.state.formats import Format
from clusterspec.probes.describe import describe_current
from clusterspec.target.inventory.problem import reject_unreadable_files

FORMAT = Format("event of a build")


class Outcome(StrEnum):
    """How a unit ended in a build."""

    READY = "ready"
    FAILED = "failed"
    ABANDONED = "abandoned"
    """The unit was in progress when another unit failed or the user interrupted."""


@dataclass(frozen=True, slots=True)
class PhaseEvent:
    """The result of one unit in one build.

    `build` is a label such as "bootstrap 1", and `started` is a Unix time. `detail` summarizes the unit's work or
    its error.
    """

    build: str
    layer: str
    unit: str
    started: float
    seconds: float
    outcome: Outcome
    detail: str = ""


@dataclass(frozen=True, slots=True)
class WaitEvent:
    """A progress event of a unit that is waiting for artifacts, or for more than two seconds for its gate.

    `elapsed` and the timeout `within` are in seconds. `within` is infinite while the unit waits for artifacts.
    """

    layer: str
    unit: str
    expected: str
    observed: object
    elapsed: float
    within: float

    @property
    def is_for_artifacts(self) -> bool:
        """Whether the unit has not started, since an artifact is missing."""
        return math.isinf(self.within)


class Listener(Protocol):
    """Receives the events of a build. ``converge`` never calls a listener from two threads at once."""

    def waiting(self, wait: WaitEvent) -> None:
        """A gate is still waiting: called after each changed observation, and every few seconds."""
        ...

    def finished(self, event: PhaseEvent) -> None:
        """A unit ended, with any outcome."""
        ...


class NullListener:
    """Ignores the events."""

    def waiting(self, wait: WaitEvent) -> None:
        """Ignore the wait."""

    def finished(self, event: PhaseEvent) -> None:
        """Ignore the event."""


@dataclass(frozen=True, slots=True)
class ListenerGroup:
    """Passes events to several listeners, in this order."""

    listeners: Sequence[Listener]

    def waiting(self, wait: WaitEvent) -> None:
        """Forward a wait to all listeners."""
        for listener in self.listeners:
            listener.waiting(wait)

    def finished(self, event: PhaseEvent) -> None:
        """Forward a finished unit to all listeners."""
        for listener in self.listeners:
            listener.finished(event)


class PhaseLog(NullListener):
    """Appends each finished unit to a file, one JSON object per line, so that a killed build leaves a record."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def finished(self, event: PhaseEvent) -> None:
        """Append one line with a single write."""
        permissions.create_folder(self.path.parent, permissions.PRIVATE_FOLDER)
        with permissions.open_log(self.path) as file:
            file.write(json.dumps(FORMAT.add_version(dataclasses.asdict(event))) + "\n")


class ArtifactWaitTimer(NullListener):
    """Measures the time in which a build did nothing but wait for artifacts."""

    def __init__(self, now: Callable[[], float] = time.time) -> None:
        self._now = now
        self._waits: dict[str, tuple[float, float]] = {}
        self._work: list[tuple[float, float]] = []

    def waiting(self, wait: WaitEvent) -> None:
        """Record the period in which a unit waits for artifacts."""
        if wait.is_for_artifacts:
            now = self._now()
            self._waits[wait.unit] = (now - wait.elapsed, now)

    def finished(self, event: PhaseEvent) -> None:
        """Record the period in which a unit ran."""
        self._work.append((event.started, event.started + event.seconds))

    def after(self, moment: float) -> float:
        """Return the seconds after the Unix time `moment` in which the build only waited for artifacts."""
        spans = (*self._waits.values(), *self._work)
        boundaries = sorted({moment, *(end for span in spans for end in span if end > moment)})
        return sum(
            end - start
            for start, end in itertools.pairwise(boundaries)
            if _covers(self._waits.values(), start) and not _covers(self._work, start)
        )


def _covers(spans: Iterable[tuple[float, float]], moment: float) -> bool:
    return any(start <= moment < end for start, end in spans)


class Console(NullListener):
    """Prints a line for each finished unit and for each event of a long wait."""

    def __init__(self, stream: TextIO = sys.stderr) -> None:
        self.stream = stream

    def waiting(self, wait: WaitEvent) -> None:
        """Print the expected and the current state."""
        seen = " ".join(describe_current(wait.observed, 120).split())
        limit = "" if wait.is_for_artifacts else f"of {wait.within:g} s "
        self._print(wait.layer, wait.unit, wait.elapsed, f"{limit}for: {wait.expected}{seen}")

    def finished(self, event: PhaseEvent) -> None:
        """Print the outcome."""
        outcome = f"{event.outcome}{f' ({event.detail.splitlines()[0]})' if event.detail else ''}"
        self._print(event.layer, event.unit, event.seconds, outcome)

    def _print(self, layer: str, unit: str, seconds: float, text: str) -> None:
        print(f"{layer:<20} {unit:<22} {seconds:6.1f} s  {text}", file=self.stream, flush=True)


def read(path: Path) -> tuple[PhaseEvent, ...]:
    """The events of a file that ``PhaseLog`` wrote; none if the file does not exist.

    An incomplete last line, which a kill during a write leaves, is ignored. Raises UserError for a newer format.
    """
    if not path.exists():
        return ()
    complete = path.read_text(encoding="utf-8").rpartition("\n")[0]
    with reject_unreadable_files():
        lines = [FORMAT.current(json.loads(line), path) for line in complete.splitlines()]
    events = (PhaseEvent(**line) for line in lines)
    return tuple(dataclasses.replace(event, outcome=Outcome(event.outcome)) for event in events)
