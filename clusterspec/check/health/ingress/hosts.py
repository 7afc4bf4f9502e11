"""The hosts that a cluster publishes by Ingress, HTTPRoute, GRPCRoute, TLSRoute or Traefik's IngressRoute.

A host is published as soon as a route names it, whether or not a controller serves that route.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Literal

from clusterspec.check.health.fields import is_scratch
from clusterspec.check.health.ingress import authentication, listeners
from clusterspec.check.health.ingress.authentication import Guard
from clusterspec.check.health.ingress.listeners import Listener
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import routes
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.routes import Backend, PathMatchType, RouteRule

ROUTE_KINDS = ("Ingress", "HTTPRoute", "GRPCRoute", "TLSRoute", "IngressRoute")
Protocol = Literal["http", "grpc", "tls"]

_ACME_SOLVER_LABEL = "acme.cert-manager.io/http01-solver"
_NGINX = "nginx.ingress.kubernetes.io/"
_HOST_NAME = re.compile(r"(?:\*\.)?[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})+")
_SPECIAL_IN_PATTERN = re.compile(r"[(*?+$|\[{\\]|\.[*+]")
_PROTOCOLS: Mapping[str, Protocol] = {"TLSRoute": "tls", "GRPCRoute": "grpc"}


@dataclass(frozen=True, slots=True)
class Path:
    """A URL path that a route rule matches, and how the proxy handles its requests.

    Attributes:
        value: the path as written; "/" if the rule names none.
        match: how a request's path is compared with it.
        protocol: "tls" for TLS passthrough.
        backends: the backend Services; empty if the proxy itself responds, or the backend is not a Service.
        listeners: the listeners that accept the route for this host; empty if none does.
        guards: the access controls that the proxy enforces.
        middlewares: the Traefik middlewares, including members of chains.
        conditional: the rule also matches on a header, a method, a query or a client address.
        redirects: the proxy answers with a redirect.
        rewrites: the backend may get another path than the one requested.

    """

    route: Ref
    value: str = "/"
    match: PathMatchType = "prefix"
    protocol: Protocol = "http"
    backends: tuple[Backend, ...] = ()
    listeners: tuple[Listener, ...] = ()
    guards: tuple[Guard, ...] = ()
    middlewares: tuple[Ref, ...] = ()
    conditional: bool = False
    redirects: bool = False
    rewrites: bool = False

    @property
    def logins(self) -> tuple[Guard, ...]:
        """The access controls that require a login."""
        return tuple(guard for guard in self.guards if guard.demands == "login")

    @property
    def sample(self) -> str:
        """A path that a plain GET can request to reach this rule; "" if none is known."""
        if self.conditional or not self.value.removeprefix("^").startswith("/"):
            return ""
        if self.match != "pattern":
            return self.value
        literal = _SPECIAL_IN_PATTERN.split(self.value.removeprefix("^"))[0] or "/"
        return next((path for path in (literal, f"{literal}a", f"{literal}/") if self.matches(path)), "")

    def matches(self, path: str) -> bool:
        """Whether a request path matches this rule."""
        if self.match == "pattern":
            try:
                return path.startswith("/") and re.match(self.value, path) is not None
            except re.error, FutureWarning:  # Go accepts patterns that Python rejects
                return False
        if self.match == "exact":
            return path == self.value
        return f"{path}/".startswith(f"{self.value.rstrip('/')}/")


@dataclass(frozen=True, slots=True)
class PublishedHost:
    """A host name, which may begin with "*.", and the paths of all routes that name it."""

    name: str
    paths: tuple[Path, ...]

    @property
    def is_wildcard(self) -> bool:
        """Whether the hostname is a wildcard."""
        return self.name.startswith("*")

    @property
    def routes(self) -> tuple[Ref, ...]:
        """The Ingresses and routes for this host."""
        return tuple(dict.fromkeys(path.route for path in self.paths))

    @property
    def listeners(self) -> tuple[Listener, ...]:
        """The listeners that receive this host's requests."""
        return tuple(dict.fromkeys(listener for path in self.paths for listener in path.listeners))

    @property
    def gateways(self) -> tuple[Ref, ...]:
        """The Gateways and IngressClasses that serve this host."""
        return tuple(dict.fromkeys(listener.gateway for listener in self.listeners if listener.gateway))

    @property
    def addresses(self) -> tuple[str, ...]:
        """The IP addresses or hostnames of the load balancers. DNS may point to a proxy in front of them."""
        return tuple(dict.fromkeys(address for listener in self.listeners for address in listener.addresses))

    @property
    def services(self) -> tuple[Ref, ...]:
        """The backend Services of this host."""
        return tuple(dict.fromkeys(backend.service for path in self.paths for backend in path.backends))

    @property
    def tls(self) -> bool:
        """Whether TLS is configured for this host. A default certificate or outer proxy may provide it anyway."""
        return any(listener.tls for listener in self.listeners)

    @property
    def protected(self) -> tuple[Path, ...]:
        """The paths on which the proxy requires a login."""
        return tuple(path for path in self.paths if path.logins)

    @property
    def internal(self) -> bool:
        """Whether all of its Gateways and IngressClasses are meant for the private network."""
        return bool(self.listeners) and all(listener.internal for listener in self.listeners)

    @property
    def served(self) -> tuple[Path, ...]:
        """The paths that visitors reach: the TLS listeners' paths if there are any, as HTTP redirects there."""
        secure = tuple(path for path in self.paths if any(listener.tls for listener in path.listeners))
        ingress_paths = tuple(path for path in self.paths if path.route.kind == "Ingress")
        return tuple(dict.fromkeys((*secure, *ingress_paths))) if secure else self.paths

    def path_for(self, requested: str) -> Path | None:
        """Return the rule that handles a plain GET of this path: an exact match, or else the longest match."""
        matching = (path for path in self.served if not path.conditional and path.matches(requested))
        return max(matching, key=lambda path: (path.match == "exact", len(path.value)), default=None)


def published_hosts(snapshot: Snapshot) -> Mapping[str, PublishedHost]:
    """Return the hosts sorted by name, excluding routes created by scenarios and ACME challenges."""
    return snapshot.derived(_index_hosts)


def find_hosts_in_objects(items: Iterable[JsonObject]) -> Mapping[str, PublishedHost]:
    """Return the hosts published by listed or rendered objects. Each object must have a "kind"."""
    return published_hosts(Snapshot(items, datetime.now(UTC), {}))


def find_host(hosts: Mapping[str, PublishedHost], name: str) -> PublishedHost | None:
    """Return the host with this name, or else the most specific wildcard for it."""
    wildcards = (host for host in hosts.values() if routes.matches_gateway_hostname(host.name, name))
    return hosts.get(name) or max(wildcards, key=lambda host: len(host.name), default=None)


def list_route_paths(snapshot: Snapshot, route: Ref) -> Iterator[tuple[str, Path]]:
    """Yield each host of one route with each of its paths."""
    if route.kind == "Ingress":
        return _list_ingress_paths(snapshot, route)
    if route.kind == "IngressRoute":
        return _list_traefik_paths(snapshot, route)
    return _list_gateway_api_paths(snapshot, route)


def _index_hosts(snapshot: Snapshot) -> Mapping[str, PublishedHost]:
    by_host = defaultdict[str, list[Path]](list)
    for route, item in sorted(entry for kind in ROUTE_KINDS for entry in snapshot.of(kind).items()):
        is_terminating = "deletionTimestamp" in mapping_or_empty(item, "metadata")
        if is_terminating or _ACME_SOLVER_LABEL in labels_of(item) or is_scratch(snapshot, route):
            continue
        for host, path in list_route_paths(snapshot, route):
            if _HOST_NAME.fullmatch(name := host.lower().rstrip(".")):
                by_host[name].append(path)
    return {name: PublishedHost(name, tuple(dict.fromkeys(by_host[name]))) for name in sorted(by_host)}


def _list_ingress_paths(snapshot: Snapshot, ingress: Ref) -> Iterator[tuple[str, Path]]:
    item = snapshot.get(ingress)
    annotations = mapping_or_empty(item, "metadata", "annotations")
    rewrites = f"{_NGINX}rewrite-target" in annotations
    by_pattern = rewrites or annotations.get(f"{_NGINX}use-regex") == "true"
    protocol: Protocol = "http"
    if annotations.get(f"{_NGINX}ssl-passthrough") == "true":
        protocol = "tls"
    elif str(annotations.get(f"{_NGINX}backend-protocol")).upper().startswith("GRPC"):
        protocol = "grpc"
    middlewares = authentication.middlewares_of_ingress(snapshot, ingress)
    guards = (
        *authentication.read_annotation_guards(ingress, annotations),
        *authentication.read_middleware_guards(middlewares),
    )
    for entry in routes.ingress_paths(item, with_default=True):
        is_pattern = _SPECIAL_IN_PATTERN.search(entry.path) and (by_pattern or entry.type != "Prefix")
        path = Path(
            ingress,
            entry.path,
            "pattern" if is_pattern else entry.match,
            protocol,
            backends=(entry.backend,) if entry.backend else (),
            listeners=(listeners.get_ingress_listener(snapshot, ingress, entry.host),),
            guards=guards,
            middlewares=tuple(middlewares),
            conditional=annotations.get(f"{_NGINX}canary") == "true",
            redirects=any(
                f"{_NGINX}{redirect_type}-redirect" in annotations
                for redirect_type in ("permanent", "temporal")
            ),
            rewrites=rewrites or authentication.has_path_rewrite(middlewares),
        )
        yield entry.host, path


def _list_gateway_api_paths(snapshot: Snapshot, route: Ref) -> Iterator[tuple[str, Path]]:
    for host, accepting in listeners.get_route_listeners(snapshot, route).items():
        for rule in routes.gateway_rules(snapshot.get(route)):
            # A policy may be attached to only one of the listeners.
            by_guards = defaultdict[tuple[Guard, ...], list[Listener]](list)
            for listener in accepting or [None]:
                guards = authentication.read_policy_guards(snapshot, route, rule.name, listener)
                by_guards[tuple(guards)] += filter(None, [listener])
            for path in _list_rule_paths(snapshot, route, rule):
                for guards, grouped_listeners in by_guards.items():
                    yield (
                        host,
                        replace(path, listeners=tuple(grouped_listeners), guards=(*path.guards, *guards)),
                    )


def _list_rule_paths(snapshot: Snapshot, route: Ref, rule: RouteRule) -> Iterator[Path]:
    types = {entry.get("type") for entry in rule.filters}
    middlewares = authentication.middlewares_of_filters(snapshot, route, rule.filters)
    for match in rule.matches:
        yield Path(
            route,
            match.path,
            match.match,
            _PROTOCOLS.get(route.kind, "http"),
            backends=rule.backends,
            guards=(
                *authentication.read_filter_guards(route, rule.filters),
                *authentication.read_middleware_guards(middlewares),
            ),
            middlewares=tuple(middlewares),
            conditional=match.conditional,
            redirects="RequestRedirect" in types,
            rewrites="URLRewrite" in types or authentication.has_path_rewrite(middlewares),
        )


def _list_traefik_paths(snapshot: Snapshot, route: Ref) -> Iterator[tuple[str, Path]]:
    listener = listeners.get_traefik_listener(snapshot, route)
    for rule in routes.ingress_route_rules(snapshot.get(route)):
        middlewares = authentication.resolve_middlewares(snapshot, route.namespace, rule.filters)
        for match in rule.matches:
            path = Path(
                route,
                match.path,
                match.match,
                backends=rule.backends,
                listeners=(listener,),
                guards=tuple(authentication.read_middleware_guards(middlewares)),
                middlewares=tuple(middlewares),
                conditional=match.conditional,
                redirects=any("redirectRegex" in spec for spec in middlewares.values()),
                rewrites=authentication.has_path_rewrite(middlewares),
            )
            yield match.host, path
