"""Bad outcomes of a look, each given by one server on loopback, whatever protocol the client speaks."""

import contextlib
import errno
import json
import socket
import socketserver
import ssl
import struct
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import dns.flags
import dns.message
import dns.rcode

from clusterspec.probes.outcomes import CannotObserve, CannotResolve
from clusterspec.probes.vantage import Completed, LocalVantage
from tests.unit.probes.servers import Threaded, serving

END = "--end-of-probe--"
"""The proof of `probes.nodes.hosts` that a script ran to its end."""
DRIP = 0.05
SLOW = 8.0
"""Seconds between two bytes of a slow answer, and until it ends."""


@dataclass(frozen=True)
class Outcome:
    """What a client gets.

    error: raised by the connection. status, body: the HTTP answer. rcode: the answer to a DNS query.
    program: exit code and output of a program; None if it cannot be run there.
    how: "whole", "cut" (a part of the answer arrives), "slow", "silent", "reset", "closed" or "raw" (not the protocol).
    """

    name: str
    error: OSError | None = None
    status: int = 200
    body: bytes = b""
    rcode: str = "SERVFAIL"
    program: tuple[int, str] | None = None
    how: str = "whole"

    def __str__(self) -> str:
        return self.name


def _refusal(status: int, reason: str) -> bytes:
    """An error as the Kubernetes API and Vault write it."""
    status_object = {
        "kind": "Status",
        "status": "Failure",
        "code": status,
        "reason": reason,
        "message": reason,
    }
    return json.dumps({**status_object, "errors": [reason], "metadata": {}}).encode()


PAGE = b"<!doctype html><html><head><title>Sign in to the proxy</title></head><body>Welcome</body></html>"
WORDS = "Usage: this is not what you asked for\n  --help  0x1 { [ \" <tag> 12 'and' more\n"
PART = b'{"kind": "List", "items": [{"metadata": {"name": "fir'
BAD = (
    Outcome("refused", OSError(errno.ECONNREFUSED, "refused")),
    Outcome("time-out", TimeoutError("timed out")),
    Outcome("unreachable", OSError(errno.EHOSTUNREACH, "no route to host")),
    Outcome("unresolvable", CannotResolve("x.example.org", "NXDOMAIN")),
    Outcome("silent", how="silent"),
    Outcome("reset", how="reset"),
    Outcome("closed", how="closed"),
    Outcome("slow", body=PART, how="slow"),
    Outcome("truncated", body=PART, how="cut", program=(0, WORDS[:20])),
    Outcome("garbage", body=b"\x00\xff\x7f garbage \r\n\r\n", how="raw", program=(0, "\ufffd\x00\x7f{[")),
    Outcome(
        "401", status=401, body=_refusal(401, "Unauthorized"), rcode="REFUSED", program=(1, "Unauthorized")
    ),
    Outcome("403", status=403, body=_refusal(403, "Forbidden"), rcode="NOTAUTH", program=(1, "Forbidden")),
    Outcome("404 of a proxy", status=404, body=PAGE, rcode="NXDOMAIN", program=(127, "not found")),
    Outcome("500", status=500, body=_refusal(500, "InternalError"), program=(2, "panic")),
    Outcome("503 of a proxy", status=503, body=PAGE, program=(137, "")),
    Outcome("page of a proxy", body=PAGE, program=(0, WORDS)),
    Outcome("null", body=b"null", program=(0, "null")),
    Outcome("list instead of an object", body=b"[]", program=(0, "[]")),
    Outcome("list of nulls", body=b"[null]", program=(0, "[null]")),
    Outcome("object without content", body=b"{}", program=(0, "{}")),
)


@dataclass(frozen=True)
class Blind:
    """A vantage point from which every look has one outcome."""

    outcome: Outcome
    port: int
    name: str = "here"

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        del timeout, stdin
        if self.outcome.program is None:
            raise CannotObserve(f"`{argv[0]}`", self.name, f"it did not run: {self.outcome}")
        code, text = self.outcome.program
        proof = f"\n{END} {code}\n" if END in " ".join(argv) else ""
        return Completed(tuple(argv), 0 if proof else code, text + proof, text if code else "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        del host, port
        if self.outcome.error is not None:
            raise type(self.outcome.error)(*self._arguments(self.outcome.error))
        return LocalVantage(self.name).dial("127.0.0.1", self.port, timeout=timeout)

    @staticmethod
    def _arguments(error: OSError) -> tuple[Any, ...]:
        return (error.name, error.reason) if isinstance(error, CannotResolve) else error.args


@contextmanager
def blind(outcome: Outcome, tls: ssl.SSLContext) -> Iterator[Blind]:
    """Serve one outcome; the vantage point that leads to it."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError):  # the client left
                _answer(self.request, outcome, tls)

    with serving(Threaded(("127.0.0.1", 0), Handler)) as port:
        yield Blind(outcome, port)


def _answer(sock: socket.socket, outcome: Outcome, tls: ssl.SSLContext) -> None:
    sock.settimeout(SLOW)
    if sock.recv(1, socket.MSG_PEEK) == b"\x16":  # a TLS handshake
        with tls.wrap_socket(sock, server_side=True) as secure:
            return _answer_plain(secure, outcome)
    return _answer_plain(sock, outcome)


def _answer_plain(sock: socket.socket, outcome: Outcome) -> None:
    asked = sock.recv(65536)
    answer = _dns(asked, outcome) if asked[:1] == b"\x00" else _http(outcome)
    match outcome.how:
        case "silent":
            sock.recv(1)
        case "reset":
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        case "closed":
            pass
        case "slow":
            end = time.monotonic() + SLOW
            for byte in answer:
                if time.monotonic() > end:
                    break
                sock.sendall(bytes([byte]))
                time.sleep(DRIP)
        case _:
            sock.sendall(answer)


def _http(outcome: Outcome) -> bytes:
    if outcome.how == "raw":
        return outcome.body
    length = len(outcome.body) + (1000 if outcome.how in {"cut", "slow"} else 0)
    head = f"HTTP/1.1 {outcome.status} Answer\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
    return head.encode() + outcome.body


def _dns(asked: bytes, outcome: Outcome) -> bytes:
    if outcome.how == "raw":
        return b"\x00\x10" + b"\xff" * 16
    question = dns.message.from_wire(asked[2:])
    reply = dns.message.make_response(question)
    reply.set_rcode(dns.rcode.from_text(outcome.rcode))
    wire = reply.to_wire()
    return len(wire).to_bytes(2, "big") + (wire[:9] if outcome.how == "cut" else wire)
