"""``python3 visitors.py SERVERS.json``: run well-behaved and misbehaving clients until terminated.

The script runs in a pod, so it imports only the standard library. It logs each server's first response.
"""

import contextlib
import json
import socket
import ssl
import struct
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

_PAUSE_SECONDS = 4
_ANSWER_SECONDS = 3
_IDLE_SECONDS = 130
"""Longer than the servers' idle timeouts; the longest is sshd's 120 s."""

_UNVERIFIED_CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
_UNVERIFIED_CONTEXT.check_hostname = False
_UNVERIFIED_CONTEXT.verify_mode = ssl.CERT_NONE
_WITHOUT_ROOTS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


@dataclass(frozen=True)
class Server:
    """Where a server listens, and what a client sends first; each character of ``request`` is one byte."""

    host: str
    port: int
    tls: bool
    request: str

    def connect(self) -> socket.socket:
        """Return a TCP connection."""
        return socket.create_connection((self.host, self.port), timeout=_ANSWER_SECONDS)

    def session(self) -> socket.socket:
        """Return a connection on which the server expects a request."""
        return _UNVERIFIED_CONTEXT.wrap_socket(self.connect()) if self.tls else self.connect()

    @property
    def message(self) -> bytes:
        """The request as it is sent."""
        return self.request.encode("latin-1")


def _reset_on_close(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def ask(server: Server) -> bytes:
    """Send the request, read the start of the response, and disconnect without a protocol shutdown."""
    with server.session() as connection:
        connection.sendall(server.message)
        return connection.recv(65536)


def reset_within_request(server: Server) -> None:
    """Send half of the request, and reset the connection."""
    with server.session() as connection:
        connection.sendall(server.message[: len(server.message) // 2])
        time.sleep(0.2)
        _reset_on_close(connection)


def reset_before_answer(server: Server) -> None:
    """Send the request, and reset the connection at once."""
    with server.session() as connection:
        connection.sendall(server.message)
        _reset_on_close(connection)


def leave_within_handshake(server: Server) -> None:
    """Send a ClientHello, and close the connection when the server has answered."""
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        _UNVERIFIED_CONTEXT.wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    with server.connect() as connection:
        connection.sendall(outgoing.read())
        connection.recv(65536)


def refuse_certificate(server: Server) -> None:
    """End the handshake with the alert `unknown ca`."""
    with contextlib.suppress(ssl.SSLCertVerificationError):
        _WITHOUT_ROOTS.wrap_socket(server.connect(), server_hostname=server.host).close()


def _wait_for_close(connection: socket.socket) -> None:
    deadline = time.monotonic() + _IDLE_SECONDS
    connection.settimeout(_IDLE_SECONDS)
    while connection.recv(65536) and time.monotonic() < deadline:
        pass


def stay_silent(server: Server) -> None:
    """Connect, and send nothing."""
    with server.connect() as connection:
        _wait_for_close(connection)


def idle_after_request(server: Server) -> None:
    """Send the request, and keep the connection, as a pool does."""
    with server.session() as connection:
        connection.sendall(server.message)
        _wait_for_close(connection)


def _repeat(server: Server, *visits: Callable[[Server], object]) -> None:
    answered = False
    while True:
        for visit in visits:
            # Servers restart, and hang up on such clients.
            with contextlib.suppress(OSError):
                if (response := visit(server)) and not answered:
                    answered = True
                    print(f"{server.host} answers {response!r:.60}", flush=True)  # noqa: T201 - the pod's log
            time.sleep(_PAUSE_SECONDS)


def main(file: str) -> None:
    """Start the clients of all servers in this file."""
    for fields in json.loads(Path(file).read_text(encoding="utf-8")):
        server = Server(**fields)
        handshakes = (leave_within_handshake, refuse_certificate) if server.tls else ()
        brief = (ask, reset_within_request, reset_before_answer, *handshakes)
        for visits in (brief, (stay_silent,), (idle_after_request,)):
            threading.Thread(target=_repeat, args=(server, *visits)).start()


if __name__ == "__main__":
    main(sys.argv[1])
