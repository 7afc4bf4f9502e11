"""Detect namespaces whose logs no longer reach Loki or VictoriaLogs.

A log store is recognized by its image and port, and a collector by its image or its /var/log mount.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress

from clusterspec.check.health.fields import (
    SCRATCH_NAME_PATTERN,
    PodIndex,
    get_containers,
    get_pod_template,
    is_ready,
)
from clusterspec.check.health.logs import lines, selection
from clusterspec.check.health.logs.sources import NotRead, Run
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.probes.observability import logs
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.together import map_concurrently
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.rules import SIGNAL_LOST
from clusterspec.verify.regressions.signals import Signal, Signals, poll_until

_STORES = {("loki", 3100): "loki", ("victoria-logs", 9428): "victorialogs"}
_NAMESPACE_LABELS = {
    "loki": ("namespace", "k8s_namespace_name", "namespace_name"),
    "victorialogs": (
        "kubernetes.pod_namespace",
        "namespace",
        "kubernetes.namespace_name",
        "k8s.namespace.name",
    ),
}
_COLLECTOR_IMAGES = frozenset({"alloy", "promtail", "vector", "fluent-bit", "fluentd", "vlagent"})
_WINDOW_SECONDS = 600
_DELIVERY_WAIT_SECONDS = 45
_TIMESTAMP_TOLERANCE_SECONDS = 2


def observe_log_streams(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Query each log store. After a change to log collection, require lines that were written after the rollout."""
    pods, in_pod = context.snapshot.derived(PodIndex), context.survey.visitor.in_pod
    if context.snapshot.namespace or in_pod is None:
        return
    collectors = [ref for ref in pods.of if _is_collector(context, ref)]
    if not collectors:
        return
    for workload in pods.of:
        ready_pods = [(pod, item) for pod, item in pods.alive(workload) if is_ready(item)]
        if not ready_pods:
            continue
        pod, item = ready_pods[0]
        ports = [port for spec in get_containers(item) for port in filter_mappings(spec.get("ports"))]
        port_numbers = {port.get("containerPort") for port in ports}
        for (image, port), kind in _STORES.items():
            if port in port_numbers and image in context.list_images(pod):
                store = logs.make_log_store(kind, Server(workload, in_pod(pod), f"http://localhost:{port}"))
                yield from _observe_store(context, store, kind, (*collectors, workload), before)


def _is_collector(context: SignalContext, workload: Ref) -> bool:
    volumes = filter_mappings(
        mapping_or_empty(get_pod_template(context.snapshot.get(workload)), "spec").get("volumes")
    )
    paths = {str(mapping_or_empty(volume, "hostPath").get("path")).rstrip("/") for volume in volumes}
    return bool(
        paths & {"/var/log", "/var/log/pods", "/var/log/containers"}
        or context.list_images(workload) & _COLLECTOR_IMAGES
    )


def _observe_store(
    context: SignalContext, store: logs.Store, kind: str, pipeline: tuple[Ref, ...], before: Signals
) -> Iterator[Signal]:
    """Yield a signal for each namespace whose logs are in the store (`stored`), or were in the earlier run."""
    snapshot_time, suffix = context.snapshot.taken.timestamp(), f" in {store.server.object}"

    def list_namespaces(seconds_before: int) -> set[str]:
        for label in _NAMESPACE_LABELS[kind]:
            counts = store.counts((label,), snapshot_time - seconds_before, snapshot_time + _WINDOW_SECONDS)
            if namespaces := {name for (name,), count in counts.items() if name and count}:
                return {name for name in namespaces if not SCRATCH_NAME_PATTERN.search(name)}
        return set()

    previous = {
        signal.memory.get("namespace", ""): signal for name, signal in before.items() if name.endswith(suffix)
    }
    has_lost_logs = any(signal.lost for signal in previous.values())
    # After a change or a loss, wait for new lines from the namespaces that are writing. Otherwise only record.
    if previous and (context.scope.find_changes(*pipeline) or has_lost_logs):
        expected = _find_writing_namespaces(context, previous, pipeline)
        stored = poll_until(
            lambda: list_namespaces(_TIMESTAMP_TOLERANCE_SECONDS), expected.issubset, _DELIVERY_WAIT_SECONDS
        )
    else:
        expected, stored = set[str](), list_namespaces(_WINDOW_SECONDS)
    for namespace in sorted({*stored, *previous}):
        name = f"the logs of the namespace {namespace}{suffix}"
        if namespace in stored:
            yield Signal(name, pipeline, "works", "lines arrive", {"namespace": namespace})
        elif namespace in expected:
            # Filtering out a noisy namespace is a common deliberate change.
            state = "suspect" if stored or len(expected) == 1 else "broken"
            detail = "the pods write logs, but none arrive in the log store"
            advice = "Check the log collector's filters, destination and own logs."
            yield Signal(name, pipeline, state, detail, rule=SIGNAL_LOST, advice=advice)
        elif context.snapshot.of("Pod", namespace):
            yield Signal(name, pipeline, "unknown", "the pods have written no recent log lines")


def _find_writing_namespaces(
    context: SignalContext, namespaces: Collection[str], pipeline: Collection[Ref]
) -> set[str]:
    """Return the namespaces in which a kubelet has a line from after the rollout."""
    snapshot = context.snapshot

    def has_written(run: Run) -> bool:
        with suppress(NotRead):
            since = text.format_timestamp(snapshot.taken)
            log = context.logs.read(run, sinceTime=since, tailLines=1, limitBytes=2000, timestamps="true")
            return any(line.at >= snapshot.taken for line in lines.parse_timestamped(log))
        return False

    runs = [
        run
        for run in selection.select_healthy(snapshot)[: selection.MAX_HEALTHY_CONTAINERS]
        if run.pod.namespace in namespaces and snapshot.derived(PodIndex).top(run.pod) not in pipeline
    ]
    return {
        run.pod.namespace for run, result in map_concurrently(has_written, runs, most=8).items() if result
    }
