"""Open connections through a SOCKS5 proxy, such as `ssh -D` (RFC 1928, RFC 1929).

Existing SOCKS libraries open the connection to the proxy themselves, so they cannot connect from another vantage
point.
"""

from __future__ import annotations

import errno
import os
from dataclasses import dataclass, field
from ipaddress import IPv4Address, ip_address
from urllib.parse import unquote, urlsplit
lazy import socket
lazy from collections.abc import Sequence

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Completed, Vantage

_PORT = 1080
_VERSION, _CONNECT = 5, 1
_NO_AUTH_METHOD, _PASSWORD_METHOD = 0, 2
_IPV4, _DOMAIN_NAME, _IPV6 = 1, 3, 4
_ADDRESS_BYTES = {_IPV4: 4, _IPV6: 16}
_ERRNO_BY_REPLY = {3: errno.ENETUNREACH, 4: errno.EHOSTUNREACH, 5: errno.ECONNREFUSED, 6: errno.ETIMEDOUT}


@dataclass(frozen=True, slots=True)
class Proxied:
    """A vantage point whose connections go through a SOCKS5 proxy.

    `place` is the vantage point that connects to the proxy. `url` is "socks5://[USER:PASSWORD@]HOST[:PORT]".
    """

    place: Vantage
    url: str = field(repr=False)

    @property
    def name(self) -> str:
        """The name of the underlying vantage point."""
        return self.place.name

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run a command at the underlying vantage point, without the proxy."""
        return self.place.run(argv, timeout=timeout, stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Connect through the proxy, which resolves `host`. Raises CannotObserve if the proxy rejects the request."""
        proxy = urlsplit(self.url)
        sock = self.place.dial(proxy.hostname or "", proxy.port or _PORT, timeout=timeout)
        try:
            user, password = unquote(proxy.username or ""), unquote(proxy.password or "")
            if reason := _authenticate(sock, user, password) or _connect(sock, host, port):
                raise CannotObserve(f"{host}:{port}", self.name, f"the proxy {proxy.hostname} {reason}")  # noqa: TRY301
        except BaseException:
            sock.close()
            raise
        return sock


def _authenticate(sock: socket.socket, user: str, password: str) -> str:
    """Return why the proxy does not accept us; "" if it does."""
    methods = [_NO_AUTH_METHOD, _PASSWORD_METHOD] if user else [_NO_AUTH_METHOD]
    sock.sendall(bytes([_VERSION, len(methods), *methods]))
    version, method = _receive_exactly(sock, 2)
    if version != _VERSION:
        return "does not speak SOCKS5"
    if method == _PASSWORD_METHOD and user:
        sock.sendall(b"\1" + _prefix_with_length(user.encode()) + _prefix_with_length(password.encode()))
        return "refuses the password" if _receive_exactly(sock, 2)[1] else ""
    return "" if method == _NO_AUTH_METHOD else "requires authentication"


def _connect(sock: socket.socket, host: str, port: int) -> str:
    """Return why the proxy does not connect; "" if it has. Raises OSError for a failure of the network behind it."""
    try:
        ip = ip_address(host)
        address = bytes([_IPV4 if isinstance(ip, IPv4Address) else _IPV6]) + ip.packed
    except ValueError:
        address = bytes([_DOMAIN_NAME]) + _prefix_with_length(host.encode("idna"))
    sock.sendall(bytes([_VERSION, _CONNECT, 0]) + address + port.to_bytes(2))
    _, reply, _, address_type = _receive_exactly(sock, 4)
    if reply in _ERRNO_BY_REPLY:
        raise OSError(_ERRNO_BY_REPLY[reply], os.strerror(_ERRNO_BY_REPLY[reply]))
    if reply:
        return f"cannot connect to the destination (SOCKS reply {reply})"
    address_length = _ADDRESS_BYTES.get(address_type) or _receive_exactly(sock, 1)[0]
    _receive_exactly(sock, address_length + 2)  # discard the proxy's bound address and port
    return ""


def _prefix_with_length(data: bytes) -> bytes:
    return bytes([len(data[:255])]) + data[:255]


def _receive_exactly(sock: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (chunk := sock.recv(size - len(data))):
            raise ConnectionResetError(errno.ECONNRESET, "the proxy closed the connection")
        data += chunk
    return data
