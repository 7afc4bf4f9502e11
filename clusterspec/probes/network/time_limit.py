"""Limits the total time of a request.

Inside the ``with`` block of a `TimeLimitedVantage`, the connection pools register each new or reused socket with it,
and a timer thread shuts those sockets down when the time is up.
"""

import contextlib
import errno
import os
import socket
import threading
from contextvars import ContextVar
lazy from collections.abc import Sequence
lazy from typing import Self

from clusterspec.probes import deadlines
lazy from clusterspec.probes.vantage import Completed, Vantage

CONNECT_TIMEOUT = 5.0
_limit: ContextVar[TimeLimitedVantage | None] = ContextVar("limit", default=None)
"""The time limit of the requests that this thread sends."""


def guard_socket(sock: socket.socket, dialled_by: Vantage | None = None) -> None:
    """Apply this thread's time limit to a connection, unless the limit itself has dialled it."""
    if (limit := _limit.get()) is not None and limit is not dialled_by:
        limit.guard(sock)


class TimeLimitedVantage:
    """A vantage point that shuts down its connections after a time limit, and keeps the address of the last peer.

    The limit also holds for connections that urllib3 opens from other vantage points in the ``with`` block.
    The timeout of a socket limits each wait for the next byte, not the whole response.
    """

    def __init__(self, vantage: Vantage, seconds: float) -> None:
        self.vantage = vantage
        self.seconds = seconds
        self.expired = False
        self.peer: str | None = None
        self._deadline = deadlines.Deadline(0.0)
        self._lock = threading.Lock()
        self._guards: list[socket.socket] = []
        self._finished = threading.Event()

    @property
    def name(self) -> str:
        """The name of the vantage point."""
        return self.vantage.name

    def __enter__(self) -> Self:
        self._deadline = deadlines.Deadline(self.seconds)
        threading.Thread(
            target=self._deadline.call_on_expiry, args=(self._expire, self._finished), daemon=True
        ).start()
        self._outer = _limit.set(self)
        return self

    def __exit__(self, *_error: object) -> None:
        _limit.reset(self._outer)
        self._finished.set()
        with self._lock:
            for guard in self._guards:
                guard.close()
            self._guards.clear()

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """See `Vantage.run`."""
        return self.vantage.run(argv, timeout=timeout, stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = CONNECT_TIMEOUT) -> socket.socket:
        """See `Vantage.dial`."""
        remaining_seconds = max(self._deadline.remaining, 0.001)
        sock = self.vantage.dial(host, port, timeout=min(timeout, remaining_seconds))
        try:
            # A timeout as long as the whole limit must not expire before the limit, which may still be extended.
            extend = deadlines.compute_cap if timeout >= self.seconds else deadlines.scale_timeout
            sock.settimeout(extend(timeout))
            self.peer = _get_peer_address(sock)
            self.guard(sock)
        except BaseException:
            sock.close()
            raise
        return sock

    def guard(self, sock: socket.socket) -> None:
        """Register a connection to be shut down when the time limit expires."""
        with self._lock:
            # TLS detaches `sock`; the duplicate still refers to the connection.
            self._guards.append(socket.socket(fileno=os.dup(sock.fileno())))
        if self.expired:
            self._shut_down()

    def _expire(self) -> None:
        self.expired = True
        self._shut_down()

    def _shut_down(self) -> None:
        with self._lock:
            for guard in self._guards:
                with contextlib.suppress(OSError):
                    guard.shutdown(socket.SHUT_RDWR)


def _get_peer_address(sock: socket.socket) -> str | None:
    """Return "ADDRESS:PORT" of the peer; None behind a relay.

    Raises ConnectionResetError if the connection is closed; TLS would fail then, and leave its socket open.
    """
    try:
        name = sock.getpeername()
    except OSError as error:
        raise ConnectionResetError(errno.ECONNRESET, "the connection was reset before it was used") from error
    match name:
        case (str(address), int(port), *_):
            return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
        case _:
            return None
