"""Detect series, log lines and notifications whose volume has collapsed or surged.

`history` defines flows and readings. The temporary namespaces of scenarios are ignored.
"""

from collections.abc import Collection, Iterable, Iterator
from functools import partial

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.pods import is_pod_ready
from clusterspec.probes.observability import prometheus, series
from clusterspec.probes.observability.history import History, HistoryCache, VolumeReading
from clusterspec.probes.observability.logs import Store
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, Server
from clusterspec.probes.outcomes import CannotObserve

FLOW_STOPPED = Rule(
    "FlowStopped",
    summary=(
        "Metrics, logs or alert notifications have stopped arriving. "
        "This is reported when a series count falls to a tenth, or when logs or notifications stop for "
        "an hour after a week without gaps."
    ),
    remediation="Check that the source still sends data, and that Prometheus, the log store or Alertmanager "
    "receives it.",
    failing="A namespace logged continuously for a week and has no lines today.",
    harmless="A namespace whose pods were removed has no more lines.",
)
FLOW_RUNS_AWAY = Rule(
    "FlowRunsAway",
    summary=(
        "The volume of metric series, logs or alert notifications has risen sharply. "
        "This is reported when the volume is high and ten times the previous peak (five times for notifications)."
    ),
    remediation="Find the scrape target, pod or alert that causes the increase.",
    failing="A target grew from 2,000 to 90,000 series.",
    harmless="A target grew from 20 to 400 series.",
)


_CHANGE_FACTOR = 10
_MANY_SERIES, _FEW_SERIES = 5000, 10
"""Thresholds for the series count of one target."""
_LINES_SECONDS, _MANY_LINES_PER_SECOND = 300, 50
_NOTIFICATIONS_SECONDS, _MANY_NOTIFICATIONS_PER_SECOND, _NOTIFICATIONS_FACTOR = 600, 3 / 60, 5
_RECOVERY_SECONDS = 60
"""A surge is no longer reported once the rate has been normal for this long."""
_EVENT_METRIC_SUFFIXES = ("_total", "_count", "_sum", "_bucket")
"""Suffixes of counters and histograms, which a program may expose only after the first event since it started."""


def check_series(
    server: Server, past: HistoryCache, running: Iterable[JsonObject], now: float
) -> Iterator[Finding]:
    """Yield findings for jobs whose series count changed sharply, unscraped pods, and lost metrics that alerts use."""
    alerts_by_metric = dict[str, set[str]]()
    for selector, alerts in series.map_selectors_to_alerts(server).items():
        if not selector.metric.endswith(_EVENT_METRIC_SUFFIXES) and selector.metric not in {"up", "ALERTS"}:
            alerts_by_metric.setdefault(selector.metric, set()).update(alerts)
    history = past.history(partial(_read_series_at, server, alerts_by_metric), now)
    if not history.present:
        yield Finding.of(
            FLOW_STOPPED, server.object, "no target is up", remediation="Check its scrape configuration."
        )
        return
    monitors = {target.job: target.monitor for target in prometheus.list_targets(server)}
    ready_pods = {
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in running if is_pod_ready(pod)
    }
    for name in history.names:
        kind, _, subject = name.partition(" ")  # see `_read_series_at`
        if kind == "job":
            yield from _check_job(history, subject, monitors.get(subject, Ref("ScrapeJob", "", subject)))
        elif kind == "pod" and subject in ready_pods:
            yield from _check_pod(history, subject)
        elif kind == "metric":
            metric, _, job = subject.partition(" ")
            if metric in alerts_by_metric:
                monitor = monitors.get(job, Ref("ScrapeJob", "", job))
                yield from _check_metric(server, history, metric, job, monitor, alerts_by_metric[metric])


def _check_pod(history: History, pod: str) -> Iterator[Finding]:
    if change := history.count(f"pod {pod}").detect_collapse(1):
        namespace, _, name = pod.partition("/")
        message = f"the pod is ready and used to be scraped, but has no target {change.since}"
        advice = "Compare the pod's labels and ports with its ServiceMonitor or PodMonitor."
        yield Finding.of(FLOW_STOPPED, Ref("Pod", namespace, name), message, remediation=advice)


def _check_metric(
    server: Server, history: History, metric: str, job: str, monitor: Ref, alerts: set[str]
) -> Iterator[Finding]:
    """Report a metric that `alerts` read, if its job is still up but no job has the metric any more."""
    is_in_any_job = any(name.startswith(f"metric {metric} ") for name in history.present)
    if is_in_any_job or f"job {job}" not in history.present:
        return
    change = history.count(f"metric {metric} {job}").detect_collapse(1)
    # If a target still declares the metric, the metric is merely empty, not lost.
    if change and not series.list_exposing_targets(server, metric):
        names = ", ".join(sorted(alerts))
        message = f"the job is up but lacks {metric} {change.since}; the metric is read by {names}"
        advice = "Check whether an upgrade has renamed the metric, or a setting has switched it off."
        yield Finding.of(FLOW_STOPPED, monitor, message, remediation=advice)


def _read_series_at(server: Server, metrics: Collection[str], at: float) -> VolumeReading:
    """Return the flows "job JOB" (series of its largest target), "pod NAMESPACE/NAME" and "metric NAME JOB" (1)."""
    sizes = prometheus.query(server, "max by (job) (scrape_samples_post_metric_relabeling and up == 1)", at)
    if not sizes:
        return {}
    flows = {f"job {sample.labels.get('job', '')}": sample.value for sample in sizes}
    for labels in series.list_stored_series(server, ["up"], ("namespace", "pod"), at):
        is_pod = {"namespace", "pod"} <= labels.keys()
        if is_pod and not TEST_NAMESPACE_PATTERN.fullmatch(labels["namespace"]):
            flows[f"pod {labels['namespace']}/{labels['pod']}"] = 1.0
    for labels in series.list_stored_series(server, metrics, ("job",), at):
        flows[f"metric {labels['__name__']} {labels.get('job', '')}"] = 1.0
    return flows


def _check_job(history: History, job: str, monitor: Ref) -> Iterator[Finding]:
    flow = history.level(f"job {job}")
    if (change := flow.detect_collapse(_CHANGE_FACTOR)) and change.usual >= _FEW_SERIES:
        message = (
            f"a target used to have {change.usual:.0f} series, and has {change.present:.0f} {change.since}"
        )
        advice = "Check the scrape job's metric_relabel_configs and the metrics that its targets expose."
        yield Finding.of(FLOW_STOPPED, monitor, message, remediation=advice)
    if change := flow.detect_surge(_CHANGE_FACTOR, _MANY_SERIES):
        message = f"a target used to have up to {change.usual:.0f} series, and has {change.present:.0f} {change.since}"
        advice = "Find the high-cardinality label in the Prometheus UI, under Status > TSDB Status."
        yield Finding.of(FLOW_RUNS_AWAY, monitor, message, remediation=advice)


def check_log_lines(
    store: Store, label: str, past: HistoryCache, running: Iterable[JsonObject], now: float
) -> Iterator[Finding]:
    """Yield findings for namespaces whose logs stopped or surged. `label` is the log label with the namespace."""

    def rates(end: float, seconds: float = _LINES_SECONDS) -> VolumeReading:
        counts = store.counts((label,), end - seconds, end)
        return {
            name: count / seconds
            for (name,), count in counts.items()
            if name and not TEST_NAMESPACE_PATTERN.fullmatch(name)
        }

    history, active_namespaces = past.history(rates, now), {pod["metadata"]["namespace"] for pod in running}
    if not any((history.present, *history.earlier.values())):
        yield Finding.of(
            FLOW_STOPPED,
            store.server.object,
            f"the log store has no recent log lines with the label {label}",
            remediation="Start the collector.",
        )
    elif not history.present and not any(history.count(name).detect_stop() for name in active_namespaces):
        reason = f"the log store has no lines from the last {_LINES_SECONDS} s; the pods may be silent"
        raise CannotObserve("the current log rate", str(store.server.object), reason)
    for namespace in history.names:
        flow = history.count(namespace)
        if namespace in active_namespaces and (change := flow.detect_stop()):
            message = f"the namespace logged continuously for a week, but has had no log lines {change.since}"
            advice = (
                "Compare `kubectl logs` of its pods with the log store: either the pods hang, or their "
                "logs are dropped."
            )
            yield Finding.of(FLOW_STOPPED, Ref("Namespace", "", namespace), message, remediation=advice)
        change = flow.detect_surge(_CHANGE_FACTOR, _MANY_LINES_PER_SECOND)
        if change and rates(now, _RECOVERY_SECONDS).get(namespace, 0) >= _MANY_LINES_PER_SECOND:
            message = (
                f"the namespace logs {change.present:.0f} lines a second {change.since}; the previous peak was "
                f"{change.usual:.1f}"
            )
            yield Finding.of(
                FLOW_RUNS_AWAY,
                Ref("Namespace", "", namespace),
                message,
                remediation="Read the logs of the namespace's pods, and check their log level.",
            )


def check_notifications(metrics: Server, alerts: Ref, past: HistoryCache, now: float) -> Iterator[Finding]:
    """Yield findings about the Alertmanager `alerts` if its notifications have stopped or surged."""

    def rates(end: float, seconds: int = _NOTIFICATIONS_SECONDS) -> VolumeReading:
        sent = f"sum by (integration) (rate(alertmanager_notifications_total[{seconds}s]))"
        return {
            sample.labels.get("integration", ""): sample.value
            for sample in prometheus.query(metrics, sent, end)
        }

    history = past.history(rates, now)
    if not history.present:
        reason = "Prometheus has no recent samples of alertmanager_notifications_total"
        raise CannotObserve("the current notification rate", str(metrics.object), reason)
    for integration in history.present:
        flow = history.level(integration)
        if change := flow.detect_stop():
            message = (
                f"Alertmanager sent {integration} notifications continuously for a week, but has sent none "
                f"{change.since}"
            )
            yield Finding.of(
                FLOW_STOPPED,
                alerts,
                message,
                remediation="Check the route of the always-firing alert (usually Watchdog).",
            )
        change = flow.detect_surge(_NOTIFICATIONS_FACTOR, _MANY_NOTIFICATIONS_PER_SECOND)
        if change and rates(now, 2 * _RECOVERY_SECONDS).get(integration, 0) >= _MANY_NOTIFICATIONS_PER_SECOND:
            sends = (
                f"Alertmanager sends {change.present * 3600:.0f} notifications an hour by {integration} "
                f"{change.since}"
            )
            message = f"{sends}; the previous peak was {change.usual * 3600:.0f}"
            yield Finding.of(
                FLOW_RUNS_AWAY,
                alerts,
                message,
                remediation="Look for an alert that flaps, and check group_by and repeat_interval.",
            )
