"""Determine whether the pod or the route causes a website's error when all objects look healthy.

The failed request is sent again, directly to a backend pod. If the pod returns the same error, the pod is at fault.
If it responds normally, the route is at fault.
"""

from collections.abc import Callable
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.check import health
from clusterspec.check.diagnosis.request_rules import ERROR_ANSWER
from clusterspec.check.health import Evidence, Ref, Snapshot
from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.causes.graph import find_routes_for_host
from clusterspec.check.health.fields import PodIndex, to_single_line
from clusterspec.check.health.ingress.ingresses import (
    CLASS_NOT_SERVED,
    NO_INGRESS_CLASS,
    UNKNOWN_INGRESS_CLASS,
)
from clusterspec.check.health.logs import errors
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.tracing.hops import Trace
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.bodies import read_excerpt
from clusterspec.probes.web.http import Response

RequestPod = Callable[[str, str, int, str], Response | NetworkFailure]
"""A function (node, address, port, url) that sends a request from a node."""
_INGRESS_CLASS_RULES = (NO_INGRESS_CLASS, UNKNOWN_INGRESS_CLASS, CLASS_NOT_SERVED)
_QUOTED_CHARACTERS = 4000


def compare_with_pod(url: str, trace: Trace, snapshot: Snapshot, ask: RequestPod) -> Finding | None:
    """Repeat a request directly at a ready pod, and return a finding for the pod or the route, if any.

    `trace` is the result of requesting the failed `url` through the ingress controller. `ask` sends the new request.
    Raises CannotObserve or LookupError if it cannot be sent.
    """
    parts = urlsplit(trace.url or url)
    pod, address, port = health.list_ready_backends(snapshot, parts.geturl())[0]
    route = find_routes_for_host(snapshot, parts.hostname or "")[0]
    node = snapshot.get(pod)["spec"]["nodeName"]
    protocol = "plain HTTP"
    response = ask(node, address, port, parts._replace(scheme="http").geturl())
    # A TLS server closes a plain HTTP connection, or returns 400.
    if not isinstance(response, Response) or response.status == HTTPStatus.BAD_REQUEST:
        https_response = ask(node, address, port, parts._replace(scheme="https").geturl())
        if isinstance(https_response, Response):
            response, protocol = https_response, "HTTPS"
    direct_response_evidence = Evidence(f"{pod} at port {port} by {protocol}, from its node", str(response))
    if not isinstance(response, Response) or response.status == trace.status:
        return _blame_pod(snapshot, pod, response, direct_response_evidence)
    return (
        _blame_route(snapshot, route, trace, direct_response_evidence)
        if response.status < HTTPStatus.BAD_REQUEST
        else None
    )


def ingress_class_findings(snapshot: Snapshot, host: str) -> list[Finding]:
    """Return the IngressClass findings that leave a host's routes without an address, and so without DNS."""
    return [
        replace(finding, suspect=False)
        for route in find_routes_for_host(snapshot, host)
        if not mapping_or_empty(snapshot.get(route), "status", "loadBalancer").get("ingress")
        for finding in snapshot.derived(collect_findings).get(route, ())
        if finding.rule in _INGRESS_CLASS_RULES
    ]


def build_pod_finding(
    snapshot: Snapshot, pod: Ref, message: str, *evidence: str, rule: Rule = ERROR_ANSWER
) -> Finding:
    """Build the finding for a workload whose ready pod returns the error, quoting the pod's log."""
    log_finding = errors.find_last_logged_errors(snapshot, pod)
    advice = f"Read its log: `{pod.kubectl('logs')}`" if rule is ERROR_ANSWER else None
    quotes = (*evidence, *(log_finding.evidence if log_finding else ()))
    return Finding.of(rule, snapshot.derived(PodIndex).top(pod), message, *quotes, remediation=advice)


def _blame_pod(
    snapshot: Snapshot, pod: Ref, response: Response | NetworkFailure, direct_response_evidence: Evidence
) -> Finding:
    message = f"the ready backend pod itself {_describe_response(response)}"
    log_finding = errors.find_last_logged_errors(snapshot, pod)
    if log_finding and not log_finding.suspect:
        # The failed request confirms the error in the log.
        evidence = (*log_finding.evidence, direct_response_evidence)
        return replace(
            log_finding, message=f"{message}; {log_finding.message}", evidence=evidence, level="problem"
        )
    # A 404 may only mean that the request was routed to the wrong application.
    is_uncertain = not isinstance(response, Response) or response.status == HTTPStatus.NOT_FOUND
    return replace(build_pod_finding(snapshot, pod, message, direct_response_evidence), suspect=is_uncertain)


def _describe_response(response: Response | NetworkFailure) -> str:
    if not isinstance(response, Response):
        return f"does not answer: {response}"
    if response.status < HTTPStatus.BAD_REQUEST:
        return f"redirects in a loop, to {response.headers.get('location', '').partition('?')[0]}"
    excerpt = redact_and_truncate(read_excerpt(response), _QUOTED_CHARACTERS)
    # The body may be plain text. Add spaces so that the text of adjacent elements stays separate.
    page = to_single_line(extract_text(f"<html>{excerpt.replace('<', ' <')}", "html"))
    return f"answers HTTP {response.status}: {page}" if page else f"answers HTTP {response.status}"


def _blame_route(snapshot: Snapshot, route: Ref, trace: Trace, direct_response_evidence: Evidence) -> Finding:
    # A gateway's error may also come from the network between the controller and the pod.
    is_uncertain = not trace.status or trace.status >= HTTPStatus.BAD_GATEWAY
    for finding in snapshot.derived(collect_findings).get(route, ()):
        if finding.suspect and not is_uncertain:
            return replace(finding, suspect=False, evidence=(*finding.evidence, direct_response_evidence))
    annotations = mapping_or_empty(snapshot.get(route), "metadata", "annotations")
    settings = [f"{key}: {value}" for key, value in annotations.items() if "ingress" in key]
    settings += (
        reference.where for reference in snapshot.derived(ReferenceIndex).of.get(route, ()) if reference.path
    )
    return Finding.of(
        ERROR_ANSWER,
        route,
        f"its pod serves the request, but its controller returns {trace.hops[-1].note}",
        direct_response_evidence,
        Evidence(f"settings of {route}", "; ".join(settings)),
        remediation="Check the route's paths and annotations, and read the log of the ingress controller.",
        suspect=is_uncertain,
    )
