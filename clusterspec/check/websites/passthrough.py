"""Check that the proxy passes what the application accepts: encoded paths, large uploads and WebSockets.

Each request is compared with a plain request through the proxy, and with the same request sent directly to a pod.
Requests use a path that no application has, so that nothing is changed.
"""

import base64
import secrets
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.check.diagnosis.website_rules import ENCODED_PATH_REFUSED, UPLOAD_REFUSED, WEBSOCKET_REFUSED
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.health.ingress.routes import find_controller_services
from clusterspec.check.health.network.services import Service
from clusterspec.check.tracing.requests import FailedRequest, attach_request_path
from clusterspec.check.websites.browser import describe_response, is_unusable
from clusterspec.check.websites.outcome import NO_RESPONSE, HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.pods import POD_NOT_COMPARED
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.text import join_with_and
from clusterspec.probes.outcomes import NetworkFailure, TimedOut
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page

UPLOAD_BYTES = 5_000_000
"""The size of the test upload, about that of a photo."""
_UNUSED_NAME = "clusterspec-probe"
_ENCODED = ("%23", "%2F", "%3F", "%25", "%3B")
"""Encodings used in room aliases, project paths and file names. Rejecting NUL or backslash is normal."""
_RATE_LIMITS = (HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE)
_ANNOUNCE_SECONDS = 2.0
_UPLOAD_SECONDS = 30.0
_COMMON_WEBSOCKET_PATHS = ("/ws", "/websocket", "/api/websocket", "/socket.io/?EIO=4&transport=websocket")
_MAX_SOCKET_PATHS = 10
_BEHIND_A_LOGIN = "the application requires a login, so uploads and WebSockets were not tested"


@dataclass(frozen=True, slots=True)
class _TestTarget:
    """A test target: a host's prefix rule and an endpoint at which the host responds."""

    host: PublishedHost
    endpoint: Endpoint
    path: Path

    @property
    def probe_path(self) -> str:
        return f"{self.path.sample.rstrip('/')}/{_UNUSED_NAME}"

    def failure(self, observed: str) -> FailedRequest:
        return FailedRequest(self.host, self.endpoint, self.path, observed)


def _select_target(survey: WebsiteSurvey, host: PublishedHost) -> _TestTarget | HostNotChecked:
    paths = [
        path
        for path in host.served
        if path.protocol == "http" and path.backends and path.sample and path.match != "exact"
    ]
    if not paths:
        return HostNotChecked(host.name, "no route forwards plain HTTP requests")
    path = min(paths, key=lambda path: (bool(path.guards), len(path.value)))
    for endpoint in survey.answering(host):
        if _is_served(survey, endpoint, path):
            return _TestTarget(host, endpoint, path)
    return HostNotChecked(host.name, NO_RESPONSE, blocked=True)


def _is_served(survey: WebsiteSurvey, endpoint: Endpoint, path: Path) -> bool:
    """Whether requests reach the application. A response from the proxy's default page would prove nothing."""
    page = survey.page(endpoint, path.sample)
    if not isinstance(page, Page) or is_unusable(page):
        return False
    if page.response.status != HTTPStatus.NOT_FOUND or page.redirects or path.rewrites:
        return True
    pod = survey.pod(endpoint, path)
    return _get_status(pod.front) == HTTPStatus.NOT_FOUND if pod else bool(path.listeners)


def _get_status(response: Response | NetworkFailure | None) -> int:
    return response.status if isinstance(response, Response) else 0


def check_encoded_paths(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Check that the proxy passes encoded characters. Try them one by one only if it rejects them together."""
    if isinstance(target := _select_target(survey, host), HostNotChecked):
        yield target
        return
    control_response = exchange.send_request(target.endpoint, f"{target.probe_path}-a")

    def try_encoding(code: str) -> Response | NetworkFailure | None:
        """Return the response to a path with this code if it was rejected, or else None."""
        response = exchange.send_request(target.endpoint, f"{target.probe_path}{code}a")
        is_usual = _get_status(response) in {_get_status(control_response), HTTPStatus.OK, *_RATE_LIMITS}
        return None if is_usual else response

    if not isinstance(control_response, Response):
        yield HostNotChecked(host.name, NO_RESPONSE, blocked=True)
        return
    responses = {code: try_encoding(code) for code in _ENCODED} if try_encoding("a".join(_ENCODED)) else {}
    refused = {code: response for code, response in responses.items() if response}
    pod = survey.pod(target.endpoint, target.path) if refused else None
    pod_responses = {code: pod.ask(f"{target.probe_path}{code}a") for code in refused} if pod else {}
    # If the pod rejects an encoding in the same way, the proxy is not at fault.
    refused = {
        code: response
        for code, response in refused.items()
        if not pod_responses.get(code) or _get_status(pod_responses[code]) != _get_status(response)
    }
    if refused:
        yield _report_rejected_encoding(
            survey,
            target,
            control_response,
            refused,
            is_confirmed_by_pod=any(map(pod_responses.get, refused)),
        )
    else:
        yield HostPassed(host.name, f"{join_with_and(list(_ENCODED))} pass the proxy at {target.endpoint}")


def _report_rejected_encoding(
    survey: WebsiteSurvey,
    target: _TestTarget,
    control_response: Response,
    refused: Mapping[str, Response | NetworkFailure],
    *,
    is_confirmed_by_pod: bool,
) -> HostResult:
    observed = describe_response(next(iter(refused.values())))
    # Envoy Gateway redirects %2F to / by default, which few applications notice.
    only_redirects = all(_get_status(response) in REDIRECTS for response in refused.values())
    # Some application servers reject %2F, %25 or %3B, but none rejects %23.
    is_certain = (
        is_confirmed_by_pod or _get_status(refused.get("%23")) == HTTPStatus.BAD_REQUEST
    ) and not only_redirects
    codes = join_with_and(list(refused))
    message = (
        f"a path of {target.host.name} with {codes} gets {observed}, and one without gets HTTP "
        f"{control_response.status}"
    )
    pod_evidence = (
        "the backend pod accepts the same path"
        if is_confirmed_by_pod
        else "the backend pod could not be tested directly"
    )
    subject = _find_proxy_object(survey, target, "encodedCharacters")
    cause = Finding.of(
        ENCODED_PATH_REFUSED, subject, message, pod_evidence, level="problem" if is_certain else "warning"
    )
    return attach_request_path(cause, target.failure(observed))


def _find_proxy_object(survey: WebsiteSurvey, target: _TestTarget, setting: str) -> Ref:
    """Return the Middleware with a setting, or else the nearest object that stands for the proxy."""
    snapshot = survey.snapshot
    for middleware in target.path.middlewares:
        if setting in mapping_or_empty(snapshot.get(middleware), "spec"):
            return middleware
    entry_points = [
        target.path.route,
        *(listener.gateway for listener in target.path.listeners if listener.gateway),
    ]
    if not target.host.addresses:
        # An IngressRoute has no status, and a host that is served at the same address may have one.
        same_address_hosts = (
            host for host in survey.hosts.values() if target.endpoint.address in survey.visits[host.name]
        )
        entry_points += (
            entry_point for host in same_address_hosts for entry_point in (*host.routes, *host.gateways)
        )
    services = (
        service for entry_point in entry_points for service in find_controller_services(snapshot, entry_point)
    )
    workloads = (workload for service in services for workload in Service(snapshot, service).workloads())
    gateways = (
        entry_point
        for entry_point in entry_points
        if entry_point.kind in {"Gateway", "IngressClass"} and entry_point in snapshot.objects
    )
    return next(workloads, None) or next(gateways, target.path.route)


def check_uploads(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Check that the proxy passes a large upload.

    If the check may not send data, only the request headers are sent, which announce the size of the body.
    """
    if isinstance(target := _select_target(survey, host), HostNotChecked):
        yield target
        return

    def announce(endpoint: Endpoint) -> Response | NetworkFailure:
        return exchange.probe_body_size(endpoint, target.probe_path, UPLOAD_BYTES, _ANNOUNCE_SECONDS)

    def send(endpoint: Endpoint) -> Response | NetworkFailure:
        return exchange.send_request(
            endpoint, target.probe_path, body=bytes(UPLOAD_BYTES), timeout=_UPLOAD_SECONDS
        )

    upload = send if survey.visitor.may_write else announce
    response = upload(target.endpoint)
    # An application may close the connection as soon as it sees the path, before the body is through.
    is_interrupted = not isinstance(response, TimedOut) and not _has_answered(response)
    if upload is send and is_interrupted:
        upload = announce
        response = upload(target.endpoint)
    if _get_status(response) != HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
        yield _evaluate_upload(target, response, is_sent=upload is send)
        return
    pod = survey.pod(target.endpoint, target.path)
    pod_response = pod.attempt(lambda: upload(pod.endpoint)) if pod else None
    if _get_status(pod_response) == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
        yield HostPassed(host.name, "the application itself refuses a large request")
        return
    limit = _find_body_size_limit(survey.snapshot, target.path)
    message = f"{host.name} returns HTTP 413 for a request of {UPLOAD_BYTES // 10**6} MB"
    pod_evidence = (
        f"{pod} does not reject the same request" if pod else "the backend pod could not be tested directly"
    )
    # The default of ingress-nginx is 1 MB, which does no harm to an application that takes no uploads.
    subject = limit or _find_proxy_object(survey, target, "buffering")
    yield attach_request_path(
        Finding.of(UPLOAD_REFUSED, subject, message, pod_evidence, level="problem" if limit else "warning"),
        target.failure("HTTP 413"),
    )


def _has_answered(response: Response | NetworkFailure) -> bool:
    return 0 < _get_status(response) < HTTPStatus.BAD_GATEWAY


def _evaluate_upload(
    target: _TestTarget, response: Response | NetworkFailure, *, is_sent: bool
) -> HostResult:
    if target.path.guards:
        return HostNotChecked(target.host.name, _BEHIND_A_LOGIN)
    # A server that does not know "100 Continue" waits for the body.
    is_waiting = not is_sent and isinstance(response, TimedOut)
    if is_waiting or _has_answered(response):
        return HostPassed(
            target.host.name,
            f"{UPLOAD_BYTES:,} bytes {'sent' if is_sent else 'announced'}: {describe_response(response)}",
        )
    return HostNotChecked(target.host.name, "the upload timed out or was interrupted", blocked=True)


def _find_body_size_limit(snapshot: Snapshot, path: Path) -> Ref | None:
    """Return the object that limits the requests of a path to less than the upload."""
    for middleware in path.middlewares:
        max_bytes = mapping_or_empty(snapshot.get(middleware), "spec", "buffering").get("maxRequestBodyBytes")
        if isinstance(max_bytes, int) and 0 < max_bytes < UPLOAD_BYTES:
            return middleware
    for key, value in mapping_or_empty(snapshot.get(path.route), "metadata", "annotations").items():
        size = str(value).lower()
        if key.endswith("body-size") and size.rstrip("km").isdigit():
            max_bytes = int(size.rstrip("km")) * {"k": 2**10, "m": 2**20}.get(size[-1], 1)
            return path.route if 0 < max_bytes < UPLOAD_BYTES else None
    return None


def check_websockets(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Check that the proxy passes a WebSocket, at a path at which the application accepts one."""
    endpoints = survey.answering(host)
    rules = [path for path in host.served if path.protocol == "http" and path.backends and path.sample]
    if rules and not endpoints:
        # Few websites have a WebSocket, so a host that is down does not make the result unknown.
        yield HostNotChecked(host.name, NO_RESPONSE)
        return
    candidates = dict.fromkeys((*(path.sample for path in rules), *_COMMON_WEBSOCKET_PATHS))
    by_path = {path: rule for path in candidates if (rule := host.path_for(path.partition("?")[0])) in rules}
    unguarded = [(path, rule) for path, rule in by_path.items() if rule and not rule.guards]
    if by_path and not unguarded:
        yield HostNotChecked(host.name, _BEHIND_A_LOGIN)
    targets = {path: _TestTarget(host, endpoints[0], rule) for path, rule in unguarded[:_MAX_SOCKET_PATHS]}
    pods = {path: survey.pod(target.endpoint, target.path) for path, target in targets.items()}
    # Test the paths concurrently, because closing each port-forward takes a second after the pod has responded.
    results = map_concurrently(
        lambda path: _test_websocket(survey, targets[path], path),
        targets,
        most=len(_COMMON_WEBSOCKET_PATHS) + 1,
    )
    if result := next(filter(None, results.values()), None):
        yield result
    elif targets and not any(pods.values()):
        yield HostNotChecked(host.name, POD_NOT_COMPARED)


def _test_websocket(survey: WebsiteSurvey, target: _TestTarget, path: str) -> HostResult | None:
    """Test a WebSocket at a path where the pod accepts one. Without a pod, only success at the route's path counts."""
    upgrade = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(secrets.token_bytes(16)).decode(),
        "Origin": target.endpoint.url(""),
    }
    pod = None if target.path.rewrites else survey.pod(target.endpoint, target.path)
    if pod:
        is_socket_path = _get_status(pod.ask(path, upgrade)) == HTTPStatus.SWITCHING_PROTOCOLS
    else:
        is_socket_path = path == target.path.sample
    if not is_socket_path:
        return None
    response = exchange.send_request(target.endpoint, path, upgrade)
    if _get_status(response) == HTTPStatus.SWITCHING_PROTOCOLS:
        return HostPassed(target.host.name, f"{target.endpoint.url(path)} opens a WebSocket")
    if pod is None:
        return None
    front = survey.page(target.endpoint, target.path.sample)
    if not (isinstance(front, Page) and _is_served(survey, target.endpoint, target.path)):
        return HostNotChecked(target.host.name, NO_RESPONSE)
    if (
        front.barrier.description
        and _get_status(pod.front) != front.response.status
        and _get_status(response) != HTTPStatus.BAD_REQUEST
    ):
        return HostNotChecked(target.host.name, _BEHIND_A_LOGIN)
    message = (
        f"a WebSocket at {target.endpoint.url(path)} gets {describe_response(response)}, but {pod} accepts it"
    )
    return attach_request_path(
        Finding.of(WEBSOCKET_REFUSED, target.path.route, message), target.failure(describe_response(response))
    )
