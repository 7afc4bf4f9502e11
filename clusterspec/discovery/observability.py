"""Discover the Services for metrics, alerts, logs, traces and dashboards. Never enables test alerts."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from clusterspec.discovery.fact import Fact, first_of
from clusterspec.discovery.known import Known
from clusterspec.discovery.settings import Setting, settings, values
from clusterspec.discovery.workloads import Workload, services_of
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube.fields import place

_PORTS: Mapping[str, tuple[int, ...]] = {
    "prometheus": (9090,),
    "alertmanager": (9093,),
    "loki": (3100,),
    "victoria-logs": (9428,),
    "jaeger": (16686,),
    "tempo": (3200, 3100),
    "grafana": (3000,),
}
"""The ports on which each product answers queries, by the name of its image."""
_IMAGES = {"all-in-one": "jaeger", "jaeger-query": "jaeger"}
_NOT_ASKED = frozenset(
    {"write", "backend", "ingester", "distributor", "compactor", "ruler", "index-gateway", "query-scheduler"}
)
"""The components of a distributed Loki or Tempo that answer no query."""
_COLLECTORS = frozenset({"promtail", "alloy", "fluent-bit", "fluentd", "vector", "vlagent", "log-collector"})
_OF_VLAGENT = {"namespace": "pod_namespace", "pod": "pod_name", "node": "pod_node_name"}
_OTLP = 4318
_LIVENESS = re.compile(r"alert: *(\w+)\s+expr:(?:(?!alert:).)*prober_probe_total", re.DOTALL)


@dataclass(frozen=True, slots=True)
class _Served:
    """A workload with its Service and port. `others` lists the Services of equally likely workloads."""

    known: Known
    workload: Workload
    service: JsonObject
    port: int
    others: tuple[str, ...] = ()

    def facts(self, section: str) -> Iterator[Fact]:
        yield Fact(
            f"{section}.service", "/".join(place(self.service)), str(self.workload), others=self.others
        )
        yield Fact(f"{section}.port", self.port)

    def setting(self, key: str, pattern: str) -> Iterator[Fact]:
        return first_of(
            key, ((one.value, one.source) for one in _settings(self.known, self.workload, pattern))
        )


def of_metrics(known: Known) -> Iterator[Fact]:
    """Yield the `[metrics]` settings for Prometheus."""
    if prometheus := _served(known, "prometheus"):
        yield from prometheus.facts("metrics")
        yield from prometheus.setting("metrics.path", r"web\.route-prefix")
        yield from prometheus.setting("metrics.retention", r"storage\.tsdb\.retention\.time")


def of_alerts(known: Known) -> Iterator[Fact]:
    """Yield the `[alerts]` settings for Alertmanager, with or without Prometheus."""
    if (alertmanager := _served(known, "alertmanager")) is None:
        return
    yield from alertmanager.facts("alerts")
    yield from alertmanager.setting("alerts.path", r"web\.route-prefix")
    prometheus = _served(known, "prometheus")
    if prometheus and not any("kube-state-metrics" in _names(one) for one in known.workloads):
        yield from _of_liveness(known, prometheus.workload.namespace)


def _of_liveness(known: Known, namespace: str) -> Iterator[Fact]:
    for item in known.snapshot.all("ConfigMap", namespace):
        for name in _LIVENESS.findall("\n".join(map(str, part(item, "data").values()))):
            yield Fact("alerts.failing_pod", name, f"the ConfigMap {'/'.join(place(item))}", guess=True)


def of_logs(known: Known) -> Iterator[Fact]:
    """The log store, and its collector."""
    loki = _served(known, "loki")
    if (store := loki or _served(known, "victoria-logs")) is None:
        return
    others = ("victorialogs",) if loki and _served(known, "victoria-logs") else ()
    yield Fact("logs.kind", "loki" if loki else "victorialogs", str(store.workload), others=others)
    yield from store.facts("logs")
    yield from store.setting("logs.retention", "retention_?period")
    collectors = [one for one in known.workloads if one.kind == "DaemonSet" and _COLLECTORS & _names(one)]
    yield from first_of("logs.collector", ((f"{one.namespace}/{one.name}", str(one)) for one in collectors))
    for collector in collectors[:1]:
        for one in _settings(known, collector, "tenant_id"):
            yield Fact("logs.tenant", one.value, one.source)
        if any(
            str(word).lstrip("-").startswith("kubernetesCollector")
            for word in collector.containers[0].get("args") or ()
        ):
            for key, name in _OF_VLAGENT.items():
                yield Fact(f"logs.{key}_label", f"kubernetes.{name}", str(collector))


def of_traces(known: Known) -> Iterator[Fact]:
    """Yield the trace store and the OTLP Service, preferring a separate collector to the store itself."""
    jaeger = _served(known, "jaeger")
    store = jaeger or _served(known, "tempo")
    accepting = [
        one
        for one in known.snapshot.all("Service")
        if _OTLP in {each["port"] for each in parts(one, "spec", "ports")}
    ]
    if store is None:
        return
    others = ("tempo",) if jaeger and _served(known, "tempo") else ()
    yield Fact("traces.kind", "jaeger" if jaeger else "tempo", str(store.workload), others=others)
    yield from store.facts("traces")
    accepting.sort(key=lambda one: (_is_headless(one), place(one) == place(store.service)))
    for fact in first_of(
        "traces.collector", (("/".join(place(one)), f"its port {_OTLP}") for one in accepting)
    ):
        yield replace(fact, guess=bool(fact.others))


def of_dashboards(known: Known) -> Iterator[Fact]:
    """Yield the `[dashboards]` settings for Grafana."""
    if grafana := _served(known, "grafana"):
        yield from grafana.facts("dashboards")
        yield from grafana.setting("dashboards.administrator", "GF_SECURITY_ADMIN_USER")


def _settings(known: Known, workload: Workload, pattern: str) -> tuple[Setting, ...]:
    return values(settings(known.cluster, workload), pattern)


def _names(workload: Workload) -> frozenset[str]:
    return workload.names | {_IMAGES[name] for name in workload.names & _IMAGES.keys() - workload.words}


def _served(known: Known, product: str) -> _Served | None:
    """Return a product's Service: not a headless one, and that of a query frontend, if there is a choice."""
    found = [
        _Served(known, workload, service, port["port"])
        for workload in known.workloads
        if product in _names(workload) and workload.kind != "DaemonSet" and not workload.words & _NOT_ASKED
        for service in services_of(known.cluster, workload)
        for port in parts(service, "spec", "ports")
        if _target(workload, port) in _PORTS[product]
    ]
    if not found:
        return None
    best = min(found, key=_rank)
    equals = (one for one in found if _rank(one) == _rank(best) and one.workload != best.workload)
    return replace(best, others=tuple(dict.fromkeys("/".join(place(one.service)) for one in equals)))


def _rank(served: _Served) -> tuple[bool, bool]:
    return _is_headless(served.service), "query-frontend" not in served.workload.words


def _target(workload: Workload, port: JsonObject) -> object:
    wanted = port.get("targetPort") or port["port"]
    named = (each for one in workload.containers for each in parts(one, "ports"))
    return next((one["containerPort"] for one in named if one.get("name") == wanted), wanted)


def _is_headless(service: JsonObject) -> bool:
    return part(service, "spec").get("clusterIP") == "None"
