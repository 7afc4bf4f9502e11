"""Metrics are collected and kept."""

from __future__ import annotations

import time
from collections.abc import Iterator

from pytest_bdd import scenarios, then

from clusterspec.inventory import Planned
from clusterspec.probes.findings import Finding
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import prometheus, retention, rules
from clusterspec.probes.observability.servers import span
from clusterspec.steps.vocabulary.monitoring import SETTING, Monitoring, Settles
from clusterspec.steps.vocabulary.record import Recorder

scenarios("observability/metrics.feature")


@then("every job for nodes has a target on every node of the inventory, which is up")
def nodes_are_exported(settles: Settles, monitoring: Monitoring, inventory: Planned) -> None:
    jobs, nodes = inventory.metrics.node_jobs, monitoring.nodes
    settles(
        lambda: prometheus.unexported(monitoring.metrics(), nodes, jobs),
        f"{', '.join(jobs)} are up on {', '.join(nodes)}",
    )


@then("every target of Prometheus is up")
def targets_are_up(settles: Settles, monitoring: Monitoring) -> None:
    settles(lambda: prometheus.down(monitoring.metrics()), "no target is down")


@then("every scrape job, ServiceMonitor and PodMonitor has a target")
def monitors_select(settles: Settles, monitoring: Monitoring, api: Api) -> None:
    settles(
        lambda: prometheus.idle(monitoring.metrics(), prometheus.monitors(api)), "no monitor lacks a target"
    )


@then("every job has a sample of its last three scrapes")
def samples_are_fresh(settles: Settles, monitoring: Monitoring) -> None:
    settles(lambda: prometheus.stale(monitoring.metrics()), "no job's newest sample is overdue")


@then("Prometheus has the promised retention, and a sample as old as that or as itself")
def samples_are_kept(settles: Settles, monitoring: Monitoring, inventory: Planned) -> None:
    promised = inventory.metrics.retention
    settles(
        lambda: retention.metrics_lost(monitoring.metrics(), promised, time.time()),
        f"no sample of {span(promised)} is lost",
        timeouts=SETTING,
    )


@then("the samples of its retention fit into Prometheus' size limit and its volume")
def samples_fit(settles: Settles, monitoring: Monitoring, record: Recorder) -> None:
    settles(lambda: _cramped(monitoring, record), "no limit is too small", timeouts=SETTING)


def _cramped(monitoring: Monitoring, record: Recorder) -> Iterator[Finding]:
    server = monitoring.metrics()
    usage = retention.on_volume(retention.of_metrics(server, time.time()), monitoring.api, server, server)
    return retention.cramped(record("its space", usage), monitoring.inventory.metrics.retention)


@then("every PrometheusRule is loaded, and every rule is evaluated in time and without error")
def rules_evaluate(settles: Settles, monitoring: Monitoring, api: Api) -> None:
    settles(lambda: rules.failing(monitoring.metrics(), rules.declared(api)), "no rule fails")


@then("the last reload of every Prometheus succeeded")
def prometheus_has_reloaded(settles: Settles, monitoring: Monitoring) -> None:
    settles(
        lambda: (found for one in monitoring.metrics.servers() for found in prometheus.not_reloaded(one)),
        "no reload has failed",
        timeouts=SETTING,
    )
