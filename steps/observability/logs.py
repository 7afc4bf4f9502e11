"""Steps that check that pod logs are collected and retained.

A "printer" is a test pod that writes known lines, which the steps then look up in the log store, such as Loki.
"""

import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

import pytest
from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.monitoring import (
    CONFIG_CHECK_TIMEOUTS,
    AwaitNoFindings,
    Monitoring,
    RequirePrerequisite,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import Scratch, StopAsUnsupported
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import collection, flows, logs, retention, shipping
from clusterspec.probes.observability.history import HistoryCache
from clusterspec.probes.observability.servers import format_duration
from clusterspec.probes.observability.shipping import Labels, Pipeline, Printed
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.needs import explain_first_unmet

scenarios("observability/logs.feature")


@pytest.fixture
def pipeline(monitoring: Monitoring, inventory: Inventory, api: Api) -> Callable[[], Pipeline]:
    """Return a function that locates the running log store and its collector."""
    settings = inventory.logs
    labels = Labels(settings.namespace_label, settings.pod_label, settings.node_label)
    return lambda: Pipeline(
        api, logs.make_log_store(settings.kind, monitoring.logs()), labels, settings.collector
    )


@dataclass(frozen=True, slots=True)
class LoggingPods:
    """Starts test pods that write log lines."""

    api: Api
    scratch: Scratch
    image: str
    settles: AwaitNoFindings
    pipeline: Callable[[], Pipeline]

    def __call__(self, nodes: Iterable[str], command: str) -> Printed:
        """Run a shell command in a pod on each of these nodes."""
        pods, dropped = {node: f"printer-{number}" for number, node in enumerate(nodes)}, dict[str, float]()
        # Save the store's counters of dropped lines as a baseline. The lambda returns no findings, so `settles`
        # repeats it only while the store does not respond.
        self.settles(lambda: dropped.update(self.pipeline().store.dropped()) or (), "the log store answers")
        printed = Printed(self.scratch.namespace, pods, time.time(), dropped)
        self.scratch.apply("printers.yaml", pods=pods, image=self.image, command=command)
        with blaming(TEST_POD_NOT_READY, Ref("Namespace", "", printed.namespace)):
            self.settles.eventually(
                lambda: kubernetes.pods(self.api, printed.namespace),
                lambda current_pods: {pod.node for pod in current_pods if pod.ready} == set(pods),
                expected=f"a pod has started on {', '.join(pods)}",
                timeouts="pod_ready",
            )
        return printed


@pytest.fixture
def printers(
    api: Api, scratch: Scratch, pod_image: str, settles: AwaitNoFindings, pipeline: Callable[[], Pipeline]
) -> LoggingPods:
    """Return a function that starts log-writing pods in the scenario's namespace."""
    return LoggingPods(api, scratch, pod_image, settles, pipeline)


def _pick_one_node(inventory: Inventory) -> list[str]:
    return [node.name for node in inventory.workers or inventory.nodes][:1]


@when(parsers.parse("a pod on every node prints {count:d} numbered lines"), target_fixture="printed")
def every_node_prints(printers: LoggingPods, inventory: Inventory, count: int) -> Printed:
    return printers((node.name for node in inventory.nodes), shipping.numbered_lines_command(count))


@when(parsers.parse("one pod prints {count:d} numbered lines at once"), target_fixture="printed")
def one_pod_bursts(printers: LoggingPods, inventory: Inventory, count: int) -> Printed:
    return printers(_pick_one_node(inventory), shipping.numbered_lines_command(count))


@when("a pod prints a stack trace and a line of 100 KB", target_fixture="printed")
def one_pod_prints_long_lines(printers: LoggingPods, inventory: Inventory) -> Printed:
    return printers(_pick_one_node(inventory), shipping.TRACE_AND_LONG_LINE_COMMAND)


@then(
    parsers.parse(
        "each of the {count:d} lines reaches Loki in time and exactly once, with its namespace, pod and node"
    )
)
def lines_are_found(
    settles: AwaitNoFindings, pipeline: Callable[[], Pipeline], printed: Printed, count: int
) -> None:
    settles(
        lambda: pipeline().check_numbered_lines(printed, count, time.time()),
        f"all {count} test log lines are stored exactly once",
        timeouts="line_found",
    )


@then("both reach Loki in time and are not truncated")
def long_lines_are_found(
    settles: AwaitNoFindings, pipeline: Callable[[], Pipeline], printed: Printed
) -> None:
    settles(
        lambda: pipeline().check_long_lines(printed, time.time()),
        "no line is truncated",
        timeouts="line_found",
    )


@then("Loki has lines from every namespace in which a pod has logged in the last hour")
def namespaces_are_logged(settles: AwaitNoFindings, pipeline: Callable[[], Pipeline], api: Api) -> None:
    settles(
        lambda: pipeline().find_missing_namespaces(shipping.list_running_pods(api), time.time()),
        "no namespace is missing",
    )


@then("Loki has the latest lines that the kubelets return for the running pods")
def pods_are_logged(
    settles: AwaitNoFindings, pipeline: Callable[[], Pipeline], api: Api, requires: RequirePrerequisite
) -> None:
    requires(
        lambda: collection.has_pod_label(pipeline(), time.time()),
        "no log line has the label configured in logs.pod_label",
    )
    settles(
        lambda: collection.find_uncollected(pipeline(), shipping.list_running_pods(api), time.time()),
        "no pod is missing",
    )


@then("no namespace that logged all week has stopped, and none logs at ten times its earlier peak rate")
def lines_are_steady(
    settles: AwaitNoFindings,
    pipeline: Callable[[], Pipeline],
    past: HistoryCache,
    api: Api,
    inventory: Inventory,
    requires: RequirePrerequisite,
) -> None:
    label = inventory.logs.namespace_label
    settles(
        lambda: flows.check_log_lines(
            pipeline().store, label, past, shipping.list_running_pods(api), time.time()
        ),
        "log lines arrive at their usual rate",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
    requires(past.has_baseline, "there are too few earlier readings to determine the usual log rate")


@then("Loki has the required retention setting, and lines as far back as its age and that retention allow")
def lines_are_kept(settles: AwaitNoFindings, pipeline: Callable[[], Pipeline], inventory: Inventory) -> None:
    settings = inventory.logs
    settles(
        lambda: retention.check_log_retention(
            pipeline().store, settings.namespace_label, settings.retention, time.time()
        ),
        f"the logs of the last {format_duration(settings.retention)} are retained",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


@then("the projected logs for the retention period fit Loki's size limit and its volume")
def lines_fit(
    settles: AwaitNoFindings, monitoring: Monitoring, record: Recorder, unsupported: StopAsUnsupported
) -> None:
    settles(
        lambda: _check_capacity(monitoring, record, unsupported),
        "the log store has enough space for its retention period",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )


def _check_capacity(
    monitoring: Monitoring, record: Recorder, unsupported: StopAsUnsupported
) -> Iterator[Finding]:
    settings = monitoring.inventory.logs
    store = logs.make_log_store(settings.kind, monitoring.logs())
    # Loki does not report its disk usage, so read the kubelet's volume metrics from Prometheus if available.
    metrics = (
        None
        if settings.kind != "loki" or explain_first_unmet(monitoring.inventory, ["metrics"])
        else monitoring.metrics()
    )
    usage = retention.measure_log_store(store, metrics, time.time())
    if usage is None:
        unsupported("Prometheus has no kubelet volume metrics for the log store")
    usage = retention.add_volume_size(usage, monitoring.api, store.server, metrics)
    return retention.check_space(record("the log store's disk usage", usage), settings.retention)
