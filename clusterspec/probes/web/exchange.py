"""Send one raw HTTP request to a specific address and read the start of the response.

Certificates are not verified, so requests must not contain secrets. Unlike `http`, this module does not normalise
paths or read large or endless responses in full.
"""

from __future__ import annotations

import contextlib
import http.client
import re
import socket
import ssl
import string
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from urllib.parse import quote

from clusterspec.probes import contacts
from clusterspec.probes.network.time_limit import TimeLimitedVantage
from clusterspec.probes.outcomes import Malformed, NetworkFailure, TimedOut, classify
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.vantage import Vantage

TIMEOUT_SECONDS = 8.0
_MAX_BODY_BYTES = 65_536
_BODY_SECONDS = 1.0
"""How long to wait for more of the body. The limit is needed because an event stream never ends."""
_STATUS_LINE = re.compile(rb"HTTP/1\.\d (\d{3})\b")
# Without text/html, authenticating proxies return 401 instead of redirecting to the login.
_HEADERS = {"User-Agent": "clusterspec", "Accept": "text/html,*/*;q=0.8", "Connection": "close"}
_NO_HEADERS: Mapping[str, str] = {}


@dataclass(frozen=True, slots=True)
class Endpoint:
    """The destination of a request: connect to `address`, and send `name` as SNI and in the Host header."""

    vantage: Vantage
    name: str
    address: str
    port: int
    tls: bool

    @property
    def authority(self) -> str:
        """The value of the Host header: the hostname, with the port unless it is the scheme's default."""
        return self.name if self.port == (443 if self.tls else 80) else f"{self.name}:{self.port}"

    def url(self, path: str) -> str:
        """Return the URL of a path."""
        return f"{'https' if self.tls else 'http'}://{self.authority}{path}"

    def __str__(self) -> str:
        return f"[{self.address}]:{self.port}" if ":" in self.address else f"{self.address}:{self.port}"


def send_request(
    endpoint: Endpoint,
    path: str,
    headers: Mapping[str, str] = _NO_HEADERS,
    *,
    body: bytes | None = None,
    timeout: float = TIMEOUT_SECONDS,
) -> Response | NetworkFailure:
    """Send a GET, or a POST if there is a body, within `timeout` seconds.

    Network failures are returned. Raises CannotObserve if the machine or pod that should connect is unusable.
    """
    if body is not None:
        headers = {**headers, "Content-Type": "application/octet-stream", "Content-Length": str(len(body))}
    with TimeLimitedVantage(endpoint.vantage, timeout) as bounded:
        try:
            with _open_connection(bounded, endpoint) as connection:
                connection.sendall(
                    _build_request_head("GET" if body is None else "POST", endpoint, path, headers)
                )
                # A server may respond, and close the connection, before it has the whole body.
                with contextlib.suppress(OSError):
                    connection.sendall(body or b"")
                return _read_response(connection, endpoint)
        except (OSError, EOFError, http.client.HTTPException) as error:
            return _classify_error(error, bounded)


def probe_body_size(endpoint: Endpoint, path: str, size: int, timeout: float) -> Response | NetworkFailure:
    """Send only the headers of a GET with a `size`-byte body, and return the first status, which may be 100."""
    headers = {"Content-Length": str(size), "Expect": "100-continue"}
    with TimeLimitedVantage(endpoint.vantage, timeout) as bounded:
        try:
            with _open_connection(bounded, endpoint) as connection, connection.makefile("rb") as reader:
                connection.sendall(_build_request_head("GET", endpoint, path, headers))
                status = _STATUS_LINE.match(reader.readline(1000))
        except OSError as error:
            return _classify_error(error, bounded)
        if status is None:
            return TimedOut(timeout) if bounded.expired else Malformed("no status line")
        return Response(int(status[1]), peer=str(endpoint))


@cache
def _get_unverified_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def _open_connection(bounded: TimeLimitedVantage, endpoint: Endpoint) -> socket.socket:
    contacts.record_request(endpoint.name)
    plain = bounded.dial(endpoint.address, endpoint.port, timeout=bounded.seconds)
    if not endpoint.tls:
        return plain
    with plain:
        return _get_unverified_context().wrap_socket(plain, server_hostname=endpoint.name)


def _build_request_head(method: str, endpoint: Endpoint, path: str, headers: Mapping[str, str]) -> bytes:
    fields = {"Host": endpoint.authority, **_HEADERS, **headers}
    request_line = f"{method} {quote(path, safe=string.punctuation)} HTTP/1.1"
    return "\r\n".join(
        [request_line, *(f"{name}: {value}" for name, value in fields.items()), "", ""]
    ).encode()


def _read_response(connection: socket.socket, endpoint: Endpoint) -> Response:
    with http.client.HTTPResponse(connection) as reply:
        reply.begin()
        connection.settimeout(_BODY_SECONDS)
        body = b""
        with contextlib.suppress(OSError, http.client.HTTPException):
            while len(body) < _MAX_BODY_BYTES and (chunk := reply.read1(_MAX_BODY_BYTES)):
                body += chunk
        headers = {name.lower(): "\n".join(reply.headers.get_all(name, [])) for name in reply.headers}
        return Response(reply.status, headers, body, peer=str(endpoint))


def _classify_error(error: Exception, bounded: TimeLimitedVantage) -> NetworkFailure:
    if bounded.expired:
        return TimedOut(bounded.seconds)
    return classify(error, after=bounded.seconds) or Malformed(str(error))
