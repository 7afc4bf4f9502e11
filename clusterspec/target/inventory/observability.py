"""Inventory tables for metrics, alerts, logs, traces and dashboards.

Field docstrings become the key reference.
"""

from dataclasses import dataclass
from typing import Literal

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table

WEEK_SECONDS = 604800.0
NODE_JOBS, WATCHDOG, NODE_DASHBOARDS = ("node-exporter", "kubelet"), "Watchdog", ("Node Exporter / Nodes",)
"""The default scrape jobs, always-firing alert and dashboards of kube-prometheus.

Their absence is a failure only if `cluster.conventions` enables the platform-specific checks.
"""


@dataclass(frozen=True, slots=True)
class Metrics(Table):
    """Prometheus."""

    service: kinds.NamespacedName
    """the Prometheus Service. The suite uses port forwarding, so no external address is needed"""
    port: kinds.Port = 9090
    """the port of that Service"""
    path: kinds.UrlPath = "/"
    """Prometheus' `--web.route-prefix`"""
    retention: kinds.LongDuration = WEEK_SECONDS
    """the required retention of samples"""
    node_jobs: tuple[kinds.Text, ...] = NODE_JOBS
    """the scrape jobs that must have a target on every node; by default, whichever of the two default jobs exist, and
    a job that scrapes node-exporter"""


@dataclass(frozen=True, slots=True)
class Alerts(Table):
    """Alertmanager, and what the suite may send through it."""

    service: kinds.NamespacedName
    """the Alertmanager Service"""
    port: kinds.Port = 9093
    """the port of that Service"""
    path: kinds.UrlPath = "/"
    """Alertmanager's `--web.route-prefix`"""
    watchdog: kinds.Text = WATCHDOG
    """the alert that always fires"""
    failing_pod: kinds.Text = "KubePodCrashLooping"
    """the alert for a pod that repeatedly fails its liveness probe; it must have a `namespace` label"""
    test_receiver: kinds.Text | None = None
    """the receiver that may get the alert of a scenario's failing pod: a dedicated one, with a route for
    `namespace =~ "clusterspec-.*"`, or your usual one if you agree to be paged by every run. No pod fails without this
    key, or if the alert would reach another receiver"""
    inbox: kinds.WebUrl | None = None
    """a URL at which the workstation can read the webhook bodies sent to `test_receiver`, as JSON or JSON Lines.
    Without it, delivery is checked with Alertmanager's notification counter"""
    longest_silence: kinds.LongDuration = WEEK_SECONDS
    """the maximum duration of a silence; longer ones are reported as forgotten"""


@dataclass(frozen=True, slots=True)
class Logs(Table):
    """The log store and its collector."""

    kind: Literal["loki", "victorialogs"]
    """the product; the lab's is `"victorialogs"`"""
    service: kinds.NamespacedName
    """the Service that answers queries"""
    port: kinds.Port = 3100
    """the port of that Service"""
    collector: kinds.NamespacedName | None = None
    """the log collector's DaemonSet; if set, the report can name its pod as a cause"""
    tenant: kinds.Text | None = None
    """Loki: the header `X-Scope-OrgID`; VictoriaLogs: `"ACCOUNT:PROJECT"`"""
    retention: kinds.LongDuration = WEEK_SECONDS
    """the required retention of logs"""
    namespace_label: kinds.Text = "namespace"
    """the log label for the namespace"""
    pod_label: kinds.Text = "pod"
    """the log label for the pod"""
    node_label: kinds.Text = "node_name"
    """the log label for the node; the default matches the Promtail chart"""


@dataclass(frozen=True, slots=True)
class Traces(Table):
    """The trace store, and where programs send their spans."""

    kind: Literal["jaeger", "tempo"]
    """the product"""
    service: kinds.NamespacedName
    """the Service that answers queries"""
    collector: kinds.NamespacedName
    """the Service that accepts OTLP over HTTP"""
    port: kinds.Port = 16686
    """the port for queries"""
    collector_port: kinds.Port = 4318
    """the port for OTLP"""
    tenant: kinds.Text | None = None
    """Tempo: the header `X-Scope-OrgID`"""


@dataclass(frozen=True, slots=True)
class Dashboards(Table):
    """Grafana. The suite signs in with the credential `grafana-admin`."""

    service: kinds.NamespacedName
    """the Grafana Service"""
    port: kinds.Port = 80
    """the port of that Service"""
    administrator: kinds.Text = "admin"
    """the user name for the `grafana-admin` credential"""
    of_nodes: tuple[kinds.Text, ...] = NODE_DASHBOARDS
    """the titles of the dashboards that must show every node"""
