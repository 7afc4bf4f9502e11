"""Check that pod log lines reach the log store, and diagnose where missing lines were lost."""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import is_pod_ready
from clusterspec.core.redaction.names import is_secret
from clusterspec.core.text import decode_base64, take_start
from clusterspec.probes import sent
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.observability import retention
from clusterspec.probes.observability.logs import Line, Question, Store, VictoriaLogs
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, Failed, Server
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.recovery.templates import list_secret_names

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.probes.cluster.kubeapi import Api

WRONG_LABELS = Rule(
    "WrongLabels",
    summary="A stored log line lacks its pod or node label.",
    remediation="Configure the collector to add the labels, or correct the label names in [logs] of the inventory.",
    failing="The collector adds no label for the node.",
    harmless="The label has a custom name that is configured in the inventory.",
)
LINES_DOUBLED = Rule(
    "LinesDoubled",
    summary="The log store contains duplicate lines.",
    remediation="Check that each log file is read by only one collector and one scrape job.",
    failing="Two collectors read the same files.",
    harmless="Two pods print the same text.",
)
LINES_MIXED = Rule(
    "LinesMixed",
    summary="The lines of a stack trace are duplicated or out of order in the store.",
    remediation="Configure the log collector to preserve each line's original timestamp.",
    failing="The collector stamps lines with the time of their arrival.",
    harmless="The collector joins the trace into one entry.",
)
LINE_CUT = Rule(
    "LineCut",
    summary="A long log line is truncated in the store.",
    remediation="Configure the collector to join the runtime's partial lines, and raise its line size limit.",
    failing="A 100 KB log line is truncated to 16 KB.",
    harmless="The runtime splits the line, and the collector joins it.",
)
NOT_COLLECTED = Rule(
    "NotCollected",
    summary="The log store has no logs from the pods of a node or namespace.",
    remediation="Check the collector's filters.",
    failing="The collector's filter leaves out a namespace.",
    harmless="A pod has printed nothing for an hour.",
)
LINES_LOST = Rule(
    "LinesLost",
    summary="A pod's log lines do not reach the store, and the cause is unknown.",
    remediation="Read the collector's log on that node.",
    failing="300 of 1,000 lines are missing.",
    harmless="The lines arrive some seconds late.",
)
COLLECTOR_DOWN = Rule(
    "CollectorDown",
    summary="Logs are missing from a node where the log collector has no ready pod.",
    remediation="Check the collector's tolerations, its nodeSelector and its pod on that node.",
    failing="The collector does not tolerate the node's taint.",
    harmless="The collector pod was restarted, and has sent the lines since.",
)
RATE_LIMITED = Rule(
    "RateLimited",
    summary="Log lines are missing, and the log store or collector has reached a rate limit.",
    remediation="Raise the rate limit.",
    failing="Loki returns HTTP 429 to the collector.",
    harmless="The rate limit was reached, but the collector resent the lines.",
)
LINES_REFUSED = Rule(
    "LinesRefused",
    summary="Log lines are missing, and the log store's metrics show rejected lines.",
    remediation="Compare the log store's ingestion limits with the lines that the collector sends.",
    failing="Loki refuses lines as too long.",
    harmless="The store's count of rejected lines has not risen since the lines were printed.",
)


STACK_TRACE_LINES = (
    "Traceback (most recent call last):",
    "  File one, in outer",
    "    inner()",
    "KeyError: on purpose",
)
LONG_LINE = "".join(f"{number:05}" for number in range(1, 20_001))
"""100,000 characters; a container runtime writes them as seven partial lines."""
TRACE_AND_LONG_LINE_COMMAND = (
    f"printf '{''.join(f'{line}{chr(92)}n' for line in STACK_TRACE_LINES)}' >&2; seq -w 1 20000 | tr -d "
    "'\\n'; echo"
)
"""A shell command that prints `STACK_TRACE_LINES` to stderr, like a real stack trace, and `LONG_LINE` to stdout."""
_NUMBERED = re.compile(r"numbered line (\d+) ends")
_CLOCK_SKEW_SECONDS = 600.0
"""Seconds by which a window is widened, for a node whose clock is off."""
_TRANSIT_SECONDS = 10.0
_RATE_LIMIT_PATTERN = re.compile(r"rate.?limit|throttl|\b429\b|too many requests", re.IGNORECASE)
_NO_LOG_STATUSES = frozenset({HTTPStatus.BAD_REQUEST, HTTPStatus.NOT_FOUND, HTTPStatus.INTERNAL_SERVER_ERROR})
"""The API server's responses for a container that has not started, a pod that is gone, and a node that is down."""
_ERROR_PATTERN = re.compile(rf"{_RATE_LIMIT_PATTERN.pattern}|error|fail|drop|discard", re.IGNORECASE)


def numbered_lines_command(count: int) -> str:
    """Return a shell command that prints `count` numbered lines in a burst."""
    return f"seq 1 {count} | sed 's/.*/numbered line & ends/'"


@dataclass(frozen=True, slots=True)
class Labels:
    """The names of the labels that say where a line is from."""

    namespace: str
    pod: str
    node: str


@dataclass(frozen=True, slots=True)
class Printed:
    """The test pods that printed known log lines.

    `pods` maps node names to pod names. `since` is the Unix time of the test's start, and `dropped` has the store's
    counts of rejected lines at that time, by reason.
    """

    namespace: str
    pods: Mapping[str, str]
    since: float
    dropped: Mapping[str, float]


@dataclass(frozen=True, slots=True)
class Pipeline:
    """A log store and its collector. `collector` is the DaemonSet's "NAMESPACE/NAME", if known."""

    api: Api
    store: Store
    labels: Labels
    collector: str | None = None

    def lines(self, printed: Printed, now: float) -> list[Line]:
        """Return the lines of the pods' namespace."""
        labels = {self.labels.namespace: printed.namespace}
        return self.store.lines(
            Question(labels, printed.since - _CLOCK_SKEW_SECONDS, now + _CLOCK_SKEW_SECONDS)
        )

    def check_numbered_lines(self, printed: Printed, count: int, now: float) -> Iterator[Finding]:
        """Yield findings for numbered test lines that are mislabelled, lost or duplicated."""
        stored_lines = self.lines(printed, now)
        nodes = {pod: node for node, pod in printed.pods.items()}
        for line in stored_lines:
            if nodes.get(line.labels.get(self.labels.pod, ""), "?") != line.labels.get(self.labels.node):
                wanted = f"{self.labels.pod} and {self.labels.node}"
                message = (
                    f"a log line has missing or wrong values for the labels {wanted}; its labels are "
                    f"{', '.join(sorted(line.labels))}"
                )
                yield Finding.of(WRONG_LABELS, self._object, message)
                return
        for node, pod in printed.pods.items():
            texts = (line.text for line in stored_lines if line.labels[self.labels.pod] == pod)
            numbers = Counter(int(number) for text in texts for number in _NUMBERED.findall(text))
            if lost := sum(number not in numbers for number in range(1, count + 1)):
                yield self._report_lost(
                    printed, node, now, f"{lost} of {count} lines from {node} are missing"
                )
            if doubled := sum(times > 1 for times in numbers.values()):
                message = f"{doubled} of {count} lines from {node} are stored more than once"
                yield Finding.of(LINES_DOUBLED, self._object, message)

    def check_long_lines(self, printed: Printed, now: float) -> Iterator[Finding]:
        """Yield findings if `STACK_TRACE_LINES` or `LONG_LINE` was not stored intact.

        The trace may be one entry or several.
        """
        stored_lines, (node,) = self.lines(printed, now), printed.pods
        times = [[line.at for line in stored_lines if wanted in line.text] for wanted in STACK_TRACE_LINES]
        if not all(times):
            yield self._report_lost(printed, node, now, f"lines of a stack trace from {node} are missing")
        elif any(len(timestamps) > 1 for timestamps in times) or times != sorted(times):
            message = "the lines of a stack trace are duplicated or out of order"
            yield Finding.of(LINES_MIXED, self._object, message)
        elif not any(LONG_LINE in line.text for line in stored_lines):
            lengths = [len(line.text) for line in stored_lines if LONG_LINE[:50] in line.text]
            yield self._report_truncated(printed, node, now, lengths)

    def _report_truncated(self, printed: Printed, node: str, now: float, lengths: Sequence[int]) -> Finding:
        if not lengths:
            return self._report_lost(printed, node, now, f"a line of 100 KB from {node} is missing")
        message = f"a line of {len(LONG_LINE)} characters was truncated to {lengths[0]} characters"
        return Finding.of(LINE_CUT, self._object, message)

    def find_missing_namespaces(self, pods: Collection[JsonObject], now: float) -> Iterator[Finding]:
        """Yield each namespace that is not in the store, although one of these pods has printed in the last hour."""
        stored = self.store.values(
            self.labels.namespace, now - retention.HOUR - _CLOCK_SKEW_SECONDS, now + _CLOCK_SKEW_SECONDS
        )
        missing = dict[str, str]()
        for pod in pods:
            namespace = pod["metadata"]["namespace"]
            if namespace in stored or namespace in missing or TEST_NAMESPACE_PATTERN.fullmatch(namespace):
                continue
            if any(container_logs(self.api, pod, f"sinceSeconds={retention.HOUR:.0f}&tailLines=1")):
                missing[namespace] = pod["metadata"]["name"]
        for namespace, name in missing.items():
            message = (
                f"pod {name} wrote logs in the last hour, but {self.store.server.object} has none of them"
            )
            yield Finding.of(NOT_COLLECTED, Ref("Namespace", "", namespace), message)
        if not stored and not missing:
            reason = "no pod has written a log line in the last hour, so there is nothing to compare"
            raise CannotObserve("log collection", str(self.store.server.object), reason)

    @property
    def _object(self) -> Ref:
        namespace, _, name = (self.collector or "").partition("/")
        return Ref("DaemonSet", namespace, name) if self.collector else self.store.server.object

    def _report_lost(self, printed: Printed, node: str, now: float, message: str) -> Finding:
        """Return the finding for missing lines. Skip the diagnosis while they may still be in transit."""
        if now - printed.since > _TRANSIT_SECONDS:
            with contextlib.suppress(CannotObserve):
                return self._diagnose_loss(printed, node, message)
        return Finding.of(LINES_LOST, self._object, message)

    def _diagnose_loss(self, printed: Printed, node: str, message: str) -> Finding:
        """Determine whether the store rejected the lines or the collector did not send them."""
        server = self.store.server
        if isinstance(self.store, VictoriaLogs):
            usage = retention.measure_log_store(self.store, None, printed.since)
            if usage and usage.refusing:
                return next(retention.check_space(usage, 0.0))
        pod = self._find_collector_pod(node)
        if self.collector and (pod is None or not is_pod_ready(pod)):
            return Finding.of(
                COLLECTOR_DOWN, self._object, f"{message}, where the collector has no ready pod"
            )
        refused = sorted(
            reason for reason, count in self.store.dropped().items() if count > printed.dropped.get(reason, 0)
        )
        if refused:
            message = f"{message}; the store refuses lines: {', '.join(refused)}"
            if _RATE_LIMIT_PATTERN.search(" ".join(refused)):
                return Finding.of(RATE_LIMITED, server.object, message, remediation="Raise that limit.")
            return Finding.of(LINES_REFUSED, server.object, message)
        log = "\n".join(container_logs(self.api, pod, "sinceSeconds=180&tailLines=200")) if pod else ""
        error_lines = [take_start(line, 300) for line in log.splitlines() if _ERROR_PATTERN.search(line)]
        if pod and error_lines:
            _announce_secrets(self.api.unrecorded(), pod)
        rate_limit_lines = [line for line in error_lines if _RATE_LIMIT_PATTERN.search(line)]
        if evidence := rate_limit_lines or self._read_rate_limit_counters(pod):
            return Finding.of(RATE_LIMITED, self._object, message, evidence[-1])
        return Finding.of(LINES_LOST, self._object, message, *error_lines[-3:])

    def _read_rate_limit_counters(self, pod: JsonObject | None) -> list[str]:
        """Describe the collector's nonzero rate limit counters."""
        ports = [
            port
            for container in get_list(pod or {}, "spec", "containers")
            for port in get_list(container, "ports")
        ]
        if pod is None or not ports:
            return []
        port_forward = Forwarded(self.api, pod["metadata"]["namespace"], pod["metadata"]["name"])
        try:
            metrics = Server(
                self._object, port_forward, f"http://localhost:{ports[0]['containerPort']}"
            ).metrics()
        except Failed:
            return []
        return [
            f"{name} is {sample.value:g}"
            for name, samples in metrics.items()
            for sample in samples
            if name.endswith("_total")
            and sample.value
            and _RATE_LIMIT_PATTERN.search(f"{name} {sample.labels.get('reason')}")
        ]

    def _find_collector_pod(self, node: str) -> JsonObject | None:
        if self.collector is None:
            return None
        namespace, _, name = self.collector.partition("/")
        path = f"/api/v1/namespaces/{namespace}/pods"
        pods = self.api.list(f"the pods on {node}", path, fieldSelector=f"spec.nodeName={node}")
        collectors = [
            pod
            for pod in pods
            if any(owner["name"] == name for owner in get_list(pod, "metadata", "ownerReferences"))
        ]
        return max(collectors, key=is_pod_ready, default=None)


def _announce_secrets(api: Api, pod: JsonObject) -> None:
    """Have the run redact the secrets that a pod reads, as far as the user may read them."""
    namespace = get_mapping(pod, "metadata")["namespace"]
    for name in list_secret_names(get_mapping(pod, "spec"), optional=True):
        with contextlib.suppress(CannotObserve):
            secret = api.get(f"the Secret {name}", f"/api/v1/namespaces/{namespace}/secrets/{name}")
            for key, value in get_mapping(secret or {}, "data").items():
                if is_secret(key):
                    sent.announce_secret(f"{key} of Secret {namespace}/{name}", decode_base64(value))


def list_running_pods(api: Api) -> list[JsonObject]:
    """Return the running pods."""
    return api.list("the running pods", "/api/v1/pods", fieldSelector="status.phase=Running")


def container_logs(api: Api, pod: JsonObject, query: str) -> Iterator[str]:
    """Yield the log of each container; skip containers that have not started or whose node is down."""
    metadata = get_mapping(pod, "metadata")
    path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/log"
    what = f"the log of {metadata['namespace']}/{metadata['name']}"
    for container in get_list(pod, "spec", "containers"):
        reply = api.request("GET", f"{path}?container={container['name']}&{query}", what=what)
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(what, api.vantage.name, str(reply))
        if reply.status == HTTPStatus.OK:
            yield reply.data.decode(errors="replace").strip()
        elif reply.status not in _NO_LOG_STATUSES:
            raise CannotObserve(what, api.vantage.name, f"HTTP {reply.status}")
