"""What one night remembers for the next: a small file beside the saved runs."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.reports import codec
from clusterspec.reports.findings import Seen
from clusterspec.state.formats import Document, Format, Newer

MAINTENANCE = "maintenance"
"""Takes the place of the outcome of a night in a maintenance window, so that no alert follows from it."""


@dataclass(frozen=True, slots=True)
class Memory:
    """The nights of one cluster and profile so far. Times are seconds since 1970; 0 for never.

    ended: the end of the last night with each outcome. delivered: when each channel last had nothing left to send.
    announced: the last outcome that every address was notified of. gate: the run before an upgrade.
    told: the last outcome that each address was notified of, by its fingerprint. alarmed: the last heartbeat was
    a failure. findings: those that each address, and the issue, were told of and that are not known to be mended.
    to_pin: the call to renew the pins that every address was notified of.
    """

    started: float = 0.0
    finished: float = 0.0
    ended: Mapping[str, float] = field(default_factory=dict[str, float])
    delivered: Mapping[str, float] = field(default_factory=dict[str, float])
    announced: str = ""
    gate: str = ""
    told: Mapping[str, str] = field(default_factory=dict[str, str])
    alarmed: bool = False
    findings: Mapping[str, tuple[Seen, ...]] = field(default_factory=dict[str, tuple[Seen, ...]])
    to_pin: str = ""

    def begun(self, at: float) -> Memory:
        """The same while a night runs. Before the first one has ended, its beginning counts as the last green end."""
        ended = {Outcome.GREEN.word: at, **self.ended}
        return replace(self, started=at, finished=self.finished or at, ended=ended)

    def after(self, night: Night) -> Memory:
        """The same with one more night."""
        ended = dict.fromkeys((each.word for each in Outcome), 0.0) | dict(self.ended)
        ended[MAINTENANCE if night.maintenance else night.outcome.word] = night.finished
        return replace(self, finished=night.finished, ended=ended)

    def with_delivery(self, channel: str, at: float) -> Memory:
        """The same after a channel has accepted all that was to be sent."""
        return replace(self, delivered={**self.delivered, channel: at})

    def with_failure(self, channel: str) -> Memory:
        """The same after a channel has failed: one that never worked has the time 0."""
        return self.with_delivery(channel, self.delivered.get(channel, 0.0))

    def of_channels(self, channels: Collection[str]) -> Memory:
        """The same without the channels that the inventory no longer has."""
        return replace(self, delivered={name: at for name, at in self.delivered.items() if name in channels})

    def last_told(self, fingerprint: str) -> str:
        """The outcome that an address was last notified of; "" for a new one."""
        return self.told.get(fingerprint, "") if self.told else self.announced


def _with_alarm(document: Document) -> Document:
    """Version 1 lacks ``told`` and ``alarmed``."""
    last_green = document.get("ended", {}).get(Outcome.GREEN.word, 0.0)
    return {**document, "alarmed": last_green < document.get("finished", 0.0)}


FORMAT = Format("memory of nights", 2, migrations={1: _with_alarm})


def read(file: Path) -> Memory:
    """Return what the file remembers; nothing if it is missing or broken. Raises ``Problem`` if it is too new."""
    try:
        return FORMAT.recall(file, lambda document: codec.from_json(Memory, document)) or Memory()
    except Newer as error:
        raise Problem(str(error), "upgrade clusterspec, or remove the file") from None


def write(file: Path, memory: Memory) -> None:
    """Replace the file. Raises OSError."""
    FORMAT.write(file, codec.to_json(memory))
