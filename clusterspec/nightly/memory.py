"""What one night remembers for the next: a small file beside the saved runs."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.reports import codec, store


@dataclass(frozen=True, slots=True)
class Memory:
    """The nights of one cluster and tier so far. Times are seconds since 1970; 0 for never.

    ended: the end of the last night with each outcome. delivered: when each channel last had nothing left to send.
    announced: the outcome of the last notification. gate: the run before an upgrade.
    """

    started: float = 0.0
    finished: float = 0.0
    ended: Mapping[str, float] = field(default_factory=dict[str, float])
    delivered: Mapping[str, float] = field(default_factory=dict[str, float])
    announced: str = ""
    gate: str = ""

    def begun(self, at: float) -> Memory:
        """The same while a night runs. Before the first one has ended, its beginning counts as the last green end."""
        ended = {Outcome.GREEN.word: at, **self.ended}
        return replace(self, started=at, finished=self.finished or at, ended=ended)

    def after(self, night: Night) -> Memory:
        """The same with one more night."""
        ended = dict.fromkeys((each.word for each in Outcome), 0.0) | dict(self.ended)
        return replace(self, finished=night.finished, ended={**ended, night.outcome.word: night.finished})

    def with_delivery(self, channel: str, at: float) -> Memory:
        """The same after a channel has accepted all that was to be sent."""
        return replace(self, delivered={**self.delivered, channel: at})


def read(file: Path) -> Memory:
    """Return what the file remembers; nothing if it is missing or broken."""
    try:
        return codec.from_json(Memory, file.read_bytes())
    except (OSError, ValueError, RecursionError):
        return Memory()


def write(file: Path, memory: Memory) -> None:
    """Replace the file. Raises OSError."""
    store.write_unchecked(file, json.dumps(codec.to_json(memory)).encode())
