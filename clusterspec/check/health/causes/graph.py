"""The dependency graph: from a host through its route and Service to the pods and what they use.

A route is an Ingress or a similar object, such as an HTTPRoute. Hostnames and IP addresses are represented by
references of the pseudo-kind "Host".
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from clusterspec.check.health.fields import PodIndex, get_containers, get_pod_template, is_ready
from clusterspec.check.health.gitops.appliers import list_applied_objects
from clusterspec.check.health.ingress.routes import find_controller_services, find_routes_for_host
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ROUTE_KINDS, ReferenceIndex
from clusterspec.check.health.references.model import SUPPLIER_ROLES, Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.path import Symptom
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.kube.routes import (
    declared_listeners,
    list_certificate_refs,
    list_status_addresses,
    matches_hostname,
)
from clusterspec.core.kube.selectors import selector_matches

_HOSTNAME_ANNOTATION = "external-dns.alpha.kubernetes.io/hostname"


@dataclass(frozen=True, slots=True)
class Request:
    """The failure to trace.

    Attributes:
        start: the object or host that failed.
        symptom: how a host failed, such as "dns" or "tls"; "" if unknown.
        host: the requested hostname or IP address; "" if `start` is an object.
        path: the requested URL path; "" if unknown.

    """

    start: Ref
    symptom: Symptom = ""
    host: str = ""
    path: str = ""

    @classmethod
    def of(cls, start: Ref | str, symptom: Symptom = "") -> Request:
        """Build a request from an object, a hostname, an IP address or a URL."""
        if not isinstance(start, Ref) and " " in start.strip():
            start = Ref.parse(start)
        if isinstance(start, Ref) and start.kind != "Host":
            return cls(start, symptom)
        text = start.name if isinstance(start, Ref) else start.strip()
        url = urlsplit(text if "//" in text else f"//{text}")
        host = (url.hostname or "").rstrip(".")
        return cls(Ref("Host", "", host), symptom, host, url.path)


@dataclass(frozen=True, slots=True)
class Edge:
    """A dependency on the object `target`.

    `firm` marks a hard dependency: the request fails if the target fails. `port` is the port number or name if the
    target is a Service; 0 if none is given.
    """

    target: Ref
    firm: bool
    port: int | str = 0


def iter_dependencies(snapshot: Snapshot, ref: Ref, request: Request) -> Iterator[Edge]:
    """Yield an object's dependencies, nearest first."""
    if ref.kind == "Host":
        yield from _list_host_edges(snapshot, ref.name, request)
    elif ref.kind in {*ROUTE_KINDS, "Gateway"}:
        yield from _list_route_edges(snapshot, ref, request)
    elif ref.kind == "Service":
        yield from (Edge(workload, firm=True) for workload in Service(snapshot, ref).workloads())
        yield from (Edge(reference.target, firm=True) for reference in _references(snapshot, ref))
    elif ref.kind == "Pod" and (workload := snapshot.derived(PodIndex).top(ref)) != ref:
        yield Edge(workload, firm=True)
    elif ref.kind == "Namespace":
        yield from (Edge(member, firm=False) for member in snapshot.objects if member.namespace == ref.name)
    elif ref.kind == "Node":
        if get_mapping(snapshot.get(ref), "spec").get("unschedulable"):
            yield from (Edge(pdb, firm=False) for pdb in snapshot.of("PodDisruptionBudget"))
    else:
        yield from _list_object_edges(snapshot, ref, request)


def _references(snapshot: Snapshot, ref: Ref) -> tuple[Reference, ...]:
    return snapshot.derived(ReferenceIndex).of.get(ref, ())


def _list_object_edges(snapshot: Snapshot, ref: Ref, request: Request) -> Iterator[Edge]:
    item, pods, references = snapshot.get(ref), snapshot.derived(PodIndex), snapshot.derived(ReferenceIndex)
    yield from (Edge(producer, request.symptom == "tls") for producer in references.makers.get(ref, ()))
    for reference in _references(snapshot, ref):
        # When tracing a Certificate itself, its issuer is a hard dependency even if its Secret is still valid.
        supplies_start = ref == request.start and reference.role in SUPPLIER_ROLES
        yield Edge(reference.target, reference.need == "now" or supplies_start, reference.port)
    owned = (child for child in pods.owned.get(ref, ()) if child.kind not in {"Pod", "ReplicaSet"})
    node_names = {get_mapping(pod, "spec").get("nodeName", "") for _, pod in pods.alive(ref)}
    nodes = (Ref("Node", "", name) for name in sorted(node_names) if name)
    autoscalers = (user for user, use in references.to.get(ref, ()) if use.role == "scale-target")
    yield from (
        Edge(other, firm=False)
        for other in (*list_applied_objects(snapshot, ref, item), *owned, *nodes, *autoscalers)
    )
    if ref == request.start and get_pod_template(item):
        for pdb, declared in snapshot.of("PodDisruptionBudget", ref.namespace).items():
            if selector_matches(get_mapping(declared, "spec", "selector"), labels_of(get_pod_template(item))):
                yield Edge(pdb, firm=False)


def _list_host_edges(snapshot: Snapshot, host: str, request: Request) -> Iterator[Edge]:
    is_dns_failure = request.symptom == "dns"
    host_routes = find_routes_for_host(snapshot, host)
    if not host_routes and (service := resolve_service(snapshot, host, "")):
        yield Edge(service, firm=True)
        yield from (
            Edge(resolver, firm=True) for resolver in messages.find_dns_services(snapshot) if is_dns_failure
        )
    elif is_dns_failure:
        # A host's backends play no part in DNS resolution.
        yield from (Edge(server, firm=False) for server in _find_dns_servers(snapshot))
    else:
        yield from (Edge(route, firm=True) for route in host_routes)
    host_services = () if is_dns_failure else snapshot.derived(_index_by_hostname).get(host, ())
    yield from (
        Edge(address_owner, firm=True)
        for address_owner in (*host_services, *snapshot.derived(_index_by_address).get(host, ()))
    )


def _find_dns_servers(snapshot: Snapshot) -> Iterator[Ref]:
    for service, item in snapshot.of("Service").items():
        spec = get_mapping(item, "spec")
        ports = {(port["port"], port.get("protocol")) for port in get_list(spec, "ports")}
        if spec.get("type") == "LoadBalancer" and (53, "UDP") in ports:
            yield service


def _index_by_hostname(snapshot: Snapshot) -> Mapping[str, list[Ref]]:
    by_name = defaultdict[str, list[Ref]](list)
    for service, item in snapshot.of("Service").items():
        annotations = get_mapping(item, "metadata", "annotations")
        for name in annotations.get(_HOSTNAME_ANNOTATION, "").replace(",", " ").split():
            by_name[name.rstrip(".")].append(service)
    return by_name


def _index_by_address(snapshot: Snapshot) -> Mapping[str, list[Ref]]:
    """Return the Services that request each address, and the nodes that have it."""
    owners_by_address = defaultdict[str, list[Ref]](list)
    for service, item in snapshot.of("Service").items():
        annotations = get_mapping(item, "metadata", "annotations")
        requested_addresses = (
            value for key, value in annotations.items() if key.endswith("/loadBalancerIPs")
        )
        for address in filter(None, {get_mapping(item, "spec").get("loadBalancerIP"), *requested_addresses}):
            owners_by_address[address].append(service)
    for node, item in snapshot.of("Node").items():
        node_addresses = {entry.get("address", "") for entry in get_list(item, "status", "addresses")}
        for address in node_addresses.union(list_status_addresses(item)):
            owners_by_address[address].append(node)
    return owners_by_address


def _list_route_edges(snapshot: Snapshot, route: Ref, request: Request) -> Iterator[Edge]:
    for_host = [
        reference
        for reference in _references(snapshot, route)
        if not (request.host and reference.host) or matches_hostname(reference.host, request.host)
    ]
    if request.symptom == "tls":
        for_host = [reference for reference in for_host if reference.target.kind != "Service"]
    elif request.symptom in {"http", "timeout"}:
        for_host = [reference for reference in for_host if reference.role != "certificate"]
    backends_first = sorted(for_host, key=lambda reference: reference.target.kind != "Service")
    matching_path = _longest_matching_path(snapshot, request)
    for reference in backends_first:
        gets_request = not (matching_path and reference.path) or reference.path == matching_path
        if request.path and not gets_request:
            continue
        is_for_other_host = (
            reference.role == "certificate"
            and route.kind == "Gateway"
            and not _serves_host_with(snapshot.get(route), request.host, reference.target)
        )
        firm = gets_request and reference.need == "now" and not is_for_other_host
        yield Edge(reference.target, firm, reference.port)
    yield from (Edge(service, firm=True) for service in find_controller_services(snapshot, route))


def _longest_matching_path(snapshot: Snapshot, request: Request) -> str:
    """Return the path of the rule that gets the request, among all Ingresses of its host."""
    paths = (
        reference.path
        for route in find_routes_for_host(snapshot, request.host)
        for reference in _references(snapshot, route)
        if reference.path and matches_hostname(reference.host, request.host)
    )
    return max(
        (path for path in paths if (request.path or "/").startswith(path.rstrip("/"))), key=len, default=""
    )


def _serves_host_with(gateway: JsonObject, host: str, secret: Ref) -> bool:
    return any(
        (not host or matches_hostname(listener.get("hostname") or host, host))
        and secret.name
        in (certificate_ref.name for certificate_ref in list_certificate_refs(ref_of(gateway), listener))
        for listener in declared_listeners(gateway)
    )


def list_ready_backends(snapshot: Snapshot, host: str) -> tuple[tuple[Ref, str, int], ...]:
    """Return each ready pod behind a host or a URL, with its address and port."""
    request = Request.of(host, "http")
    endpoints: list[tuple[Ref, str, int]] = []
    for route in find_routes_for_host(snapshot, request.host):
        for edge in _list_route_edges(snapshot, route, request):
            if edge.port and edge.firm:
                endpoints += iter_ready_endpoints(Service(snapshot, edge.target), edge.port)
    return tuple(dict.fromkeys(endpoints))


def iter_ready_endpoints(service: Service, service_port: int | str) -> Iterator[tuple[Ref, str, int]]:
    """Yield each ready pod of a Service with its IP address and the target port for `service_port`."""
    targets = [
        port.get("targetPort") or port["port"]
        for port in get_list(service.spec, "ports")
        if service_port in {port["port"], port.get("name")}
    ]
    for pod, item in service.pods().items():
        if is_ready(item) and (address := get_mapping(item, "status").get("podIP")):
            declared = (port for container in get_containers(item) for port in get_list(container, "ports"))
            by_name = {port.get("name"): port["containerPort"] for port in declared}
            numbers = (by_name.get(target, target) for target in targets)
            yield from ((pod, address, number) for number in numbers if isinstance(number, int))
