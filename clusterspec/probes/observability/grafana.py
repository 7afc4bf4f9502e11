"""Check that Grafana's data sources work and that node dashboards show data for every node.

The code follows Grafana's HTTP API documentation; the lab has no Grafana.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, cast

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.web.bodies import read_json_object

NO_DATA_SOURCE = Rule(
    "NoDataSource",
    summary="Grafana has no data source.",
    remediation="Check Grafana's data source provisioning.",
    failing="The ConfigMap that provisions the data sources is not mounted.",
    harmless="The only data source was added by hand.",
)
DATA_SOURCE_UNHEALTHY = Rule(
    "DataSourceUnhealthy",
    summary="A Grafana data source does not work.",
    remediation="Correct the data source's URL, or start its server.",
    failing="The URL names a Service that does not exist.",
    harmless="The plugin has no health check, but the server responds.",
    former_reasons=("Unhealthy",),
)
NODE_NOT_OFFERED = Rule(
    "NodeNotOffered",
    summary="A node cannot be selected in any variable of a node dashboard.",
    remediation="Check that the node's exporter is scraped.",
    failing="The exporter of a new node is not scraped.",
    harmless="The dashboard lists the node by its IP address.",
    former_reasons=("NodeMissing",),
)
NO_DATA = Rule(
    "NoData",
    summary="A panel of a dashboard has no data for a node.",
    remediation="Compare the labels in the panel's queries with those of the metrics.",
    failing="The panel queries a job that has been renamed.",
    harmless="One of the panel's two queries has data.",
)


_PROXY_HEALTH_PATHS = {"alertmanager": "/api/v2/status", "loki": "/loki/api/v1/labels"}
"""Fallback health paths: the Alertmanager plugin has no check, and Loki 2.6 rejects Grafana's."""
_NO_HEALTH_CHECK_ERRORS = frozenset({"plugin.unavailable", "plugin.notImplemented"})
_VARIABLE = re.compile(r"\$\{(\w+)(?::\w+)?\}|\$(\w+)|\[\[(\w+)\]\]")
_LABEL_VALUES = re.compile(r"\s*label_values\((?:(.+),)?\s*(\w+)\s*\)\s*", re.DOTALL)


def check_data_sources(server: Server) -> Iterator[Finding]:
    """Yield a finding for each broken data source, or if there is no data source."""
    sources: list[JsonObject] = server.json("/api/datasources")
    if not sources:
        yield Finding.of(NO_DATA_SOURCE, server.object, "Grafana has no data source")
    for source in sources:
        reply = server.ask(f"/api/datasources/uid/{source['uid']}/health")
        health = read_json_object(reply) or {}
        if health.get("status") == "OK":
            continue
        if path := _PROXY_HEALTH_PATHS.get(source["type"]):
            if server.ask(f"/api/datasources/proxy/uid/{source['uid']}{path}").status == HTTPStatus.OK:
                continue
        elif health.get("messageId") in _NO_HEALTH_CHECK_ERRORS:
            continue
        message = f"{source.get('url')}: {health.get('message') or f'HTTP {reply.status}'}"
        yield Finding.of(DATA_SOURCE_UNHEALTHY, Ref("DataSource", "", source["name"]), message)


def find_dashboards(server: Server, title: str) -> list[JsonObject]:
    """Return the dashboards with this title."""
    return [hit for hit in server.json("/api/search", type="dash-db", query=title) if hit["title"] == title]


def check_dashboards(
    server: Server, titles: Iterable[str], nodes: Mapping[str, str], now: float
) -> Iterator[Finding]:
    """Yield findings for dashboards that lack a node or have empty panels for it. `nodes` maps names to addresses."""
    sources: list[JsonObject] = server.json("/api/datasources")
    for title in titles:
        name = Ref("Dashboard", "", title)
        hits = find_dashboards(server, title)
        if not hits:
            advice = "Check the dashboard's provisioning, or correct dashboards.of_nodes in the inventory."
            yield Finding.of(NOT_FOUND, name, f"{server.object} does not have it", remediation=advice)
            continue
        dashboard = _Dashboard(
            server,
            get_mapping(server.json(f"/api/dashboards/uid/{hits[0]['uid']}"), "dashboard"),
            sources,
            now,
        )
        for node, address in nodes.items():
            variable_values = dashboard.select_node({node, address})
            if variable_values is None:
                yield Finding.of(NODE_NOT_OFFERED, name, f"no variable offers {node}")
            elif empty := dashboard.list_empty_panels(variable_values):
                yield Finding.of(NO_DATA, name, f"for {node}, no data in: {', '.join(empty)}")


@dataclass(frozen=True, slots=True)
class _Dashboard:
    """Evaluates a dashboard's variables and Prometheus queries as a browser would."""

    server: Server
    model: JsonObject
    sources: list[JsonObject]
    now: float

    def select_node(self, names: set[str]) -> dict[str, str] | None:
        """Select a node in the dashboard's variables, and return the value of each variable.

        `names` holds the node's name and address. A variable that offers neither gets its first value. Returns None
        if no variable offers the node.
        """
        variable_values, offered = dict[str, str](), False
        for variable in get_list(self.model, "templating", "list"):
            values = self._list_variable_values(variable, variable_values)
            matching = [value for value in values if not names.isdisjoint({value, value.rpartition(":")[0]})]
            variable_values[variable["name"]] = next(iter(matching or values), "")
            offered = offered or bool(matching)
        return variable_values if offered else None

    def _list_variable_values(self, variable: JsonObject, variable_values: Mapping[str, str]) -> list[str]:
        raw_query: Any = variable.get("query") or ""
        query = str(
            cast("JsonObject", raw_query).get("query", "") if isinstance(raw_query, dict) else raw_query
        )
        if variable["type"] == "datasource":
            return [source["uid"] for source in self._list_sources_default_first() if source["type"] == query]
        match = _LABEL_VALUES.fullmatch(_substitute_variables(query, variable_values))
        if variable["type"] == "query" and match:
            series_selector, label = match.groups()
            uid = self._resolve_source(variable.get("datasource"), variable_values)
            path = f"/api/datasources/uid/{uid}/resources/api/v1/label/{label}/values"
            series = {"match[]": series_selector} if series_selector else {}
            response = self.server.json(path, start=int(self.now - 3600), end=int(self.now), **series)
            return response.get("data") or []
        current: Any = get_mapping(variable, "current").get("value", query)
        return [
            str(value) for value in cast("list[object]", current if isinstance(current, list) else [current])
        ]

    def list_empty_panels(self, variable_values: Mapping[str, str]) -> list[str]:
        """Return the titles of the panels whose queries have no data from the last ten minutes."""
        top = get_list(self.model, "panels") or get_list(self.model, "rows")
        panels = [*top, *(panel for row in top for panel in get_list(row, "panels"))]
        panel_queries = [
            (panel, queries) for panel in panels if (queries := self._build_queries(panel, variable_values))
        ]
        if not panel_queries:
            return ["any panel"]
        return [str(panel.get("title")) for panel, queries in panel_queries if not self._has_data(queries)]

    def _build_queries(self, panel: JsonObject, variable_values: Mapping[str, str]) -> list[JsonObject]:
        queries: list[JsonObject] = []
        for number, target in enumerate(get_list(panel, "targets")):
            if not target.get("expr") or target.get("hide"):
                continue
            source = target.get("datasource") or panel.get("datasource")
            query: JsonObject = {
                "refId": f"Q{number}",
                "datasource": {"uid": self._resolve_source(source, variable_values)},
                # The server replaces $__rate_interval and the like.
                "expr": _substitute_variables(target["expr"], variable_values),
                "range": True,
                "intervalMs": 60_000,
                "maxDataPoints": 10,
            }
            queries.append(query)
        return queries

    def _has_data(self, queries: list[JsonObject]) -> bool:
        path = "/api/ds/query"
        reply = self.server.ask(path, {"from": "now-10m", "to": "now", "queries": queries})
        # If a query fails, the status is 400 or 207, and the others have their results.
        results = get_mapping(read_json_object(reply) or {}, "results")
        if not results:
            raise self.server.unusable(path, reply)
        frames = (frame for result in results.values() for frame in get_list(result, "frames"))
        columns = (column for frame in frames for column in get_list(frame, "data", "values")[1:])
        return any(value is not None for column in columns for value in cast("list[object]", column))

    def _resolve_source(self, reference: object, variable_values: Mapping[str, str]) -> str:
        """Resolve a data source UID or name to a UID. An empty reference means the default data source."""
        text = cast("JsonObject", reference).get("uid") if isinstance(reference, dict) else reference
        wanted = _substitute_variables(str(text or ""), variable_values)
        uids = (
            source["uid"]
            for source in self._list_sources_default_first()
            if wanted in {"", source["uid"], source["name"]}
        )
        return next(uids, wanted)

    def _list_sources_default_first(self) -> list[JsonObject]:
        return sorted(self.sources, key=lambda source: not source.get("isDefault"))


def _substitute_variables(text: str, variable_values: Mapping[str, str]) -> str:
    return _VARIABLE.sub(lambda match: variable_values.get(match[1] or match[2] or match[3], match[0]), text)
