"""The run that creates things: their names, and which existing ones an ended run left."""

from __future__ import annotations

import itertools
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

PREFIX = "clusterspec-"
OLD = 3600.0
"""Seconds after which the things of a run on another machine count as left over, unless it renews its Lease."""
_NAME = re.compile(rf"{PREFIX}(?P<born>[0-9a-f]{{8}})-(?P<nonce>[0-9a-z]+)-(?P<rest>.+)")


def host_label(name: str) -> str:
    """Return a name without its time, so that a host name fits into a certificate's common name."""
    made = _NAME.fullmatch(name)
    return name if made is None else f"{PREFIX}{made['nonce']}-{made['rest']}"


@dataclass(frozen=True, slots=True)
class Run:
    """One process of one run.

    id: its part after the last hyphen is the nonce, unique to the run. worker: which process; "" for the only one.
    is_over: whether the run of this nonce has ended; None if unknown, as for runs on another machine.
    is_renewed: whether such a run still renews its Lease on the cluster. begin: called before each thing is created.
    """

    id: str
    worker: str = ""
    is_over: Callable[[str], bool | None] = lambda _nonce: None
    is_renewed: Callable[[str], bool] = lambda _nonce: False
    begin: Callable[[], None] = lambda: None
    _numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1), repr=False, compare=False)

    @property
    def nonce(self) -> str:
        """The unique part of the run's ID."""
        return self.id.rpartition("-")[2]

    def new_name(self) -> str:
        """Return a unique name: a DNS label of at most 40 characters."""
        self.begin()
        return f"{PREFIX}{int(time.time()):08x}-{self.nonce}-{self.worker or 'gw'}x{next(self._numbers)}"

    def has_named(self, name: str) -> bool:
        """Whether a process of this run has made this name."""
        made = _NAME.fullmatch(name)
        return made is not None and made["nonce"] == self.nonce

    def is_left(self, name: str) -> bool:
        """Whether an ended run left a thing of this name (after the last slash); False for names of other programs."""
        made = _NAME.fullmatch(name.rpartition("/")[2])
        if made is None or made["nonce"] == self.nonce:
            return False
        over = self.is_over(made["nonce"])
        if over is not None:
            return over
        return time.time() - int(made["born"], 16) > OLD and not self.is_renewed(made["nonce"])
