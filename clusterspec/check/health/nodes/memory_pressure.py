"""Attribute simultaneous container terminations to a node that ran out of memory.

A victim is a container that appears to have been killed by the node's memory shortage rather than by its own fault.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.check.health.fields import PodIndex, is_alive, quote_condition, quote_event
from clusterspec.check.health.logs import crashes
from clusterspec.check.health.pods import restarts
from clusterspec.check.health.pods.containers import CRASH_LOOP_BACK_OFF, Container
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.pods.probes import LIVENESS_PROBE_FAILED, STARTUP_PROBE_FAILED
from clusterspec.check.health.references import messages
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.text import pluralize

NODE_STARVED = Rule(
    "NodeStarved",
    summary="A node ran out of memory, and containers of three or more workloads terminated within ten minutes.",
    remediation="Check which pods on the node use more memory than they request: `kubectl describe`",
    failing="A container without a limit was OOMKilled, and two others were killed after failing their probes.",
    harmless="Three containers terminated together a day ago and have run since.",
    check="workloads",
    needs=("Pod",),
)

_CORRELATION_SECONDS = 600
_MIN_WORKLOADS = 3
_TERMINATION_RULES = (CRASH_LOOP_BACK_OFF, OOM_KILLED, LIVENESS_PROBE_FAILED, STARTUP_PROBE_FAILED)
_NODE_EVENTS = ("SystemOOM", "EvictionThresholdMet")


@dataclass(frozen=True, slots=True)
class _PressureSign:
    """A node condition, Event or OOM kill that shows a memory shortage from `oldest` to `newest` seconds ago."""

    quote: Evidence
    oldest: float
    newest: float

    def covers(self, age: float) -> bool:
        return self.newest - _CORRELATION_SECONDS <= age <= self.oldest + _CORRELATION_SECONDS


def attribute_to_starved_nodes(snapshot: Snapshot, findings: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the findings, adding an out-of-memory node as the cause of its containers' failures."""
    failing = {pod for finding in findings if _is_termination(finding) for pod in finding.related}
    restarted_by_node = _group_restarts_by_node(snapshot, {node_of(snapshot.get(pod)) for pod in failing})
    starved_node_by_pod: dict[Ref, Ref] = {}
    for node, containers in restarted_by_node.items():
        victims = [container for container in containers if _may_be_a_victim(container)]
        for sign in _find_pressure_signs(snapshot, node, victims):
            coinciding = [
                victim for victim in victims if sign.covers(snapshot.age(victim.ended.get("finishedAt")))
            ]
            pods = {victim.ref for victim in coinciding} & failing
            if len({victim.workload for victim in coinciding}) >= _MIN_WORKLOADS and len(pods) > 1:
                starved_node_by_pod.update(dict.fromkeys(pods, node))
                # A node whose MemoryPressure condition is True is already reported by another rule.
                if not is_condition_true(snapshot.get(node), "MemoryPressure"):
                    yield _build_finding(node, sign, coinciding)
                break
    for finding in findings:
        nodes = [
            starved_node_by_pod[pod]
            for pod in finding.related
            if pod in starved_node_by_pod and _is_termination(finding)
        ]
        yield replace(finding, because=(*finding.because, *nodes)) if nodes else finding


def _is_termination(finding: Finding) -> bool:
    return finding.rule in _TERMINATION_RULES and not finding.young


def _group_restarts_by_node(snapshot: Snapshot, nodes: set[Ref]) -> dict[Ref, list[Container]]:
    containers_by_node = defaultdict[Ref, list[Container]](list)
    for ref, pod in snapshot.of("Pod").items() if nodes else ():
        if (node := node_of(pod)).name and node in nodes and is_alive(pod):
            containers_by_node[node] += (
                Container(snapshot, snapshot.derived(PodIndex).top(ref), ref, status, 0)
                for status in list_container_statuses(pod)
                if status.get("restartCount") and restarts.get_last_termination(status).get("finishedAt")
            )
    return containers_by_node


def _may_be_a_victim(container: Container) -> bool:
    """Whether a container was killed or timed out with no sign of a fault of its own."""
    termination = container.ended
    if termination.get("reason") == "OOMKilled":
        return not restarts.describe_memory_limit(container.pod, container.spec)
    if probe := container.find_killing_probe() or container.guess_killing_probe():
        return not probe.is_hopeless and not probe.asks_undeclared_port
    if errors := container.last_words().last_errors():
        return bool(messages.NO_RESPONSE.search(errors)) and "refused" not in crashes.find_key_line(errors)
    return termination.get("exitCode") in restarts.SIGNAL_EXIT_CODES


def _find_pressure_signs(
    snapshot: Snapshot, node: Ref, victims: Sequence[Container]
) -> Iterator[_PressureSign]:
    pressure = get_condition(snapshot.get(node), "MemoryPressure")
    if pressure.get("status") == "True":
        yield _PressureSign(
            quote_condition(node, pressure), snapshot.age(pressure.get("lastTransitionTime")), 0
        )
    elif _has_past_pressure(snapshot, node):
        age = snapshot.age(pressure["lastTransitionTime"])
        description = f"memory pressure ended at {pressure['lastTransitionTime']}"
        yield _PressureSign(Evidence(f"condition MemoryPressure of {node}", description), age, age)
    for event in snapshot.events(node, *_NODE_EVENTS):
        if event["reason"] == "SystemOOM" or "memory" in str(event.get("message")):
            age = snapshot.age(last_seen(event))
            yield _PressureSign(quote_event(node, event), age, age)
    for container in victims:
        if container.ended.get("reason") == "OOMKilled":
            age = snapshot.age(container.ended["finishedAt"])
            description = f"container {container.status['name']} was OOMKilled, and has no memory limit"
            yield _PressureSign(Evidence(f"last state of {container.ref}", description), age, age)


def _has_past_pressure(snapshot: Snapshot, node: Ref) -> bool:
    """Whether a node had memory pressure that has ended.

    MemoryPressure also changes together with Ready when a node starts or returns; such changes are ignored.
    """
    item = snapshot.get(node)
    changed = get_condition(item, "MemoryPressure").get("lastTransitionTime")
    others = (get_condition(item, name).get("lastTransitionTime") for name in ("Ready", "PIDPressure"))
    return restarts.seconds_between(max(filter(None, others), default=""), changed) > _CORRELATION_SECONDS


def _build_finding(node: Ref, sign: _PressureSign, victims: Sequence[Container]) -> Finding:
    times = sorted(str(container.ended["finishedAt"]) for container in victims)
    workloads = dict.fromkeys(container.workload for container in victims)
    without_request_count = sum(
        not get_mapping(victim.spec, "resources", "requests").get("memory") for victim in victims
    )
    message = (
        f"it ran out of memory, and {pluralize(len(victims), 'container')} terminated between {times[0]} and "
        f"{times[-1]}"
    )
    return Finding.of(
        NODE_STARVED,
        node,
        f"{message}, {without_request_count} of them without a memory request"
        if without_request_count
        else message,
        sign.quote,
        related=workloads,
        needed_by=workloads,
        since=times[0],
    )
