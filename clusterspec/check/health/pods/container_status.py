"""Determine from a container's status, Events and log whether it is crash-looping and what killed it.

A crash-looping container shows CrashLoopBackOff only part of the time, and may even be ready between two crashes. The
subclass `containers.Container` therefore calls `_is_between_crashes`, and then `_is_undecided` to see whether the
finding must wait. It compares `_seconds_starting` with the grace period of a container that is not ready.
"""

import math
from dataclasses import dataclass
from typing import Any

from clusterspec.check.health.fields import get_containers, get_creation_time
from clusterspec.check.health.logs import causes
from clusterspec.check.health.logs.causes import ContainerLog
from clusterspec.check.health.pods import restarts
from clusterspec.check.health.pods.probes import Probe, ProbeKind
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition

_LOOP_RESTARTS = 3
_HOUR_SECONDS = 3600
_SETTLING_SECONDS = 30
"""Minimum run time before a restarted container counts as stable, however short its earlier runs were."""
_MAX_BACK_OFF_SECONDS = 300


@dataclass(frozen=True)
class ContainerStatus:
    """The status of one container, with access to its pod's Events and logs.

    A "run" is the period from one start of the container to its termination.

    Attributes:
        workload: The top-level owner of the pod, such as a Deployment.
        ref: The pod that contains the container.
        status: The container's entry in the pod status.
        grace: The time, in seconds, that the container may take to become ready.

    """

    snapshot: Snapshot
    workload: Ref
    ref: Ref
    status: JsonObject
    grace: float

    @property
    def pod(self) -> JsonObject:
        """The pod that contains the container."""
        return self.snapshot.get(self.ref)

    @property
    def spec(self) -> JsonObject:
        """The container's entry in the pod spec."""
        return next(
            (spec for spec in get_containers(self.pod) if spec["name"] == self._name), dict[str, Any]()
        )

    @property
    def is_init(self) -> bool:
        """Whether this is an init container that must complete before the others start."""
        return self.spec in get_list(self.pod, "spec", "initContainers") and not self.is_sidecar

    @property
    def is_sidecar(self) -> bool:
        """Whether this is a sidecar: an init container that keeps running."""
        return (
            self.spec in get_list(self.pod, "spec", "initContainers")
            and self.spec.get("restartPolicy") == "Always"
        )

    @property
    def ended(self) -> JsonObject:
        """The container's last terminated state; empty if it never terminated."""
        return restarts.get_last_termination(self.status)

    @property
    def _name(self) -> str:
        return self.status["name"]

    @property
    def _restarts(self) -> int:
        return self.status.get("restartCount", 0)

    @property
    def _started(self) -> str:
        return get_mapping(self.status, "state", "running").get("startedAt") or ""

    @property
    def _is_running(self) -> bool:
        return "running" in get_mapping(self.status, "state")

    @property
    def _is_task(self) -> bool:
        return get_mapping(self.pod, "spec").get("restartPolicy", "Always") != "Always"

    def _events(self, reason: str, message_prefix: str) -> list[JsonObject]:
        # spec.containers{app}
        field_suffixes = {"", f"{self._name}}}"}
        return [
            event
            for event in self.snapshot.events(self.ref, reason)
            if get_mapping(event, "involvedObject").get("fieldPath", "").partition("{")[2] in field_suffixes
            and str(event.get("message")).startswith(message_prefix)
        ]

    def _probe(self, kind: ProbeKind) -> Probe:
        return Probe(kind, self.spec, self._events("Unhealthy", f"{kind.title()} probe"))

    def _log(self, *, previous: bool) -> ContainerLog:
        text = self.snapshot.log(self.ref, self._name, previous=previous)
        return ContainerLog(self.snapshot, self.workload, self.ref, self._name, text)

    def _ended_by_itself(self) -> bool:
        """Whether the container has restarted for a reason other than a node restart."""
        return bool(self._restarts and self.ended) and not restarts.ended_with_node(
            self.snapshot, self.pod, self.ended
        )

    def _is_between_crashes(self) -> bool:
        """Whether the container has crashed repeatedly and its current run is too short to prove recovery."""
        termination = self.ended
        has_completed = (self._is_task or self.is_init) and not termination.get("exitCode")
        if not termination or has_completed or not self._ended_by_itself():
            return False
        since_end = self.snapshot.age(termination.get("finishedAt"))
        last_run_seconds = restarts.get_run_seconds(termination)
        is_down = "terminated" in get_mapping(self.status, "state")
        if termination.get("reason") == "OOMKilled":
            return is_down or since_end < _HOUR_SECONDS
        # One exit after an hour's run is not a loop, and a clean exit counts only after several restarts.
        if is_down:
            return last_run_seconds < _HOUR_SECONDS and (
                bool(termination.get("exitCode")) or self._restarts >= _LOOP_RESTARTS
            )
        # The current run proves recovery once it has lasted twice as long as the previous run.
        uptime = min(since_end, self.snapshot.age(self._started))
        if last_run_seconds >= _HOUR_SECONDS or uptime >= max(_SETTLING_SECONDS, 2 * last_run_seconds):
            return False
        return self._restarts >= _LOOP_RESTARTS or self._may_be_killed_again(uptime)

    def _may_be_killed_again(self, uptime: float) -> bool:
        """Whether a probe killed the container and has not passed since. `uptime` is in seconds."""
        killing_probe = self.find_killing_probe()
        if killing_probe is None or not (killing_probe.failures or self._restarts > 1):
            return False
        if not self.status.get("ready"):
            return True
        # Without a readiness probe, the container is ready until it is killed again. Even a healthy container may
        # fail a probe once or twice while it starts.
        if self._restarts > 1:
            return killing_probe.has_failed_since(self._started) or uptime < killing_probe.allowed_seconds
        was_killed_at_first_deadline = (
            restarts.get_run_seconds(self.ended)
            <= killing_probe.allowed_seconds + self._termination_seconds()
        )
        return was_killed_at_first_deadline and killing_probe.has_failed_since(self._started)

    def _is_undecided(self) -> bool:
        """Whether it is too early to report a crash loop.

        That is the case just after a node restart, or if the probe that killed the container has not failed again.
        """
        if self._is_recovering_from_boot():
            return True
        if self.ended.get("reason") == "Unknown":  # the node or its container runtime restarted
            return self.snapshot.age(self.ended.get("finishedAt")) < _MAX_BACK_OFF_SECONDS
        may_have_recovered = (
            self.status.get("ready")
            and self._restarts < _LOOP_RESTARTS
            and self.ended.get("reason") != "OOMKilled"
        )
        killing_probe = self.find_killing_probe() if may_have_recovered else None
        return killing_probe is not None and not killing_probe.has_failed_since(self._started)

    def _is_recovering_from_boot(self) -> bool:
        """Whether the node has just rebooted, and the container was stopped for that or is ready again.

        Containers start in no particular order after a reboot, and many exit until their dependencies are up.
        """
        ready_time = restarts.get_node_ready_time(self.snapshot, self.pod)
        predates_boot = restarts.seconds_between(get_creation_time(self.pod), ready_time) > 0
        if not predates_boot or self.snapshot.age(ready_time) >= _MAX_BACK_OFF_SECONDS:
            return False
        return restarts.was_stopped_before_boot(self.snapshot, self.pod, self.ended) or (
            bool(self.status.get("ready"))
            and self.ended.get("reason") != "OOMKilled"
            and not self.find_killing_probe()
        )

    def _termination_seconds(self) -> float:
        return get_mapping(self.pod, "spec").get("terminationGracePeriodSeconds", 30)

    def _killing_probes(self) -> tuple[Probe, Probe]:
        return self._probe("startup"), self._probe("liveness")

    def find_killing_probe(self) -> Probe | None:
        """Return the probe whose failure made the kubelet kill the container."""
        for probe in self._killing_probes():
            if probe.has_killed(self.ended, self._termination_seconds()):
                return probe
        return None

    def guess_killing_probe(self) -> Probe | None:
        """Return the probe whose timing matches the last run, if no Event or error explains the termination."""
        if self.snapshot.events(self.ref) or (self.ended.get("exitCode") and self.last_words().last_errors()):
            return None
        startup, liveness = self._killing_probes()
        termination_grace_seconds = self._termination_seconds()
        # The liveness probe begins when the startup probe has passed.
        probes_with_slack = (
            (startup, termination_grace_seconds),
            (liveness, termination_grace_seconds + startup.allowed_seconds),
        )
        return next((probe for probe, slack in probes_with_slack if probe.fits(self.ended, slack)), None)

    def last_words(self) -> ContainerLog:
        """Return the log of the terminated run, or its termination message if that is more informative."""
        return causes.read_final_log(self.snapshot, self.workload, self.ref, self.status)

    def _seconds_starting(self) -> float:
        """Return how long the container has been trying to become ready, across its own restarts."""
        uptime = self.snapshot.age(self._started)
        if not self._ended_by_itself():
            return uptime
        unready_seconds = self.snapshot.age(get_condition(self.pod, "Ready").get("lastTransitionTime"))
        if self._restarts <= 1:  # do not count the time before the first run, such as scheduling and pulling
            unready_seconds = min(unready_seconds, self.snapshot.age(self.ended.get("startedAt")))
        return max(uptime, unready_seconds) if math.isfinite(unready_seconds) else uptime
