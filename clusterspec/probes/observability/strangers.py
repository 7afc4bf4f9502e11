"""Check for unauthenticated access to the stores at every address that their namespaces expose."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING
from urllib.parse import quote

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube import routes
from clusterspec.probes.observability.servers import Server, custom
from clusterspec.probes.together import at_once
from clusterspec.probes.web import http

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.probes.vantage import Vantage

OPEN_TO_STRANGERS = Rule(
    "OpenToStrangers",
    summary="A metrics, log or trace store serves data to unauthenticated clients.",
    remediation="Require authentication at that address, or stop exposing the store.",
    failing="An Ingress publishes Prometheus without authentication.",
    harmless="The Ingress leads to a login page.",
)


QUESTIONS: Mapping[str, tuple[str, str]] = {
    "prometheus": ("/api/v1/query?query=count(up)", '"resultType"'),
    "alertmanager": ("/api/v2/status", '"versionInfo"'),
    "loki": ("/loki/api/v1/labels", '"success"'),
    "victorialogs": (f"/select/logsql/field_names?query={quote('_time:5m')}", '"values"'),
    "jaeger": ("/api/services", '"total"'),
    "tempo": ("/api/search/tags", "{"),
    "grafana": ("/api/search?limit=1", '"dash-'),
}
"""For each product, a data query and a text that a successful response contains."""
_TENANT = frozenset({"X-Scope-OrgID", "AccountID", "ProjectID"})
"""Headers that anyone can send."""


@dataclass(frozen=True, slots=True)
class Entrance:
    """An address that an object publishes. public: it has a host name, and is tried from the internet."""

    object: Ref
    url: str
    public: bool


def entrances(api: Api, namespace: str, node: str) -> tuple[Entrance, ...]:
    """Return every address that a namespace exposes, since a proxy may front the store. node: a node IP."""
    ingresses = api.list("the ingresses", f"/apis/networking.k8s.io/v1/namespaces/{namespace}/ingresses")
    http_routes = custom(api, "gateway.networking.k8s.io/v1", "httproutes")
    services = api.list("the services", f"/api/v1/namespaces/{namespace}/services")
    found = (
        *(each for one in ingresses for each in _of_ingress(one)),
        *(
            each
            for one in http_routes
            if one["metadata"]["namespace"] == namespace
            for each in _of_route(one)
        ),
        *(each for one in services for each in _of_service(one, node)),
    )
    return tuple(dict.fromkeys(found))


def open_to_all(
    product: str, server: Server, among: Iterable[Entrance], *, internet: Vantage, lan: Vantage
) -> Iterator[Finding]:
    """Yield findings for addresses that serve data anonymously. Raises `Failed` if the control query fails."""
    path, mark = QUESTIONS[product]
    if not _has_data(witness := server.ask(path), mark):
        raise server.unusable(path, witness)
    tenant = {name: value for name, value in server.headers.items() if name in _TENANT}

    def ask(entrance: Entrance) -> bool:
        place = internet if entrance.public else lan
        # The request holds no secret, and an anonymous client would ignore certificate errors.
        return _has_data(
            http.get(place, entrance.url + path, verify=False, headers=tenant, timeout=5.0), mark
        )

    for entrance, answers in at_once(ask, among, most=8).items():
        if answers:
            said = f"{entrance.url}{path} answers without a login, with the data of {server.object}"
            yield Finding.of(OPEN_TO_STRANGERS, entrance.object, said)


def _has_data(reply: object, mark: str) -> bool:
    if not isinstance(reply, http.Response) or reply.status != HTTPStatus.OK:
        return False
    return reply.text.startswith(("{", "[")) and mark in reply.text


def _named(kind: str, item: JsonObject) -> Ref:
    return Ref(kind, item["metadata"]["namespace"], item["metadata"]["name"])


def _websites(name: Ref, hosts: Iterable[str], paths: Iterable[str]) -> Iterator[Entrance]:
    # What follows a bracket is a regular expression.
    prefixes = [path.partition("(")[0].rstrip("/") for path in paths] or [""]
    for host in (one for one in hosts if one and "*" not in one):
        yield from (
            Entrance(name, f"{scheme}://{host}{path}", public=True)
            for scheme in ("https", "http")
            for path in prefixes
        )


def _of_ingress(item: JsonObject) -> Iterator[Entrance]:
    for entry in routes.ingress_paths(item, with_default=True):
        yield from _websites(_named("Ingress", item), [entry.host], [entry.path])


def _of_route(item: JsonObject) -> Iterator[Entrance]:
    paths = (match.path for rule in routes.gateway_rules(item) for match in rule.matches)
    return _websites(_named("HTTPRoute", item), routes.hosts(item), dict.fromkeys(paths))


def _of_service(item: JsonObject, node: str) -> Iterator[Entrance]:
    balanced = (
        one.get("ip") or one.get("hostname") for one in parts(item, "status", "loadBalancer", "ingress")
    )
    addresses = [*balanced, *(part(item, "spec").get("externalIPs") or ())]
    for port in (one for one in parts(item, "spec", "ports") if one.get("protocol", "TCP") == "TCP"):
        places = [(address, port["port"]) for address in addresses] + [(node, port.get("nodePort"))]
        for host, number in ((str(host), number) for host, number in places if host and number):
            yield Entrance(
                _named("Service", item),
                f"http://{f'[{host}]' if ':' in host else host}:{number}",
                public=False,
            )
