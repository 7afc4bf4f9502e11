"""Metrics, alerts, logs, traces and dashboards. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table

WEEK = 604800.0
NODE_JOBS, WATCHDOG, NODE_DASHBOARDS = ("node-exporter", "kubelet"), "Watchdog", ("Node Exporter / Nodes",)
"""The names of kube-prometheus. A cluster that lacks one is red only with `cluster.conventions`."""


@dataclass(frozen=True, slots=True)
class Metrics(Table):
    """Prometheus."""

    service: kinds.Namespaced
    """its Service. The suite reaches the pods behind it by port forwarding, so it needs no other address"""
    port: kinds.Port = 9090
    """the port of that Service"""
    path: kinds.UrlPath = "/"
    """its `--web.route-prefix`"""
    retention: kinds.LongDuration = WEEK
    """for how long samples are promised"""
    node_jobs: tuple[kinds.Text, ...] = NODE_JOBS
    """the jobs that have a target on every node; by default those of the two that exist, and a job of node-exporters"""


@dataclass(frozen=True, slots=True)
class Alerts(Table):
    """Alertmanager, and what the suite may send through it."""

    service: kinds.Namespaced
    """its Service"""
    port: kinds.Port = 9093
    """the port of that Service"""
    path: kinds.UrlPath = "/"
    """its `--web.route-prefix`"""
    watchdog: kinds.Text = WATCHDOG
    """the alert that always fires"""
    failing_pod: kinds.Text = "KubePodCrashLooping"
    """the alert for a pod that is killed by its liveness probe again and again; it has the label `namespace`"""
    test_receiver: kinds.Text | None = None
    """the receiver that may get the alert of a scenario's failing pod: one of its own, with a route for
    `namespace =~ "clusterspec-.*"`, or your usual one if you agree to be paged by every run. No pod fails without this
    key, or if the alert would reach another receiver"""
    inbox: kinds.WebUrl | None = None
    """where the workstation can read what that receiver got: JSON, or lines of JSON, that contain the bodies of the
    webhook. Without it, Alertmanager's count of delivered notifications is the evidence"""
    longest_silence: kinds.LongDuration = WEEK
    """a silence that lasts longer counts as forgotten"""


@dataclass(frozen=True, slots=True)
class Logs(Table):
    """The log store and its collector."""

    kind: Literal["loki", "victorialogs"]
    """the product; the lab's is `"victorialogs"`"""
    service: kinds.Namespaced
    """the Service that answers queries"""
    port: kinds.Port = 3100
    """the port of that Service"""
    collector: kinds.Namespaced | None = None
    """the DaemonSet that collects the lines; with it, the report names its pod as a cause"""
    tenant: kinds.Text | None = None
    """Loki: the header `X-Scope-OrgID`; VictoriaLogs: `"ACCOUNT:PROJECT"`"""
    retention: kinds.LongDuration = WEEK
    """for how long lines are promised"""
    namespace_label: kinds.Text = "namespace"
    """the label with a line's namespace"""
    pod_label: kinds.Text = "pod"
    """the label with its pod"""
    node_label: kinds.Text = "node_name"
    """the label with its node; the default is that of Promtail's chart"""


@dataclass(frozen=True, slots=True)
class Traces(Table):
    """The trace store, and where programs send their spans."""

    kind: Literal["jaeger", "tempo"]
    """the product"""
    service: kinds.Namespaced
    """the Service that answers queries"""
    collector: kinds.Namespaced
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

    service: kinds.Namespaced
    """its Service"""
    port: kinds.Port = 80
    """the port of that Service"""
    administrator: kinds.Text = "admin"
    """the user name for that credential"""
    of_nodes: tuple[kinds.Text, ...] = NODE_DASHBOARDS
    """the titles of the dashboards that must show every node"""
