"""Whether the lines that pods print reach the log store, and if not, where they were lost."""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.probes.observability import retention
from clusterspec.probes.observability.logs import Line, Question, Store, VictoriaLogs
from clusterspec.probes.observability.servers import SCENARIOS, Failed, Server, is_ready
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

TRACE = ("Traceback (most recent call last):", "  File one, in outer", "    inner()", "KeyError: on purpose")
LONG = "".join(f"{number:05}" for number in range(1, 20_001))
"""100,000 characters; a container runtime writes them as seven partial lines."""
PRINTS_LONG = (
    f"printf '{''.join(f'{line}{chr(92)}n' for line in TRACE)}' >&2; seq -w 1 20000 | tr -d '\\n'; echo"
)
"""The trace goes to standard error, as a real one does."""
_NUMBERED = re.compile(r"numbered line (\d+) ends")
_SKEW = 600.0
"""Seconds by which a window is widened, for a node whose clock is off."""
_ON_THEIR_WAY = 10.0
_READ_ITS_LOG = "Read the collector's log on that node."
_WHAT_IT_ACCEPTS = "Compare what the collector sends with the limits of the store."
_LIMITED = re.compile(r"rate.?limit|throttl|\b429\b|too many requests", re.IGNORECASE)
_WITHOUT_LOG = frozenset({HTTPStatus.BAD_REQUEST, HTTPStatus.NOT_FOUND, HTTPStatus.INTERNAL_SERVER_ERROR})
"""The API server's answers for a container that has not started, a pod that is gone, and a node that is down."""
_TROUBLE = re.compile(rf"{_LIMITED.pattern}|error|fail|drop|discard", re.IGNORECASE)


def prints_numbered(count: int) -> str:
    """Return the shell command that prints so many numbered lines at once."""
    return f"seq 1 {count} | sed 's/.*/numbered line & ends/'"


@dataclass(frozen=True, slots=True)
class Labels:
    """The names of the labels that say where a line is from."""

    namespace: str
    pod: str
    node: str


@dataclass(frozen=True, slots=True)
class Printed:
    """Pods that have printed. pods: the name of each, by node. since: Unix time. dropped: `Store.dropped` before."""

    namespace: str
    pods: Mapping[str, str]
    since: float
    dropped: Mapping[str, float]


@dataclass(frozen=True, slots=True)
class Pipeline:
    """A store and the way into it. collector: its DaemonSet as "NAMESPACE/NAME", if known."""

    api: Api
    store: Store
    labels: Labels
    collector: str | None = None

    def lines(self, printed: Printed, now: float) -> list[Line]:
        """Return the lines of the pods' namespace."""
        labels = {self.labels.namespace: printed.namespace}
        return self.store.lines(Question(labels, printed.since - _SKEW, now + _SKEW))

    def numbered(self, printed: Printed, count: int, now: float) -> Iterator[Finding]:
        """Yield what is wrong with the numbered lines of each pod: their labels, or that some are lost or doubled."""
        found = self.lines(printed, now)
        nodes = {pod: node for node, pod in printed.pods.items()}
        for line in found:
            if nodes.get(line.labels.get(self.labels.pod, ""), "?") != line.labels.get(self.labels.node):
                wanted = f"{self.labels.pod} and {self.labels.node}"
                said = f"a line lacks its pod and node in {wanted}; it has {', '.join(sorted(line.labels))}"
                advice = "Let the collector add them, or correct their names in [logs] of the inventory."
                yield Finding(self._object, "WrongLabels", said, advice)
                return
        for node, pod in printed.pods.items():
            own = (line.text for line in found if line.labels[self.labels.pod] == pod)
            numbers = Counter(int(number) for text in own for number in _NUMBERED.findall(text))
            if lost := sum(number not in numbers for number in range(1, count + 1)):
                yield self._lost(printed, node, now, f"{lost} of {count} lines from {node} are missing")
            if doubled := sum(times > 1 for times in numbers.values()):
                said = f"{doubled} of {count} lines from {node} are there more than once"
                advice = "Check that one collector, with one scrape job, reads each file."
                yield Finding(self._object, "LinesDoubled", said, advice)

    def long(self, printed: Printed, now: float) -> Iterator[Finding]:
        """Yield what is wrong with `TRACE` and `LONG` from the one pod. The trace may be one entry or several."""
        found, (node,) = self.lines(printed, now), printed.pods
        times = [[one.at for one in found if wanted in one.text] for wanted in TRACE]
        if not all(times):
            yield self._lost(printed, node, now, f"lines of a stack trace from {node} are missing")
        elif any(len(each) > 1 for each in times) or times != sorted(times):
            said = "the lines of a stack trace are doubled or out of order"
            yield Finding(self._object, "LinesMixed", said, "Let the collector keep the time of each line.")
        elif not any(LONG in one.text for one in found):
            yield self._cut(printed, node, now, [len(one.text) for one in found if LONG[:50] in one.text])

    def _cut(self, printed: Printed, node: str, now: float, lengths: Sequence[int]) -> Finding:
        if not lengths:
            return self._lost(printed, node, now, f"a line of 100 KB from {node} is missing")
        said = f"a line of {len(LONG)} characters ends after {lengths[0]}"
        advice = "Let the collector join the runtime's partial lines, and raise its limit for a line."
        return Finding(self._object, "LineCut", said, advice)

    def absent(self, pods: Collection[JsonObject], now: float) -> Iterator[Finding]:
        """Yield each namespace that is not in the store, although one of these pods has printed in the last hour."""
        stored = self.store.values(self.labels.namespace, now - retention.HOUR - _SKEW, now + _SKEW)
        missing = dict[str, str]()
        for pod in pods:
            namespace = pod["metadata"]["namespace"]
            unseen = (
                namespace not in stored and namespace not in missing and not SCENARIOS.fullmatch(namespace)
            )
            if unseen and any(
                container_logs(self.api, pod, f"sinceSeconds={retention.HOUR:.0f}&tailLines=1")
            ):
                missing[namespace] = pod["metadata"]["name"]
        for namespace, name in missing.items():
            said = f"its pod {name} has printed in the last hour, and {self.store.server.object} has no line of it"
            yield Finding(f"Namespace {namespace}", "NotCollected", said, "Check the collector's filters.")
        if not stored and not missing:
            yield Finding(
                self._object, "NotCollected", "no line of the last hour is stored", "Start the collector."
            )

    @property
    def _object(self) -> str:
        return f"DaemonSet {self.collector}" if self.collector else self.store.server.object

    def _lost(self, printed: Printed, node: str, now: float, said: str) -> Finding:
        """Return the finding for missing lines. Their cause is not looked for while they are probably on their way."""
        if now - printed.since > _ON_THEIR_WAY:
            with contextlib.suppress(CannotObserve):
                return self._cause(printed, node, said)
        return Finding(self._object, "LinesLost", said, _READ_ITS_LOG)

    def _cause(self, printed: Printed, node: str, said: str) -> Finding:
        """The store refuses them, or the collector does not send them."""
        server = self.store.server
        usage = (
            retention.of_logs(self.store, None, printed.since)
            if isinstance(self.store, VictoriaLogs)
            else None
        )
        if usage and usage.refusing:
            return next(retention.cramped(usage, 0.0))
        pod = self._collector_on(node)
        if self.collector and (pod is None or not is_ready(pod)):
            advice = "Check its tolerations and its nodeSelector, and its pod on that node."
            return Finding(self._object, "CollectorDown", f"{said}, where it has no ready pod", advice)
        refused = sorted(
            why for why, count in self.store.dropped().items() if count > printed.dropped.get(why, 0)
        )
        if refused:
            reason = "RateLimited" if _LIMITED.search(" ".join(refused)) else "LinesRefused"
            advice = "Raise that limit." if reason == "RateLimited" else _WHAT_IT_ACCEPTS
            return Finding(server.object, reason, f"{said}; it refuses lines: {', '.join(refused)}", advice)
        log = "\n".join(container_logs(self.api, pod, "sinceSeconds=180&tailLines=200")) if pod else ""
        troubles = [line[:300] for line in log.splitlines() if _TROUBLE.search(line)]
        if limited := [line for line in troubles if _LIMITED.search(line)] or self._limits_reached(pod):
            return Finding(self._object, "RateLimited", said, "Raise the rate limit.", tuple(limited[-1:]))
        return Finding(self._object, "LinesLost", said, _READ_ITS_LOG, tuple(troubles[-3:]))

    def _limits_reached(self, pod: JsonObject | None) -> list[str]:
        """Return the collector's own counters of a rate limit that are not 0."""
        ports = [port for one in parts(pod or {}, "spec", "containers") for port in parts(one, "ports")]
        if pod is None or not ports:
            return []
        inside = Forwarded(self.api, pod["metadata"]["namespace"], pod["metadata"]["name"])
        try:
            own = Server(self._object, inside, f"http://localhost:{ports[0]['containerPort']}").metrics()
        except Failed:
            return []
        return [
            f"{name} is {one.value:g}"
            for name, samples in own.items()
            for one in samples
            if name.endswith("_total") and one.value and _LIMITED.search(f"{name} {one.labels.get('reason')}")
        ]

    def _collector_on(self, node: str) -> JsonObject | None:
        if self.collector is None:
            return None
        namespace, _, name = self.collector.partition("/")
        path = f"/api/v1/namespaces/{namespace}/pods"
        pods = self.api.list(f"the pods on {node}", path, fieldSelector=f"spec.nodeName={node}")
        own = [
            one
            for one in pods
            if any(each["name"] == name for each in parts(one, "metadata", "ownerReferences"))
        ]
        return max(own, key=is_ready, default=None)


def running(api: Api) -> list[JsonObject]:
    """Return the running pods."""
    return api.list("the running pods", "/api/v1/pods", fieldSelector="status.phase=Running")


def container_logs(api: Api, pod: JsonObject, query: str) -> Iterator[str]:
    """Yield the log of each container; one that has not started, or whose node does not answer, has none."""
    metadata = part(pod, "metadata")
    path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/log"
    what = f"the log of {metadata['namespace']}/{metadata['name']}"
    for container in parts(pod, "spec", "containers"):
        reply = api.request("GET", f"{path}?container={container['name']}&{query}", what=what)
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(what, api.vantage.name, str(reply))
        if reply.status == HTTPStatus.OK:
            yield reply.data.decode(errors="replace").strip()
        elif reply.status not in _WITHOUT_LOG:
            raise CannotObserve(what, api.vantage.name, f"HTTP {reply.status}")
