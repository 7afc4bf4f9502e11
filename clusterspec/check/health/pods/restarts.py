"""Interpret the last termination in a container's status."""

import re
from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import get_owner, is_alive
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.status import parse_timestamp

SIGNAL_EXIT_CODES = (137, 143)
"""The exit codes of SIGKILL and SIGTERM."""
START_ERROR_REASONS = frozenset({"StartError", "ContainerCannotRun"})
"""Termination reasons whose message comes from the container runtime rather than the program."""
# runc create failed: unable to start container process: container init was OOM-killed (memory limit too low?)
OOM_AT_START_PATTERN = re.compile(r"OOM-killed")
_STOP_EXIT_CODES = (0, *SIGNAL_EXIT_CODES, 255)
"""Exit codes of a container that was stopped externally.

A restarted container runtime assigns 255 to the containers that died while it was down.
"""
_CORRELATION_SECONDS = 120
_SHUTDOWN_SECONDS = 30
"""A node that shuts down stops its containers within about this time."""
_MIN_STOPPED_WORKLOADS = 3
_STEADY_SECONDS = 120
"""A container that ran at least this long was not in a fast crash loop."""


def get_last_termination(status: JsonObject) -> JsonObject:
    """Return a container's last terminated state; empty if it never terminated."""
    return get_mapping(status, "state", "terminated") or get_mapping(status, "lastState", "terminated")


def seconds_between(earlier: object, later: object) -> float:
    """Return the seconds between two Kubernetes timestamps; 0 if either is unknown."""
    start, end = parse_timestamp(earlier), parse_timestamp(later)
    return (end - start).total_seconds() if start and end else 0


def get_run_seconds(end: JsonObject) -> float:
    """Return how many seconds a container ran, given its `terminated` state as `end`."""
    return seconds_between(end.get("startedAt"), end.get("finishedAt"))


def describe_memory_limit(pod: JsonObject, container: JsonObject) -> str:
    """Return the limit at which a container is killed, such as "its limit of 32Mi"; "" if it has none."""
    if container_limit := get_mapping(container, "resources", "limits").get("memory"):
        return f"its limit of {container_limit}"
    pod_limit = get_mapping(pod, "spec", "resources", "limits").get("memory")
    return f"its pod's limit of {pod_limit}" if pod_limit else ""


def ended_with_node(snapshot: Snapshot, pod: JsonObject, end: JsonObject) -> bool:
    """Whether a container exited because its node, or the node's container runtime, was restarted.

    `end` is the container's `terminated` state.
    """
    if end.get("reason") == "Unknown":
        return True
    node = node_of(pod)
    if not node.name or not end.get("finishedAt") or end.get("reason") == "OOMKilled":
        return False
    age = snapshot.age(end["finishedAt"])
    node_ready_age = snapshot.age(get_condition(snapshot.get(node), "Ready").get("lastTransitionTime"))
    if _was_steady_until_stop(end) and abs(node_ready_age - age) <= _CORRELATION_SECONDS:
        return True
    return was_stopped_before_boot(snapshot, pod, end) or _did_node_stop_pods(snapshot, node, age)


def _did_node_stop_pods(snapshot: Snapshot, node: Ref, age: float) -> bool:
    """Whether so many of a node's pods stopped `age` seconds ago that the node itself must have restarted.

    Either several workloads stopped within seconds of each other and no pod kept running (a survivor), or the pods that
    stopped after a steady run outnumber the survivors.
    """
    stopped_pods, survivors, stopped_workloads = set[Ref](), set[Ref](), set[Ref]()
    for other_pod, status in _list_node_containers(snapshot, node):
        termination, running = get_last_termination(status), get_mapping(status, "state", "running")
        seconds_apart = abs(snapshot.age(termination.get("finishedAt")) - age)
        was_shut_down = _has_stop_exit_code(termination) and seconds_apart <= _SHUTDOWN_SECONDS
        if running and was_shut_down and not snapshot.events(other_pod, "Unhealthy"):
            stopped_workloads.add(identify_replica_group(snapshot, other_pod))
        if _was_steady_until_stop(termination) and seconds_apart <= _CORRELATION_SECONDS:
            stopped_pods.add(other_pod)
        elif running and snapshot.age(running.get("startedAt")) > age + _CORRELATION_SECONDS:
            survivors.add(other_pod)
    # After two reboots in a row, all runs were short. That takes more evidence, because crash loops look similar.
    if len(stopped_workloads) >= _MIN_STOPPED_WORKLOADS and not survivors:
        return True
    # The clients of one server also exit together, but then most pods on the node keep running.
    return len(stopped_pods) > max(1, len(survivors))


def get_node_ready_time(snapshot: Snapshot, pod: JsonObject) -> str:
    """Return when a pod's node became Ready; "" if the node is unknown or not Ready."""
    ready = get_condition(snapshot.get(node_of(pod)), "Ready")
    return (ready.get("lastTransitionTime") or "") if ready.get("status") == "True" else ""


def was_stopped_before_boot(snapshot: Snapshot, pod: JsonObject, termination: JsonObject) -> bool:
    """Whether a container was stopped before its node last became Ready, and has not exited since."""
    ready_time = get_node_ready_time(snapshot, pod)
    return _has_stop_exit_code(termination) and seconds_between(termination.get("finishedAt"), ready_time) > 0


def identify_replica_group(snapshot: Snapshot, pod: Ref) -> Ref:
    """Return a key that a pod shares with its replicas and replacements, even if their workload was not collected."""
    controller = get_owner(snapshot, pod)
    if controller is None or controller.kind == "Node":
        return pod
    template_hash = labels_of(snapshot.get(pod)).get("pod-template-hash")
    return Ref(controller.kind, pod.namespace, controller.name.removesuffix(f"-{template_hash}"))


def _has_stop_exit_code(termination: JsonObject) -> bool:
    return termination.get("exitCode") in _STOP_EXIT_CODES and termination.get("reason") != "OOMKilled"


def _was_steady_until_stop(termination: JsonObject) -> bool:
    return _has_stop_exit_code(termination) and get_run_seconds(termination) >= _STEADY_SECONDS


def list_node_pods(snapshot: Snapshot, node: Ref) -> list[Ref]:
    """Return the pods on a node that have neither terminated nor been deleted."""
    return snapshot.derived(_index_pods_by_node).get(node, [])


def _list_node_containers(snapshot: Snapshot, node: Ref) -> Iterator[tuple[Ref, JsonObject]]:
    for pod in list_node_pods(snapshot, node):
        yield from ((pod, status) for status in get_list(snapshot.get(pod), "status", "containerStatuses"))


def _index_pods_by_node(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    pods_by_node = defaultdict[Ref, list[Ref]](list)
    for ref, pod in snapshot.of("Pod").items():
        if is_alive(pod):
            pods_by_node[node_of(pod)].append(ref)
    return pods_by_node
