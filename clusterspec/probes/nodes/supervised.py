"""A common representation of the system services on a node, independent of the init system (s6 or Talos)."""

from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum


class ServiceState(StrEnum):
    """The state of a service. UNKNOWN: the init reports a state that is not listed here."""

    RUNNING = "running"
    UNHEALTHY = "unhealthy"
    STARTING = "starting"
    PAUSED = "paused"
    STOPPING = "stopping"
    STOPPED = "stopped"
    FINISHED = "finished"
    FAILED = "failed"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class NodeService:
    """A service that a node's init system supervises.

    Attributes:
        since: When the service entered its current state, in UTC on this machine's clock.
        restarts: How often the service has exited since its supervisor started, or None if unknown.
        detail: The init system's status message.

    """

    name: str
    state: ServiceState
    since: datetime | None = field(default=None, compare=False)
    restarts: int | None = None
    detail: str = ""

    @property
    def well(self) -> bool:
        """Whether the service is running or has finished its task."""
        return self.state in {ServiceState.RUNNING, ServiceState.FINISHED}

    def __str__(self) -> str:
        since = f" since {self.since:%H:%M:%S}" if self.since else ""
        restart_note = f", died {self.restarts} times" if self.restarts else ""
        detail = f" ({self.detail})" if self.detail and not self.well else ""
        return f"{self.name} {self.state}{since}{restart_note}{detail}"
