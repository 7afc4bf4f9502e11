"""Read the containers of a new cluster: whether they run, how long they must run, and which Services they need."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.bootstrap.throwaway.verdicts import states
from clusterspec.bootstrap.throwaway.verdicts.states import Observation
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import is_pod_ready, list_container_statuses
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.workloads.control_plane import is_control_plane

_LOG_LIMITS = "tailLines=20&limitBytes=65536"
_RECOVERY_FACTOR, _RECOVERY_SECONDS = 1.25, 10.0


@dataclass(frozen=True, slots=True)
class Container:
    """A container or an init container, and its pod."""

    pod: JsonObject
    status: JsonObject

    @property
    def name(self) -> str:
        """The container's name."""
        return self.status["name"]

    @property
    def workload(self) -> Ref:
        """The pod's workload."""
        return states.get_workload(self.pod)

    @property
    def key(self) -> tuple[Ref, str]:
        """Identifies the container across the pods that replace each other."""
        is_numbered = self.workload.kind == "StatefulSet"
        return states.get_ref("Pod", self.pod) if is_numbered else self.workload, self.name

    @property
    def spec(self) -> JsonObject:
        """The container's entry in the pod's spec."""
        entries = (*get_list(self.pod, "spec", "initContainers"), *get_list(self.pod, "spec", "containers"))
        return next(entry for entry in entries if entry["name"] == self.name)

    @property
    def is_task(self) -> bool:
        """Whether the container is meant to exit: an init container other than a sidecar, or a Job's container."""
        is_init = self.spec in get_list(self.pod, "spec", "initContainers")
        policy = (self.spec if is_init else self.pod["spec"]).get(
            "restartPolicy", "Never" if is_init else "Always"
        )
        return policy != "Always"

    @property
    def is_part_of_cluster(self) -> bool:
        """Whether the container comes with the cluster, not from the repository. A run never replaces CoreDNS."""
        namespace = self.workload.namespace
        return is_control_plane(namespace, self.name) or (namespace, self.name) == ("kube-system", "coredns")

    @property
    def restarts(self) -> int:
        """The number of restarts."""
        return self.status.get("restartCount", 0)

    @property
    def is_running(self) -> bool:
        """Whether the container's process runs."""
        return "running" in get_mapping(self.status, "state")

    @property
    def is_starting(self) -> bool:
        """Whether the container runs toward readiness or completion."""
        return self.is_running and (self.is_task or not self.status.get("ready"))

    @property
    def waiting_reason(self) -> str:
        """The kubelet's reason why the container waits."""
        return get_mapping(self.status, "state", "waiting").get("reason", "")

    @property
    def has_failed(self) -> bool:
        """Whether the latest attempt has ended, other than by the completion of a task."""
        if terminated := get_mapping(self.status, "state", "terminated"):
            return bool(terminated.get("exitCode")) or not self.is_task
        return self.waiting_reason == "CrashLoopBackOff"

    @property
    def last_failure(self) -> JsonObject:
        """The termination state of the latest attempt that has failed."""
        current = get_mapping(self.status, "state", "terminated") if self.has_failed else None
        return current or get_mapping(self.status, "lastState", "terminated")

    def compute_recovery_seconds(self) -> float:
        """Return the seconds after which a run has clearly outlived the latest failed one; 0 if there is none."""
        start, end = (parse_timestamp(self.last_failure.get(key)) for key in ("startedAt", "finishedAt"))
        return (end - start).total_seconds() * _RECOVERY_FACTOR + _RECOVERY_SECONDS if start and end else 0.0

    def read_log(self, api: Api, *, previous: bool = False) -> list[str]:
        """Return the last lines of the log, unredacted; none if it cannot be read."""
        pod = states.get_ref("Pod", self.pod)
        query = f"container={self.name}&previous={str(previous).lower()}&{_LOG_LIMITS}"
        path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/log?{query}"
        reply = api.request("GET", path, what=f"the log of {pod.name}", extra={"Accept": "*/*"})
        if isinstance(reply, NetworkFailure) or reply.status != HTTPStatus.OK:
            return []
        return reply.data.decode(errors="replace").splitlines()


@dataclass(frozen=True, slots=True)
class Uptime:
    """The seconds for which containers must run. `offset` converts the watcher's clock to the cluster's Unix time."""

    minimum: float
    offset: float

    def measure(self, container: Container, now: float) -> float:
        """Return the seconds for which a container has been running, not counting its start if its pod is ready."""
        started = parse_timestamp(get_mapping(container.status, "state", "running").get("startedAt"))
        ready = parse_timestamp(get_condition(container.pod, "Ready").get("lastTransitionTime"))
        return now + self.offset - max(started, ready or started).timestamp() if started else 0.0

    def compute_required(self, container: Container, warnings: Iterable[JsonObject]) -> float:
        """Return the seconds after which a container has outlived its previous run, and passed its liveness probe."""
        probe, uid = get_mapping(container.spec, "livenessProbe"), container.pod["metadata"]["uid"]
        period = probe.get("periodSeconds", 0)
        probed = probe.get("initialDelaySeconds", 0) + 2 * period
        messages = (
            event.get("message", "") for event in warnings if event["involvedObject"].get("uid") == uid
        )
        if any(message.startswith("Liveness probe") for message in messages):
            grace = container.pod["spec"].get("terminationGracePeriodSeconds", 0)
            probed += probe.get("failureThreshold", 0) * period + grace
        return max(self.minimum, probed, container.compute_recovery_seconds())


def is_deployed(pod: JsonObject) -> bool:
    """Return False for a pod that is being deleted, and for the pods of CronJobs, whose Jobs end in a timestamp."""
    job = get_mapping(pod, "metadata", "labels").get("job-name", "")
    return not pod["metadata"].get("deletionTimestamp") and not re.search(r"-\d{8}$", job)


def list_containers(observation: Observation) -> Iterator[Container]:
    """Yield the containers of the pods that the bootstrap deploys."""
    for pod in filter(is_deployed, observation.pods):
        yield from (Container(pod, status) for status in list_container_statuses(pod))


def list_named_services(
    container: Container, text: str, observation: Observation, *, anywhere: bool = False
) -> Iterator[Ref]:
    """Yield the Services, which need not exist, that a text names. With `anywhere`, an existing name is enough."""
    namespace = container.workload.namespace
    services = (states.get_ref("Service", item) for item in observation.services)
    names = {ref.name if ref.namespace == namespace else f"{ref.name}.{ref.namespace}" for ref in services}
    for host, _ in extract_addresses(text, names, anywhere=anywhere):
        name, *domain = host.partition(".svc")[0].split(".")[-2:]
        if name[0].isalpha() and host != "localhost" and (not domain or ".svc" in host or host in names):
            yield Ref("Service", domain[0] if domain else namespace, name)


def find_awaited_objects(container: Container, errors: str, observation: Observation) -> Iterator[Ref]:
    """Yield the unready workloads that a container calls, or the Services themselves if they have no pod.

    The evidence is the command of an init container or a probe, and the `errors` that the container repeats. A log may
    also name an optional Service that nothing creates, so only a command counts for a missing one.
    """
    probes = [get_mapping(container.spec, name, "exec") for name in ("startupProbe", "readinessProbe")]
    commands = " ".join(
        word
        for source in ([container.spec] if container.is_task and container.workload.kind != "Job" else probes)
        for word in (*source.get("command", ()), *source.get("args", ()))
    )
    services = {states.get_ref("Service", item): item for item in observation.services}
    logged = list_named_services(container, errors, observation, anywhere=container.is_running)
    for service in (*list_named_services(container, commands, observation), *filter(services.get, logged)):
        selector = get_mapping(services.get(service, {}), "spec", "selector")
        backends = [
            pod
            for pod in observation.pods
            if selector
            and pod["metadata"]["namespace"] == service.namespace
            and selector.items() <= get_mapping(pod, "metadata", "labels").items()
        ]
        is_external = service in services and not selector
        if not (is_external or container.pod in backends or any(map(is_pod_ready, backends))):
            yield from map(states.get_workload, backends) if backends else [service]
