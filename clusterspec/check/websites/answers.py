"""Check that the application itself responds for every published host at every IP address.

After a failure, the request is repeated directly at a pod to tell application errors from proxy errors.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from http import HTTPStatus
from ipaddress import ip_address
from urllib.parse import urlsplit

from clusterspec.check.diagnosis.request_rules import ERROR_ANSWER, NO_CONNECTION, TARGET_PORT_CLOSED
from clusterspec.check.diagnosis.website_rules import DEFAULT_PAGE, FAILS_SOMETIMES, REDIRECT_LOOP
from clusterspec.check.health import Snapshot
from clusterspec.check.health.fields import get_desired_replicas
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.workloads import idle
from clusterspec.check.tracing import answers, gateways, requests
from clusterspec.check.tracing.requests import FailedRequest, attach_request_path
from clusterspec.check.websites.browser import (
    PageResult,
    describe_response,
    has_internal_redirect,
    is_similar_page,
    is_unusable,
    looks_like_a_proxy,
)
from clusterspec.check.websites.outcome import HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.pods import POD_NOT_COMPARED, BackendPod
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visitor import is_private
from clusterspec.check.websites.visits import CONNECT_SECONDS, Visit, front_page, has_route
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import WORKLOAD_KINDS
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import TimedOut, TlsFailed
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page

_MAX_EXTRA_PATHS = 8
_REFUSALS = {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.TOO_MANY_REQUESTS}


def check_responses(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Yield the results of each address of a host, and of its paths that lead to other Services."""
    resolved_host, visits = survey.names[host.name], survey.visits[host.name]
    if not resolved_host.addresses:
        yield HostNotChecked(host.name, "the hostname does not resolve", blocked=True)
    for address in (address for address in resolved_host.addresses if address not in visits):
        version = "IPv6" if ":" in address else "IPv4"
        yield HostNotChecked(
            host.name,
            f"{resolved_host.vantage.name} has no route to the host's {version} address",
            blocked=True,
        )
    by_address = {address: list(_check_visit(survey, host, visit)) for address, visit in visits.items()}
    working_addresses = [
        address for address, results in by_address.items() if not any(map(_is_problem, results))
    ]
    for address, results in by_address.items():
        for result in results:
            if not (isinstance(result, Finding) and _is_problem(result)):
                yield result
            elif working_addresses:
                yield _report_failing_address(host, visits[address], result, working_addresses)
            else:
                yield replace(result, affects=(host.name,))
    working_endpoints = [
        endpoint for endpoint in survey.answering(host) if endpoint.address in working_addresses
    ]
    for endpoint in working_endpoints[:1]:
        for path in _select_extra_paths(host):
            yield from _check_response(survey, host, endpoint, path, survey.page(endpoint, path.sample))


def _is_problem(result: HostResult) -> bool:
    return isinstance(result, Finding) and not result.warning


def _report_failing_address(
    host: PublishedHost, visit: Visit, cause: Finding, working: Sequence[str]
) -> Finding:
    """Blame one IP address: while another address serves the host, the route and pods are not at fault."""
    endpoint = visit.endpoint
    observed = describe_response(visit.failure or visit.answer or TimedOut())
    rule = NO_CONNECTION if visit.no_connection else ERROR_ANSWER if visit.failure else DEFAULT_PAGE
    message = f"{host.name} works at {', '.join(working)}, but not at {endpoint}: {observed}"
    finding = Finding.of(rule, Ref("Address", "", endpoint.address), message, *cause.evidence[-1:])
    finding = attach_request_path(finding, FailedRequest(host, endpoint, host.served[0], observed))
    advice = "Serve the host at this address too, or take the address out of its DNS records."
    return replace(finding, remediation=advice, evidence=tuple(dict.fromkeys(finding.evidence)))


def _select_extra_paths(host: PublishedHost) -> list[Path]:
    """Return one path per combination of route, backends and access controls, except the front page's."""
    front_path = front_page(host)[0]
    distinct = {(front_path.route, front_path.backends, front_path.guards): front_path} if front_path else {}
    for path in sorted(host.served, key=lambda path: len(path.value)):
        if path.backends and path.protocol == "http" and path.sample and host.path_for(path.sample) == path:
            distinct.setdefault((path.route, path.backends, path.guards), path)
    return [path for path in distinct.values() if path != front_path][:_MAX_EXTRA_PATHS]


def _check_visit(survey: WebsiteSurvey, host: PublishedHost, visit: Visit) -> Iterator[HostResult]:
    endpoint, path = visit.endpoint, front_page(host)[0] or host.served[0]
    if visit.no_connection:
        yield from _explain_connection_failure(
            survey, FailedRequest(host, endpoint, path, str(visit.no_connection), "timeout")
        )
    elif visit.answer is not None:
        yield from _check_response(survey, host, endpoint, path, visit.answer)
    elif visit.failure is not None:
        yield from _check_response(survey, host, endpoint, path, visit.failure)
    else:
        yield HostPassed(host.name, f"{endpoint} accepts a connection")
        yield HostNotChecked(
            host.name, "only the connection was tested, because no plain GET reaches the application"
        )
    if visit.earlier is not None and visit.failure is None:
        message = f"the first of two requests to {endpoint} failed: {describe_response(visit.earlier)}"
        yield Finding.of(FAILS_SOMETIMES, Ref("Host", "", host.name), message)


def _explain_connection_failure(survey: WebsiteSurvey, failure: FailedRequest) -> Iterator[HostResult]:
    host, endpoint = failure.host, failure.endpoint
    if causes := requests.find_gateway_causes(survey.snapshot, failure):
        yield from causes
        return
    is_on_private_network = is_private(endpoint.address) and not ip_address(endpoint.address).is_loopback
    if is_on_private_network and endpoint.vantage is survey.visitor.workstation and not survey.is_at_home:
        reason = f"the address is private, and {endpoint.vantage.name} cannot reach any private address"
        yield HostNotChecked(host.name, reason, blocked=True)
        return
    message = f"port {endpoint.port}, from {endpoint.vantage.name}: {failure.seen}"
    cause = Finding.of(NO_CONNECTION, Ref("Address", "", endpoint.address), message)
    if balancer_address := _find_working_balancer(survey, failure):
        advice = f"Point the DNS record of {host.name} to {balancer_address}, or make {endpoint.address} forward to it."
        cause = replace(
            cause,
            message=f"{message}; the cluster itself accepts connections at {balancer_address}",
            remediation=advice,
        )
    yield attach_request_path(cause, failure, connected=False)


def _find_working_balancer(survey: WebsiteSurvey, failure: FailedRequest) -> str:
    """Return the host's load balancer address if it accepts connections but DNS points elsewhere."""
    workstation = survey.visitor.workstation
    for address in failure.host.addresses[:1]:
        if address not in survey.names[failure.host.name].addresses and has_route(workstation, address):
            connection = tcp.connect(workstation, address, failure.endpoint.port, CONNECT_SECONDS)
            return address if isinstance(connection, Connected) else ""
    return ""


def _check_response(
    survey: WebsiteSurvey, host: PublishedHost, endpoint: Endpoint, path: Path, page: PageResult
) -> Iterator[HostResult]:
    status = page.response.status if isinstance(page, Page) else 0
    if isinstance(page, Page) and page.redirects and (last := urlsplit(page.url)).hostname == host.name:
        # A redirect may have led to another rule, and so to another application.
        path = host.path_for(last.path) or path
    has_timed_out = isinstance(page, TimedOut) or status == HTTPStatus.GATEWAY_TIMEOUT
    symptom = "tls" if isinstance(page, TlsFailed) else "timeout" if has_timed_out else "http"
    failure = FailedRequest(host, endpoint, path, describe_response(page), symptom)
    passed = HostPassed(host.name, str(failure))
    wants_certificate = isinstance(page, TlsFailed) and "CERTIFICATE_REQUIRED" in page.reason
    has_other_guard = any(guard.demands != "login" for guard in path.guards)
    if wants_certificate or (has_other_guard and HTTPStatus.BAD_REQUEST <= status <= HTTPStatus.FORBIDDEN):
        yield HostNotChecked(host.name, "access is restricted by IP address or client certificate")
    elif is_idle(survey.snapshot, path):
        yield HostNotChecked(host.name, "the workload is intentionally idle")
    elif isinstance(page, Page) and urlsplit(page.url).hostname != host.name and not page.loops:
        # The host that the redirect leads to is checked separately.
        yield passed
    elif not isinstance(page, Page) or is_unusable(page):
        yield from _explain_error(survey, failure, page)
    elif path.logins and (page.barrier.description or status in REDIRECTS):
        # The login hides the application, so only its Kubernetes objects can show that it is down.
        yield from requests.find_object_causes(survey.snapshot, failure) or [passed]
    else:
        yield from list(_check_response_origin(survey, failure, page)) or [passed]


def is_idle(snapshot: Snapshot, path: Path) -> bool:
    """Whether the workloads behind a path are meant to have no pod."""
    workloads = [ref for backend in path.backends for ref in Service(snapshot, backend.service).workloads()]
    return bool(workloads) and all(
        not get_desired_replicas(workload, snapshot.get(workload))
        and idle.is_zero_intended(snapshot, workload)
        for workload in workloads
    )


def _explain_error(survey: WebsiteSurvey, failure: FailedRequest, page: PageResult) -> Iterator[HostResult]:
    """Blame the first that applies: a broken object, the pod, the Service's port, a suspect, or else the route."""
    snapshot, path = survey.snapshot, failure.path
    if causes := requests.find_object_causes(snapshot, failure):
        yield from causes
        return
    pod = survey.pod(failure.endpoint, path) if path.protocol == "http" and failure.symptom != "tls" else None
    has_bad_redirect = isinstance(page, Page) and (page.loops or has_internal_redirect(page))
    pod_response = _request_from_pod(pod, page) if pod else None
    evidence = [f"{pod}, requested directly: {describe_response(pod_response or pod.front)}"] if pod else []
    rule = REDIRECT_LOOP if has_bad_redirect else ERROR_ANSWER
    pod_fails_alike = pod_response and (
        pod_response.status in REDIRECTS if has_bad_redirect else _has_status(page, pod_response.status)
    )
    if pod and pod_fails_alike:
        message = f"the backend pod is ready but returns {failure.seen} to a direct request"
        cause = answers.build_pod_finding(snapshot, pod.ref, message, *evidence, rule=rule)
        # Only the front page is required to accept a plain GET.
        cause = replace(cause, level="problem" if path.sample == "/" else "warning")
        yield attach_request_path(cause, failure, pod.service, pod.ref)
    elif pod and not pod_response and _has_status(page, HTTPStatus.BAD_GATEWAY):
        message = f"the Service's pods are ready but do not respond to HTTP on targetPort {pod.endpoint.port}"
        yield attach_request_path(Finding.of(TARGET_PORT_CLOSED, pod.service, message, *evidence), failure)
    elif suspects := list(_evaluate_suspects(snapshot, failure, pod_response)):
        yield from (attach_request_path(cause.with_evidence(*evidence), failure) for cause in suspects)
    else:
        message = f"{failure.url} returns {failure.seen}"
        advice = (
            "Check the route's filters and annotations, and the log of the ingress or Gateway controller."
        )
        if pod_response:
            message += f", although the backend pod returns {describe_response(pod_response)}"
        if pod_response and _has_status(page, HTTPStatus.BAD_GATEWAY):
            advice = f"The pod was tested on its loopback address; make sure that it listens on all addresses. {advice}"
        cause = Finding.of(rule, path.route, message, *evidence)
        is_certain = pod_response or not path.backends
        cause = replace(cause, remediation=advice) if is_certain else replace(cause, suspect=True)
        yield attach_request_path(cause, failure)


def _evaluate_suspects(
    snapshot: Snapshot, failure: FailedRequest, pod_response: Response | None
) -> Iterator[Finding]:
    """Yield possible causes of a failed request. A direct pod response confirms some and rules out others."""
    path, pod_answers = failure.path, pod_response is not None
    guards = {guard.object for guard in path.logins if guard.object != path.route}
    # The pod's page proves nothing if the proxy asks for another path, times out, or calls a login service itself.
    is_comparable = failure.symptom == "http" and not (path.rewrites or path.logins)
    pod_serves_page = is_comparable and pod_response is not None and pod_response.status == HTTPStatus.OK
    for cause in requests.find_possible_causes(snapshot, failure):
        behind = [link.subject for link in cause.path[:-1]]
        if pod_serves_page and _is_called_by_backend(cause, path):
            continue
        # Any workload may log errors. Only those of a workload that handles the request count, and if the backend
        # responds to a direct request, only those of the login service.
        if cause.rule and CONTAINER_LOGS in cause.rule.needs and cause.object.kind in WORKLOAD_KINDS:
            is_indirect = any(ref.kind in WORKLOAD_KINDS for ref in behind)
            if is_indirect or (pod_answers and guards.isdisjoint(behind)):
                continue
        if cause.object.kind == "NetworkPolicy":
            yield replace(cause, suspect=not (pod_answers and failure.symptom == "timeout"))
        elif pod_answers and not guards.isdisjoint(behind):
            yield replace(cause, suspect=False)
        # A missing Service is only inferred from the proxy's settings, where any word may look like a Service name.
        elif not (pod_answers and cause.rule is NOT_FOUND and cause.object.kind == "Service"):
            yield replace(cause, suspect=True)


def _is_called_by_backend(cause: Finding, path: Path) -> bool:
    """Whether a cause is at or behind another Service that a path's backend calls."""
    services = [link.subject for link in cause.path if link.subject.kind == "Service"]
    return len(services) > 1 and any(backend.service == services[0] for backend in path.backends)


def _has_status(page: PageResult, status: int) -> bool:
    return isinstance(page, Page) and page.response.status == status


def _check_response_origin(survey: WebsiteSurvey, failure: FailedRequest, page: Page) -> Iterator[HostResult]:
    """Report a response that comes from a server other than the application, such as a default backend.

    A response that resembles the pod's direct response passes. Otherwise, a broken object on the path is the cause, or
    else the route. That is certain only if the pod responded, and the proxy returned a default page or its own error.
    """
    snapshot, host, path, response = survey.snapshot, failure.host, failure.path, page.response
    is_error = response.status >= HTTPStatus.BAD_REQUEST
    if gateways.check_route_accepted(snapshot, host, path.route):
        yield from requests.find_object_causes(snapshot, failure)
        return
    if not path.backends or (page.redirects and not is_error):
        return
    pod = survey.pod(failure.endpoint, path)
    pod_response = _request_from_pod(pod, page) if pod and not path.rewrites else None
    if pod_response and is_similar_page(pod_response, response):
        return
    may_be_default_page = looks_like_a_proxy(response) or _is_served_by_unrelated_host(survey, host, response)
    if (is_error or may_be_default_page) and (causes := requests.find_object_causes(snapshot, failure)):
        yield from causes
    elif pod is None or pod_response is None:
        # Two instances of one application have the same page too.
        is_default = looks_like_a_proxy(response) or (
            may_be_default_page and response.status == HTTPStatus.NOT_FOUND
        )
        if is_default and not path.rewrites and path.sample == "/":
            message = (
                f"{failure.url} returns {failure.seen}, apparently from the proxy rather than the application"
            )
            yield attach_request_path(Finding.of(DEFAULT_PAGE, path.route, message, level="warning"), failure)
            yield HostNotChecked(host.name, POD_NOT_COMPARED)
    elif response.status in _REFUSALS:
        yield HostNotChecked(host.name, "a proxy or firewall in front of the application rejects this client")
    elif may_be_default_page or (is_error and pod_response.status < HTTPStatus.BAD_REQUEST):
        yield _report_other_page(failure, response, pod, pod_response, is_certain=True)
    elif _is_static(pod, pod_response):
        yield _report_other_page(failure, response, pod, pod_response, is_certain=False)


def _report_other_page(
    failure: FailedRequest, response: Response, pod: BackendPod, pod_response: Response, *, is_certain: bool
) -> Finding:
    pod_result = "another page" if pod_response.status == response.status else describe_response(pod_response)
    message = f"{failure.url} returns {failure.seen}, but the backend pod returns {pod_result}"
    rule = DEFAULT_PAGE if response.status in {HTTPStatus.OK, HTTPStatus.NOT_FOUND} else ERROR_ANSWER
    evidence = f"{pod} was requested directly"
    cause = Finding.of(
        rule, failure.path.route, message, evidence, level="problem" if is_certain else "warning"
    )
    return attach_request_path(cause, failure)


def _request_from_pod(pod: BackendPod, page: PageResult) -> Response | None:
    """Repeat a page's last request directly at the pod and return the response."""
    if isinstance(page, Page) and page.redirects:
        return pod.ask(urlsplit(page.url)._replace(scheme="", netloc="").geturl())
    return pod.front if isinstance(pod.front, Response) else None


def _is_static(pod: BackendPod, pod_response: Response) -> bool:
    """Whether the pod returns the same page twice, so that dynamic content cannot explain a difference."""
    retry = pod.ask("/") if pod_response.status == HTTPStatus.OK else None
    return retry is not None and retry.body == pod_response.body


def _is_served_by_unrelated_host(survey: WebsiteSurvey, host: PublishedHost, response: Response) -> bool:
    """Whether a host with different Services returns the identical page, which suggests a default backend."""
    others = (other for other in survey.hosts.values() if {*other.services}.isdisjoint(host.services))
    pages = (
        visit.answer for other in others if other is not host for visit in survey.visits[other.name].values()
    )
    return bool(response.body) and any(
        isinstance(page, Page) and not page.barrier.description and page.response.body == response.body
        for page in pages
    )
