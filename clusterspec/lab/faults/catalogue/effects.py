"""Silent monitoring faults: every component reports healthy, but metrics, alerts or logs no longer work."""

import time
from collections.abc import Iterator

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, monitoring
from clusterspec.lab.faults.kinds.builders import add_to_cluster
from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded
from clusterspec.lab.faults.kinds.monitoring import Reconfigured, detect_finding
from clusterspec.lab.faults.kinds.patches import TextReplaced
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.observability import dispatch, flows, logs, notifications, series
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.servers import Backend
from clusterspec.target.inventory import Inventory
from clusterspec.target.target import Target

_APPS_API, _CORE_API = "/apis/apps/v1/namespaces", "/api/v1/namespaces"
_ALERTMANAGER = Ref("Alertmanager", "", "")
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_WHOLE_DAY = "{ times: [{ start_time: '00:00', end_time: '24:00' }] }"
_EVERY_SECOND = "group_interval: 1s, repeat_interval: 1s"


def _edit_config(program: str, *changes: tuple[str, str]) -> Reconfigured:
    return Reconfigured(
        f"{_CORE_API}/{{of metrics}}/configmaps/{program}",
        {"data": {f"{program}.yaml": TextReplaced(changes)}},
        rolls=f"{_APPS_API}/{{of metrics}}/deployments/{program}",
    )


def _add_relabel_rules(job: str, relabel_rules: str) -> Reconfigured:
    return _edit_config(
        "prometheus", (rf"^( *)- job_name: {job}$", rf"\g<0>\n\1  metric_relabel_configs: {relabel_rules}")
    )


def _prepend_route(route: str) -> tuple[str, str]:
    return r"^  routes:$", rf"\g<0>\n    - {route}"


def _make_empty_history() -> HistoryCache:
    return HistoryCache(lambda update: update({}))


def _find_unsent_alerts(target: Target) -> Iterator[Finding]:
    return dispatch.find_unsent_critical(
        monitoring.connect_prometheus(target), monitoring.connect_alertmanager(target), time.time()
    )


def _find_missing_node_series(target: Target) -> Iterator[Finding]:
    nodes = {node.name: str(node.address) for node in target.inventory.nodes}
    return series.check_node_series(monitoring.connect_prometheus(target), nodes, ["node-exporter"])


def _check_log_rates(target: Target) -> Iterator[Finding]:
    settings = Inventory.of(target.inventory).logs
    store = logs.make_log_store(
        settings.kind, Backend(target_access.connect_api(target), settings.service, settings.port)()
    )
    return flows.check_log_lines(store, settings.namespace_label, _make_empty_history(), (), time.time())


NODE_METRICS_DROPPED = Fault(
    slug="node_metrics_dropped",
    kind=_add_relabel_rules(
        "node-exporter",
        "[{ action: keep, source_labels: [__name__], regex: node_cpu.* },"
        " { action: keep, source_labels: [__name__], regex: node_memory.* }]",
    ),
    says="two relabelling rules keep disjoint sets of node metrics, so all node metrics are dropped",
    cause="SeriesDropped",
    object="ScrapeJob node-exporter",
    must_fail=("node-series-stored",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "series-steady"),
    shows=detect_finding("SeriesDropped", _find_missing_node_series),
    watched=False,
)
ALERT_METRIC_DROPPED = Fault(
    slug="alert_metric_dropped",
    kind=_add_relabel_rules(
        "alertmanager", "[{ action: drop, source_labels: [__name__], regex: .*_config_.* }]"
    ),
    says="a relabelling rule drops the metric that a critical alert reads",
    cause="SeriesDropped",
    object="ScrapeJob alertmanager",
    must_fail=("rules-have-series",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding(
        "SeriesDropped", lambda target: series.find_unreadable_series(monitoring.connect_prometheus(target))
    ),
    watched=False,
)
SCRAPE_JOB_REMOVED = Fault(
    slug="scrape_job_removed",
    kind=_edit_config("prometheus", (r"^ *- job_name: logs\n(?:    .*\n)+", ""), (r"\*few$", "[]")),
    says="the log store's scrape job is removed, so its metrics disappear without any target being reported as down",
    cause="FlowStopped",
    object="Pod {of logs}/*",
    must_fail=("series-steady",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=monitoring.detect_firing_alert("TargetsAbsent"),
    watched=False,
)
CRITICAL_ALERTS_MUTED = Fault(
    slug="critical_alerts_muted",
    kind=_edit_config(
        "alertmanager",
        _prepend_route("{ matchers: [severity=critical], mute_time_intervals: [night] }"),
        (
            r"^receivers:$",
            rf"time_intervals: [{{ name: night, time_intervals: [{_WHOLE_DAY}] }}]\n\g<0>",
        ),
    ),
    says="a mute interval for critical alerts covers the whole day",
    cause="Muted",
    object="Receiver owner",
    must_fail=("alerts-routed",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding("Muted", _find_unsent_alerts),
    watched=False,
)
CRITICAL_ALERTS_DROPPED = Fault(
    slug="critical_alerts_dropped",
    kind=_edit_config(
        "prometheus",
        (
            r"^alerting:$",
            r"\g<0>\n  alert_relabel_configs: [{ action: drop, source_labels: [namespace], regex: {of metrics} }]",
        ),
    ),
    says="Prometheus drops alerts from the namespace that all critical alerts refer to",
    cause="AlertDropped",
    object="Service {metrics.service}",
    must_fail=("alerts-routed",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding("AlertDropped", _find_unsent_alerts),
    watched=False,
)
WARNINGS_INHIBITED = Fault(
    slug="warnings_inhibited",
    kind=_edit_config(
        "alertmanager",
        (
            r"^receivers:$",
            r"inhibit_rules: [{ source_match: { severity: none }, target_match: { alertname: TargetDown } }]\n\g<0>",
        ),
    ),
    says="the always-firing Watchdog alert is the source of an inhibit rule",
    cause="Inhibited",
    object="Alert {alerts.watchdog}",
    must_fail=("warnings-sent",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding(
        "Inhibited",
        lambda target: dispatch.find_muted_warnings(
            monitoring.connect_prometheus(target), monitoring.connect_alertmanager(target), time.time()
        ),
    ),
    watched=False,
)
OWNER_RECEIVER_MOVED = Fault(
    slug="owner_receiver_moved",
    kind=_edit_config(
        "alertmanager",
        (r'(- name: owner\n.*url: "?https?://[^/]+)/', r"\1/moved/"),
        ("repeat_interval: 1m", "repeat_interval: 1s"),
    ),
    says="the owner's alert receiver has a wrong URL path, while the test receiver still works",
    cause="NotDelivered",
    object="Service {alerts.service}",
    must_fail=("notifications-delivered",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "notifications-steady"),
    shows=detect_finding(
        "NotDelivered",
        lambda target: notifications.find_failing_integrations(
            monitoring.connect_prometheus(target), _ALERTMANAGER, time.time()
        ),
    ),
    watched=False,
)
NOTIFICATIONS_REPEATED = Fault(
    slug="notifications_repeated",
    kind=_edit_config(
        "alertmanager",
        # Each route creates its own alert group. The notifications must outnumber the retries from any earlier
        # receiver outage.
        *(
            _prepend_route(
                f"{{ matchers: [alertname=Watchdog, copy!={number}], continue: true, {_EVERY_SECOND} }}"
            )
            for number in range(30)
        ),
    ),
    says="several routes repeat the same alert every second",
    cause="FlowRunsAway",
    object="Service {alerts.service}",
    must_fail=("notifications-steady",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=detect_finding(
        "FlowRunsAway",
        lambda target: flows.check_notifications(
            monitoring.connect_prometheus(target), _ALERTMANAGER, _make_empty_history(), time.time()
        ),
    ),
    watched=False,
)
_NOISY_CONTAINER = {
    "name": "floods",
    "command": ["/bin/sh", "-c", "trap exit TERM; while :; do seq 1 1000; sleep 1; done"],
}
LOG_FLOODED = Fault(
    slug="log_flooded",
    kind=Together(
        (
            add_to_cluster("v1", "Namespace", "talkative"),
            ObjectAdded(
                f"{_APPS_API}/talkative/deployments",
                kubernetes.build_deployment("floods", _NOISY_CONTAINER, replicas=1),
            ),
        )
    ),
    says="a pod logs 1000 lines per second",
    cause="FlowRunsAway",
    object="Namespace talkative",
    must_fail=("lines-steady",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "gitops/ownership", "logs-have-room"),
    shows=detect_finding("FlowRunsAway", _check_log_rates),
    watched=False,
)
