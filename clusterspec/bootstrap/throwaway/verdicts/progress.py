"""Decide whether an unfinished bootstrap can still succeed.

Progress is anything that happens for the first time: an object appears or becomes ready, a container starts, or a
starting container logs a new line. Without progress, a bootstrap is blocked once nothing runs toward readiness within
its own timeout, and every failed operation has been retried since the last object became ready.
"""

import contextlib
import math
import re
from collections import Counter
from collections.abc import Hashable, Iterator
from dataclasses import replace

from clusterspec.bootstrap.throwaway.verdicts import containers, states
from clusterspec.bootstrap.throwaway.verdicts.containers import Container, Uptime
from clusterspec.bootstrap.throwaway.verdicts.states import Observation, State
from clusterspec.core.durations import extract_seconds
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, get_string
from clusterspec.core.kube import flux
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.kube.status import count_failed_syncs
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve

INSPECTION_SECONDS = 10.0
CRASH_LOOP = "CrashLoopBackOff"
_RETRY_SECONDS = 120.0
"""A container is retried for this long even if nothing else changes: six attempts of the kubelet, five of a Job."""
_ENDPOINT_SECONDS = 5.0
"""An attempt that starts this soon after a pod became ready may not yet reach it through its Service."""
_MOUNT_BACKOFF_SECONDS = 130.0  # the kubelet waits at most 122 s
_QUEUE_BACKOFF_SECONDS = 1000.0  # controller-runtime's default work queue
_PROGRESS_DEADLINE_SECONDS = 600.0  # the default of a Deployment
_HELM_TIMEOUT_SECONDS = 300.0
_FLUX_WORKERS = 4
_FLUX_CONTROLLERS = {"Kustomization": "kustomize-controller", "HelmRelease": "helm-controller"}
_BUSY_NANOCORES = 30_000_000
_CRASH_LOOP_RESTARTS = 2
_LAST_LINES = 3
_WORD = re.compile(r"(?P<fraction>\d+(?: of |/)\d+|\d+ ?%)|[A-Za-z0-9-]+")


class ProgressTracker:
    """Records when each milestone was first seen. All times are seconds on one monotonic clock.

    With `uptime`, a workload is only ready once its containers have run for long enough.

    Attributes:
        last_progress: When something last happened for the first time.
        last_ready: When an object or pod last became ready, which may let a failed attempt succeed.

    """

    def __init__(self, now: float, uptime: Uptime | None = None) -> None:
        self.last_progress = self.last_ready = self._started = now
        self._uptime = uptime
        self._first_seen: dict[Hashable, float] = {}
        self._failed_start: dict[Hashable, float] = {}  # when each container's latest failed attempt began
        self._awaited: dict[Hashable, tuple[Ref, ...]] = {}

    def update(self, observation: Observation, now: float) -> None:
        """Record the milestones and the attempts of an observation."""
        for state in observation.states:
            self._record_milestone(state.ref, now)
            if state.is_ready:
                self._record_readiness(state.ref, now)
        for container in containers.list_containers(observation):
            self._record_milestone(container.key, now)
            if container.status.get("ready"):
                self._record_readiness(container.key, now)
            if container.is_running or container.has_failed:
                self._record_attempt(container, now)
            # Without a readiness probe, a container was also ready in the attempts that failed.
            if (
                container.status.get("ready")
                and container.restarts
                and not self._is_recovering(container, now)
            ):
                self._record_readiness((container.key, "recovered"), now)
        for attempt in _list_controller_attempts(observation):
            self._first_seen.setdefault(attempt, now)

    def _record_milestone(self, milestone: Hashable, now: float) -> None:
        if milestone not in self._first_seen:
            self._first_seen[milestone] = self.last_progress = now

    def _record_readiness(self, subject: Hashable, now: float) -> None:
        if (subject, "ready") not in self._first_seen:
            self._first_seen[subject, "ready"] = self.last_progress = self.last_ready = now

    def _record_attempt(self, container: Container, now: float) -> None:
        self._record_milestone((container.key, "started"), now)
        self._first_seen.setdefault(_identify_attempt(container), now)
        failed = _identify_attempt(container, earlier=not container.has_failed)
        if failed in self._first_seen:
            self._failed_start[container.key] = max(
                self._first_seen[failed], self._get_failed_start(container)
            )

    def _get_failed_start(self, container: Container) -> float:
        return self._failed_start.get(container.key, -math.inf)

    def _is_recovering(self, container: Container, now: float) -> bool:
        return (
            now - self._first_seen.get(_identify_attempt(container), now)
            < container.compute_recovery_seconds()
        )

    def _is_crash_looping(self, container: Container) -> bool:
        """Return whether a container has failed in an attempt that had every chance."""
        first = self._first_seen.get((container.key, "started"), math.inf)
        return self._get_failed_start(container) >= max(
            first + _RETRY_SECONDS, self.last_ready + _ENDPOINT_SECONDS
        )

    def _is_unproven(self, container: Container, observation: Observation, now: float) -> bool:
        """Return whether a container has yet to show that it stays up."""
        if (
            not self._uptime
            or container.is_task
            or container.is_part_of_cluster
            or container.pod["status"].get("phase") in {"Failed", "Succeeded"}
        ):
            return False
        # Some operators keep replacing healthy pods.
        watched = 0.0 if container.key in self._failed_start else now - self._started
        seconds = max(self._uptime.measure(container, now), watched)
        return seconds < self._uptime.compute_required(container, observation.warnings)

    def annotate(self, observation: Observation, now: float) -> Observation:
        """Add to each workload's state what its containers wait for, and whether they have run for long enough."""
        by_ref = {state.ref: state for state in observation.states}
        for container in containers.list_containers(observation):
            if (state := by_ref.get(container.workload)) is None or state.untested:
                continue
            if self._is_unproven(container, observation, now):
                message = f"container {container.name} has not yet run for throwaway.min_uptime"
                state = replace(state, message=state.message or message)
            if state.message and self._is_crash_looping(container):
                state = replace(state, message=f"container {container.name} keeps exiting", reason=CRASH_LOOP)
            awaits = dict.fromkeys((*state.awaits, *self._awaited.get(container.key, ())))
            by_ref[state.ref] = replace(state, awaits=tuple(awaits))
        return replace(observation, states=[*by_ref.values()])

    def list_reasons_to_wait(self, observation: Observation, now: float) -> Iterator[str]:
        """Yield whatever still runs toward readiness within its own timeout, or has a retry pending."""
        by_ref = {state.ref: state for state in observation.states}
        for container in containers.list_containers(observation):
            if self._may_come_up(container, by_ref.get(container.workload), observation, now):
                yield f"container {container.name} of {container.workload}"
        for attempt in _list_controller_attempts(observation):
            subject, _, backoff = attempt
            attempted = self._first_seen.get(attempt, now)
            if attempted < self.last_ready and now - attempted < backoff:
                yield f"the next attempt of {subject}"
        yield from (str(state.ref) for state in observation.pending if now < self._compute_timeout(state))
        yield from (f"a free worker of Flux for {ref}" for ref in _list_queued_objects(observation))

    def _may_come_up(
        self, container: Container, state: State | None, observation: Observation, now: float
    ) -> bool:
        if self._is_crash_looping(container) or (state and state.untested):
            return False
        if container.has_failed:
            is_job_active = state and state.ref.kind == "Job" and state.message and not state.reason
            return container.pod["status"].get("phase") not in {"Failed", "Succeeded"} or bool(is_job_active)
        if container.waiting_reason in {"ErrImagePull", "ImagePullBackOff"}:
            return now - self._first_seen[container.key] < _RETRY_SECONDS
        if not container.is_starting:
            is_new = self._is_recovering(container, now) or self._is_unproven(container, observation, now)
            return container.is_running and is_new
        since = max(self._first_seen[_identify_attempt(container)], self.last_progress)
        is_in_time = now - since < _get_startup_seconds(
            container, get_mapping(state.item, "spec") if state else {}
        )
        return is_in_time and not self._awaited.get(container.key)

    def _compute_timeout(self, state: State) -> float:
        """Return until when the controller of a custom resource may still make it ready."""
        resource = flux.Resource(state.item)
        if not state.path or state.ref.kind in {"Kustomization", "Application", "ApplicationSet"}:
            return -math.inf
        if flux.FLUX_GROUP not in state.path:
            # With an exponential back-off, the next attempt takes at most as long as all earlier ones together.
            failing = self.last_ready - self._first_seen[state.ref] + INSPECTION_SECONDS
            return self.last_ready + min(failing, _QUEUE_BACKOFF_SECONDS)
        if resource.ready.get("status") == "Unknown" and not state.awaits:
            timeout = extract_seconds(get_string(state.item, "spec", "timeout"))
            return self.last_progress + (timeout or _HELM_TIMEOUT_SECONDS)
        return -math.inf

    def inspect_pods(self, api: Api, observation: Observation, now: float) -> None:
        """Count image pulls, new log lines and CPU use as progress, and find out what the containers wait for."""
        busy_containers: dict[str, set[tuple[str, str]]] = {}
        self._awaited = {}
        for container in containers.list_containers(observation):
            if not (container.is_starting or container.has_failed):
                continue
            log = container.read_log(api)
            lines = [*map(_drop_variable_text, log)]
            counts = Counter(lines)
            # A running container only waits for what it complains about repeatedly.
            last = [*zip(log, lines, strict=True)][-_LAST_LINES:]
            errors = "\n".join(text for text, line in last if counts[line] > 1 or container.has_failed)
            self._awaited[container.key] = tuple(
                containers.find_awaited_objects(container, errors, observation)
            )
            for line in lines:
                self._record_milestone((container.key, line), now)
            node = container.pod["spec"]["nodeName"]
            if node not in busy_containers:
                busy_containers[node] = _list_busy_containers(api, node)
            is_busy = (container.pod["metadata"]["uid"], container.name) in busy_containers[node]
            if is_busy and container.is_running and container.restarts < _CRASH_LOOP_RESTARTS:
                self.last_progress = now
        warned = {get_mapping(event, "involvedObject").get("uid") for event in observation.warnings}
        creating = [pod["metadata"]["uid"] for pod in observation.pods if _is_being_created(pod)]
        # A pod that is being created progresses while it pulls an image, or has no Warning event.
        if creating and not (warned - _list_pulling_pods(api)).issuperset(creating):
            self.last_progress = now


def _drop_variable_text(line: str) -> str:
    """Remove times, identifiers and counters from a log line, except counters that have an end, as in "12 of 45"."""
    return _WORD.sub(lambda word: word["fraction"] or ("" if re.search(r"\d", word[0]) else word[0]), line)


def _identify_attempt(container: Container, *, earlier: bool = False) -> Hashable:
    return container.pod["metadata"]["uid"], container.name, container.restarts - earlier


def _list_queued_objects(observation: Observation) -> Iterator[Ref]:
    """Yield the Kustomizations and HelmReleases that wait because all workers of their controller are busy."""
    for kind, controller in _FLUX_CONTROLLERS.items():
        specs = " ".join(
            str(state.item["spec"]) for state in observation.states if state.ref.name == controller
        )
        workers = int(next(iter(re.findall(r"--concurrent=(\d+)", specs)[::-1]), _FLUX_WORKERS))
        pending = [
            (state, get_condition(state.item, "Ready"))
            for state in observation.pending
            if state.ref.kind == kind
        ]
        idle = [(state, ready) for state, ready in pending if ready.get("status") != "Unknown"]
        if len(pending) - len(idle) >= workers:
            yield from (state.ref for state, ready in idle if not ready or states.is_request_open(state.item))


def _is_being_created(pod: JsonObject) -> bool:
    """Return whether the kubelet is working on the first container of a deployed pod that has not started."""
    statuses = list_container_statuses(pod)
    if not containers.is_deployed(pod):
        return False
    if not statuses:
        return bool(pod["spec"].get("nodeName")) and pod["status"].get("phase") == "Pending"
    unready = (status for status in statuses if not status.get("ready"))
    reason = get_mapping(next(unready, {}), "state", "waiting").get("reason")
    return reason in {"ContainerCreating", "PodInitializing"}


def _list_controller_attempts(observation: Observation) -> Iterator[tuple[Hashable, object, float]]:
    """Yield the subject, the number and the longest back-off of each failed mount and sync."""
    mounting = {pod["metadata"]["uid"]: pod for pod in observation.pods if _is_being_created(pod)}
    for event in observation.warnings:
        if event.get("reason") == "FailedMount" and (pod := mounting.get(event["involvedObject"].get("uid"))):
            yield states.get_ref("Pod", pod), event.get("count"), _MOUNT_BACKOFF_SECONDS
    for state in observation.pending:
        if attempts := count_failed_syncs(state.item):
            yield state.ref, attempts, math.inf


def _get_startup_seconds(container: Container, workload: JsonObject) -> float:
    """Return the seconds that a container's probes and the spec of its `workload` allow for its start."""
    startup, readiness = (get_mapping(container.spec, name) for name in ("startupProbe", "readinessProbe"))
    return max(
        workload.get("progressDeadlineSeconds")
        or workload.get("activeDeadlineSeconds")
        or _PROGRESS_DEADLINE_SECONDS,
        startup.get("initialDelaySeconds", 0)
        + startup.get("failureThreshold", 0) * startup.get("periodSeconds", 0),
        readiness.get("initialDelaySeconds", 0) + readiness.get("periodSeconds", 0),
    )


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
