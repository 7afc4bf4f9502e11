"""The interface for reading container logs from the API or from a file."""

from datetime import datetime
from enum import StrEnum
from typing import NamedTuple, Protocol

from clusterspec.core.findings.ref import Ref


class Run(NamedTuple):
    """Identifies the log of one container instance. `previous` selects the instance before the last restart."""

    pod: Ref
    container: str
    previous: bool = False


class Why(StrEnum):
    """The reason why a log was not checked. Snapshots store these strings."""

    SWITCHED_OFF = "logs were not asked for"
    FORBIDDEN = "the user may not get pods/log"
    BEYOND_LIMIT = "more containers than are read at once"
    NODE_NOT_READY = "the node does not report"
    KUBELET_REFUSES = "the kubelet refuses the API server"
    KUBELET_UNREACHABLE = "the API server does not reach the kubelet"
    FAILED = "the request for it failed"
    REMOVED = "the node no longer has it"
    NOT_IN_FILE = "not in the file"
    NO_TIMES = "the lines have errors, but no times"


class NotRead(Exception):
    """A log exists but cannot be read. `detail` is the API's error message."""

    def __init__(self, why: Why, detail: str = "") -> None:
        super().__init__(why.value)
        self.why, self.detail = why, detail


class LogSource(Protocol):
    """A provider of container logs. Implementations are called from several threads at once."""

    def read(self, run: Run, **options: int | str) -> str:
        """Return the tail of a log; "" if that container instance does not exist. Raises `NotRead`.

        `options` are the query parameters of the `pods/log` API: tailLines, limitBytes, timestamps, sinceSeconds and
        sinceTime.
        """
        ...

    def read_at(self, run: Run) -> datetime | None:
        """Return when a log was read; None if it has no timestamps. Raises `NotRead`."""
        ...
