"""Check that internal hosts are not served at a public IP address.

A proxy selects the route by the hostname in the request, regardless of DNS. Each internal host is therefore requested
at the addresses of the public hosts. It is exposed if the response matches its response on the internal network (the
control). A host with "mixed listeners" also has a non-internal listener, but resolves only to private addresses.
"""

from collections.abc import Iterator
from dataclasses import replace
from http import HTTPStatus
from typing import TypeGuard

from clusterspec.check.diagnosis.website_rules import INTERNAL_HOST_PUBLIC
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.tracing.requests import FailedRequest, attach_request_path
from clusterspec.check.websites.browser import describe_response, is_similar_page, looks_like_a_proxy
from clusterspec.check.websites.outcome import NO_RESPONSE, HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visitor import is_private
from clusterspec.check.websites.visits import front_page, is_internal_only
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response

_MAX_ADDRESSES = 6
_MAX_PATHS = 3


def check_internal_host(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Yield one result per public endpoint for an internal host; nothing for other hosts."""
    rule = front_page(host)[0]
    has_mixed_listeners = not is_internal_only(host) and _has_only_an_internal_name(survey, host)
    if rule is None or not (is_internal_only(host) or has_mixed_listeners):
        return
    if not (host.internal or has_mixed_listeners) and survey.visitor.internet is None:
        reason = "testing an allowlist of private addresses needs a vantage point on the internet"
        yield HostNotChecked(host.name, reason)
        return
    rule, internal_response = _fetch_control_response(survey, host) or (rule, None)
    public_endpoints = _find_public_endpoints(survey, host)
    if not public_endpoints:
        yield HostNotChecked(host.name, "the host is internal, and no public address of the cluster responds")
    for public_endpoint, is_known_public in list(public_endpoints.items())[:_MAX_ADDRESSES]:
        response = exchange.send_request(public_endpoint, rule.sample)
        failure = FailedRequest(host, public_endpoint, rule, describe_response(response))
        if (
            internal_response
            and _is_application_response(response)
            and _is_same_response(response, internal_response)
        ):
            internal_listener = next((listener for listener in host.listeners if listener.internal), None)
            restriction = (
                f"it is meant for {internal_listener}"
                if internal_listener
                else "its allowlist contains only private addresses"
            )
            message = (
                f"{host.name} is served at {public_endpoint} to {public_endpoint.vantage.name}, although "
                f"{restriction}"
            )
            # With split DNS, the workstation does not see that such a host has a public name too.
            is_doubtful = not is_known_public or (has_mixed_listeners and survey.visitor.internet is None)
            cause = Finding.of(
                INTERNAL_HOST_PUBLIC, rule.route, message, level="warning" if is_doubtful else "problem"
            )
            advice = (
                "Remove the public Gateway from the route's parentRefs, unless the route should be public."
            )
            yield attach_request_path(
                replace(cause, remediation=advice) if has_mixed_listeners else cause, failure
            )
        elif internal_response:
            yield HostPassed(host.name, str(failure))
        else:
            # A host that is down proves nothing, because it is not served anywhere.
            yield HostNotChecked(host.name, NO_RESPONSE, blocked=True)


def _has_only_an_internal_name(survey: WebsiteSurvey, host: PublishedHost) -> bool:
    """Whether a host has an internal listener and resolves only to private addresses."""
    addresses = survey.names[host.name].addresses
    return any(listener.internal for listener in host.listeners) and all(map(is_private, addresses))


def _fetch_control_response(survey: WebsiteSurvey, host: PublishedHost) -> tuple[Path, Response] | None:
    """Return a rule at which the application responds internally, and its response, as a positive control."""
    rules = [path for path in host.served if path.protocol == "http" and path.sample]
    for endpoint in survey.answering(host)[:1]:
        for rule in sorted(rules, key=lambda path: len(path.sample))[:_MAX_PATHS]:
            if _is_application_response(response := exchange.send_request(endpoint, rule.sample)):
                return rule, response
    return None


def _find_public_endpoints(survey: WebsiteSurvey, host: PublishedHost) -> dict[Endpoint, bool]:
    """Return the endpoints of public hosts, each with whether it is known to be internet-reachable."""
    visitor = survey.visitor
    public_endpoints: dict[Endpoint, bool] = {}
    for other in (other for other in survey.hosts.values() if not is_internal_only(other)):
        for endpoint in survey.answering(other):
            is_public = any(listener.public for listener in other.listeners)
            # An IPv6 address that the workstation reaches locally may be firewalled from the internet.
            is_routed = not is_private(endpoint.address) and (
                ":" not in endpoint.address or bool(visitor.internet)
            )
            if is_routed or (is_public and host.internal):
                public_endpoints[replace(endpoint, name=host.name)] = True
    for endpoint in survey.answering(host):
        if not is_private(endpoint.address):
            from_outside = replace(endpoint, vantage=visitor.internet or visitor.workstation)
            public_endpoints.setdefault(from_outside, bool(visitor.internet))
    return public_endpoints


def _is_application_response(response: Response | NetworkFailure) -> TypeGuard[Response]:
    if not isinstance(response, Response) or looks_like_a_proxy(response):
        return False
    return response.status != HTTPStatus.FORBIDDEN and response.status < HTTPStatus.INTERNAL_SERVER_ERROR


def _is_same_response(response: Response, internal_response: Response) -> bool:
    """Whether the public response matches the internal one, rather than being a default backend's page."""
    if response.status in REDIRECTS:
        return describe_response(response) == describe_response(internal_response)
    return is_similar_page(response, internal_response)
