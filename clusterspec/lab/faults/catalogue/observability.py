"""Faults in metrics, alerts, logs and traces. Each alerting rule in the lab has a fault that triggers it."""

import time
from collections.abc import Iterator
from typing import Any

from clusterspec.core.findings.finding import Finding
from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, monitoring
from clusterspec.lab.faults.kinds.builders import add_to_cluster, add_to_namespace, change_arguments
from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded, ObjectChanged
from clusterspec.lab.faults.kinds.monitoring import (
    Reconfigured,
    Silenced,
    detect_finding,
    detect_firing_alert,
)
from clusterspec.lab.faults.kinds.patches import Also, TextReplaced
from clusterspec.lab.faults.kinds.process import ProgramInterrupted
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.observability import alertmanager, prometheus, retention
from clusterspec.target.inventory import Inventory
from clusterspec.target.target import Target

_APPS_API, _CORE_API = "/apis/apps/v1/namespaces", "/api/v1/namespaces"
_PROMETHEUS = f"{_APPS_API}/{{of metrics}}/deployments/prometheus"
_ALERTMANAGER = f"{_APPS_API}/{{of metrics}}/deployments/alertmanager"
_LOGS = f"{_APPS_API}/{{of logs}}/deployments/logs"
_COLLECTOR = f"{_APPS_API}/{{of logs}}/daemonsets/log-collector"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_LOG_DELIVERY_SCENARIOS = ("lines-found", "long-lines-found", "burst-found")
_NAME_LABEL = "app.kubernetes.io/name"


def _replace_text(*pairs: tuple[str, str]) -> TextReplaced:
    return TextReplaced(pairs)


def _edit_config(name: str, file: str, text: TextReplaced | str, workload: str) -> Reconfigured:
    return Reconfigured(
        f"{_CORE_API}/{{of metrics}}/configmaps/{name}", {"data": {file: text}}, rolls=workload
    )


def _expose_node_port(namespace: str, name: str, port: int) -> ObjectAdded:
    spec = {"type": "NodePort", "selector": {_NAME_LABEL: name}, "ports": [{"port": port}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"published-{name}"}, "spec": spec}
    return ObjectAdded(f"{_CORE_API}/{namespace}/services", service)


def _check_metrics_capacity(target: Target) -> Iterator[Finding]:
    usage = retention.measure_metrics_store(monitoring.connect_prometheus(target), time.time())
    return retention.check_space(usage, Inventory.of(target.inventory).metrics.retention)


def _build_rule_file(expression: str) -> str:
    return f"groups:\n- name: added\n  rules:\n  - record: added\n    expr: {expression}\n"


PROMETHEUS_ABSENT = Fault(
    slug="prometheus_absent",
    kind=ObjectChanged(_PROMETHEUS, {"spec": {"replicas": 0}}),
    says="Prometheus has no pod",
    cause="NoReadyPod",
    object="Service {metrics.service}",
    must_fail=(
        "observability/metrics",
        "alert-arrives",
        "watchdog-fires",
        "alerts-routed",
        "warnings-sent",
        "notifications-delivered",
        "notifications-steady",
        "no-critical-alert",
    ),
    may_fail=(
        _BOOTSTRAP_RERUN_FEATURE,
        "workloads-have-pods",
        "observability/strangers",
        "prometheus-canary",
    ),
    shows=detect_finding(
        "NoReadyPod", lambda target: prometheus.find_down_targets(monitoring.connect_prometheus(target))
    ),
    watched=False,
)
TARGET_DOWN = Fault(
    slug="target_down",
    kind=change_arguments(
        f"{_APPS_API}/{{of metrics}}/daemonsets/node-exporter", _replace_text((":9100", ":9101"))
    ),
    says="node-exporter listens on a different port than Prometheus scrapes",
    cause="TargetDown",
    object="Target node-exporter/*",
    must_fail=("targets-up", "nodes-exported", "node-series-stored"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_firing_alert("TargetDown"),
    watched=False,
)
SCRAPE_SELECTOR_MISSPELT = Fault(
    slug="scrape_selector_misspelt",
    kind=_edit_config(
        "prometheus",
        "prometheus.yaml",
        _replace_text(("victoria-logs;http", "victoria-logs;web")),
        _PROMETHEUS,
    ),
    says="a scrape job selects a port name that no pod has",
    cause="SelectsNothing",
    object="ScrapeJob logs",
    must_fail=("monitors-select",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "series-steady"),
    shows=detect_firing_alert("TargetsAbsent"),
    watched=False,
)
RULE_BROKEN = Fault(
    slug="rule_broken",
    kind=_edit_config(
        "prometheus-rules", "added.rules.yaml", _build_rule_file("up * on (job) up"), _PROMETHEUS
    ),
    says="a valid rule fails at every evaluation because of a many-to-many join",
    cause="RuleFailed",
    object="Rule added/added",
    must_fail=("rules-evaluate",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_firing_alert("PrometheusRuleFailures"),
    watched=False,
)
PROMETHEUS_MISCONFIGURED = Fault(
    slug="prometheus_misconfigured",
    kind=_edit_config("prometheus-rules", "added.rules.yaml", _build_rule_file("sum(up"), _PROMETHEUS),
    says="a rule file has a syntax error, so Prometheus keeps its earlier configuration",
    cause="ConfigurationRejected",
    object="Service {metrics.service}",
    must_fail=("prometheus-reloaded",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "no-critical-alert"),
    shows=detect_firing_alert("PrometheusBadConfig"),
    watched=False,
)
METRICS_RETENTION_SHORT = Fault(
    slug="metrics_retention_short",
    kind=change_arguments(_PROMETHEUS, _replace_text((r"retention\.time=.*", "retention.time=3d"))),
    says="Prometheus keeps its samples for three days",
    cause="RetentionShort",
    object="Service {metrics.service}",
    must_fail=("metrics-kept",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    watched=False,
)
METRICS_LIMIT_SMALL = Fault(
    slug="metrics_limit_small",
    kind=change_arguments(_PROMETHEUS, _replace_text((r"retention\.size=.*", "retention.size=32MB"))),
    says="the Prometheus size limit deletes samples long before the retention period ends",
    cause="NoRoom",
    object="Service {metrics.service}",
    must_fail=("metrics-have-room",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "metrics-kept"),
    shows=detect_finding("NoRoom", _check_metrics_capacity),
    watched=False,
)
ALERTMANAGER_UNKNOWN = Fault(
    slug="alertmanager_unknown",
    kind=_edit_config(
        "prometheus", "prometheus.yaml", _replace_text((r"^(\s+alertmanagers:).*$", r"\1 []")), _PROMETHEUS
    ),
    says="Prometheus has no Alertmanager configured",
    cause="NotSent",
    object="Service {metrics.service}",
    must_fail=("watchdog-fires", "alert-arrives"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding(
        "NotSent",
        lambda target: alertmanager.check_alert_path(
            monitoring.connect_prometheus(target), monitoring.connect_alertmanager(target), "Watchdog"
        ),
    ),
    watched=False,
)
ALERTMANAGER_MISCONFIGURED = Fault(
    slug="alertmanager_misconfigured",
    kind=_edit_config(
        "alertmanager", "alertmanager.yaml", _replace_text(("name: owner", "name: renamed")), _ALERTMANAGER
    ),
    says="a route names a receiver that was renamed, so Alertmanager keeps its earlier configuration",
    cause="ConfigurationRejected",
    object="Service {alerts.service}",
    must_fail=("alertmanager-reloaded",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "no-critical-alert"),
    shows=detect_firing_alert("AlertmanagerFailedReload"),
    watched=False,
)
ROUTE_MISSING = Fault(
    slug="route_missing",
    kind=_edit_config(
        "alertmanager",
        "alertmanager.yaml",
        "route:\n  receiver: 'null'\nreceivers:\n- name: 'null'\n",
        _ALERTMANAGER,
    ),
    says="every alert goes to a null receiver, which is the kube-prometheus-stack default",
    cause="AlertNotRouted",
    object="Receiver *",
    must_fail=("alerts-routed", "alert-arrives"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding(
        "AlertNotRouted",
        lambda target: alertmanager.find_unrouted(
            monitoring.connect_prometheus(target), monitoring.connect_alertmanager(target)
        ),
    ),
    watched=False,
)
RECEIVER_STOPPED = Fault(
    slug="receiver_stopped",
    kind=ProgramInterrupted("alert-receiver", on="internet"),
    says="the alert receiver is stopped",
    cause="NotDelivered",
    object="Receiver {alerts.test_receiver}",
    must_fail=("alert-arrives",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "notifications-delivered"),
    watched=False,
)
SILENCE_FORGOTTEN = Fault(
    slug="silence_forgotten",
    kind=Silenced({"alertname": ".+"}, days=365, comment="during the upgrade"),
    says="a silence mutes every alert for a year",
    cause="Silenced",
    object="Silence *",
    must_fail=("silences-narrow", "watchdog-fires", "alert-arrives", "alerts-routed"),
    watched=False,
)
LOG_STORE_FULL = Fault(
    slug="log_store_full",
    # Raise the free-space threshold instead of filling the volume, because lab volumes share the host's disk.
    kind=change_arguments(_LOGS, Also(("-storage.minFreeDiskSpaceBytes=1000TB",))),
    says="the log store is low on disk space and rejects new logs",
    cause="StoreFull",
    object="* {logs.service}*",
    must_fail=("logs-have-room", "no-critical-alert", *_LOG_DELIVERY_SCENARIOS),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "namespaces-logged", "pods-logged", "log-store-canary"),
    shows=detect_firing_alert("StoreFull"),
    watched=False,
)
LOGS_RETENTION_SHORT = Fault(
    slug="logs_retention_short",
    kind=change_arguments(_LOGS, _replace_text(("retentionPeriod=.*", "retentionPeriod=3d"))),
    says="the log store retains logs for only three days",
    cause="RetentionShort",
    object="Service {logs.service}",
    must_fail=("logs-kept",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    watched=False,
)
_NOT_FIRST_WORKER = {
    "matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["{first worker}"]}]
}
_COLLECTOR_AFFINITY: dict[str, Any] = {
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [_NOT_FIRST_WORKER]}
    }
}
COLLECTOR_MISSING = Fault(
    slug="collector_missing",
    kind=ObjectChanged(
        _COLLECTOR, {"spec": {"template": {"spec": {"affinity": _COLLECTOR_AFFINITY}}}}, settles=True
    ),
    says="the log collector DaemonSet reports ready but excludes the first worker",
    cause="CollectorDown",
    object="DaemonSet {logs.collector}",
    must_fail=_LOG_DELIVERY_SCENARIOS,
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "namespaces-logged", "pods-logged"),
    shows=detect_firing_alert("CollectorMissing"),
    watched=False,
)
LOGS_RATE_LIMITED = Fault(
    slug="logs_rate_limited",
    kind=change_arguments(_COLLECTOR, Also(("-remoteWrite.rateLimit=1",))),
    says="a rate limit in the log collectors delays log lines",
    cause="RateLimited",
    object="DaemonSet {logs.collector}",
    must_fail=("burst-found",),
    may_fail=(
        _BOOTSTRAP_RERUN_FEATURE,
        "lines-found",
        "long-lines-found",
        "namespaces-logged",
        "pods-logged",
    ),
    shows=detect_firing_alert("LogsRateLimited"),
    watched=False,
)
_LOGGING_CONTAINER = {
    "name": "prints",
    "command": ["/bin/sh", "-c", "trap exit TERM; echo started; sleep 86400 & wait"],
}
NAMESPACE_NOT_COLLECTED = Fault(
    slug="namespace_not_collected",
    kind=Together(
        (
            change_arguments(
                _COLLECTOR, Also(("-kubernetesCollector.excludeFilter=kubernetes.pod_namespace:=unlogged",))
            ),
            add_to_cluster("v1", "Namespace", "unlogged"),
            ObjectAdded(
                f"{_APPS_API}/unlogged/deployments",
                kubernetes.build_deployment("prints", _LOGGING_CONTAINER, replicas=1),
            ),
        )
    ),
    says="a log collector filter excludes a namespace",
    cause="NotCollected",
    object="Namespace unlogged",
    must_fail=("namespaces-logged", "pods-logged"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "gitops/ownership"),
    shows=symptoms.detect_rollout(f"{_APPS_API}/unlogged/deployments/prints", "started"),
    watched=False,
)
STORES_PUBLISHED = Fault(
    slug="stores_published",
    kind=Together(
        (
            _expose_node_port("{of metrics}", "prometheus", 9090),
            _expose_node_port("{of metrics}", "alertmanager", 9093),
            _expose_node_port("{of logs}", "victoria-logs", 9428),
        )
    ),
    says="Prometheus, Alertmanager and the log store are exposed on NodePorts without authentication",
    cause="OpenToStrangers",
    object="Service */published-*",
    must_fail=tuple(f"stores-refuse-strangers[{store}]" for store in ("metrics", "alerts", "logs")),
    may_fail=("gitops/ownership",),
    shows=monitoring.detect_open_node_port("{of logs}", "published-victoria-logs"),
    watched=False,
)
OTLP_PORT_CLOSED = Fault(
    slug="otlp_port_closed",
    kind=ObjectChanged(
        f"{_CORE_API}/{{of metrics}}/services/jaeger",
        {"spec": {"ports": Also(({"name": "otlp-http", "port": 4318, "targetPort": 4319},))}},
    ),
    says="the OTLP Service points to a port on which nothing listens",
    cause="OtlpClosed",
    object="Service {of metrics}/jaeger",
    must_fail=("span-found",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    watched=False,
    variant="monitoring",
)
TRACES_PUBLISHED = Fault(
    slug="traces_published",
    kind=_expose_node_port("{of metrics}", "jaeger", 16686),
    says="Jaeger is exposed on a NodePort without authentication",
    cause="OpenToStrangers",
    object="Service */published-jaeger",
    must_fail=("stores-refuse-strangers[traces]",),
    may_fail=("gitops/ownership",),
    shows=monitoring.detect_open_node_port("{of metrics}", "published-jaeger"),
    watched=False,
    variant="monitoring",
)
MONITOR_MISSPELT = Fault(
    slug="monitor_misspelt",
    kind=ObjectAdded(
        "/apis/monitoring.coreos.com/v1/namespaces/{of metrics}/servicemonitors",
        {
            "apiVersion": "monitoring.coreos.com/v1",
            "kind": "ServiceMonitor",
            "metadata": {"name": "misspelt", "labels": {"release": "monitoring-stack"}},
            "spec": {"selector": {"matchLabels": {_NAME_LABEL: "misspelt"}}, "endpoints": [{"port": "http"}]},
        },
    ),
    says="a ServiceMonitor selects a label that no Service has",
    cause="SelectsNothing",
    object="ServiceMonitor {of metrics}/misspelt",
    must_fail=("monitors-select",),
    may_fail=("gitops/ownership",),
    shows=detect_finding(
        "SelectsNothing",
        lambda target: prometheus.find_idle_monitors(monitoring.connect_prometheus(target), ()),
    ),
    watched=False,
    variant="monitoring",
)
RULE_UNSELECTED = Fault(
    slug="rule_unselected",
    kind=add_to_namespace(
        "{of metrics}",
        "monitoring.coreos.com/v1",
        "PrometheusRule",
        "unselected",
        spec={"groups": [{"name": "unselected", "rules": [{"record": "unselected", "expr": "vector(1)"}]}]},
    ),
    says="a PrometheusRule lacks the label that Prometheus selects, so it is never loaded",
    cause="NotLoaded",
    object="PrometheusRule {of metrics}/unselected",
    must_fail=("rules-evaluate",),
    may_fail=("gitops/ownership",),
    watched=False,
    variant="monitoring",
)
