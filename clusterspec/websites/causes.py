"""Traces a failed request through name, address, Gateway, listener, route, Service and pod."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusterspec import health
from clusterspec.health import Ref, Snapshot
from clusterspec.health.causes.model import Symptom
from clusterspec.health.ingress.hosts import Path, PublishedHost
from clusterspec.health.ingress.routes import entrances
from clusterspec.health.references.index import References
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.reports.model import Cause, Hop
from clusterspec.tracing import gateways, objects
from clusterspec.tracing.hops import AFFECTED, BROKEN, OK


@dataclass(frozen=True, slots=True)
class Failure:
    """A request that has failed. path: the rule that it was for. seen: what was answered, in words."""

    host: PublishedHost
    endpoint: Endpoint
    path: Path
    seen: str
    symptom: Symptom = "http"

    @property
    def url(self) -> str:
        """What was requested."""
        return self.endpoint.url(self.path.sample or "/")

    def __str__(self) -> str:
        return f"{self.url} at {self.endpoint}, from {self.endpoint.vantage.name}: {self.seen}"


def in_the_objects(snapshot: Snapshot, failure: Failure) -> list[Cause]:
    """Return what the objects on the way of a request show to be broken, as the scenarios about objects name it."""
    unaccepted = gateways.unaccepted(snapshot, failure.host, failure.path.route)
    reached = () if unaccepted else [backend.service for backend in failure.path.backends]
    # The walk follows every backend of a route of Gateway API, whatever the path.
    elsewhere = {str(service) for service in failure.host.services if service not in reached}
    walked = _confirmed(snapshot, failure.url, failure.symptom)
    found = [cause for cause in walked if elsewhere.isdisjoint(hop.name for hop in cause.path)]
    if not found and unaccepted:
        found = [objects.candidate(snapshot, health.explain(snapshot, unaccepted)).written()]
    if not found and failure.symptom in {"http", "timeout"}:
        found = [
            cause for needed in _needed(snapshot, failure.path) for cause in _confirmed(snapshot, needed)
        ]
    return [located(cause, failure) for cause in found]


def at_the_entrance(snapshot: Snapshot, failure: Failure) -> list[Cause]:
    """Return what is broken at the Gateways of a host, or at the load balancers in front of its controller."""
    gates = [gateway for gateway in failure.host.gateways if gateway.kind == "Gateway"]
    services = [service for gate in (*gates, failure.path.route) for service in entrances(snapshot, gate)]
    found = [cause for start in dict.fromkeys((*gates, *services)) for cause in _confirmed(snapshot, start)]
    if not found and gateways.unaccepted(snapshot, failure.host, failure.path.route):
        return in_the_objects(snapshot, failure)
    return [located(cause, failure, connected=False) for cause in found]


def suspects(snapshot: Snapshot, failure: Failure) -> list[Cause]:
    """Return what may explain a request, such as a NetworkPolicy."""
    walked = objects.flattened(health.trace(snapshot, failure.url, failure.symptom))
    return [objects.candidate(snapshot, cause).written() for cause in walked if cause.certainty == "suspect"]


def _confirmed(snapshot: Snapshot, start: Ref | str, symptom: Symptom = "") -> list[Cause]:
    walked = objects.flattened(health.trace(snapshot, start, symptom))
    candidates = (objects.candidate(snapshot, cause) for cause in walked)
    return [candidate.written() for candidate in candidates if not candidate.suspect]


def _needed(snapshot: Snapshot, path: Path) -> Iterator[Ref]:
    """Yield the Services that check each request of a path, which the walk takes for optional."""
    backends = {backend.service for backend in path.backends}
    for guard in path.logins:
        for reference in snapshot.derived(References).of.get(guard.object, ()):
            if reference.target.kind == "Service" and reference.target not in backends and not reference.path:
                yield reference.target


def located(cause: Cause, failure: Failure, *behind: Ref, connected: bool = True) -> Cause:
    """Return a cause with the failed request as evidence, and the way to it. behind: objects after the route."""
    endpoint, path = failure.endpoint, failure.path
    way = [Hop(f"Name {endpoint.name}", OK, f"resolves to {endpoint.address}")]
    way.append(Hop(f"Address {endpoint.address}", OK if connected else AFFECTED, f"port {endpoint.port}"))
    same_protocol = (listener for listener in path.listeners if listener.tls == endpoint.tls)
    if (listener := next(same_protocol, next(iter(path.listeners), None))) and listener.gateway:
        way.append(Hop(str(listener.gateway), OK))
        way += [Hop(f"Listener {listener.name}", OK)] if listener.name else []
    walked = [hop for hop in cause.path if not hop.name.startswith("Host ")]
    further = walked or [Hop(str(ref), OK) for ref in (path.route, *behind)]
    hops = {hop.name: hop for hop in (*way, *further)}
    names = list(hops)
    kept = names[: names.index(cause.object)] if cause.object in hops else names
    broken = next(
        (hop for hop in walked if hop.name == cause.object), Hop(cause.object, BROKEN, cause.reason)
    )
    evidence = (*cause.evidence, str(failure))
    return replace(cause, path=(*(hops[name] for name in kept), broken), evidence=evidence)
