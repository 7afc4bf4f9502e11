"""Check that the proxy passes what the application accepts: encoded paths, large uploads and WebSockets.

Each request is compared with a plain request through the proxy, and with the same request sent directly to a pod.
Requests use a path that no application has, so that nothing is changed.
"""

from __future__ import annotations

import base64
import secrets
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.diagnosis.website_rules import ENCODED_PATH_REFUSED, UPLOAD_REFUSED, WEBSOCKET_REFUSED
from clusterspec.findings.finding import Finding
from clusterspec.health import Ref, Snapshot
from clusterspec.health.ingress.hosts import Path, PublishedHost
from clusterspec.health.ingress.routes import entrances
from clusterspec.health.network.services import Service
from clusterspec.jsonobjects import table
from clusterspec.probes.outcomes import NetworkFailure, TimedOut
from clusterspec.probes.together import at_once
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page
from clusterspec.text import listed
from clusterspec.tracing.requests import FailedRequest, with_way
from clusterspec.websites.browser import described, fails
from clusterspec.websites.outcome import NO_ANSWER, Kept, Result, Undecided
from clusterspec.websites.pods import NOT_ASKED
from clusterspec.websites.survey import Survey

UPLOAD_BYTES = 5_000_000
"""The size of the test upload, about that of a photo."""
_UNUSED_NAME = "clusterspec-probe"
_ENCODED = ("%23", "%2F", "%3F", "%25", "%3B")
"""Encodings used in room aliases, project paths and file names. Rejecting NUL or backslash is normal."""
_RATE_LIMITS = (HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE)
_ANNOUNCE_SECONDS = 2.0
_UPLOAD_SECONDS = 30.0
_USUAL_SOCKETS = ("/ws", "/websocket", "/api/websocket", "/socket.io/?EIO=4&transport=websocket")
_MOST_SOCKET_PATHS = 10
_BEHIND_A_LOGIN = "the application requires a login, so uploads and WebSockets were not tested"


@dataclass(frozen=True, slots=True)
class _Way:
    """A test target: a host's prefix rule and an endpoint at which the host responds."""

    host: PublishedHost
    endpoint: Endpoint
    path: Path

    @property
    def unused(self) -> str:
        return f"{self.path.sample.rstrip('/')}/{_UNUSED_NAME}"

    def failure(self, seen: str) -> FailedRequest:
        return FailedRequest(self.host, self.endpoint, self.path, seen)


def _way(survey: Survey, host: PublishedHost) -> _Way | Undecided:
    paths = [
        path
        for path in host.served
        if path.protocol == "http" and path.backends and path.sample and path.match != "exact"
    ]
    if not paths:
        return Undecided(host.name, "no route forwards plain HTTP requests")
    path = min(paths, key=lambda path: (bool(path.guards), len(path.value)))
    for endpoint in survey.answering(host):
        if _is_served(survey, endpoint, path):
            return _Way(host, endpoint, path)
    return Undecided(host.name, NO_ANSWER, blocked=True)


def _is_served(survey: Survey, endpoint: Endpoint, path: Path) -> bool:
    """Whether requests reach the application. A response from the proxy's default page would prove nothing."""
    page = survey.page(endpoint, path.sample)
    if not isinstance(page, Page) or fails(page):
        return False
    if page.response.status != HTTPStatus.NOT_FOUND or page.redirects or path.rewrites:
        return True
    pod = survey.pod(endpoint, path)
    return _status(pod.front) == HTTPStatus.NOT_FOUND if pod else bool(path.listeners)


def _status(answer: Response | NetworkFailure | None) -> int:
    return answer.status if isinstance(answer, Response) else 0


def encoded_paths(survey: Survey, host: PublishedHost) -> Iterator[Result]:
    """Yield whether the proxy passes encoded characters. They are tried one by one only if it refuses them together."""
    if isinstance(way := _way(survey, host), Undecided):
        yield way
        return
    plain = exchange.ask(way.endpoint, f"{way.unused}-a")

    def refusal(code: str) -> Response | NetworkFailure | None:
        answer = exchange.ask(way.endpoint, f"{way.unused}{code}a")
        is_usual = _status(answer) in {_status(plain), HTTPStatus.OK, *_RATE_LIMITS}
        return None if is_usual else answer

    if not isinstance(plain, Response):
        yield Undecided(host.name, NO_ANSWER, blocked=True)
        return
    answers = {code: refusal(code) for code in _ENCODED} if refusal("a".join(_ENCODED)) else {}
    refused = {code: answer for code, answer in answers.items() if answer}
    pod = survey.pod(way.endpoint, way.path) if refused else None
    direct = {code: pod.ask(f"{way.unused}{code}a") for code in refused} if pod else {}
    refused = {
        code: answer
        for code, answer in refused.items()
        if not direct.get(code) or _status(direct[code]) != _status(answer)
    }
    if refused:
        yield _encoded_refused(survey, way, plain, refused, is_witnessed=any(map(direct.get, refused)))
    else:
        yield Kept(host.name, f"{listed(list(_ENCODED))} pass the proxy at {way.endpoint}")


def _encoded_refused(
    survey: Survey,
    way: _Way,
    plain: Response,
    refused: Mapping[str, Response | NetworkFailure],
    *,
    is_witnessed: bool,
) -> Result:
    seen = described(next(iter(refused.values())))
    # Envoy Gateway redirects %2F to / by default, which few applications notice.
    only_redirects = all(_status(answer) in REDIRECTS for answer in refused.values())
    # Some application servers reject %2F, %25 or %3B, but none rejects %23.
    is_sure = (is_witnessed or _status(refused.get("%23")) == HTTPStatus.BAD_REQUEST) and not only_redirects
    codes = listed(list(refused))
    message = f"a path of {way.host.name} with {codes} gets {seen}, and one without gets HTTP {plain.status}"
    witness = "its pod accepts the same path" if is_witnessed else "its pod could not be tested directly"
    subject = _proxy(survey, way, "encodedCharacters")
    cause = Finding.of(
        ENCODED_PATH_REFUSED, subject, message, witness, level="problem" if is_sure else "warning"
    )
    return with_way(cause, way.failure(seen))


def _proxy(survey: Survey, way: _Way, setting: str) -> Ref:
    """Return the Middleware with a setting, or else the nearest object that stands for the proxy."""
    snapshot = survey.snapshot
    for middleware in way.path.middlewares:
        if setting in table(snapshot.get(middleware), "spec"):
            return middleware
    gates = [way.path.route, *(listener.gateway for listener in way.path.listeners if listener.gateway)]
    if not way.host.addresses:
        # An IngressRoute has no status, and a host that is served at the same address may have one.
        beside = (host for host in survey.hosts.values() if way.endpoint.address in survey.visits[host.name])
        gates += (gate for host in beside for gate in (*host.routes, *host.gateways))
    services = (service for gate in gates for service in entrances(snapshot, gate))
    workloads = (workload for service in services for workload in Service(snapshot, service).workloads())
    gateways = (
        gate for gate in gates if gate.kind in {"Gateway", "IngressClass"} and gate in snapshot.objects
    )
    return next(workloads, None) or next(gateways, way.path.route)


def uploads(survey: Survey, host: PublishedHost) -> Iterator[Result]:
    """Yield whether the proxy passes a large request. A visitor that may not write only announces one."""
    if isinstance(way := _way(survey, host), Undecided):
        yield way
        return

    def announce(endpoint: Endpoint) -> Response | NetworkFailure:
        return exchange.announce(endpoint, way.unused, UPLOAD_BYTES, _ANNOUNCE_SECONDS)

    def send(endpoint: Endpoint) -> Response | NetworkFailure:
        return exchange.ask(endpoint, way.unused, body=bytes(UPLOAD_BYTES), timeout=_UPLOAD_SECONDS)

    upload = send if survey.visitor.may_write else announce
    answer = upload(way.endpoint)
    # An application may close the connection as soon as it sees the path, before the body is through.
    if (
        upload is send
        and not isinstance(answer, TimedOut)
        and not 0 < _status(answer) < HTTPStatus.BAD_GATEWAY
    ):
        upload = announce
        answer = upload(way.endpoint)
    if _status(answer) != HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
        yield _upload_not_refused(way, answer, is_sent=upload is send)
        return
    pod = survey.pod(way.endpoint, way.path)
    direct = pod.attempt(lambda: upload(pod.endpoint)) if pod else None
    if _status(direct) == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
        yield Kept(host.name, "the application itself refuses a large request")
        return
    limit = _limit(survey.snapshot, way.path)
    message = f"{host.name} answers HTTP 413 to a request of {UPLOAD_BYTES // 10**6} MB"
    witness = f"{pod} does not refuse it" if pod else "its pod could not be tested directly"
    # The default of ingress-nginx is 1 MB, which does no harm to an application that takes no uploads.
    subject = limit or _proxy(survey, way, "buffering")
    yield with_way(
        Finding.of(UPLOAD_REFUSED, subject, message, witness, level="problem" if limit else "warning"),
        way.failure("HTTP 413"),
    )


def _upload_not_refused(way: _Way, answer: Response | NetworkFailure, *, is_sent: bool) -> Result:
    if way.path.guards:
        return Undecided(way.host.name, _BEHIND_A_LOGIN)
    # A server that does not know "100 Continue" waits for the body.
    is_waiting = not is_sent and isinstance(answer, TimedOut)
    if is_waiting or 0 < _status(answer) < HTTPStatus.BAD_GATEWAY:
        return Kept(
            way.host.name, f"{UPLOAD_BYTES:,} bytes {'sent' if is_sent else 'announced'}: {described(answer)}"
        )
    return Undecided(
        way.host.name, "the upload timed out or was interrupted", blocked=True
    )


def _limit(snapshot: Snapshot, path: Path) -> Ref | None:
    """Return the object that limits the requests of a path to less than the upload."""
    for middleware in path.middlewares:
        most = table(snapshot.get(middleware), "spec", "buffering").get("maxRequestBodyBytes")
        if isinstance(most, int) and 0 < most < UPLOAD_BYTES:
            return middleware
    for key, value in table(snapshot.get(path.route), "metadata", "annotations").items():
        size = str(value).lower()
        if key.endswith("body-size") and size.rstrip("km").isdigit():
            most = int(size.rstrip("km")) * {"k": 2**10, "m": 2**20}.get(size[-1], 1)
            return path.route if 0 < most < UPLOAD_BYTES else None
    return None


def websockets(survey: Survey, host: PublishedHost) -> Iterator[Result]:
    """Yield whether the proxy passes a WebSocket, at a path at which the application accepts one."""
    endpoints = survey.answering(host)
    rules = [path for path in host.served if path.protocol == "http" and path.backends and path.sample]
    if rules and not endpoints:
        # Few websites have a WebSocket, so a host that is down does not make the result unknown.
        yield Undecided(host.name, NO_ANSWER)
        return
    candidates = dict.fromkeys((*(path.sample for path in rules), *_USUAL_SOCKETS))
    by_path = {path: rule for path in candidates if (rule := host.path_for(path.partition("?")[0])) in rules}
    unguarded = [(path, rule) for path, rule in by_path.items() if rule and not rule.guards]
    if by_path and not unguarded:
        yield Undecided(host.name, _BEHIND_A_LOGIN)
    ways = {path: _Way(host, endpoints[0], rule) for path, rule in unguarded[:_MOST_SOCKET_PATHS]}
    pods = {path: survey.pod(way.endpoint, way.path) for path, way in ways.items()}
    # A forwarded port is closed a second after the pod has answered.
    results = at_once(
        lambda path: _websocket_at(survey, ways[path], path), ways, most=len(_USUAL_SOCKETS) + 1
    )
    if result := next(filter(None, results.values()), None):
        yield result
    elif ways and not any(pods.values()):
        yield Undecided(host.name, NOT_ASKED)


def _websocket_at(survey: Survey, way: _Way, path: str) -> Result | None:
    """Test a WebSocket at one path. Without a pod to compare, only success at the route's own path counts."""
    upgrade = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(secrets.token_bytes(16)).decode(),
        "Origin": way.endpoint.url(""),
    }
    pod = None if way.path.rewrites else survey.pod(way.endpoint, way.path)
    if (
        (_status(pod.ask(path, upgrade)) != HTTPStatus.SWITCHING_PROTOCOLS)
        if pod
        else path != way.path.sample
    ):
        return None
    answer = exchange.ask(way.endpoint, path, upgrade)
    if _status(answer) == HTTPStatus.SWITCHING_PROTOCOLS:
        return Kept(way.host.name, f"{way.endpoint.url(path)} opens a WebSocket")
    if pod is None:
        return None
    front = survey.page(way.endpoint, way.path.sample)
    if not (isinstance(front, Page) and _is_served(survey, way.endpoint, way.path)):
        return Undecided(way.host.name, NO_ANSWER)
    if (
        front.barrier.description
        and _status(pod.front) != front.response.status
        and _status(answer) != HTTPStatus.BAD_REQUEST
    ):
        return Undecided(way.host.name, _BEHIND_A_LOGIN)
    message = f"a WebSocket at {way.endpoint.url(path)} gets {described(answer)}, but {pod} accepts it"
    return with_way(Finding.of(WEBSOCKET_REFUSED, way.path.route, message), way.failure(described(answer)))
