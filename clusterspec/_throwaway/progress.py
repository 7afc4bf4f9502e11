"""Decide whether an unfinished bootstrap is still making progress.

Progress is anything that happens for the first time: an object appears or becomes ready, a container starts, or a
starting container logs a new line. Repetitions, such as restarts and retries, do not count.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Hashable, Iterator
from typing import NamedTuple

from clusterspec._throwaway import states
from clusterspec._throwaway.states import Observation
from clusterspec.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.kube._pods import list_container_statuses
from clusterspec.kube.conditions import get_condition
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

_MAX_BACKOFF_SECONDS = {"container": 310.0, "mount": 130.0, "sync": 190.0}
"""The longest pauses of the kubelet and of Argo CD between two attempts."""
_FLUX_WORKERS = 4
_BUSY_NANOCORES = 30_000_000
_CRASH_LOOP_RESTARTS = 2
_VARIABLE_TEXT = re.compile(r"\S*\d\S*")
_LOG_LIMITS = "tailLines=20&limitBytes=65536"


class _Attempt(NamedTuple):
    """The latest attempt of something that is in a back-off."""

    kind: str  # a key of `_MAX_BACKOFF_SECONDS`
    subject: str
    number: object


class ProgressTracker:
    """Records when each milestone was first seen. All times are seconds on one monotonic clock.

    Attributes:
        last_progress: When something last happened for the first time.
        last_ready: When an object or pod last became ready, which may let a failed attempt succeed.

    """

    def __init__(self, now: float) -> None:
        self.last_progress = self.last_ready = now
        self._first_seen: dict[Hashable, float] = {}

    def update(self, observation: Observation, now: float) -> None:
        """Record the milestones and the retries of an observation."""
        for state in observation.states:
            self._record_milestone(state.ref, now)
            if not state.message:
                self._record_readiness(state.ref, now)
        for pod, status in _list_containers(observation):
            container = _identify_container(pod, status)
            self._record_milestone(container, now)
            if status.get("containerID"):
                self._record_milestone((container, "started"), now)
            if status.get("ready"):
                self._record_readiness(container, now)
        for attempt in _list_attempts(observation):
            self._first_seen.setdefault(attempt, now)

    def _record_milestone(self, milestone: Hashable, now: float) -> None:
        if milestone not in self._first_seen:
            self._first_seen[milestone] = self.last_progress = now

    def _record_readiness(self, subject: Hashable, now: float) -> None:
        self._record_milestone((subject, "ready"), now)
        if self._first_seen[subject, "ready"] == now:
            self.last_ready = now

    def explain_patience(self, observation: Observation, now: float) -> str:
        """Return a reason to keep waiting, or "".

        The reasons are a retry that has not run since `last_ready`, a Kustomization that waits for a free Flux worker,
        and a container that is still within the startup time of its probes.
        """
        for attempt in _list_attempts(observation):
            attempted = self._first_seen.get(attempt, now)
            if attempted < self.last_ready and now - attempted < _MAX_BACKOFF_SECONDS[attempt.kind]:
                return f"the next attempt of {attempt.subject}"
        if queued := _list_queued_kustomizations(observation):
            return f"a free worker of Flux for {queued[0].ref}"
        for pod, status in _list_starting(observation):
            started = self._first_seen.get((_identify_container(pod, status), "started"), now)
            if now - started < _get_startup_seconds(pod, status["name"]):
                return f"the startup probe of {states.get_ref('Pod', pod)}"
        return ""

    def inspect_pods(self, api: Api, observation: Observation, now: float) -> None:
        """Count image pulls, new log lines and CPU use of starting containers as progress."""
        busy_containers: dict[str, set[tuple[str, str]]] = {}
        for pod, status in _list_starting(observation):
            node = pod["spec"]["nodeName"]
            if node not in busy_containers:
                busy_containers[node] = _list_busy_containers(api, node)
            is_busy = (pod["metadata"]["uid"], status["name"]) in busy_containers[node]
            if is_busy and status.get("restartCount", 0) < _CRASH_LOOP_RESTARTS:
                self.last_progress = now
            for line in _read_log(api, pod, status["name"]):
                self._record_milestone((_identify_container(pod, status), _VARIABLE_TEXT.sub("", line)), now)
        warned = {get_mapping(event, "involvedObject").get("uid") for event in observation.warnings}
        creating = [pod for pod in filter(_is_deployed, observation.pods) if _is_being_created(pod)]
        pulling = _list_pulling_pods(api) if creating else set[str]()
        # A pod that is being created progresses while it pulls an image, or has no Warning event.
        if any(pod["metadata"]["uid"] in pulling or pod["metadata"]["uid"] not in warned for pod in creating):
            self.last_progress = now


def _list_queued_kustomizations(observation: Observation) -> list[states.State]:
    """Return the Kustomizations that wait because all of Flux' workers are busy."""
    busy_workers, queued = 0, list[states.State]()
    for state in observation.pending:
        if state.ref.kind != "Kustomization":
            continue
        ready = get_condition(state.item, "Ready")
        if ready.get("status") == "Unknown":
            busy_workers += 1
        elif not ready or states.is_request_open(state.item):
            queued.append(state)
    return queued if busy_workers >= _FLUX_WORKERS else []


def _list_containers(observation: Observation) -> Iterator[tuple[JsonObject, JsonObject]]:
    for pod in filter(_is_deployed, observation.pods):
        for status in list_container_statuses(pod):
            yield pod, status


def _is_deployed(pod: JsonObject) -> bool:
    """Return False for a pod that is being deleted, and for the pods of CronJobs, whose Jobs end in a timestamp."""
    job = get_mapping(pod, "metadata", "labels").get("job-name", "")
    return not pod["metadata"].get("deletionTimestamp") and not re.search(r"-\d{8}$", job)


def _identify_container(pod: JsonObject, status: JsonObject) -> tuple[str, ...]:
    """Identify a container across the pods that replace each other."""
    metadata = pod["metadata"]
    is_numbered = "statefulset.kubernetes.io/pod-name" in get_mapping(metadata, "labels")
    name = metadata["name"] if is_numbered else metadata.get("generateName") or metadata["name"]
    return metadata["namespace"], name, status["name"]


def _is_being_created(pod: JsonObject) -> bool:
    """Return whether the kubelet is working on the first container of a pod that has not started."""
    statuses = list_container_statuses(pod)
    if not statuses:
        return bool(pod["spec"].get("nodeName")) and pod["status"].get("phase") == "Pending"
    unready = (status for status in statuses if not status.get("ready"))
    reason = get_mapping(next(unready, {}), "state", "waiting").get("reason")
    return reason in {"ContainerCreating", "PodInitializing"}


def _list_starting(observation: Observation) -> Iterator[tuple[JsonObject, JsonObject]]:
    """Yield the running containers that are not ready, and those of Jobs."""
    for pod, status in _list_containers(observation):
        is_task = pod["spec"].get("restartPolicy", "Always") != "Always"
        if "running" in get_mapping(status, "state") and (is_task or not status.get("ready")):
            yield pod, status


def _list_attempts(observation: Observation) -> Iterator[_Attempt]:
    mounting = {pod["metadata"]["uid"] for pod in observation.pods if _is_being_created(pod)}
    for pod, status in _list_containers(observation):
        has_exited = get_mapping(status, "state", "terminated").get("exitCode")
        is_restarted = pod["status"].get("phase") != "Failed" and has_exited
        if is_restarted or get_mapping(status, "state", "waiting").get("reason") == "CrashLoopBackOff":
            yield _Attempt("container", states.get_ref("Pod", pod), status.get("restartCount"))
    for event in observation.warnings:
        pod = get_mapping(event, "involvedObject")
        if event.get("reason") == "FailedMount" and pod.get("uid") in mounting:
            yield _Attempt("mount", f"Pod {pod.get('namespace')}/{pod.get('name')}", event.get("count"))
    for state in observation.pending:
        operation = get_mapping(state.item, "status", "operationState")
        if operation.get("phase") == "Running" and operation.get("retryCount"):
            yield _Attempt("sync", state.ref, operation["retryCount"])


def _get_startup_seconds(pod: JsonObject, name: str) -> float:
    """Return the seconds that a container's probes allow for its start."""
    containers = {entry["name"]: entry for entry in get_list(pod, "spec", "containers")}
    container = containers.get(name, {})
    startup, readiness = get_mapping(container, "startupProbe"), get_mapping(container, "readinessProbe")
    allowed = startup.get("failureThreshold", 0) * startup.get("periodSeconds", 0)
    delay = readiness.get("initialDelaySeconds", 0) + readiness.get("periodSeconds", 0)
    return max(allowed + startup.get("initialDelaySeconds", 0), delay)


def _read_log(api: Api, pod: JsonObject, container: str) -> list[str]:
    namespace, name = pod["metadata"]["namespace"], pod["metadata"]["name"]
    path = f"/api/v1/namespaces/{namespace}/pods/{name}/log?container={container}&{_LOG_LIMITS}"
    reply = api.request("GET", path, what=f"the log of {name}", extra={"Accept": "*/*"})
    return [] if isinstance(reply, NetworkFailure) else reply.data.decode(errors="replace").splitlines()


def _list_busy_containers(api: Api, node: str) -> set[tuple[str, str]]:
    """Return (pod UID, name) of each container that is using CPU; empty if the kubelet's statistics are unavailable."""
    with contextlib.suppress(CannotObserve):
        path = f"/api/v1/nodes/{node}/proxy/stats/summary?only_cpu_and_memory=true"
        summary = api.get("the CPU use", path) or {}
        return {
            (pod["podRef"]["uid"], container["name"])
            for pod in get_list(summary, "pods")
            for container in get_list(pod, "containers")
            if get_mapping(container, "cpu").get("usageNanoCores", 0) > _BUSY_NANOCORES
        }
    return set()


def _list_pulling_pods(api: Api) -> set[str]:
    """Return the UIDs of the pods whose latest Event says that an image is being pulled for the first time."""
    events = api.list("the Events of pods", "/api/v1/events", fieldSelector="involvedObject.kind=Pod")
    ordered = sorted(events, key=lambda event: int(event["metadata"]["resourceVersion"]))
    latest = {str(get_mapping(event, "involvedObject").get("uid")): event for event in ordered}
    return {
        uid
        for uid, event in latest.items()
        if event.get("reason") == "Pulling" and event.get("count", 1) == 1
    }
