"""Connections to one address for any host name, like `curl --resolve`, to test one particular server."""

from __future__ import annotations

from dataclasses import dataclass
lazy import socket
lazy from collections.abc import Sequence

lazy from clusterspec.probes.vantage import Completed, Vantage


@dataclass(frozen=True, slots=True)
class Pinned:
    """A vantage point that connects to `address` for every host, without DNS."""

    vantage: Vantage
    address: str

    @property
    def name(self) -> str:
        """See `Vantage.name`."""
        return self.vantage.name

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run a command unchanged. The command still resolves hostnames with DNS."""
        return self.vantage.run(argv, timeout=timeout, stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Open a TCP connection to `address`, ignoring `host`."""
        del host
        return self.vantage.dial(self.address, port, timeout=timeout)
