"""Check that Prometheus stores the series that alerts and dashboards use.

A scrape target can be up while its series are dropped or missing. `nodes` arguments map node names to addresses.
"""

import json
import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.probes.observability import prometheus, promql, relabelling, rules
from clusterspec.probes.observability.prometheus import Target
from clusterspec.probes.observability.promql import Selector
from clusterspec.probes.observability.relabelling import Dropped
from clusterspec.probes.observability.servers import Server

SERIES_DROPPED = Rule(
    "SeriesDropped",
    summary="Relabelling drops series that alerts or dashboards read.",
    remediation="Correct the job's metric_relabel_configs (metricRelabelings of a monitor).",
    failing="A step drops `node_filesystem_avail_bytes`.",
    harmless="A relabelling step drops a metric that no rule reads.",
)
SERIES_MISSING = Rule(
    "SeriesMissing",
    summary="A node's exporter is up but does not expose host metrics.",
    remediation="Check the exporter's enabled collectors and its hostPath mounts.",
    failing="The exporter's filesystem collector is disabled.",
    harmless="The series have the node's name in the label `instance`.",
)
JOB_RENAMED = Rule(
    "JobRenamed",
    summary="Prometheus rules select a job that has no targets; the metrics are stored under another job name.",
    remediation="Rename the scrape job to match the `job` label that the rules select.",
    failing='The rules select `job="node-exporter"`, but the job is called `node`.',
    harmless="The rules are for a program that is not installed.",
)


HOST_METRICS = (
    "node_cpu_seconds_total",
    "node_filesystem_avail_bytes",
    "node_load1",
    "node_memory_MemAvailable_bytes",
    "node_network_receive_bytes_total",
)
"""The node-exporter metrics that every node dashboard reads."""
_CONTAINER_METRICS = ("container_cpu_usage_seconds_total", "container_memory_working_set_bytes")
_NODE_EXPORTER_METRIC = "node_scrape_collector_success"
_NODE_LABELS = ("instance", "node", "nodename", "kubernetes_node")
_GENERIC_METRIC = re.compile(r"up|ALERTS\w*|(scrape|process|go|rest_client|workqueue|grpc|http)_\w+")
_SUFFIX = re.compile(r"_(bucket|sum|count|total)$")
_MAX_LISTED = 5


def map_selectors_to_alerts(server: Server) -> dict[Selector, set[str]]:
    """Return the scraped metrics that alerts read, also through recording rules, with the names of these alerts."""
    all_rules = [rule for group in rules.list_rule_groups(server) for rule in get_list(group, "rules")]
    recorded_queries = dict[str, list[str]]()
    for rule in all_rules:
        if rule["type"] != "alerting":
            recorded_queries.setdefault(rule["name"], []).append(rule["query"])
    alerts_by_selector = dict[Selector, set[str]]()
    for rule in all_rules:
        if rule["type"] == "alerting":
            for selector in _list_scraped_selectors(rule["query"], recorded_queries):
                alerts_by_selector.setdefault(selector, set()).add(rule["name"])
    return alerts_by_selector


def _list_scraped_selectors(query: str, recorded_queries: Mapping[str, list[str]]) -> Iterator[Selector]:
    pending, followed = [query], set[str]()
    while pending:
        for selector in promql.extract_selectors(pending.pop()):
            if selector.metric not in recorded_queries:
                yield selector
            elif selector.metric not in followed:
                followed.add(selector.metric)
                pending += recorded_queries[selector.metric]


def list_exposing_targets(server: Server, metric: str) -> set[tuple[str, str]]:
    """Return the (job, instance) of each target that exposes a metric, even if relabelling then drops it."""
    targets = (
        item["target"]
        for family in {metric, _SUFFIX.sub("", metric)}
        for item in get_list(server.json("/api/v1/targets/metadata", metric=family), "data")
    )
    return {(target.get("job", ""), target.get("instance", "")) for target in targets}


def list_stored_series(
    server: Server, metrics: Collection[str], by: Iterable[str], at: float | None = None
) -> list[Mapping[str, str]]:
    """Return the values of these labels, and `__name__`, among the series of these metrics."""
    selector = f"{{__name__=~{json.dumps('|'.join(sorted(metrics)))}}}"
    expression = f"count by ({', '.join(('__name__', *by))}) ({selector})"
    return [sample.labels for sample in prometheus.query(server, expression, at)] if metrics else []


def jobs_for_nodes(server: Server, nodes: Mapping[str, str], usual: Collection[str]) -> tuple[str, ...]:
    """Return the `usual` jobs that exist, plus the job that scrapes node-exporter on most nodes."""
    targets, exporters = prometheus.list_targets(server), list_exposing_targets(server, _NODE_EXPORTER_METRIC)
    existing = [job for job in usual if any(target.job == job for target in targets)]
    exporting = Counter(
        target.job
        for target in targets
        if target.identity in exporters and any(target.is_on(*node) for node in nodes.items())
    )
    # A job that scrapes only a few nodes, such as a storage node, is not expected to cover the others.
    on_most_nodes = [job for job, count in exporting.most_common(1) if 2 * count > len(nodes)]
    return tuple(dict.fromkeys((*existing, *on_most_nodes)))


def check_node_series(server: Server, nodes: Mapping[str, str], jobs: Collection[str]) -> Iterator[Finding]:
    """Yield findings for per-node jobs that lack a working target, store no samples or lack host metrics."""
    yield from prometheus.check_node_targets(server, nodes, jobs)
    targets = [
        target for target in prometheus.list_targets(server) if target.job in jobs and target.health == "up"
    ]
    sample_counts = prometheus.query(
        server, "sum by (job) (scrape_samples_post_metric_relabeling and up == 1)"
    )
    empty_jobs = {sample.labels.get("job") for sample in sample_counts if not sample.value}
    empty_monitors = {target.job: target.monitor for target in targets if target.job in empty_jobs}
    for job, monitor in empty_monitors.items():
        message = f"the targets of the job {job} are up, but Prometheus stores no samples from them"
        yield Finding.of(SERIES_DROPPED, monitor, message)
    yield from _check_host_metrics(
        server, nodes, [target for target in targets if target.job not in empty_jobs]
    )


def _check_host_metrics(server: Server, nodes: Mapping[str, str], targets: list[Target]) -> Iterator[Finding]:
    exporters = list_exposing_targets(server, _NODE_EXPORTER_METRIC)
    stored = list_stored_series(server, HOST_METRICS, _NODE_LABELS)
    affected_nodes = defaultdict[tuple[Ref, tuple[str, ...]], list[str]](list)
    for target in targets:
        for node, address in nodes.items():
            if target.identity not in exporters or not target.is_on(node, address):
                continue
            aliases = {target.labels.get("instance"), node, address}
            node_metrics = {
                labels["__name__"] for labels in stored if not aliases.isdisjoint(labels.values())
            }
            if absent := tuple(metric for metric in HOST_METRICS if metric not in node_metrics):
                affected_nodes[target.monitor, absent].append(node)
    for (monitor, absent), names in affected_nodes.items():
        message = (
            f"the scrape targets are up, but Prometheus has no {', '.join(absent)} for {', '.join(names)}"
        )
        if any(list_exposing_targets(server, metric) >= exporters for metric in absent):
            yield Finding.of(SERIES_DROPPED, monitor, message)  # all exporters offer it, yet it is not stored
        else:
            yield Finding.of(SERIES_MISSING, monitor, message)


def find_unreadable_series(server: Server) -> Iterator[Finding]:
    """Yield findings for scraped metrics that alerts cannot read. Metrics that no target exposes are fine."""
    alerts_by_selector, targets = map_selectors_to_alerts(server), prometheus.list_targets(server)
    for metric in _CONTAINER_METRICS:
        alerts_by_selector.setdefault(Selector(metric), set())
    metrics = {selector.metric for selector in alerts_by_selector}
    stored_series = dict[str, set[tuple[str, str]]]()  # the (job, instance) pairs of each metric
    for labels in list_stored_series(server, metrics, ("job", "instance")):
        identity = labels.get("job", ""), labels.get("instance", "")
        stored_series.setdefault(labels["__name__"], set()).add(identity)
    for pool in get_list(prometheus.get_config(server), "scrape_configs"):
        if steps := _keep_predictable_steps(get_list(pool, "metric_relabel_configs")):
            pool_targets = [
                target for target in targets if target.pool == pool["job_name"] and target.health == "up"
            ]
            yield from _find_dropped(server, pool_targets, steps, alerts_by_selector, stored_series)
    yield from _find_renamed_jobs(alerts_by_selector, stored_series, targets)


def _keep_predictable_steps(steps: Iterable[JsonObject]) -> list[JsonObject]:
    """Replace each step that reads unknown sample labels with a no-op `keep`, which preserves the step numbers."""
    known, predictable = {"__name__", "job", "instance", "node"}, list[JsonObject]()
    for step in steps:
        if relabelling.list_source_labels([step]) <= known:
            known.add(step.get("target_label", ""))
            predictable.append(step)
        else:
            known.discard(step.get("target_label", ""))
            predictable.append({"action": "keep"})
    return predictable


def _find_dropped(
    server: Server,
    targets: Sequence[Target],
    steps: Sequence[JsonObject],
    alerts_by_selector: Mapping[Selector, set[str]],
    stored_series: Mapping[str, set[tuple[str, str]]],
) -> Iterator[Finding]:
    """Report each metric that a target exposes but Prometheus lacks, if replaying the relabelling steps drops it."""
    source_labels = sorted(relabelling.list_source_labels(steps))
    groups = defaultdict[tuple[str, ...], list[Target]](list)  # the steps treat all targets of a group alike
    for target in targets:
        groups[tuple(target.labels.get(label, "") for label in source_labels)].append(target)
    for selector, alerts in alerts_by_selector.items():
        metric, stored = selector.metric, stored_series.get(selector.metric, set())
        # Where two jobs scrape one program, as on k3s, one of them is meant to drop the duplicates.
        jobs = {selector.job} if selector.job else {job for job, _ in stored}
        for group in groups.values():
            expected = [target for target in group if not jobs or target.job in jobs]
            lacking = [target for target in expected if target.identity not in stored]
            if not lacking:
                continue
            result = relabelling.relabel({**lacking[0].labels, "__name__": metric}, steps)
            if not isinstance(result, Dropped):
                continue
            offered = list_exposing_targets(server, metric)
            hosts = {target.node or target.identity[1] for target in lacking if target.identity in offered}
            if hosts:
                yield _report_dropped(group[0].monitor, result, metric, hosts, alerts)


def _report_dropped(monitor: Ref, step: Dropped, metric: str, hosts: set[str], alerts: set[str]) -> Finding:
    readers = ", ".join(sorted(alerts)[:_MAX_LISTED]) or "dashboards"
    message = f"{step} drops {metric} of {', '.join(sorted(hosts)[:_MAX_LISTED])}; it is read by {readers}"
    advice = "Change metric_relabel_configs to keep the metric, or remove the rule that uses the metric."
    # Histograms are often dropped on purpose, for their size.
    level = "warning" if metric.endswith("_bucket") else "problem"
    return Finding.of(SERIES_DROPPED, monitor, message, remediation=advice, level=level)


def _find_renamed_jobs(
    alerts_by_selector: Mapping[Selector, set[str]],
    stored_series: Mapping[str, set[tuple[str, str]]],
    targets: Sequence[Target],
) -> Iterator[Finding]:
    """Yield findings for jobs that seem renamed: they have most metrics that rules read from an empty job."""
    selected_jobs = {selector.job for selector in alerts_by_selector if selector.job}
    existing = {target.job for target in targets}
    existing |= {job for series in stored_series.values() for job, _ in series}
    for job in sorted(selected_jobs - existing):
        job_selectors = [
            selector
            for selector in alerts_by_selector
            if selector.job == job and not _GENERIC_METRIC.fullmatch(selector.metric)
        ]
        unselected = {target.job: target.monitor for target in targets if target.job not in selected_jobs}
        for other, monitor in unselected.items():
            matching = [
                selector
                for selector in job_selectors
                if any(series_job == other for series_job, _ in stored_series.get(selector.metric, ()))
            ]
            if 2 * len(matching) > len(job_selectors):
                alerts = sorted({name for selector in matching for name in alerts_by_selector[selector]})
                readers = ", ".join(alerts[:_MAX_LISTED])
                message = f'its series have job="{other}", but these rules select job="{job}": {readers}'
                yield Finding.of(JOB_RENAMED, monitor, message)
