"""Discover the Services for metrics, alerts, logs, traces and dashboards. Never enables test alerts."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from clusterspec.cli.discovery.fact import Fact, pick_first_candidate
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.settings import Setting, match_settings, read_settings
from clusterspec.cli.discovery.workloads import Workload, find_services
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name

_QUERY_PORTS: Mapping[str, tuple[int, ...]] = {
    "prometheus": (9090,),
    "alertmanager": (9093,),
    "loki": (3100,),
    "victoria-logs": (9428,),
    "jaeger": (16686,),
    "tempo": (3200, 3100),
    "grafana": (3000,),
}
"""The ports on which each product serves queries, by the name of its image."""
_PRODUCT_BY_IMAGE = {"all-in-one": "jaeger", "jaeger-query": "jaeger"}
_NON_QUERY_COMPONENTS = frozenset(
    {"write", "backend", "ingester", "distributor", "compactor", "ruler", "index-gateway", "query-scheduler"}
)
"""The components of a distributed Loki or Tempo that serve no queries."""
_LOG_COLLECTORS = frozenset(
    {"promtail", "alloy", "fluent-bit", "fluentd", "vector", "vlagent", "log-collector"}
)
_VLAGENT_LABELS = {"namespace": "pod_namespace", "pod": "pod_name", "node": "pod_node_name"}
_OTLP_HTTP_PORT = 4318
_LIVENESS_ALERT_PATTERN = re.compile(r"alert: *(\w+)\s+expr:(?:(?!alert:).)*prober_probe_total", re.DOTALL)


@dataclass(frozen=True, slots=True)
class _Endpoint:
    """A workload with its Service and port. `others` lists the Services of equally likely workloads."""

    known: DiscoveredCluster
    workload: Workload
    service: JsonObject
    port: int
    others: tuple[str, ...] = ()

    def facts(self, section: str) -> Iterator[Fact]:
        yield Fact(f"{section}.service", _format_name(self.service), str(self.workload), others=self.others)
        yield Fact(f"{section}.port", self.port)

    def setting(self, key: str, pattern: str) -> Iterator[Fact]:
        settings = _find_settings(self.known, self.workload, pattern)
        return pick_first_candidate(key, ((setting.value, setting.source) for setting in settings))


def discover_metrics(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the `[metrics]` settings for Prometheus."""
    if prometheus := _find_endpoint(known, "prometheus"):
        yield from prometheus.facts("metrics")
        yield from prometheus.setting("metrics.path", r"web\.route-prefix")
        yield from prometheus.setting("metrics.retention", r"storage\.tsdb\.retention\.time")


def discover_alerts(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the `[alerts]` settings for Alertmanager, with or without Prometheus."""
    if (alertmanager := _find_endpoint(known, "alertmanager")) is None:
        return
    yield from alertmanager.facts("alerts")
    yield from alertmanager.setting("alerts.path", r"web\.route-prefix")
    prometheus = _find_endpoint(known, "prometheus")
    if prometheus and not any(
        "kube-state-metrics" in _list_product_names(workload) for workload in known.workloads
    ):
        yield from _discover_liveness_alert(known, prometheus.workload.namespace)


def _discover_liveness_alert(known: DiscoveredCluster, namespace: str) -> Iterator[Fact]:
    for configmap in known.snapshot.all("ConfigMap", namespace):
        text = "\n".join(map(str, get_mapping(configmap, "data").values()))
        for alert in _LIVENESS_ALERT_PATTERN.findall(text):
            yield Fact("alerts.failing_pod", alert, f"the ConfigMap {_format_name(configmap)}", guess=True)


def discover_logs(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the `[logs]` settings for Loki or VictoriaLogs, and for the log collector DaemonSet."""
    loki = _find_endpoint(known, "loki")
    if (store := loki or _find_endpoint(known, "victoria-logs")) is None:
        return
    others = ("victorialogs",) if loki and _find_endpoint(known, "victoria-logs") else ()
    yield Fact("logs.kind", "loki" if loki else "victorialogs", str(store.workload), others=others)
    yield from store.facts("logs")
    yield from store.setting("logs.retention", "retention_?period")
    collectors = [
        workload
        for workload in known.workloads
        if workload.kind == "DaemonSet" and _LOG_COLLECTORS & _list_product_names(workload)
    ]
    yield from pick_first_candidate(
        "logs.collector",
        ((f"{workload.namespace}/{workload.name}", str(workload)) for workload in collectors),
    )
    if collectors:
        yield from _discover_collector_settings(known, collectors[0])


def _discover_collector_settings(known: DiscoveredCluster, collector: Workload) -> Iterator[Fact]:
    for setting in _find_settings(known, collector, "tenant_id"):
        yield Fact("logs.tenant", setting.value, setting.source)
    args = collector.containers[0].get("args") or ()
    is_vlagent = any(str(arg).lstrip("-").startswith("kubernetesCollector") for arg in args)
    if is_vlagent:
        for key, name in _VLAGENT_LABELS.items():
            yield Fact(f"logs.{key}_label", f"kubernetes.{name}", str(collector))


def discover_traces(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the trace store and the OTLP Service, preferring a separate collector to the store itself."""
    jaeger = _find_endpoint(known, "jaeger")
    store = jaeger or _find_endpoint(known, "tempo")
    otlp_services = [
        service
        for service in known.snapshot.all("Service")
        if _OTLP_HTTP_PORT in {port["port"] for port in get_list(service, "spec", "ports")}
    ]
    if store is None:
        return
    others = ("tempo",) if jaeger and _find_endpoint(known, "tempo") else ()
    yield Fact("traces.kind", "jaeger" if jaeger else "tempo", str(store.workload), others=others)
    yield from store.facts("traces")
    store_name = _format_name(store.service)
    otlp_services.sort(key=lambda service: (_is_headless(service), _format_name(service) == store_name))
    candidates = [(_format_name(service), f"its port {_OTLP_HTTP_PORT}") for service in otlp_services]
    for fact in pick_first_candidate("traces.collector", candidates):
        yield replace(fact, guess=bool(fact.others))


def discover_dashboards(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the `[dashboards]` settings for Grafana."""
    if grafana := _find_endpoint(known, "grafana"):
        yield from grafana.facts("dashboards")
        yield from grafana.setting("dashboards.administrator", "GF_SECURITY_ADMIN_USER")


def _find_settings(known: DiscoveredCluster, workload: Workload, pattern: str) -> tuple[Setting, ...]:
    return match_settings(read_settings(known.cluster, workload), pattern)


def _format_name(item: JsonObject) -> str:
    return "/".join(namespace_and_name(item))


def _list_product_names(workload: Workload) -> frozenset[str]:
    image_names = workload.names - workload.words
    return workload.names | {_PRODUCT_BY_IMAGE[name] for name in image_names if name in _PRODUCT_BY_IMAGE}


def _find_endpoint(known: DiscoveredCluster, product: str) -> _Endpoint | None:
    """Return the Service and port at which a product serves queries, or None.

    Services with a cluster IP are preferred to headless ones, and then a query frontend to other components.
    """
    endpoints: list[_Endpoint] = []
    for workload in known.workloads:
        serves_queries = workload.kind != "DaemonSet" and not workload.words & _NON_QUERY_COMPONENTS
        if not serves_queries or product not in _list_product_names(workload):
            continue
        for service in find_services(known.cluster, workload):
            for port in get_list(service, "spec", "ports"):
                if _resolve_target_port(workload, port) in _QUERY_PORTS[product]:
                    endpoints.append(_Endpoint(known, workload, service, port["port"]))  # noqa: PERF401
    if not endpoints:
        return None
    best = min(endpoints, key=_rank)
    tied = [other for other in endpoints if _rank(other) == _rank(best) and other.workload != best.workload]
    return replace(best, others=tuple(dict.fromkeys(_format_name(other.service) for other in tied)))


def _rank(endpoint: _Endpoint) -> tuple[bool, bool]:
    return _is_headless(endpoint.service), "query-frontend" not in endpoint.workload.words


def _resolve_target_port(workload: Workload, port: JsonObject) -> object:
    target_port = port.get("targetPort") or port["port"]
    container_ports = (entry for container in workload.containers for entry in get_list(container, "ports"))
    return next(
        (entry["containerPort"] for entry in container_ports if entry.get("name") == target_port), target_port
    )


def _is_headless(service: JsonObject) -> bool:
    return get_mapping(service, "spec").get("clusterIP") == "None"
