"""List the Ingresses, HTTPRoutes and IngressRoutes of a running cluster in one common form.

Scenarios compare this list with the websites that the inventory declares.
"""

from collections import defaultdict
from collections.abc import Iterable

from clusterspec.check.health import Ref
from clusterspec.check.health.ingress import hosts as published
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.web import ingresses, routes
from clusterspec.probes.web.ingresses import Ingress, Route


def list_http_routes(api: Api, selector: str = NON_TEST_SELECTOR) -> tuple[Ingress, ...]:
    """Return the Ingresses that match the label selector, followed by the other routes that serve HTTP.

    The default selector excludes objects that clusterspec created. Raises CannotObserve if listing fails.
    """
    hosts = published.find_hosts_in_objects(routes.list_routing_objects(api)).values()
    return (*ingresses.list_ingresses(api, selector=selector), *collect_host_routes(hosts))


def collect_host_routes(hosts: Iterable[PublishedHost]) -> list[Route]:
    """Return the HTTPRoutes and IngressRoutes of these hosts, excluding HTTP-to-HTTPS redirects."""
    by_route = defaultdict[Ref, list[tuple[str, Path]]](list)
    for host in hosts:
        for path in host.served:
            is_catch_all = host.is_wildcard and not path.backends
            if path.route.kind != "Ingress" and path.protocol == "http" and not is_catch_all:
                by_route[path.route].append((host.name, path))
    return [_build_route(route, by_route[route]) for route in sorted(by_route)]


def _build_route(route: Ref, paths: list[tuple[str, Path]]) -> Route:
    """Summarize one route object from its (hostname, path rule) pairs.

    In the result, `rootless` lists the hosts without a rule for "/", and `filtered` says whether any path has
    an IP allowlist.
    """
    hosts = tuple(dict.fromkeys(host for host, _ in paths))
    listeners = [(host, listener) for host, path in paths for listener in path.listeners]
    return Route(
        route.namespace,
        route.name,
        hosts,
        tls={
            host: f"{listener.certificate.namespace}/{listener.certificate.name}"
            if listener.certificate
            else ""
            for host, listener in listeners
            if listener.tls
        },
        addresses=tuple(sorted({address for _, listener in listeners for address in listener.addresses})),
        rootless=tuple(
            host
            for host in hosts
            if not any(path.matches("/") for path_host, path in paths if path_host == host)
        ),
        paths=tuple(dict.fromkeys(f"{host}{path.sample or path.value}" for host, path in paths)),
        filtered=any(guard.demands == "address" for _, path in paths for guard in path.guards),
        authenticated=any(path.logins for _, path in paths),
        kind=route.kind,
    )
