"""Reads Ingresses, the routes and listeners of Gateway API, and Traefik's IngressRoutes."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Literal

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import traefik_rules

PathMatchType = Literal["prefix", "exact", "pattern"]
CLASS_ANNOTATION = "kubernetes.io/ingress.class"
_DEFAULT_CLASS_ANNOTATION = "ingressclass.kubernetes.io/is-default-class"
_ISSUER_ANNOTATIONS = ("cert-manager.io/cluster-issuer", "cert-manager.io/issuer")
_MATCH_BY_PATH_TYPE: Mapping[str, PathMatchType] = {"Exact": "exact", "RegularExpression": "pattern"}
_PARENT_KINDS = ("Gateway", "ListenerSet", "XListenerSet")


@dataclass(frozen=True, slots=True)
class Backend:
    """A Service and its port, by number or by name."""

    service: Ref
    port: int | str = 0


@dataclass(frozen=True, slots=True)
class IngressPath:
    """One path of an Ingress rule.

    `host` is "" if the rule matches any host. `type` is the pathType. `backend` is None if the backend is not a
    Service.
    """

    host: str
    path: str = "/"
    type: str = ""
    backend: Backend | None = None

    @property
    def match(self) -> PathMatchType:
        """The match mode of the pathType. Some controllers treat the path as a pattern regardless."""
        return _MATCH_BY_PATH_TYPE.get(self.type, "prefix")


@dataclass(frozen=True, slots=True)
class Tls:
    """A TLS entry of an Ingress or an IngressRoute.

    Empty `hosts` cover all of the route's hosts. An empty `secret` selects the controller's default certificate.
    """

    hosts: tuple[str, ...]
    secret: str


@dataclass(frozen=True, slots=True)
class PathMatch:
    """One way in which a request matches a rule.

    `conditional` means that the request must also have a certain header, method, query or client address. `host` is
    set only for Traefik rules.
    """

    path: str = "/"
    match: PathMatchType = "prefix"
    conditional: bool = False
    host: str = ""


@dataclass(frozen=True, slots=True)
class RouteRule:
    """A rule of a Gateway API route or an IngressRoute.

    `backends` are the Services that receive requests. `forwards` means that the rule has a backend of any kind.
    `filters` are the Gateway API filters of the rule and its backends, or Traefik middleware references.
    """

    name: str
    matches: tuple[PathMatch, ...]
    backends: tuple[Backend, ...]
    forwards: bool
    filters: tuple[JsonObject, ...]


def matches_hostname(pattern: str, host: str) -> bool:
    """Whether an Ingress or certificate hostname matches a host. A wildcard matches one label."""
    return pattern == host or (pattern.startswith("*.") and host.partition(".")[2] == pattern[2:])


def matches_gateway_hostname(pattern: str, host: str) -> bool:
    """Whether a Gateway API hostname matches a host. A wildcard matches several labels; "" matches all."""
    return pattern in {"", host} or (pattern.startswith("*.") and host.endswith(pattern[1:]))


def list_hostnames(item: JsonObject) -> list[str]:
    """Return the hostnames in the spec of an Ingress or route, without any inherited from a Gateway."""
    spec = mapping_or_empty(item, "spec")
    matches = (str(route.get("match")) for route in filter_mappings(spec.get("routes")))
    return [
        *(str(rule["host"]) for rule in filter_mappings(spec.get("rules")) if rule.get("host")),
        *map(str, spec.get("hostnames") or ()),
        *(alternative.host for match in matches for alternative in traefik_rules.parse_alternatives(match)),
    ]


def list_status_addresses(item: JsonObject) -> list[str]:
    """Return the addresses in the status of a Service, an Ingress or a Gateway."""
    status = mapping_or_empty(item, "status")
    entries = (
        *filter_mappings(mapping_or_empty(status, "loadBalancer").get("ingress")),
        *filter_mappings(status.get("addresses")),
    )
    return [str(entry.get("ip") or entry.get("hostname") or entry.get("value") or "") for entry in entries]


def get_spec_ingress_class(item: JsonObject) -> str:
    """Return `spec.ingressClassName`, which unlike the annotation requires an IngressClass."""
    return str(mapping_or_empty(item, "spec").get("ingressClassName") or "")


def get_ingress_class(item: JsonObject) -> str:
    """Return the class of an Ingress or an IngressRoute; "" if it names none."""
    return get_spec_ingress_class(item) or str(
        mapping_or_empty(item, "metadata", "annotations").get(CLASS_ANNOTATION) or ""
    )


def is_default_class(item: JsonObject) -> bool:
    """Whether a new Ingress without a class gets this IngressClass."""
    return mapping_or_empty(item, "metadata", "annotations").get(_DEFAULT_CLASS_ANNOTATION) == "true"


def get_issuer_name(item: JsonObject) -> str:
    """Return the cert-manager issuer in the annotations of an Ingress; "" if there is none."""
    annotations = mapping_or_empty(item, "metadata", "annotations")
    return next((str(annotations[key]) for key in _ISSUER_ANNOTATIONS if key in annotations), "")


def list_tls_entries(item: JsonObject) -> list[Tls]:
    """Return the TLS entries of an Ingress or an IngressRoute."""
    tls_spec = mapping_or_empty(item, "spec").get("tls")
    entries = filter_mappings(tls_spec) or filter_mappings([tls_spec])
    return [
        Tls(tuple(map(str, entry.get("hosts") or ())), str(entry.get("secretName") or ""))
        for entry in entries
    ]


def tls_secrets(item: JsonObject) -> dict[str, str]:
    """Return the name of the Secret for each host of an Ingress that has TLS; a host may be a wildcard."""
    entries = list_tls_entries(item)
    secret_by_host = {host: entry.secret for entry in entries for host in entry.hosts}
    default_secrets = [entry.secret for entry in entries if not entry.hosts]
    if not default_secrets:
        return secret_by_host
    uncovered_hosts = (
        host
        for host in list_hostnames(item)
        if not any(matches_hostname(name, host) for name in secret_by_host)
    )
    return secret_by_host | dict.fromkeys(uncovered_hosts, default_secrets[0])


def ingress_paths(item: JsonObject, *, with_default: bool = False) -> Iterator[IngressPath]:
    """Yield the paths of an Ingress.

    If `with_default` is true, a rule without paths yields "/" with the default backend.
    """
    for rule in filter_mappings(mapping_or_empty(item, "spec").get("rules")):
        host = str(rule.get("host") or "")
        entries = filter_mappings(mapping_or_empty(rule, "http").get("paths"))
        for entry in entries:
            path, path_type = str(entry.get("path") or "/"), str(entry.get("pathType") or "")
            yield IngressPath(
                host, path, path_type, _parse_ingress_backend(item, mapping_or_empty(entry, "backend"))
            )
        if with_default and not entries:
            yield IngressPath(host, backend=default_backend(item))


def default_backend(item: JsonObject) -> Backend | None:
    """Return the Service that gets the requests which no path of an Ingress matches."""
    return _parse_ingress_backend(item, mapping_or_empty(item, "spec", "defaultBackend"))


def gateway_rules(item: JsonObject) -> Iterator[RouteRule]:
    """Yield the rules of a Gateway API route. A route without rules or matches accepts every request."""
    for rule in filter_mappings(mapping_or_empty(item, "spec").get("rules")) or [{}]:
        references = [entry for entry in filter_mappings(rule.get("backendRefs")) if entry.get("weight") != 0]
        matches = (
            PathMatch(
                str(mapping_or_empty(match, "path").get("value") or "/"),
                _MATCH_BY_PATH_TYPE.get(str(mapping_or_empty(match, "path").get("type")), "prefix"),
                any(match.get(key) for key in ("headers", "queryParams", "method")),
            )
            for match in filter_mappings(rule.get("matches")) or [{}]
        )
        yield RouteRule(
            str(rule.get("name") or ""),
            tuple(matches),
            _parse_service_backends(item, references),
            bool(rule.get("backendRefs")),
            tuple(
                entry for holder in (rule, *references) for entry in filter_mappings(holder.get("filters"))
            ),
        )


def ingress_route_rules(item: JsonObject) -> Iterator[RouteRule]:
    """Yield the rules of an IngressRoute, each with the matches that name a host."""
    for rule in filter_mappings(mapping_or_empty(item, "spec").get("routes")):
        alternatives = traefik_rules.parse_alternatives(str(rule.get("match") or ""))
        references = filter_mappings(rule.get("services"))
        yield RouteRule(
            "",
            tuple(
                PathMatch(alternative.path, alternative.how, alternative.conditional, alternative.host)
                for alternative in alternatives
            ),
            _parse_service_backends(item, references),
            bool(references),
            tuple(filter_mappings(rule.get("middlewares"))),
        )


def iter_parent_refs(route: Ref, item: JsonObject) -> Iterator[tuple[Ref, JsonObject]]:
    """Yield a route's parent Gateways and ListenerSets with their parentRefs, skipping mesh Services."""
    for reference in filter_mappings(mapping_or_empty(item, "spec").get("parentRefs")):
        if (kind := reference.get("kind") or "Gateway") in _PARENT_KINDS:
            namespace = str(reference.get("namespace") or route.namespace)
            yield Ref(kind, namespace, str(reference.get("name"))), reference


def declared_listeners(parent: JsonObject) -> list[JsonObject]:
    """Return the listeners of a Gateway or a ListenerSet."""
    return filter_mappings(mapping_or_empty(parent, "spec").get("listeners"))


def is_named_by(reference: JsonObject, declared: JsonObject) -> bool:
    """Whether a route's parentRef (`reference`) selects a Gateway listener (`declared`)."""
    by_name = reference.get("sectionName") in (None, "", declared.get("name"))
    return by_name and reference.get("port") in (None, declared.get("port"))


def list_certificate_refs(parent: Ref, declared: JsonObject) -> list[Ref]:
    """Return the certificate Secrets of the listener `declared`, which belongs to `parent`."""
    return [
        Ref("Secret", str(reference.get("namespace") or parent.namespace), str(reference.get("name")))
        for reference in filter_mappings(mapping_or_empty(declared, "tls").get("certificateRefs"))
    ]


def _get_namespace(item: JsonObject) -> str:
    return str(mapping_or_empty(item, "metadata").get("namespace") or "")


def _parse_ingress_backend(item: JsonObject, backend: JsonObject) -> Backend | None:
    service = mapping_or_empty(backend, "service")
    port = (
        mapping_or_empty(service, "port").get("number") or mapping_or_empty(service, "port").get("name") or 0
    )
    # The AWS Load Balancer Controller uses the port name "use-annotation" for a backend that is not a Service.
    if not service or port == "use-annotation":
        return None
    return Backend(Ref("Service", _get_namespace(item), str(service.get("name"))), port)


def _parse_service_backends(item: JsonObject, references: Iterable[JsonObject]) -> tuple[Backend, ...]:
    backends: list[Backend] = []
    for reference in references:
        name, port = str(reference.get("name")), reference.get("port")
        is_service = (reference.get("kind") or "Service") == "Service" and not reference.get("group")
        # A Traefik service name with "@", such as api@internal, does not refer to a Kubernetes Service.
        if is_service and "@" not in name:
            service = Ref("Service", str(reference.get("namespace") or _get_namespace(item)), name)
            backends.append(Backend(service, port if isinstance(port, int | str) else 0))
    return tuple(backends)
