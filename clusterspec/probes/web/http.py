"""Send HTTP requests from a vantage point."""

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from typing import Any, ClassVar
from urllib.parse import urlsplit
lazy from pathlib import Path

import requests
from requests.adapters import HTTPAdapter
lazy from requests.cookies import RequestsCookieJar

from clusterspec.core.redaction import excerpts
from clusterspec.probes import deadlines
from clusterspec.probes.describe import describe
from clusterspec.probes.network.pools import dial_from
from clusterspec.probes.network.time_limit import TimeLimitedVantage
from clusterspec.probes.outcomes import Malformed, NetworkFailure, TimedOut, classify
from clusterspec.probes.pki import authorities
from clusterspec.probes.web import bodies, logins
lazy from clusterspec.probes.vantage import Vantage

_NO_HEADERS: Mapping[str, str] = {}
REDIRECTS = frozenset({301, 302, 303, 307, 308})
_LOOPBACK = frozenset({"localhost", "127.0.0.1", "::1"})


@dataclass(frozen=True, slots=True)
class Response:
    """An HTTP response with any status.

    Attributes:
        headers: The headers, with lower-case names. Equality comparisons ignore them, because Date keeps changing.
        body: The body, after decompression. Reading it raises CannotObserve if it was truncated.
        peer: The server's "address:port", or None if the connection was tunnelled through SSH or `kubectl exec`.
        truncation: None if the body is complete. Otherwise `reason` names the limit, and `start` is the part read.

    """

    status: int
    headers: Mapping[str, str] = field(default_factory=dict[str, str], compare=False)
    body: bytes = b""
    seconds: float = field(default=0.0, compare=False)
    peer: str | None = None
    truncation: bodies.Truncation | None = field(default=None, repr=False)

    @property
    def text(self) -> str:
        """The body as text, with replacement characters."""
        return self.body.decode(errors="replace")

    @property
    def port(self) -> int | None:
        """The server's port, or None if the connection was tunnelled."""
        return None if self.peer is None else int(self.peer.rpartition(":")[2])

    def json(self) -> Any:
        """Return the body as JSON. Raises ValueError, or CannotObserve if it is truncated or nested too deeply."""
        return bodies.parse_json(self.body)

    def __str__(self) -> str:
        excerpt = " ".join(excerpts.redact_and_truncate(bodies.read_excerpt(self, 4800), 200).split())
        note = f" ({self.truncation.reason})" if self.truncation else ""
        return f"HTTP {self.status} from {self.peer or 'the peer'}{note}" + (
            f": {describe(excerpt, 120)}" if excerpt else ""
        )


def _raise_truncated(response: Response) -> bytes:
    reason = response.truncation.reason if response.truncation else "its body is incomplete"
    raise bodies.LimitExceeded(f"the response with HTTP {response.status}", because=reason)


@dataclass(frozen=True, slots=True, init=False)
class _TruncatedResponse(Response):
    """A response whose body cannot be read, so that no check passes on a part of it.

    `body` is not a field here. Code that compares, copies or records all fields therefore keeps working.
    """

    body: ClassVar[Any] = property(_raise_truncated, lambda _self, _body: None)  # pyright: ignore[reportIncompatibleVariableOverride]
    truncation: bodies.Truncation | None = None


def _load_whole_body(reply: requests.Response) -> None:
    if truncation := bodies.load_body(reply, bodies.MAX_BULK_BYTES):
        raise bodies.LimitExceeded(f"the response with HTTP {reply.status_code}", because=truncation.reason)


class _Adapter(HTTPAdapter):
    """Connects from the vantage point, without retries, always with a timeout, and never with a refused credential."""

    def __init__(
        self,
        vantage: Vantage,
        timeout: float,
        server: str,
        load_body: Callable[[requests.Response], None] = _load_whole_body,
    ) -> None:
        super().__init__(max_retries=0)
        self._load_body = load_body
        self._vantage, self._timeout, self._server = vantage, timeout, server
        dial_from(self.poolmanager, vantage, reuse=True)

    def send(self, request: requests.PreparedRequest, *args: Any, **kwargs: Any) -> requests.Response:
        timeout = kwargs.get("timeout") or self._timeout  # requests has no default timeout
        # Extend only the read timeout for an overloaded machine; the vantage point does so for the connect timeout.
        is_single = isinstance(timeout, int | float)
        kwargs["timeout"] = (timeout, deadlines.scale_timeout(timeout)) if is_single else timeout
        url = urlsplit(request.url or "")
        address = url.netloc.rpartition("@")[2].lower()
        server_name = f"{address} of {self._vantage.name}" if url.hostname in _LOOPBACK else address
        send_request = partial(super().send, request, *args, **kwargs)

        def send_and_load() -> requests.Response:
            reply = send_request()
            # Load it now: requests reads the whole body of a redirect, even one that it does not follow.
            if not kwargs.get("stream") or reply.status_code >= HTTPStatus.MULTIPLE_CHOICES:
                self._load_body(reply)
            return reply

        return logins.send_once(request, self._server or server_name, send_and_load)


def session(
    vantage: Vantage,
    *,
    verify: bool | Path | None = None,
    cert: tuple[Path, Path] | None = None,
    timeout: float = 10.0,
    server: str = "",
) -> requests.Session:
    """Return a requests session whose connections start at the vantage point.

    It ignores what requests reads from the environment (proxies, .netrc, CA bundles) and does not retry. A body of
    more than 256 MiB raises CannotObserve, unless the request has `stream=True` and succeeds.

    Args:
        vantage: the source of the connections.
        verify: a PEM file of the only CAs to trust. None or True selects the default CAs
            (`authorities.trusted_ca_file`), and False disables certificate verification.
        cert: PEM files of a client certificate and its key.
        timeout: seconds for each connect and each read.
        server: the name under which a refusal of a credential is remembered (`refusals`); by default the URL's host.

    """
    http_session = requests.Session()
    http_session.trust_env = False
    http_session.verify = (
        False if verify is False else str(authorities.trusted_ca_file(None if verify is True else verify))
    )
    if cert is not None:
        http_session.cert = (str(cert[0]), str(cert[1]))
    for scheme in ("http://", "https://"):
        http_session.mount(scheme, _Adapter(vantage, timeout, server))
    return http_session


def get(
    vantage: Vantage,
    url: str,
    *,
    verify: bool | Path | None = None,
    headers: Mapping[str, str] = _NO_HEADERS,
    timeout: float = 10.0,
    max_bytes: int = bodies.MAX_BULK_BYTES,
) -> Response | NetworkFailure:
    """Send one GET request. See `request`."""
    return request(vantage, "GET", url, verify=verify, headers=headers, timeout=timeout, max_bytes=max_bytes)


def request(
    vantage: Vantage,
    method: str,
    url: str,
    *,
    verify: bool | Path | None = None,
    cert: tuple[Path, Path] | None = None,
    headers: Mapping[str, str] = _NO_HEADERS,
    body: bytes | None = None,
    timeout: float = 10.0,
    jar: RequestsCookieJar | None = None,
    server: str = "",
    max_bytes: int = bodies.MAX_BULK_BYTES,
) -> Response | NetworkFailure:
    """Send one request and read the response within `timeout` seconds. Redirects are not followed.

    A body that takes longer, or exceeds `max_bytes` after decompression, is truncated: see `Response.truncation`.

    `jar` supplies cookies and receives those that the response sets. See `session` for `verify`, `cert` and
    `server`. Raises CannotObserve if the vantage point is unusable, or if another failed login could lock the
    account.
    """
    started_at, truncation = time.monotonic(), None

    def load_body(reply: requests.Response) -> None:
        nonlocal truncation
        if bounded.expired:  # http.client accepts truncated headers, so the response may look complete
            reply.close()
            raise requests.Timeout
        truncation = bodies.load_body(reply, max_bytes, bounded)

    with (
        TimeLimitedVantage(vantage, timeout) as bounded,
        session(bounded, verify=verify, cert=cert, timeout=timeout, server=server) as http_session,
    ):
        for scheme in ("http://", "https://"):
            http_session.mount(scheme, _Adapter(bounded, timeout, server, load_body))
        if jar is not None:
            http_session.cookies = jar
        try:
            # `Connection: close` ends a response without a length, and leaves no connection open.
            request_headers = {"Connection": "close", **headers}
            # These are only upper limits: `bounded` enforces the overall timeout.
            limits = (deadlines.compute_cap(timeout), deadlines.compute_cap(timeout))
            reply = http_session.request(
                method, url, headers=request_headers, data=body, allow_redirects=False, timeout=limits
            )
        except (requests.RequestException, OSError) as error:
            if bounded.expired:
                return TimedOut(timeout)
            failure = classify(error, after=timeout)
            if failure is None and isinstance(error, requests.exceptions.ContentDecodingError):
                failure = Malformed(str(error))
            if failure is None:
                raise
            return failure
        response_headers = {name.lower(): value for name, value in reply.headers.items()}
        seconds = time.monotonic() - started_at
        response_type = _TruncatedResponse if truncation else Response
        return response_type(
            reply.status_code, response_headers, reply.content, seconds, bounded.peer, truncation
        )
