"""Check whether metrics, log and trace stores serve data to unauthenticated clients.

Every address that a store's namespace exposes through an Ingress, HTTPRoute or Service is tried.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import quote

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import routes
from clusterspec.probes.observability.servers import Server, list_custom_resources
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import http
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage

OPEN_TO_STRANGERS = Rule(
    "OpenToStrangers",
    summary="A metrics, log or trace store serves data to unauthenticated clients.",
    remediation="Require authentication at that address, or stop exposing the store.",
    failing="An Ingress publishes Prometheus without authentication.",
    harmless="The Ingress leads to a login page.",
)


QUERY_BY_PRODUCT: Mapping[str, tuple[str, str]] = {
    "prometheus": ("/api/v1/query?query=count(up)", '"resultType"'),
    "alertmanager": ("/api/v2/status", '"versionInfo"'),
    "loki": ("/loki/api/v1/labels", '"success"'),
    "victorialogs": (f"/select/logsql/field_names?query={quote('_time:5m')}", '"values"'),
    "jaeger": ("/api/services", '"total"'),
    "tempo": ("/api/search/tags", "{"),
    "grafana": ("/api/search?limit=1", '"dash-'),
}
"""For each product, a data query and a text that a successful response contains."""
_TENANT_HEADERS = frozenset({"X-Scope-OrgID", "AccountID", "ProjectID"})
"""Headers that select a tenant. They are not credentials, because anyone can send them."""


@dataclass(frozen=True, slots=True)
class Entrance:
    """An address that an Ingress, HTTPRoute or Service exposes.

    Ingress and HTTPRoute hosts are `public` and are tried from the internet; Service addresses from the LAN.
    """

    object: Ref
    url: str
    public: bool


def list_exposed_addresses(api: Api, namespace: str, node: str) -> tuple[Entrance, ...]:
    """Return every address that a namespace exposes, because any of them may be a proxy for the store.

    `node` is the IP address of a node, which is used for NodePorts.
    """
    ingresses = api.list("the ingresses", f"/apis/networking.k8s.io/v1/namespaces/{namespace}/ingresses")
    http_routes = list_custom_resources(api, "gateway.networking.k8s.io/v1", "httproutes")
    services = api.list("the services", f"/api/v1/namespaces/{namespace}/services")
    exposed: list[Entrance] = []
    for ingress in ingresses:
        exposed += _list_ingress_addresses(ingress)
    for route in http_routes:
        if route["metadata"]["namespace"] == namespace:
            exposed += _list_route_addresses(route)
    for service in services:
        exposed += _list_service_addresses(service, node)
    return tuple(dict.fromkeys(exposed))


def find_anonymous_access(
    product: str, server: Server, candidates: Iterable[Entrance], *, internet: Vantage, lan: Vantage
) -> Iterator[Finding]:
    """Yield findings for addresses that serve data anonymously. Raises `Failed` if the control query fails."""
    path, marker = QUERY_BY_PRODUCT[product]
    if not _has_data(control := server.ask(path), marker):
        raise server.unusable(path, control)
    tenant = {name: value for name, value in server.headers.items() if name in _TENANT_HEADERS}

    def serves_data(entrance: Entrance) -> bool:
        vantage = internet if entrance.public else lan
        # The request holds no secret, and an anonymous client would ignore certificate errors.
        return _has_data(
            http.get(vantage, entrance.url + path, verify=False, headers=tenant, timeout=5.0), marker
        )

    for entrance, is_open in map_concurrently(serves_data, candidates, most=8).items():
        if is_open:
            message = f"{entrance.url}{path} serves data from {server.object} without a login"
            yield Finding.of(OPEN_TO_STRANGERS, entrance.object, message)


def _has_data(reply: object, mark: str) -> bool:
    if not isinstance(reply, http.Response) or reply.status != HTTPStatus.OK:
        return False
    return reply.text.startswith(("{", "[")) and mark in reply.text


def _build_ref(kind: str, item: JsonObject) -> Ref:
    return Ref(kind, item["metadata"]["namespace"], item["metadata"]["name"])


def _list_web_addresses(name: Ref, hosts: Iterable[str], paths: Iterable[str]) -> Iterator[Entrance]:
    # The text after a bracket is a regular expression.
    prefixes = [path.partition("(")[0].rstrip("/") for path in paths] or [""]
    for host in (host for host in hosts if host and "*" not in host):
        yield from (
            Entrance(name, f"{scheme}://{host}{path}", public=True)
            for scheme in ("https", "http")
            for path in prefixes
        )


def _list_ingress_addresses(item: JsonObject) -> Iterator[Entrance]:
    for entry in routes.ingress_paths(item, with_default=True):
        yield from _list_web_addresses(_build_ref("Ingress", item), [entry.host], [entry.path])


def _list_route_addresses(item: JsonObject) -> Iterator[Entrance]:
    paths = (match.path for rule in routes.gateway_rules(item) for match in rule.matches)
    return _list_web_addresses(
        _build_ref("HTTPRoute", item), routes.list_hostnames(item), dict.fromkeys(paths)
    )


def _list_service_addresses(item: JsonObject, node: str) -> Iterator[Entrance]:
    load_balancer_addresses = (
        ingress.get("ip") or ingress.get("hostname")
        for ingress in get_list(item, "status", "loadBalancer", "ingress")
    )
    addresses = [*load_balancer_addresses, *(get_mapping(item, "spec").get("externalIPs") or ())]
    for port in get_list(item, "spec", "ports"):
        if port.get("protocol", "TCP") != "TCP":
            continue
        endpoints = [(address, port["port"]) for address in addresses] + [(node, port.get("nodePort"))]
        for address, number in endpoints:
            if address and number:
                host = f"[{address}]" if ":" in str(address) else address
                yield Entrance(_build_ref("Service", item), f"http://{host}:{number}", public=False)
