"""Find the Ingresses and routes that serve a host, and the Service of their controller."""

from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusterspec.check.health.references.index import ROUTE_KINDS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.routes import (
    declared_listeners,
    gateway_rules,
    get_spec_ingress_class,
    is_named_by,
    iter_parent_refs,
    list_hostnames,
    list_status_addresses,
)

HOST_NOT_ROUTED = Rule(
    "NoRoute",
    summary="A failing host has no Ingress or route, although other hosts in its domain do.",
    remediation="Add an Ingress rule or a route for this host.",
    failing="`wiki.example.org` returns HTTP 404, and only `shop.example.org` has an Ingress.",
    harmless="The failing host is in a domain that the cluster does not serve.",
    level="warning",
    needs=("Ingress",),
    shallow=True,  # Says only where the request fails; another finding may explain why.
)

_WEB_PORTS = {80, 443}
_CHART_LABELS = ("app.kubernetes.io/name", "app.kubernetes.io/instance")


def find_routes_for_host(snapshot: Snapshot, host: str) -> list[Ref]:
    """Return the Ingresses and routes for a host, falling back to wildcard routes."""
    by_host = snapshot.derived(_index_routes_by_host)
    return list(by_host.get(host) or by_host.get(f"*.{host.partition('.')[2]}", ()))


def _index_routes_by_host(snapshot: Snapshot) -> Mapping[str, list[Ref]]:
    by_host = defaultdict[str, list[Ref]](list)
    for route, item in (entry for kind in ROUTE_KINDS for entry in snapshot.of(kind).items()):
        for host in dict.fromkeys(list_hostnames(item) or _list_inherited_hostnames(snapshot, route, item)):
            by_host[host].append(route)
    return by_host


def _list_inherited_hostnames(snapshot: Snapshot, route: Ref, item: JsonObject) -> Iterator[str]:
    """Yield the hostnames that a Gateway API route inherits from listeners; none if it only redirects."""
    serves = any(rule.forwards for rule in gateway_rules(item))
    for parent, reference in iter_parent_refs(route, item) if serves else ():
        for listener in declared_listeners(snapshot.get(parent)):
            if listener.get("hostname") and is_named_by(reference, listener):
                yield str(listener["hostname"])


def find_controller_services(snapshot: Snapshot, route: Ref) -> list[Ref]:
    """Return the Services of a route's controller, matched by address or else by IngressClass labels."""
    item = snapshot.get(route)
    exposed = snapshot.derived(_find_exposed_web_services)
    if same_address := [
        service
        for service in exposed
        if {*list_status_addresses(exposed[service])} & {*list_status_addresses(item)}
    ]:
        return same_address
    class_labels = labels_of(snapshot.get(Ref("IngressClass", "", get_spec_ingress_class(item))))
    chart_labels = {key: class_labels[key] for key in _CHART_LABELS if key in class_labels}
    return [
        service
        for service in exposed
        if chart_labels and chart_labels.items() <= labels_of(exposed[service]).items()
    ]


def _find_exposed_web_services(snapshot: Snapshot) -> Mapping[Ref, JsonObject]:
    return {
        service: item
        for service, item in snapshot.of("Service").items()
        if _WEB_PORTS & {port["port"] for port in get_list(item, "spec", "ports")}
        and (
            list_status_addresses(item)
            or get_mapping(item, "spec").get("type") in {"LoadBalancer", "NodePort"}
        )
    }
