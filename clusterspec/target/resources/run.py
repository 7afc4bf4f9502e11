"""Generates unique resource names for a run, and recognizes the resources that finished runs left behind.

A "run" is one execution of the test suite. Each resource name contains its creation time and the run's nonce.
"""

import itertools
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

PREFIX = "clusterspec-"
ABANDONED_AFTER_SECONDS = 3600.0
"""Age in seconds after which another machine's resources count as abandoned, unless its Lease is being renewed."""
_NAME = re.compile(rf"{PREFIX}(?P<born>[0-9a-f]{{8}})-(?P<nonce>[0-9a-z]+)-(?P<rest>.+)")


def host_label(name: str) -> str:
    """Return a resource name without its timestamp, so that a hostname fits in a certificate's common name."""
    match = _NAME.fullmatch(name)
    return name if match is None else f"{PREFIX}{match['nonce']}-{match['rest']}"


@dataclass(frozen=True, slots=True)
class RunIdentity:
    """The identity of one process in a run.

    Attributes:
        id: The run ID. The part after the last hyphen is the nonce, which is unique to the run.
        worker: The worker process's name, or "" if there is only one process.
        is_over: Returns whether the run with a given nonce has finished. Returns None if that is unknown, for
            example for a run on another machine.
        is_renewed: Returns whether the run with a given nonce is still renewing its Lease in the cluster.
        begin: A callback that runs before each resource is created.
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
        """Return whether a process of this run generated this name."""
        match = _NAME.fullmatch(name)
        return match is not None and match["nonce"] == self.nonce

    def is_left(self, name: str) -> bool:
        """Return whether a finished run left this resource behind, judging by the name after the last slash.

        Names that clusterspec did not generate are never leftovers.
        """
        match = _NAME.fullmatch(name.rpartition("/")[2])
        if match is None or match["nonce"] == self.nonce:
            return False
        has_finished = self.is_over(match["nonce"])
        if has_finished is not None:
            return has_finished
        return time.time() - int(match["born"], 16) > ABANDONED_AFTER_SECONDS and not self.is_renewed(
            match["nonce"]
        )
