"""Make urllib3 connect from a vantage point, for the `requests` library and the Kubernetes client.

urllib3 has no public way to supply a socket, so `dial_from` gives a pool manager subclasses that override these
private methods. No other module depends on them.

    connection._new_conn    gets the socket from `Vantage.dial`
    pool._get_conn          applies the request's time limit to a reused connection
    pool._validate_conn     attaches a shared TLS context before the handshake
    pool._prepare_proxy     does the same for a tunnel through a proxy
"""

import contextlib
import socket
import ssl
import threading
from typing import Any, cast
lazy from collections.abc import Callable

import urllib3
from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.connectionpool import HTTPConnectionPool, HTTPSConnectionPool
from urllib3.exceptions import ConnectTimeoutError, NameResolutionError, NewConnectionError

from clusterspec.probes import contacts, sent
from clusterspec.probes.network.time_limit import CONNECT_TIMEOUT, guard_socket
from clusterspec.probes.network.tls_contexts import attach_tls_context
lazy from clusterspec.probes.vantage import Vantage


class ConnectionReuse:
    """A context manager that allows connections to be reused during a burst of requests.

    The object is truthy inside its ``with`` blocks, which may overlap. Leaving the last block calls ``close``.
    """

    def __init__(self) -> None:
        self.close: Callable[[], None] = lambda: None
        self._lock = threading.Lock()
        self._blocks = 0

    def __bool__(self) -> bool:
        return self._blocks > 0

    def __enter__(self) -> None:
        with self._lock:
            self._blocks += 1

    def __exit__(self, *_error: object) -> None:
        with self._lock:
            self._blocks -= 1
            if not self._blocks:
                self.close()


def dial_from(pools: urllib3.PoolManager, vantage: Vantage, *, reuse: bool | ConnectionReuse) -> None:
    """Make a pool manager connect from a vantage point. Connections are reused only while `reuse` is truthy."""
    if isinstance(reuse, ConnectionReuse):
        reuse.close = pools.clear

    class Connection(HTTPConnection):
        def _new_conn(self) -> socket.socket:
            return _dial_connection(self, vantage)

        @property
        def is_connected(self) -> bool:  # urllib3 checks it before it reuses a connection
            return bool(reuse) and super().is_connected

    class TlsConnection(HTTPSConnection):
        def _new_conn(self) -> socket.socket:
            return _dial_connection(self, vantage)

        @property
        def is_connected(self) -> bool:
            return bool(reuse) and super().is_connected

        def request(self, *request: Any, **kwargs: Any) -> None:
            # A server may answer, and close, before it has read the body. Without TLS, urllib3 reads that answer too.
            with contextlib.suppress(ssl.SSLEOFError, ssl.SSLZeroReturnError):
                super().request(*request, **kwargs)

    class Pool(_AnnounceCredentialsMixin, _TimeLimitMixin, HTTPConnectionPool):
        ConnectionCls = cast("Any", Connection)  # urllib3 expects a protocol of its own

    class TlsPool(_AnnounceCredentialsMixin, _TimeLimitMixin, HTTPSConnectionPool):
        ConnectionCls = cast("Any", TlsConnection)

        def _prepare_proxy(self, conn: Any) -> None:
            attach_tls_context(conn, self)
            super()._prepare_proxy(conn)

        def _validate_conn(self, conn: Any) -> None:
            if conn.is_closed:
                attach_tls_context(conn, self)
                conn.connect()  # without urllib3's warning about unverified certificates

    classes: dict[str, type[HTTPConnectionPool | HTTPSConnectionPool]] = {"http": Pool, "https": TlsPool}
    cast("Any", pools).pool_classes_by_scheme = classes


def open_connection(pools: urllib3.PoolManager, url: str, timeout: float) -> socket.socket:
    """Return a new connection as the manager would use it for a URL: through its proxy, and after the TLS handshake."""
    pool: Any = pools.connection_from_url(url)
    connection = pool._new_conn()  # noqa: SLF001 - urllib3 offers no connection without a request
    connection.timeout = timeout
    if pool.proxy is not None:
        pool._prepare_proxy(connection)  # noqa: SLF001
    pool._validate_conn(connection)  # noqa: SLF001
    if connection.is_closed:
        connection.connect()
    return connection.sock


class _AnnounceCredentialsMixin:
    """Records a request's destination, and reports its credentials so that they can be redacted from responses."""

    def urlopen(self, *request: Any, **kwargs: Any) -> Any:
        headers: dict[str, str] = kwargs.get("headers") or {}
        sent.announce_request(headers, kwargs.get("body"))
        path = kwargs.get("url") or request[1]
        pool: Any = self
        host = f"[{pool.host}]" if ":" in pool.host else pool.host
        contacts.record_request(headers.get("Host") or f"{host}:{pool.port}", path)
        return cast("Any", super()).urlopen(*request, **kwargs)


class _TimeLimitMixin:
    """Applies the current request's time limit to a reused connection."""

    def _get_conn(self, timeout: float | None = None) -> Any:
        connection = cast("Any", super())._get_conn(timeout)  # noqa: SLF001 - a method of the urllib3 pool
        if connection.sock is not None:
            guard_socket(connection.sock)
        return connection


def _dial_connection(connection: HTTPConnection, vantage: Vantage) -> socket.socket:
    """Connect, and raise the exceptions of urllib3's own connections."""
    connect_timeout = urllib3.Timeout.resolve_default_timeout(connection.timeout)
    try:
        sock = vantage.dial(
            connection.host.strip("[]"),
            connection.port or connection.default_port,
            timeout=CONNECT_TIMEOUT if connect_timeout is None else connect_timeout,
        )
    except socket.gaierror as error:
        raise NameResolutionError(connection.host, connection, error) from error
    except TimeoutError as error:
        raise ConnectTimeoutError(connection, str(error)) from error
    except OSError as error:
        raise NewConnectionError(connection, str(error)) from error
    guard_socket(sock, vantage)
    return sock
