"""Find where a route's requests enter the cluster: a Gateway listener or an ingress controller."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.ingress.routes import find_controller_services
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import routes
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.routes import (
    is_named_by,
    iter_parent_refs,
    list_status_addresses,
    matches_gateway_hostname,
    matches_hostname,
)
from clusterspec.core.kube.selectors import selector_matches

HTTP_PORT, HTTPS_PORT = 80, 443
_TRAEFIK = "traefik.ingress.kubernetes.io/router."
_INTERNAL_NAME = re.compile(r"(?:^|[-.])(?:internal|private|intranet|lan|vpn|tailscale|tailnet)(?:$|[-.])")
_PUBLIC_NAME = re.compile(r"(?:^|[-.])(?:external|public|internet|wan)(?:$|[-.])")
_PROTOCOLS = {"HTTPRoute": ("HTTP", "HTTPS"), "GRPCRoute": ("HTTP", "HTTPS"), "TLSRoute": ("TLS",)}


@dataclass(frozen=True, slots=True)
class Listener:
    """A Gateway listener, or its equivalent for an ingress controller.

    Attributes:
        gateway: the Gateway or IngressClass; None if an Ingress or IngressRoute has no class.
        name: the name of the Gateway listener.
        tls: whether TLS is configured for the host.
        port: the port that the load balancer exposes.
        addresses: the IP addresses or hostnames of the load balancer.
        internal: whether a name, class or annotation marks the listener as private.
        public: whether a name or class marks the listener as internet-facing.
        certificate: the first Secret that a Gateway's listener or an IngressRoute names.

    """

    gateway: Ref | None
    name: str = ""
    tls: bool = False
    port: int = HTTP_PORT
    addresses: tuple[str, ...] = ()
    internal: bool = False
    public: bool = False
    certificate: Ref | None = None

    def __str__(self) -> str:
        gateway = str(self.gateway or "the ingress controller")
        return f"listener {self.name} of {gateway}" if self.name else gateway


def get_ingress_listener(snapshot: Snapshot, ingress: Ref, host: str) -> Listener:
    """Return the listener that serves one host of an Ingress."""
    item = snapshot.get(ingress)
    annotations = mapping_or_empty(item, "metadata", "annotations")
    tls = annotations.get(f"{_TRAEFIK}tls") == "true" or any(
        not entry.hosts or any(matches_hostname(name, host) for name in entry.hosts)
        for entry in routes.list_tls_entries(item)
    )
    services = (snapshot.get(service) for service in find_controller_services(snapshot, ingress))
    addresses = list_status_addresses(item) or [
        address for service in services for address in list_status_addresses(service)
    ]
    return _build_controller_listener(snapshot, item, addresses, tls=tls)


def get_traefik_listener(snapshot: Snapshot, route: Ref) -> Listener:
    """Return the Traefik listener of an IngressRoute.

    An IngressRoute has no status, so the address is known only if the cluster has exactly one Traefik.
    """
    item = snapshot.get(route)
    traefik_addresses = {
        tuple(list_status_addresses(service))
        for service in snapshot.of("Service").values()
        if labels_of(service).get("app.kubernetes.io/name") == "traefik" and list_status_addresses(service)
    }
    addresses = traefik_addresses.pop() if len(traefik_addresses) == 1 else ()
    tls = routes.list_tls_entries(item)
    listener = _build_controller_listener(snapshot, item, addresses, tls=bool(tls))
    secret = tls[0].secret if tls else ""
    return replace(listener, certificate=Ref("Secret", route.namespace, secret) if secret else None)


def _build_controller_listener(
    snapshot: Snapshot, item: JsonObject, addresses: Iterable[str], *, tls: bool
) -> Listener:
    annotations = mapping_or_empty(item, "metadata", "annotations")
    defaults = (
        ref.name
        for ref, ingress_class in snapshot.of("IngressClass").items()
        if routes.is_default_class(ingress_class)
    )
    name = routes.get_ingress_class(item) or next(defaults, "")
    return Listener(
        Ref("IngressClass", "", name) if name else None,
        tls=tls,
        port=HTTPS_PORT if tls else HTTP_PORT,
        addresses=tuple(addresses),
        internal=_is_internal([name], annotations),
        public=bool(_PUBLIC_NAME.search(name)),
    )


def _is_internal(names: Iterable[str], annotations: JsonObject) -> bool:
    """Whether names or annotations mark a listener as private.

    The most specific name wins. Cloud annotations end in "scheme: internal" or "internal: true".
    """
    for name in names:
        if _PUBLIC_NAME.search(name) or _INTERNAL_NAME.search(name):
            return not _PUBLIC_NAME.search(name)
    return any(
        (key.endswith(("scheme", "load-balancer-type")) and str(value).lower() == "internal")
        or (key.endswith("load-balancer-internal") and value == "true")
        for key, value in annotations.items()
    )


def get_route_listeners(snapshot: Snapshot, route: Ref) -> Mapping[str, tuple[Listener, ...]]:
    """Return the hosts of a Gateway API route, each with the listeners that accept it (possibly none).

    A route without hostnames inherits them from its listeners.
    """
    item = snapshot.get(route)
    hostnames = routes.list_hostnames(item)
    by_host = defaultdict[str, list[Listener]](list)
    accepted_names = set[str]()
    for parent, reference in iter_parent_refs(route, item):
        for declared in routes.declared_listeners(snapshot.get(parent)):
            if not is_named_by(reference, declared) or explain_rejection(snapshot, route, parent, declared):
                continue
            listener_hostname = str(declared.get("hostname") or "")
            for name in hostnames or [""]:
                if host := _intersect_hostnames(name, listener_hostname):
                    by_host[host].append(_build_gateway_listener(snapshot, parent, declared))
                    accepted_names.add(name)
    has_parents = any(iter_parent_refs(route, item))
    unaccepted = [name for name in hostnames if has_parents and name not in accepted_names]
    return {
        **dict.fromkeys(unaccepted, ()),
        **{host: tuple(accepting) for host, accepting in by_host.items()},
    }


def _intersect_hostnames(route_hostname: str, listener_hostname: str) -> str:
    """Return the more specific hostname; "" if neither covers the other."""
    if matches_gateway_hostname(listener_hostname, route_hostname):
        return route_hostname
    return listener_hostname if matches_gateway_hostname(route_hostname, listener_hostname) else ""


def explain_rejection(snapshot: Snapshot, route: Ref, parent: Ref, declared: JsonObject) -> str:
    """Return why the listener spec `declared` rejects the route's kind or namespace; "" if it accepts the route."""
    allowed = mapping_or_empty(declared, "allowedRoutes")
    kinds = [entry.get("kind") for entry in filter_mappings(allowed.get("kinds"))]
    if declared.get("protocol") not in _PROTOCOLS.get(route.kind, ()) or (kinds and route.kind not in kinds):
        return f"accepts no {route.kind}"
    source = mapping_or_empty(allowed, "namespaces").get("from") or "Same"
    if source == "Same" and route.namespace != parent.namespace:
        return f"only accepts routes from namespace {parent.namespace}"
    namespace = snapshot.get(Ref("Namespace", "", route.namespace))
    labels = {"kubernetes.io/metadata.name": route.namespace, **labels_of(namespace)}
    if (
        source == "Selector"
        and namespace
        and not selector_matches(mapping_or_empty(allowed, "namespaces", "selector"), labels)
    ):
        return f"does not select the namespace {route.namespace}"
    return ""


def _build_gateway_listener(snapshot: Snapshot, parent: Ref, declared: JsonObject) -> Listener:
    gateway = parent
    if parent_ref := mapping_or_empty(snapshot.get(parent), "spec", "parentRef"):
        gateway = Ref(
            "Gateway", str(parent_ref.get("namespace") or parent.namespace), str(parent_ref.get("name"))
        )
    item = snapshot.get(gateway)
    spec = mapping_or_empty(item, "spec")
    name, port = str(declared.get("name") or ""), declared.get("port")
    names = (name, gateway.name, str(spec.get("gatewayClassName")))
    addresses = list_status_addresses(item) or [
        str(entry.get("value")) for entry in filter_mappings(spec.get("addresses"))
    ]
    annotations = {
        **mapping_or_empty(item, "metadata", "annotations"),
        **mapping_or_empty(spec, "infrastructure", "annotations"),
    }
    internal = _is_internal(names, annotations)
    return Listener(
        gateway,
        name,
        tls=declared.get("protocol") != "HTTP",
        port=_find_exposed_port(snapshot, addresses, port if isinstance(port, int) else 0),
        addresses=tuple(addresses),
        internal=internal,
        public=not internal and any(map(_PUBLIC_NAME.search, names)),
        certificate=next(iter(routes.list_certificate_refs(parent, declared)), None),
    )


def _find_exposed_port(snapshot: Snapshot, addresses: Iterable[str], port: int) -> int:
    """Return the Service port for a listener port. Traefik's listeners use container ports such as 8443."""
    if port in {HTTP_PORT, HTTPS_PORT}:
        return port
    by_address = snapshot.derived(_index_exposed_ports)
    return next((by_address[address, port] for address in addresses if (address, port) in by_address), port)


def _index_exposed_ports(snapshot: Snapshot) -> Mapping[tuple[str, int | str], int]:
    """Map each (load balancer address, container port) pair to the Service port that exposes it."""
    exposed_ports: dict[tuple[str, int | str], int] = {}
    for service, item in snapshot.of("Service").items():
        addresses = [*list_status_addresses(item), *(mapping_or_empty(item, "spec").get("externalIPs") or ())]
        pods = Service(snapshot, service).pods().values() if addresses else ()
        declared = (
            port
            for pod in pods
            for entry in get_containers(pod)
            for port in filter_mappings(entry.get("ports"))
        )
        numbers = {port.get("name"): port["containerPort"] for port in declared}
        for port in filter_mappings(mapping_or_empty(item, "spec").get("ports")):
            target = port.get("targetPort") or port["port"]
            exposed_ports.update(
                {(address, numbers.get(target, target)): port["port"] for address in addresses}
            )
    return exposed_ports
