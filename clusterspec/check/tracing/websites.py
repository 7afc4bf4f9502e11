"""Explain a failing website from its network hops, the objects behind it, or its pods' responses.

The failed request is repeated to find the network hop (DNS, proxy, VIP or ingress controller) at which it fails. If
the cause may be inside the cluster (`Trace.inside`), the route, Service and pods are examined next.
"""

import contextlib
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.check import health
from clusterspec.check.diagnosis.request_rules import (
    ERROR_ANSWER,
    HOST_OUTSIDE_ZONE,
    NAME_NOT_PUBLISHED,
    TARGET_PORT_CLOSED,
)
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.causes.graph import find_routes_for_host
from clusterspec.check.health.ingress.hosts import find_host, published_hosts
from clusterspec.check.tracing import answers, gateways, objects
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.check.tracing.hops import Trace
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import AFFECTED, BROKEN, Link
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Refused

_MAX_PODS = 3


@dataclass(frozen=True, slots=True)
class Network:
    """The functions that probe the live network.

    Attributes:
        trace: Requests a URL and reports the state of each hop.
        dial: Opens a TCP connection, given a node name, an address and a port.
        ask: Sends an HTTP request from a node directly to a pod; None if that is not possible.

    """

    trace: Callable[[str], Trace]
    dial: Callable[[str, str, int], Connected | NetworkFailure]
    ask: answers.RequestPod | None = None


@dataclass(frozen=True, slots=True)
class _Request:
    """A request that was repeated after the failure."""

    url: str
    trace: Trace
    network: Network

    @property
    def host(self) -> str:
        return urlsplit(self.url).hostname or ""

    @property
    def hops(self) -> tuple[Link, ...]:
        return self.trace.hops

    @property
    def failing_hosts(self) -> tuple[str, ...]:
        """The request's host if it was observed to fail; otherwise empty."""
        return () if self.trace.works or not self.trace.hops else (self.host,)

    @property
    def broken_hop(self) -> Finding | None:
        return replace(self.trace.cause, affects=self.failing_hosts) if self.trace.cause else None


def find_url_causes(url: str, failure: Failure, snapshot: Snapshot | None, network: Network) -> list[Finding]:
    """Return the confirmed or possible causes of a failing URL. ``snapshot`` is None if the API server is down."""
    request = _Request(url, _repeat_request(url, failure, network), network)
    return [
        replace(cause, symptom=request.trace.symptom) for cause in _find_causes(request, failure, snapshot)
    ]


def _find_causes(request: _Request, failure: Failure, snapshot: Snapshot | None) -> list[Finding]:
    trace, broken_hop = request.trace, request.broken_hop
    if not trace.inside:
        if broken_hop and snapshot and broken_hop.rule is HOST_OUTSIDE_ZONE:
            return _attribute_to_routes(broken_hop, request.host, snapshot)
        return [broken_hop] if broken_hop else []
    findings, path = _trace_in_cluster(request, snapshot) if snapshot else ([], request.hops)
    # If the website responds, findings behind it are not proven to break it.
    is_uncertain = trace.works and failure.asked != "certificate" and not failure.saw_server_error
    findings = [
        replace(cause, affects=request.failing_hosts, suspect=cause.suspect or is_uncertain)
        for cause in findings
    ]
    # A mere suspect does not replace an observed failure.
    is_dns_failure = broken_hop is not None and trace.symptom == "dns"
    if request.failing_hosts and (not findings or (is_dns_failure and _has_only_suspects(findings))):
        findings.append(broken_hop or _unexplained_error(request, path))
    return findings


def _repeat_request(url: str, failure: Failure, network: Network) -> Trace:
    """Trace a URL again, and interpret the result according to what the scenario checked."""
    try:
        trace = network.trace(url)
    except CannotObserve:
        trace = Trace(())
    if trace.symptom == "tls" and failure.got_only_responses and not failure.signs_in:
        # The step used its own CA or client certificate, so the repeated request is not comparable.
        return Trace((), works=True)
    if failure.asked == "certificate" and trace.symptom not in {"tls", "dns"} and not trace.cause:
        # The website responds, but the step rejected its certificate, so search for TLS causes.
        return replace(trace, symptom="tls", works=True)
    # A 4xx status may be intended, so it counts only if the step failed on it: "wiki.example.org: HTTP 403".
    is_client_error = HTTPStatus.BAD_REQUEST <= trace.status < HTTPStatus.INTERNAL_SERVER_ERROR
    error_pattern = rf"{re.escape(urlsplit(url).hostname or '')}\W+HTTP {trace.status}"
    if trace.works and is_client_error and re.search(error_pattern, failure.words):
        last = replace(trace.hops[-1], state=AFFECTED)
        return replace(trace, hops=(*trace.hops[:-1], last), symptom="http", works=False)
    return trace


def _trace_in_cluster(request: _Request, snapshot: Snapshot) -> tuple[list[Finding], tuple[Link, ...]]:
    """Return the findings of the objects behind the host, and the path of the request through them."""
    trace, broken_hop = request.trace, request.broken_hop
    root_cause = health.trace_root_cause(snapshot, request.url, trace.symptom)
    path = objects.build_cause_path(snapshot, root_cause, request.hops)
    findings = [
        objects.convert_cause(snapshot, cause, request.hops) for cause in objects.flatten_causes(root_cause)
    ]
    if (
        request.failing_hosts
        and _has_only_suspects(findings)
        and (unaccepted := _check_route_accepted(request, snapshot))
    ):
        return unaccepted, path
    if broken_hop and trace.symptom != "dns":
        # The request did not reach the application.
        findings = [cause for cause in findings if not _is_behind_controller(cause, snapshot)]
    elif broken_hop and broken_hop.rule is NAME_NOT_PUBLISHED:
        # The DNS servers responded, so their Services are not suspects.
        findings = [cause for cause in findings if not cause.suspect]
        for finding in answers.ingress_class_findings(snapshot, request.host):
            findings.append(objects.find_deepest_cause(snapshot, finding, request.hops))
    elif request.failing_hosts and trace.symptom not in {"dns", "tls"} and _has_only_suspects(findings):
        # No object explains the failure, so test the pods directly: first by TCP, then by HTTP.
        findings = _test_pod_connections(request, snapshot, findings, path)
        if _has_only_suspects(findings):
            findings = _test_pod_response(request, snapshot, findings, root_cause.path)
    return findings, path


def _check_route_accepted(request: _Request, snapshot: Snapshot) -> list[Finding]:
    """Return a finding if no Gateway listener accepts the route that would serve the request."""
    host = find_host(published_hosts(snapshot), request.host)
    route_rule = host.path_for(urlsplit(request.url).path or "/") if host else None
    finding = gateways.check_route_accepted(snapshot, host, route_rule.route) if host and route_rule else None
    return [objects.find_deepest_cause(snapshot, finding, request.hops)] if finding else []


def _has_only_suspects(findings: list[Finding]) -> bool:
    return all(cause.suspect for cause in findings)


def _unexplained_error(request: _Request, path: tuple[Link, ...]) -> Finding:
    message = f"{request.trace.hops[-1].note}; no object behind it shows why"
    error = Finding.of(ERROR_ANSWER, Ref("Host", "", request.host), message)
    return replace(error, suspect=True, affects=request.failing_hosts, path=path)


def _attribute_to_routes(broken_hop: Finding, host: str, snapshot: Snapshot) -> list[Finding]:
    """Attribute a host outside the DNS zone to the Ingresses and routes that declare it."""
    hops = tuple(replace(hop, state=AFFECTED) for hop in broken_hop.path)
    return [
        replace(broken_hop, object=route, path=(*hops, Link(route, BROKEN, broken_hop.reason)))
        for route in find_routes_for_host(snapshot, host)
    ] or [broken_hop]


def _first_service(path: tuple[Link, ...]) -> Link | None:
    return next((link for link in path if link.subject.kind == "Service"), None)


def _is_behind_controller(cause: Finding, snapshot: Snapshot) -> bool:
    """Whether a cause lies behind a backend Service rather than the ingress controller's Service."""
    service = _first_service(cause.path)
    return not service or get_mapping(snapshot.get(service.subject), "spec").get("type") not in {
        "LoadBalancer",
        "NodePort",
    }


def _test_pod_connections(
    request: _Request, snapshot: Snapshot, suspects: list[Finding], path: tuple[Link, ...]
) -> list[Finding]:
    """Connect to the ready pods from their own nodes, which no NetworkPolicy filters."""
    outcomes: dict[str, Connected | NetworkFailure] = {}
    for pod, address, port in health.list_ready_backends(snapshot, request.url)[:_MAX_PODS]:
        with contextlib.suppress(CannotObserve, LookupError):
            node = snapshot.get(pod)["spec"]["nodeName"]
            outcomes[f"{pod} at port {port}"] = request.network.dial(node, address, port)
    evidence = tuple(f"{pod}, from its node: {outcome}" for pod, outcome in outcomes.items())
    outcome_types = set(map(type, outcomes.values()))
    if outcome_types == {Connected} and request.trace.symptom == "timeout":
        policies = [cause for cause in suspects if cause.object.kind == "NetworkPolicy"]
        confirmed = [replace(policy, suspect=False).with_evidence(*evidence) for policy in policies]
        return confirmed or suspects
    if outcome_types == {Refused} and (service := _first_service(path)):
        message = "the Service's pods are ready but refuse connections on the targetPort"
        path_to_service = (*path[: path.index(service)], Link(service.subject, BROKEN, message))
        finding = Finding.of(TARGET_PORT_CLOSED, service.subject, message, *evidence)
        return [replace(finding, path=path_to_service)]
    return suspects


def _test_pod_response(
    request: _Request, snapshot: Snapshot, suspects: list[Finding], path: tuple[Ref, ...]
) -> list[Finding]:
    """Send the request directly to a pod, whose response may reveal the cause or confirm a suspect."""
    finding = None
    if request.network.ask:
        with contextlib.suppress(CannotObserve, LookupError):
            finding = answers.compare_with_pod(request.url, request.trace, snapshot, request.network.ask)
    if finding is None or (suspects and finding.suspect):
        return suspects
    before = path[: path.index(finding.object)] if finding.object in path else ()
    # A broken dependency is a more specific cause than the failing pod.
    is_uncertain = bool(suspects) and finding.rule is ERROR_ANSWER
    root_cause = health.explain(snapshot, replace(finding, suspect=finding.suspect or is_uncertain))
    findings = [
        objects.convert_cause(snapshot, replace(cause, path=(*before, *cause.path)), request.hops)
        for cause in objects.flatten_causes(root_cause)
    ]
    return [*suspects, *findings] if is_uncertain else findings
