"""Test whether a TCP port accepts connections."""

import time
from dataclasses import dataclass, field

from clusterspec.probes.outcomes import NetworkFailure, classify
lazy from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True)
class Connected:
    """A TCP connection was accepted after `seconds`, and then closed.

    This does not prove that the server works: the kernel accepts connections even for a process that hangs.
    """

    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return f"connected in {self.seconds * 1000:.0f} ms"


def connect(vantage: Vantage, host: str, port: int, timeout: float = 5.0) -> Connected | NetworkFailure:
    """Open and close a connection within `timeout` seconds. Raises CannotObserve if the vantage point is unusable."""
    started_at = time.monotonic()
    try:
        vantage.dial(host, port, timeout=timeout).close()
    except OSError as error:
        failure = classify(error, after=timeout)
        if failure is None:
            raise
        return failure
    return Connected(time.monotonic() - started_at)
