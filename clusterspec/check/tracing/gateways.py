"""Explain why no Gateway listener accepts a route. Not every controller reports this in the status."""

from collections.abc import Iterator

from clusterspec.check.diagnosis.website_rules import NO_LISTENER
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.ingress import listeners
from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.core.findings.finding import Finding
from clusterspec.core.kube import routes
from clusterspec.core.kube.routes import declared_listeners
from clusterspec.core.text import join_with_and


def check_route_accepted(snapshot: Snapshot, host: PublishedHost, route: Ref) -> Finding | None:
    """Return a finding if no listener accepts a Gateway API route for a host.

    Return None if a listener accepts the route, or if the route's Gateways could not be read.
    """
    parents = [parent for parent, _ in routes.iter_parent_refs(route, snapshot.get(route))]
    is_known = all(parent in snapshot.objects or snapshot.lacks(parent) for parent in parents)
    if not (parents and is_known) or any(path.listeners for path in host.paths if path.route == route):
        return None
    reasons = dict.fromkeys(_explain_rejections(snapshot, host.name, route))
    return Finding.of(NO_LISTENER, route, "; ".join(reasons), related=parents)


def _explain_rejections(snapshot: Snapshot, host: str, route: Ref) -> Iterator[str]:
    for parent, reference in routes.iter_parent_refs(route, snapshot.get(route)):
        declared = declared_listeners(snapshot.get(parent))
        referenced = [listener for listener in declared if routes.is_named_by(reference, listener)]
        if parent not in snapshot.objects:
            yield f"{parent} does not exist"
        elif not referenced:
            section = reference.get("sectionName") or f"on port {reference.get('port')}"
            names = join_with_and([str(listener.get("name")) for listener in declared])
            yield f"{parent} has no listener {section}, only {names}"
        for listener in referenced:
            refusal = listeners.explain_rejection(snapshot, route, parent, listener)
            reason = refusal or f"is for {listener.get('hostname')}, not for {host}"
            yield f"the listener {listener.get('name')} of {parent} {reason}"
