"""The ways in which a probe can fail.

A network failure says something about the target, so probes return it as a `NetworkFailure` value. They raise
`CannotObserve` if they could not make the observation at all.
"""

import errno
import http.client
import os
import socket
import ssl
from collections.abc import Iterator
from dataclasses import dataclass, field

from clusterspec.probes import deadlines


class CleanupFailed(Exception):
    """A scenario could not remove its test data. This does not violate a requirement, so it is never a *fail*."""


class CannotObserve(Exception):
    """The state of the target could not be observed, so the verdict is `unknown`.

    Exceptions with the same arguments are equal, so that a polling loop records a persistent error only once.
    """

    def __init__(self, what: str, vantage: str, because: str) -> None:
        super().__init__(what, vantage, because)
        self.what = what
        self.vantage = vantage
        self.because = because

    def __eq__(self, other: object) -> bool:
        return isinstance(other, CannotObserve) and type(other) is type(self) and self.args == other.args

    def __hash__(self) -> int:
        return hash((type(self), self.args))

    def __str__(self) -> str:
        return f"cannot observe {self.what} from {self.vantage}: {self.because}"


class CannotResolve(socket.gaierror):
    """A host name could not be resolved. Unlike `gaierror`, this keeps the name."""

    def __init__(self, name: str, reason: str) -> None:
        super().__init__(socket.EAI_NONAME, reason)
        self.name = name
        self.reason = reason


@dataclass(frozen=True, slots=True)
class NetworkFailure:
    """A failure of the network or of the peer. Only subclasses are instantiated."""


@dataclass(frozen=True, slots=True)
class Refused(NetworkFailure):
    """The peer refuses connections to the port (TCP RST to the SYN, ICMP port unreachable)."""

    def __str__(self) -> str:
        return "connection refused"


@dataclass(frozen=True, slots=True)
class TimedOut(NetworkFailure):
    """There was no complete response within `after` seconds. Comparisons ignore both fields.

    `http_status` is the response's status if only the body was late, and 0 otherwise.
    """

    after: float = field(default=0.0, compare=False)
    http_status: int = field(default=0, compare=False, repr=False)

    def __str__(self) -> str:
        if self.http_status:
            return f"HTTP {self.http_status}, but the body did not end within {self.after:.1f} s"
        return f"no answer within {self.after:.1f} s" if self.after else "no answer in time"


@dataclass(frozen=True, slots=True)
class Reset(NetworkFailure):
    """The peer reset an open connection (TCP RST)."""

    def __str__(self) -> str:
        return "connection reset"


@dataclass(frozen=True, slots=True)
class Unreachable(NetworkFailure):
    """There is no route, or no ARP reply for the address (after about 3 s)."""

    reason: str

    def __str__(self) -> str:
        return f"unreachable: {self.reason}"


@dataclass(frozen=True, slots=True)
class Unresolvable(NetworkFailure):
    """The resolver of the vantage point has no address for the name."""

    name: str
    reason: str

    def __str__(self) -> str:
        return f"name {self.name!r} does not resolve: {self.reason}"


@dataclass(frozen=True, slots=True)
class Truncated(NetworkFailure):
    """The peer closed the connection before its response was complete."""

    reason: str = "closed before the answer was complete"

    def __str__(self) -> str:
        return f"truncated: {self.reason}"


@dataclass(frozen=True, slots=True)
class Untrusted(NetworkFailure):
    """The peer's certificate was not accepted (unknown issuer, expired, other name)."""

    reason: str

    def __str__(self) -> str:
        return f"certificate not trusted: {self.reason}"


@dataclass(frozen=True, slots=True)
class TlsFailed(NetworkFailure):
    """The TLS handshake failed for another reason than the certificate (an alert, or no TLS)."""

    reason: str

    def __str__(self) -> str:
        return f"TLS failed: {self.reason}"


@dataclass(frozen=True, slots=True)
class Malformed(NetworkFailure):
    """The response does not follow the expected protocol."""

    reason: str

    def __str__(self) -> str:
        return f"unusable response: {self.reason}"


# A `blackhole` route gives EINVAL to a local sender, a `prohibit` route EACCES, and a local packet filter EPERM.
_NO_ROUTE = {
    errno.ENETUNREACH,
    errno.EHOSTUNREACH,
    errno.ENETDOWN,
    errno.EHOSTDOWN,
    errno.EADDRNOTAVAIL,
    errno.EACCES,
    errno.EPERM,
    errno.EINVAL,
}
_MAX_CAUSES = 12


def record_timeout(seconds: float) -> TimedOut:
    """Return the failure for an expired timeout, and note whether an overloaded lab host explains it."""
    deadlines.record_expiry(seconds)
    return TimedOut(seconds)


def classify(exc: BaseException, *, after: float = 0.0) -> NetworkFailure | None:
    """Return the network failure that an exception is or wraps; None if it has another cause.

    Libraries wrap the exception of a socket: urllib3 in `reason`, requests in `args`, others by `from`.
    `after` is the timeout in seconds that a `TimedOut` result reports.
    """
    for cause in _walk_causes(exc):
        failure = _classify_exception(cause, after)
        if failure is not None:
            return failure
    return None


def _walk_causes(exc: BaseException) -> Iterator[BaseException]:
    queue, seen = [exc], set[int]()
    while queue and len(seen) < _MAX_CAUSES:
        cause = queue.pop(0)
        if id(cause) in seen:
            continue
        seen.add(id(cause))
        yield cause
        # Without __context__, which may be an unrelated exception.
        inner = (getattr(cause, "reason", None), *cause.args, cause.__cause__)
        queue.extend(candidate for candidate in inner if isinstance(candidate, BaseException))


def _classify_exception(exc: BaseException, after: float) -> NetworkFailure | None:  # noqa: C901, PLR0911, PLR0912 - a table
    match exc:
        case CannotResolve():
            return Unresolvable(exc.name, exc.reason)
        case socket.gaierror():
            return Unresolvable("", exc.strerror or str(exc))
        case TimeoutError():
            return record_timeout(after)
        case ConnectionRefusedError():
            return Refused()
        case http.client.RemoteDisconnected():  # before its bases BadStatusLine and ConnectionResetError
            return Truncated("closed without an answer")
        case ConnectionResetError() | BrokenPipeError() | ConnectionAbortedError():
            return Reset()
        case ssl.SSLCertVerificationError():
            return Untrusted(getattr(exc, "verify_message", None) or str(exc))
        case http.client.IncompleteRead():
            return Truncated("closed within the body of the answer")
        case ssl.SSLEOFError() | ssl.SSLZeroReturnError() | EOFError():
            return Truncated()
        case ssl.SSLError():
            return TlsFailed(getattr(exc, "reason", None) or str(exc))
        case http.client.HTTPException():
            return Malformed(f"{type(exc).__name__}: {exc}")
        case OSError() if exc.errno in _NO_ROUTE:
            return Unreachable(os.strerror(exc.errno))
        case _:
            return None
