"""Compare the log store with the kubelets' logs to check that container output is collected.

The temporary namespaces of scenarios are ignored.
"""

import re
from collections.abc import Collection, Iterable, Iterator

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.observability.logs import Question
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, parse_unix_time
from clusterspec.probes.observability.shipping import NOT_COLLECTED, Pipeline, container_logs
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_RECENT_SECONDS, _HOUR_SECONDS = 60, 3600
_EARLIER_SECONDS, _LATER_SECONDS = 30, 600
"""Margins around a query's time window: a store may parse the time from a line's text, and node clocks may be ahead."""
_LAST_LINES = 5
"""How many of a container's last lines are considered. One stored line suffices, as collectors may filter lines."""
_EXCLUSION_MARKERS = {"fluentbit.io/exclude": "true", "vector.dev/exclude": "true"}
_LINE_TIMESTAMP = re.compile(r"^(\d{4}-\S+) +\S", re.MULTILINE)
_COLLECTOR_ADVICE = "Check the logs of the log collector on the affected node."
_MAX_LISTED, _CONCURRENCY = 5, 4


def has_pod_label(pipeline: Pipeline, now: float) -> bool:
    """Return whether any log line of the last hour has the pod label that the inventory configures."""
    return any(pipeline.store.values(pipeline.labels.pod, now - _HOUR_SECONDS, now + _LATER_SECONDS))


def find_uncollected(pipeline: Pipeline, running: Collection[JsonObject], now: float) -> Iterator[Finding]:
    """Yield findings for nodes and namespaces with pods whose latest lines are not in the store.

    Raises CannotObserve if all sampled pods are silent.
    """
    labels, pods = pipeline.labels, _sample_pods(pipeline, running)
    recent = pipeline.store.counts((labels.namespace, labels.pod), now - _RECENT_SECONDS, now)
    quiet_pods = (key for key in pods if key not in recent)
    is_stored = map_concurrently(
        lambda key: _is_stored(pipeline, pods[key], now), quiet_pods, most=_CONCURRENCY
    )
    nodes_with_logs = {
        pod["spec"]["nodeName"] for key, pod in pods.items() if key in recent or is_stored[key]
    }
    missing = dict[Ref, list[str]]()
    for (namespace, name), pod in pods.items():
        if is_stored.get((namespace, name)) is False:  # None for a pod that has recent lines or is silent
            node = pod["spec"]["nodeName"]
            where = Ref("Namespace", "", namespace) if node in nodes_with_logs else Ref("Node", "", node)
            missing.setdefault(where, []).append(f"{namespace}/{name}")
    store = pipeline.store.server.object
    for where, names in sorted(missing.items()):
        advice = _COLLECTOR_ADVICE if where.kind == "Node" else None
        message = f"{store} has none of the latest log lines of {', '.join(sorted(names)[:_MAX_LISTED])}"
        yield Finding.of(NOT_COLLECTED, where, message, remediation=advice)
    if not nodes_with_logs and not missing:
        reason = "no sampled pod has written a log line in the last hour, so there is nothing to compare"
        raise CannotObserve("log collection", str(store), reason)


def _sample_pods(pipeline: Pipeline, running: Iterable[JsonObject]) -> dict[tuple[str, str], JsonObject]:
    """Choose one pod per workload and node, keyed by (namespace, name).

    The collector's pods are skipped, because a collector may exclude its own logs.
    """
    chosen = dict[tuple[str, ...], JsonObject]()
    for pod in running:
        metadata = pod["metadata"]
        namespace = metadata["namespace"]
        # The owner of a static pod is its node.
        owners = (owner["name"] for owner in get_list(metadata, "ownerReferences") if owner["kind"] != "Node")
        owner = next(owners, metadata["name"])
        labels_and_annotations = (
            get_mapping(metadata, "labels") | get_mapping(metadata, "annotations")
        ).items()
        is_excluded = any(_EXCLUSION_MARKERS.get(key) == value for key, value in labels_and_annotations)
        is_collector = f"{namespace}/{owner}" == pipeline.collector
        if not (is_excluded or is_collector or TEST_NAMESPACE_PATTERN.fullmatch(namespace)):
            chosen.setdefault((namespace, owner, pod["spec"]["nodeName"]), pod)
    return {(pod["metadata"]["namespace"], pod["metadata"]["name"]): pod for pod in chosen.values()}


def _is_stored(pipeline: Pipeline, pod: JsonObject, now: float) -> bool | None:
    """Return whether the store has a line as new as the pod's last ones; None if it has printed nothing."""
    query = f"sinceSeconds={_HOUR_SECONDS}&tailLines={_LAST_LINES}&timestamps=true"
    tail_start_times = [
        min(times) for log in container_logs(pipeline.api, pod, query) if (times := _parse_timestamps(log))
    ]
    if not tail_start_times:
        return None
    metadata, labels = pod["metadata"], pipeline.labels
    selector = {labels.namespace: metadata["namespace"], labels.pod: metadata["name"]}
    question = Question(selector, max(tail_start_times) - _EARLIER_SECONDS, now + _LATER_SECONDS, most=1)
    return bool(pipeline.store.lines(question))


def _parse_timestamps(log: str) -> list[float]:
    """Return the timestamps of the nonempty log lines."""
    return [parse_unix_time(time) for time in _LINE_TIMESTAMP.findall(log)]
