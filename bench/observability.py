"""How long an alert and a log line take in a running lab, and how many lines of a burst are lost."""

import argparse
import secrets
import time
from collections.abc import Callable, Iterable, Iterator, Mapping

from clusterspec.core import paths
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.monitoring import Monitoring
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import deliveries, logs, servers, shipping
from clusterspec.probes.observability.shipping import Labels, Pipeline, Printed
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target.inventory import Inventory, load
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.resources.namespaces import Namespaces, Scratch
from clusterspec.target.resources.run import RunIdentity

BURST = 10_000
_TIMEOUTS = Timeouts(within=120.0, every=0.25)


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Time an alert for a failing pod, a log line from every node, and a burst of log lines."""
    if args.inventory is None:
        raise OSError("--inventory is missing")
    target = provider_for(load(args.inventory), ProviderOptions()).attach()
    inventory, api = Inventory.of(target.inventory), Api(target.kubeconfig, target.vantages["workstation"])
    monitoring = Monitoring(api, inventory, lambda name: paths.PACKAGE / name)
    image = image_of(api, inventory.probe.namespace, inventory.probe.daemonset)
    namespaces = Namespaces(api, RunIdentity(secrets.token_hex(3)), paths.STEPS / "manifests")
    for _ in range(args.runs):
        try:
            fired, resolved = _time_alert(monitoring, namespaces.make(), image)
            slowest, _ = _time_log_delivery(monitoring, namespaces.make(), image, list(monitoring.nodes), 1)
            last, lost = _time_log_delivery(
                monitoring, namespaces.make(), image, [inventory.workers[0].name], BURST
            )
        finally:
            namespaces.remove()
        yield {
            "from the start of a failing pod to its alert at the receiver, s": fired,
            "from its deletion to the resolution there, s": resolved,
            "from print to found, on the slowest node, s": slowest,
            f"from print to found, all of {BURST:,} lines, s": last,
            f"lines lost of {BURST:,}": lost,
        }


def _wait_until_clear(poll: Callable[[], Iterable[Finding]]) -> float:
    """Poll until there are no findings, and return the Unix time."""
    eventually(
        lambda: servers.collect_findings(poll),
        lambda findings: not findings,
        expected="no finding",
        timeouts=_TIMEOUTS,
    )
    return time.time()


def _time_alert(monitoring: Monitoring, scratch: Scratch, image: str) -> tuple[float, float]:
    table, api = monitoring.inventory.alerts, monitoring.api
    inbox = deliveries.inbox(api.vantage, str(table.inbox))
    labels, receiver = {"namespace": scratch.namespace}, str(table.test_receiver)
    alert = deliveries.Followed(
        monitoring.metrics, monitoring.alerts.servers, table.failing_pod, labels, receiver, inbox
    )
    _wait_until_clear(lambda: alert.misrouted({}))
    scratch.apply("failing.yaml", name="failing", image=image)
    eventually(
        lambda: kubernetes.pods(api, scratch.namespace),
        lambda pods: any(pod.phase == "Running" for pod in pods),
        expected="the pod has started",
        timeouts=_TIMEOUTS,
    )
    started, fired = time.time(), _wait_until_clear(lambda: alert.undelivered("firing"))
    scratch.delete("pod", "failing")
    return fired - started, _wait_until_clear(lambda: alert.undelivered("resolved")) - fired


def _time_log_delivery(
    monitoring: Monitoring, scratch: Scratch, image: str, nodes: list[str], count: int
) -> tuple[float, int]:
    """Return the longest ingestion delay in seconds, and the number of lost lines."""
    table, pods = monitoring.inventory.logs, {node: f"printer-{node}" for node in nodes}
    labels = Labels(table.namespace_label, table.pod_label, table.node_label)
    pipeline = Pipeline(monitoring.api, logs.make_log_store(table.kind, monitoring.logs()), labels)
    printed, delays = Printed(scratch.namespace, pods, time.time(), {}), dict[tuple[str, str], float]()
    scratch.apply("printers.yaml", pods=pods, image=image, command=shipping.numbered_lines_command(count))

    def missing() -> int:
        stored_lines, now = pipeline.lines(printed, time.time()), time.time()
        for line in stored_lines:
            delays.setdefault((line.labels[labels.pod], line.text), now - line.at / 1e9)
        return len(nodes) * count - len(delays)

    end = printed.since + _TIMEOUTS.within - 10
    lost = eventually(
        missing, lambda left: not left or time.time() > end, expected="all lines", timeouts=_TIMEOUTS
    )
    return max(delays.values(), default=_TIMEOUTS.within), lost
