"""Make urllib3 connect from a vantage point, for the `requests` library and the Kubernetes client.

`dial_from` gives a pool manager connection classes that get their sockets from `Vantage.dial`. `TimeLimitedVantage`
limits the total time of a request: inside its ``with`` block, the pools find it in `_limit` and register each new or
reused socket with it, and a timer thread shuts those sockets down when the time is up.
"""

import contextlib
import errno
import hashlib
import os
import socket
import ssl
import threading
from contextvars import ContextVar
from functools import lru_cache
from pathlib import Path
from typing import Any, cast
lazy from collections.abc import Callable, Sequence
lazy from typing import Self

import urllib3
from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.connectionpool import HTTPConnectionPool, HTTPSConnectionPool
from urllib3.exceptions import ConnectTimeoutError, NameResolutionError, NewConnectionError
from urllib3.util import create_urllib3_context, resolve_cert_reqs

from clusterspec.probes import contacts, deadlines, memory, sent
from clusterspec.probes.network.verification import disable_strict_x509
lazy from clusterspec.probes.vantage import Completed, Vantage

_CONNECT_TIMEOUT = 5.0
_limit: ContextVar[TimeLimitedVantage | None] = ContextVar("limit", default=None)
"""The time limit of the requests that this thread sends."""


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
            _attach_tls_context(conn, self)
            super()._prepare_proxy(conn)

        def _validate_conn(self, conn: Any) -> None:
            if conn.is_closed:
                _attach_tls_context(conn, self)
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


def _attach_tls_context(conn: Any, pool: HTTPSConnectionPool) -> None:
    """Give a connection a cached TLS context, so that urllib3 does not reload the certificates each time.

    The file names come from the pool, because a reconnecting connection no longer has them.
    """
    verify = resolve_cert_reqs(conn.cert_reqs) != ssl.CERT_NONE
    if not verify or ((pool.ca_certs or pool.cert_file) and conn.assert_hostname is None):
        files = (pool.ca_certs if verify else None, pool.cert_file, pool.key_file)
        with _tls_load_lock:
            conn.ssl_context = _load_tls_context(*map(_fingerprint_file, files), verify=verify)
        conn.ca_certs = conn.cert_file = conn.key_file = None  # the cached context has loaded them
    elif conn.ssl_context is None:  # system CAs or a custom hostname check: use a context of its own
        conn.ssl_context = disable_strict_x509(create_urllib3_context())
        if not (conn.ca_certs or conn.ca_cert_dir):
            conn.ssl_context.load_default_certs()


_tls_load_lock = threading.Lock()
"""Prevents threads that start together from each loading the system CAs."""


def _fingerprint_file(path: str | None) -> tuple[str, bytes] | None:
    return (path, hashlib.sha256(memory.read(Path(path))).digest()) if path else None


@lru_cache(maxsize=16)
def _load_tls_context(*files: tuple[str, bytes] | None, verify: bool) -> ssl.SSLContext:
    """Return a TLS context for a CA file, a certificate and a key. Cached, as loading costs as much as a request."""
    context = disable_strict_x509(create_urllib3_context(cert_reqs=None if verify else ssl.CERT_NONE))
    with memory.use_private_pipes([file[0] if file else "" for file in files]) as (
        ca_file,
        certificate,
        key,
    ):
        if ca_file:
            context.load_verify_locations(ca_file)
        elif verify:
            context.load_default_certs()
        if certificate:
            context.load_cert_chain(certificate, key or None)
    # urllib3 sets the ALPN protocols for each connection. That frees the list from which another thread may be
    # building its ClientHello, and the server responds with a decode_error alert. So set them only once.
    context.set_alpn_protocols(["http/1.1"])
    cast("Any", context).set_alpn_protocols = _ignore_alpn_change
    return context


def _ignore_alpn_change(_protocols: object) -> None:
    """Ignore ALPN changes to a context that threads share."""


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
        if connection.sock is not None and (limit := _limit.get()) is not None:
            limit.guard(connection.sock)
        return connection


def _dial_connection(connection: HTTPConnection, vantage: Vantage) -> socket.socket:
    """Connect, and raise the exceptions of urllib3's own connections."""
    connect_timeout = urllib3.Timeout.resolve_default_timeout(connection.timeout)
    try:
        sock = vantage.dial(
            connection.host.strip("[]"),
            connection.port or connection.default_port,
            timeout=_CONNECT_TIMEOUT if connect_timeout is None else connect_timeout,
        )
    except socket.gaierror as error:
        raise NameResolutionError(connection.host, connection, error) from error
    except TimeoutError as error:
        raise ConnectTimeoutError(connection, str(error)) from error
    except OSError as error:
        raise NewConnectionError(connection, str(error)) from error
    if (limit := _limit.get()) is not None and limit is not vantage:
        limit.guard(sock)
    return sock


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

    def dial(self, host: str, port: int, *, timeout: float = _CONNECT_TIMEOUT) -> socket.socket:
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
