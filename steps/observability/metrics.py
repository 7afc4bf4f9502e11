"""Steps that check that Prometheus collects and retains metrics."""

import contextlib
import time
from collections.abc import Iterator

import pytest
from pytest_bdd import scenarios, then

from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.monitoring import (
    CONFIG_CHECK_TIMEOUTS,
    AwaitNoFindings,
    Monitoring,
    RequirePrerequisite,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import flows, prometheus, retention, rules, series, shipping
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.servers import Failed, format_duration
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.observability import NODE_JOBS

scenarios("observability/metrics.feature")


@pytest.fixture
def node_jobs(monitoring: Monitoring, inventory: Inventory, requires: RequirePrerequisite) -> tuple[str, ...]:
    """The scrape jobs that must cover every node, taken from the inventory or detected in Prometheus."""
    jobs = inventory.metrics.node_jobs
    if jobs == NODE_JOBS and not inventory.conventions:
        with contextlib.suppress(Failed):
            jobs = series.jobs_for_nodes(monitoring.metrics(), monitoring.nodes, NODE_JOBS)
    requires(
        lambda: jobs,
        f"Prometheus has none of the jobs {', '.join(NODE_JOBS)}; list your node scrape jobs in metrics.node_jobs",
    )
    return jobs


@then("every node-level scrape job has a target that is up on every node of the inventory")
def nodes_are_exported(settles: AwaitNoFindings, monitoring: Monitoring, node_jobs: tuple[str, ...]) -> None:
    jobs, nodes = node_jobs, monitoring.nodes
    settles(
        lambda: prometheus.check_node_targets(monitoring.metrics(), nodes, jobs),
        f"the scrape jobs {', '.join(jobs)} are up on {', '.join(nodes)}",
    )


@then("every node-level scrape job stores samples, and every node has CPU, memory, disk and network metrics")
def node_series_are_stored(
    settles: AwaitNoFindings, monitoring: Monitoring, node_jobs: tuple[str, ...]
) -> None:
    settles(
        lambda: series.check_node_series(monitoring.metrics(), monitoring.nodes, node_jobs),
        f"Prometheus has metrics for nodes {', '.join(monitoring.nodes)}",
    )


@then("no metric that an alert reads is dropped after its scrape, or stored under another job")
def rules_have_series(
    settles: AwaitNoFindings, monitoring: Monitoring, requires: RequirePrerequisite
) -> None:
    requires(lambda: series.map_selectors_to_alerts(monitoring.metrics()), "no alerting rule reads a metric")
    settles(
        lambda: series.find_unreadable_series(monitoring.metrics()),
        "the metrics that each alerting rule queries exist",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then(
    "no pod, scrape job or metric used by an alert has lost its series, and no job's series have grown tenfold"
)
def series_are_steady(
    settles: AwaitNoFindings,
    monitoring: Monitoring,
    past: HistoryCache,
    api: Api,
    requires: RequirePrerequisite,
) -> None:
    settles(
        lambda: flows.check_series(monitoring.metrics(), past, shipping.list_running_pods(api), time.time()),
        "the number of series is within its usual range",
    )
    requires(past.has_baseline, "there are too few earlier readings to determine the usual number of series")


@then("every target of Prometheus is up")
def targets_are_up(settles: AwaitNoFindings, monitoring: Monitoring) -> None:
    settles(lambda: prometheus.find_down_targets(monitoring.metrics()), "no target is down")


@then("every scrape job, ServiceMonitor and PodMonitor has a target")
def monitors_select(settles: AwaitNoFindings, monitoring: Monitoring, api: Api) -> None:
    settles(
        lambda: prometheus.find_idle_monitors(monitoring.metrics(), prometheus.list_monitors(api)),
        "every Prometheus monitor has a scrape target",
    )


@then("every scrape job has a sample from its last three scrape intervals")
def samples_are_fresh(settles: AwaitNoFindings, monitoring: Monitoring) -> None:
    settles(lambda: prometheus.find_stale_jobs(monitoring.metrics()), "every scrape job has a recent sample")


@then(
    "Prometheus has the required retention setting, and samples as far back as its age and that retention allow"
)
def samples_are_kept(settles: AwaitNoFindings, monitoring: Monitoring, inventory: Inventory) -> None:
    required_retention = inventory.metrics.retention
    settles(
        lambda: retention.check_metrics_retention(monitoring.metrics(), required_retention, time.time()),
        f"the samples of the last {format_duration(required_retention)} are retained",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then("the projected samples for the retention period fit Prometheus' size limit and its volume")
def samples_fit(settles: AwaitNoFindings, monitoring: Monitoring, record: Recorder) -> None:
    settles(
        lambda: _check_capacity(monitoring, record),
        "Prometheus has enough space for its retention period",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


def _check_capacity(monitoring: Monitoring, record: Recorder) -> Iterator[Finding]:
    server = monitoring.metrics()
    usage = retention.add_volume_size(
        retention.measure_metrics_store(server, time.time()), monitoring.api, server, server
    )
    return retention.check_space(
        record("the disk usage of Prometheus", usage), monitoring.inventory.metrics.retention
    )


@then("every PrometheusRule is loaded, and every rule is evaluated in time and without error")
def rules_evaluate(
    settles: AwaitNoFindings, monitoring: Monitoring, api: Api, requires: RequirePrerequisite
) -> None:
    requires(
        lambda: rules.list_rule_groups(monitoring.metrics()) or rules.list_prometheus_rules(api),
        "Prometheus has no rule",
    )
    settles(
        lambda: rules.find_failing_rules(monitoring.metrics(), rules.list_prometheus_rules(api)),
        "no rule fails",
    )


@then("the last reload of every Prometheus succeeded")
def prometheus_has_reloaded(settles: AwaitNoFindings, monitoring: Monitoring) -> None:
    settles(
        lambda: (
            finding for server in monitoring.metrics.servers() for finding in prometheus.check_reload(server)
        ),
        "no reload has failed",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
