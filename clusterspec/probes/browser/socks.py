"""A local SOCKS5 proxy that lets a browser connect from a vantage point.

Hostnames are resolved at the vantage point too (RFC 1928, CONNECT with a domain name). The proxy is meant only for
this process's browser, so it listens on loopback. `close` stops the proxy and its threads.
"""

import contextlib
import ipaddress
import selectors
import socket
import struct
import threading
from typing import cast
lazy from collections.abc import Mapping

from clusterspec.probes import contacts, deadlines
from clusterspec.probes.outcomes import (
    CannotObserve,
    NetworkFailure,
    Refused,
    TimedOut,
    Unreachable,
    classify,
)
lazy from clusterspec.probes.vantage import Vantage

LOOPBACK = "127.0.0.1"
MAX_CONNECTIONS = 64
"""The maximum number of concurrent connections. Further clients wait in the listen queue."""
_CHUNK_BYTES = 64 * 1024
_IDLE_SECONDS = 60.0
"""Seconds until an idle connection is closed."""
_HANDSHAKE_SECONDS = 5.0
_JOIN_SECONDS = 3.0
_VERSION = 5
_CONNECT = 1
_IPV4, _DOMAIN_NAME, _IPV6 = 1, 3, 4
_GRANTED, _GENERAL_FAILURE, _UNREACHABLE, _REFUSED, _EXPIRED, _UNSUPPORTED_COMMAND, _UNSUPPORTED_ADDRESS = (
    0,
    1,
    4,
    5,
    6,
    7,
    8,
)


class _NotSocks(Exception):
    """The client does not follow RFC 1928."""


class SocksRelay:
    """The SOCKS5 proxy server. It runs until `close` is called."""

    def __init__(self, vantage: Vantage, *, timeout: float = 5.0) -> None:
        """Start listening on a free port. `timeout` is the time to open each outgoing connection, in seconds."""
        self._vantage, self._timeout = vantage, timeout
        self._listener = socket.create_server((LOOPBACK, 0), backlog=MAX_CONNECTIONS)
        self._open: set[socket.socket] = set()
        self._threads: set[threading.Thread] = set()
        self._lock = threading.Lock()
        self._slots = threading.BoundedSemaphore(MAX_CONNECTIONS)
        self._closed = False
        self._failures: dict[tuple[str, int], NetworkFailure | CannotObserve] = {}
        self._acceptor = threading.Thread(target=self._accept, daemon=True, name=f"socks {vantage.name}")
        self._acceptor.start()

    @property
    def server(self) -> str:
        """The proxy URL for the browser: "socks5://address:port"."""
        return f"socks5://{LOOPBACK}:{self._listener.getsockname()[1]}"

    @property
    def failures(self) -> Mapping[tuple[str, int], NetworkFailure | CannotObserve]:
        """The last failure by host and port: the browser only reports that the proxy did not connect."""
        with self._lock:
            return dict(self._failures)

    def close(self) -> None:
        """Close the proxy and its connections; wait a few seconds at most for its threads."""
        with self._lock:
            self._closed = True
            open_sockets = list(self._open)
        # A close alone does not wake a thread in accept().
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        for sock in open_sockets:
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)
        self._acceptor.join(_JOIN_SECONDS)
        with self._lock:  # only now can the acceptor add no more threads
            threads = list(self._threads)
        for thread in threads:
            thread.join(_JOIN_SECONDS)

    def _accept(self) -> None:
        while not self._closed:
            self._slots.acquire()
            try:
                client, _ = self._listener.accept()
            except OSError:
                self._slots.release()
                return
            thread = threading.Thread(target=self._serve, args=(client,), daemon=True, name="socks")
            with self._lock:
                self._threads = {worker for worker in self._threads if worker.is_alive()} | {thread}
                thread.start()

    def _serve(self, client: socket.socket) -> None:
        try:
            with client:
                self._track_socket(client)
                with contextlib.suppress(OSError, _NotSocks):
                    client.settimeout(deadlines.compute_cap(_HANDSHAKE_SECONDS))
                    self._proxy_connection(client)
        finally:
            with self._lock:
                self._open.discard(client)
            self._slots.release()

    def _proxy_connection(self, client: socket.socket) -> None:
        host, port = _read_connect_request(client)
        try:
            server = self._vantage.dial(host, port, timeout=self._timeout)
        except (OSError, CannotObserve) as error:
            failure = error if isinstance(error, CannotObserve) else classify(error, after=self._timeout)
            with self._lock:
                self._failures[host, port] = failure or Unreachable(str(error))
            _send_reply(client, _get_reply_code(failure))
            return
        with server:
            self._track_socket(server)
            try:
                with self._lock:
                    self._failures.pop((host, port), None)
                contacts.record_request(host)
                _send_reply(client, _GRANTED)
                _relay_bytes(client, server)
            finally:
                with self._lock:
                    self._open.discard(server)

    def _track_socket(self, sock: socket.socket) -> None:
        with self._lock:
            self._open.add(sock)
            if self._closed:
                with contextlib.suppress(OSError):  # the other side may have gone already
                    sock.shutdown(socket.SHUT_RDWR)


def _read_connect_request(client: socket.socket) -> tuple[str, int]:
    """Perform the SOCKS handshake and return the requested host and port."""
    version, method_count = _receive_exactly(client, 2)
    if version != _VERSION:
        raise _NotSocks
    _receive_exactly(client, method_count)
    client.sendall(bytes((_VERSION, 0)))
    version, command, _, address_type = _receive_exactly(client, 4)
    if version != _VERSION or command != _CONNECT:
        _send_reply(client, _UNSUPPORTED_COMMAND)
        raise _NotSocks
    if address_type == _DOMAIN_NAME:
        host = _receive_exactly(client, _receive_exactly(client, 1)[0]).decode("ascii", "replace")
    elif address_type in {_IPV4, _IPV6}:
        host = str(ipaddress.ip_address(_receive_exactly(client, 4 if address_type == _IPV4 else 16)))
    else:
        _send_reply(client, _UNSUPPORTED_ADDRESS)
        raise _NotSocks
    (port,) = struct.unpack("!H", _receive_exactly(client, 2))
    return host, port


def _receive_exactly(sock: socket.socket, count: int) -> bytes:
    data = b""
    while len(data) < count:
        chunk = sock.recv(count - len(data))
        if not chunk:
            raise _NotSocks
        data += chunk
    return data


def _send_reply(client: socket.socket, code: int) -> None:
    # Send zeros for the bound address and port, which browsers ignore.
    client.sendall(bytes((_VERSION, code, 0, _IPV4)) + bytes(6))


def _get_reply_code(failure: NetworkFailure | CannotObserve | None) -> int:
    match failure:
        case Refused():
            return _REFUSED
        case TimedOut():
            return _EXPIRED
        case NetworkFailure():
            return _UNREACHABLE
        case _:
            return _GENERAL_FAILURE


def _relay_bytes(client: socket.socket, server: socket.socket) -> None:
    """Copy bytes both ways until both sides close or the connection is idle. A half-close is passed on."""
    with selectors.DefaultSelector() as selector:
        for source, destination in ((client, server), (server, client)):
            source.settimeout(deadlines.compute_cap(_IDLE_SECONDS))
            selector.register(source, selectors.EVENT_READ, destination)
        while selector.get_map():
            ready = selector.select(deadlines.compute_cap(_IDLE_SECONDS))
            if not ready:
                return
            for key, _ in ready:
                source, destination = cast("socket.socket", key.fileobj), cast("socket.socket", key.data)
                data = source.recv(_CHUNK_BYTES)
                if data:
                    destination.sendall(data)
                    continue
                selector.unregister(source)
                with contextlib.suppress(OSError):
                    destination.shutdown(socket.SHUT_WR)
