"""Test whether an HTTPS server accepts large requests and keeps idle connections open.

To "announce" a request means to send only its headers, with Content-Length and `Expect: 100-continue`. This tests a
size limit without uploading a body.
"""

import re
import ssl
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
lazy from collections.abc import Generator
lazy from pathlib import Path

from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import Malformed, NetworkFailure, classify
from clusterspec.probes.pki.tls import trusting
lazy from clusterspec.probes.vantage import Vantage

_PORT = 443
_TOO_LARGE = 413
_SERVER_ERROR = 500
_STATUS = re.compile(rb"HTTP/1\.\d (\d{3})\b")
_MAX_LINE_BYTES = 1000
_RESPONSE_SECONDS = 10.0
"""Seconds to wait for a proxy to respond to the Content-Length header, which needs no body."""


@dataclass(frozen=True, slots=True)
class Announced:
    """The first response to a request with `Expect: 100-continue`, which a proxy sends before it reads the body."""

    status: int

    @property
    def accepted(self) -> bool:
        """Whether the server, or the application behind it, takes a body of this size."""
        return not self.too_large and self.status < _SERVER_ERROR

    @property
    def too_large(self) -> bool:
        """Whether the request was rejected because of its size."""
        return self.status == _TOO_LARGE

    def __str__(self) -> str:
        return f"HTTP {self.status}"


@dataclass(frozen=True, slots=True)
class Idle:
    """The state of an idle connection. `closed` is true if the server has closed it."""

    closed: bool = False

    def __str__(self) -> str:
        return "closed by its peer" if self.closed else "open"


class Session:
    """An open TLS connection to a website."""

    def __init__(self, host: str, secure: ssl.SSLSocket) -> None:
        self.host = host
        self.secure = secure

    def idle(self) -> Idle:
        """Return whether the connection is still open, while nothing is sent."""
        self.secure.settimeout(0.01)
        try:
            return Idle(self.secure.recv(1) == b"")
        except TimeoutError, ssl.SSLWantReadError:
            return Idle()
        except OSError:
            return Idle(closed=True)

    def announce(self, size: int) -> Announced | NetworkFailure:
        """Send only the headers of a POST with a `size`-byte body, and return the first response."""
        status = self._send("POST", _RESPONSE_SECONDS, f"Content-Length: {size}", "Expect: 100-continue")
        return status if isinstance(status, NetworkFailure) else Announced(status)

    def status(self, timeout: float = 10.0) -> int | NetworkFailure:
        """Send a GET for "/" on this connection, and return the response status."""
        return self._send("GET", timeout, "Connection: close")

    def _send(self, method: str, timeout: float, *headers: str) -> int | NetworkFailure:
        self.secure.settimeout(deadlines.scale_timeout(timeout))
        try:
            self.secure.sendall(_build_request(method, self.host, *headers))
            return _read_status(self.secure)
        except (OSError, EOFError) as error:
            return _classify_or_raise(error, timeout)


@contextmanager
def open_session(vantage: Vantage, host: str, roots: Path | None) -> Generator[Session | NetworkFailure]:
    """Open a TLS connection to a website. Raises CannotObserve if `vantage` is unusable."""
    context = trusting(roots)
    with ExitStack() as stack:
        try:
            tcp_socket = stack.enter_context(vantage.dial(host, _PORT, timeout=10.0))
            tls_socket = stack.enter_context(context.wrap_socket(tcp_socket, server_hostname=host))
        except OSError as error:
            yield _classify_or_raise(error, 10.0)
        else:
            yield Session(host, tls_socket)


def probe_body_size(vantage: Vantage, host: str, size: int, roots: Path | None) -> Announced | NetworkFailure:
    """Announce a POST of `size` bytes to a website, as `Session.announce`."""
    with open_session(vantage, host, roots) as connection:
        return connection if isinstance(connection, NetworkFailure) else connection.announce(size)


def _build_request(method: str, host: str, *headers: str) -> bytes:
    return "\r\n".join([f"{method} / HTTP/1.1", f"Host: {host}", *headers, "", ""]).encode()


def _read_status(tls_socket: ssl.SSLSocket) -> int | NetworkFailure:
    """Return the status of the next response. Raises EOFError if the peer closes the connection before."""
    line = b""
    while not line.endswith(b"\n"):
        if len(line) > _MAX_LINE_BYTES or not (byte := tls_socket.recv(1)):
            raise EOFError
        line += byte
    match = _STATUS.match(line)
    return int(match[1]) if match else Malformed(f"not a response: {line[:40]!r}")


def _classify_or_raise(error: Exception, after: float) -> NetworkFailure:
    failure = classify(error, after=after)
    if failure is None:
        raise error
    return failure
