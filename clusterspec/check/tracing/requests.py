"""Finds the cause of a failed website request along its path: DNS, IP, Gateway, listener, route, Service, pod."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import takewhile

from clusterspec.check import health
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.health.ingress.routes import find_controller_services
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.tracing import gateways, objects
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import AFFECTED, BROKEN, OK, Link, Symptom
from clusterspec.probes.web.exchange import Endpoint


@dataclass(frozen=True, slots=True)
class FailedRequest:
    """A failed request to a website.

    `path` is the route rule that the request targeted, and `seen` describes the response or the network error.
    """

    host: PublishedHost
    endpoint: Endpoint
    path: Path
    seen: str
    symptom: Symptom = "http"

    @property
    def url(self) -> str:
        """The requested URL."""
        return self.endpoint.url(self.path.sample or "/")

    @property
    def address(self) -> Ref:
        """The IP address that the request was sent to."""
        return Ref("Address", "", self.endpoint.address)

    def __str__(self) -> str:
        return f"{self.url} at {self.endpoint}, from {self.endpoint.vantage.name}: {self.seen}"


def find_object_causes(snapshot: Snapshot, failure: FailedRequest) -> list[Finding]:
    """Return the confirmed causes among the objects on a request's path, as the health checks name them."""
    route_rejection = gateways.check_route_accepted(snapshot, failure.host, failure.path.route)
    path_backends = () if route_rejection else [backend.service for backend in failure.path.backends]
    # Root-cause analysis follows every backend of a Gateway API route, regardless of the path.
    other_backends = {service for service in failure.host.services if service not in path_backends}
    candidates = _find_confirmed_causes(snapshot, failure.url, failure.symptom)
    causes = [cause for cause in candidates if other_backends.isdisjoint(link.subject for link in cause.path)]
    if not causes and route_rejection:
        causes = [objects.find_deepest_cause(snapshot, route_rejection)]
    if not causes and failure.symptom in {"http", "timeout"}:
        causes = [
            cause
            for auth_service in _list_auth_services(snapshot, failure.path)
            for cause in _find_confirmed_causes(snapshot, auth_service)
        ]
    return [attach_request_path(cause, failure) for cause in causes]


def find_gateway_causes(snapshot: Snapshot, failure: FailedRequest) -> list[Finding]:
    """Return the confirmed causes at a host's Gateways or at its controller's load balancers."""
    gateway_refs = [gateway for gateway in failure.host.gateways if gateway.kind == "Gateway"]
    services = [
        service
        for entry_point in (*gateway_refs, failure.path.route)
        for service in find_controller_services(snapshot, entry_point)
    ]
    causes = [
        cause
        for start in dict.fromkeys((*gateway_refs, *services))
        for cause in _find_confirmed_causes(snapshot, start)
    ]
    if not causes and gateways.check_route_accepted(snapshot, failure.host, failure.path.route):
        return find_object_causes(snapshot, failure)
    return [attach_request_path(cause, failure, connected=False) for cause in causes]


def find_possible_causes(snapshot: Snapshot, failure: FailedRequest) -> list[Finding]:
    """Return unconfirmed possible causes of a failed request, such as a NetworkPolicy."""
    candidates = objects.flatten_causes(health.trace_root_cause(snapshot, failure.url, failure.symptom))
    return [objects.convert_cause(snapshot, cause) for cause in candidates if cause.certainty == "suspect"]


def _find_confirmed_causes(snapshot: Snapshot, start: Ref | str, symptom: Symptom = "") -> list[Finding]:
    return [cause for cause in objects.find_causes_behind(snapshot, start, symptom) if not cause.suspect]


def _list_auth_services(snapshot: Snapshot, path: Path) -> Iterator[Ref]:
    """Yield a path's authentication Services, which root-cause analysis treats as optional."""
    backends = {backend.service for backend in path.backends}
    for auth_config in path.logins:
        for reference in snapshot.derived(ReferenceIndex).of.get(auth_config.object, ()):
            if reference.target.kind == "Service" and reference.target not in backends and not reference.path:
                yield reference.target


def attach_request_path(
    cause: Finding, failure: FailedRequest, *behind: Ref, connected: bool = True
) -> Finding:
    """Return a cause with the failed request as evidence, and with the request's path up to the cause.

    `behind` lists the objects after the route, such as the Service, and is used if the cause has no path yet.
    `connected` is whether the TCP connection succeeded.
    """
    endpoint, path = failure.endpoint, failure.path
    network_links = [
        Link(Ref("Name", "", endpoint.name), OK, f"resolves to {endpoint.address}"),
        Link(failure.address, OK if connected else AFFECTED, f"port {endpoint.port}"),
    ]
    same_protocol = (listener for listener in path.listeners if listener.tls == endpoint.tls)
    if (listener := next(same_protocol, next(iter(path.listeners), None))) and listener.gateway:
        network_links.append(Link(listener.gateway, OK))
        network_links += [Link(Ref("Listener", "", listener.name), OK)] if listener.name else []
    traced_links = [link for link in cause.path if link.subject.kind != "Host"]
    object_links = traced_links or [Link(ref, OK) for ref in (path.route, *behind)]
    links = {link.subject: link for link in (*network_links, *object_links)}
    before = takewhile(lambda link: link.subject != cause.object, links.values())
    broken = next(
        (link for link in traced_links if link.subject == cause.object),
        Link(cause.object, BROKEN, cause.reason),
    )
    return replace(cause, path=(*before, broken), symptom=failure.symptom).with_evidence(str(failure))
