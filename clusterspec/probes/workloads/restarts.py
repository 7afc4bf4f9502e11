"""Container restarts, and Secrets or ConfigMaps that were missing when a pod first started."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Literal

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.probes.cluster.kubestate import events
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api

_MISSING = re.compile(
    r"""(?P<whole>secret|configmap)\ "(?P<name>[^"]+)"\ not\ found            # the whole of it
    | find\ key\ .+\ in\ (?P<part>secret|configmap)\ (?:[^\s/]+/)?(?P<of>[^\s/]+)  # one of its keys
    | references\ non-existent\ (?P<volume>secret|config)\ key""",
    re.IGNORECASE | re.VERBOSE,
)
"""All messages of a kubelet about a missing Secret or ConfigMap."""
_EVENT_TTL = timedelta(hours=1)
"""The API server deletes Events after this time."""
_STARTING_REASONS = frozenset({None, "PodInitializing", "ContainerCreating"})
"""Reasons of containers that are about to start."""
_MISSING_REASONS = ("Failed", "FailedMount")
"""Reasons of a kubelet's Events about a missing Secret or ConfigMap."""


@dataclass(frozen=True, slots=True)
class Missing:
    """A Secret or ConfigMap that a pod needs, and that does not exist or lacks a key.

    `of` is the kind. `name` is "" if the kubelet's message does not include it.
    """

    of: Literal["Secret", "ConfigMap"]
    name: str

    def __str__(self) -> str:
        return f"{self.of} {self.name}".rstrip()


@dataclass(frozen=True, slots=True)
class WaitedFor:
    """A Secret or ConfigMap that was missing when a pod started, with the message of the kubelet's Event."""

    pod: str
    missing: Missing
    message: str

    def __str__(self) -> str:
        return f"{self.pod}: {self.message}"


@dataclass(frozen=True, slots=True)
class Waiting:
    """A container that cannot start, or a pod that cannot be scheduled.

    `container` is "" for an unschedulable pod. `missing` is the Secret or ConfigMap that it waits for, if any.
    """

    namespace: str
    pod: str
    container: str
    reason: str
    missing: Missing | None = None
    message: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.namespace}/{self.pod} {self.container}".rstrip() + f": {self.reason}: {self.message}"


@dataclass(frozen=True, slots=True)
class Container:
    """A container's restart count. `last` is its last termination reason and exit code, as "Error (1)", or ""."""

    namespace: str
    pod: str
    name: str
    restarts: int
    last: str = ""

    @property
    def out_of_memory(self) -> bool:
        """Whether the container was last terminated by the OOM killer."""
        return self.last.startswith("OOMKilled")

    def __str__(self) -> str:
        last = f", last {self.last}" if self.last else ""
        return f"{self.namespace}/{self.pod} {self.name}: {self.restarts} restarts{last}"


def list_containers(api: Api) -> tuple[Container, ...]:
    """Return the containers and init containers of all pods, sorted."""
    all_containers = [
        container
        for item in api.list("the pods of all namespaces", "/api/v1/pods")
        for container in _parse_containers(item)
    ]
    return tuple(
        sorted(all_containers, key=lambda container: (container.namespace, container.pod, container.name))
    )


def list_startup_waits(api: Api, namespace: str = "") -> tuple[WaitedFor, ...]:
    """Return the Secrets and ConfigMaps that were missing when pods started, sorted.

    An empty `namespace` means all namespaces. The data comes from Events, which the API server deletes after an
    hour.
    """
    failures = (event for event in events(api, namespace) if event.reason in _MISSING_REASONS)
    waits = {
        WaitedFor(event.subject.removeprefix("Pod/"), missing, event.message)
        for event in failures
        if (missing := _parse_missing(event.message)) is not None
    }
    return tuple(sorted(waits, key=str))


def list_waiting(api: Api) -> tuple[Waiting, ...]:
    """Return the containers that cannot start, and the pods that cannot be scheduled, sorted."""
    blocked = [
        container
        for item in api.list("the pods of all namespaces", "/api/v1/pods")
        for container in _find_waiting(item)
    ]
    return tuple(sorted(blocked, key=str))


def list_backoff_events(api: Api, since: datetime) -> tuple[str, ...]:
    """Return the BackOff Events since a time (UTC), as "POD: MESSAGE": crashes and failed image pulls.

    They include pods that are deleted by now.

    Raises:
        CannotObserve: the request failed, or `since` is so long ago that Events may have expired.

    """
    if datetime.now(UTC) - since > _EVENT_TTL:
        reason = (
            f"the API server deletes Events after {_EVENT_TTL}, so Events from {since:%H:%M:%S} have expired"
        )
        raise CannotObserve("the BackOff events", api.vantage.name, reason)
    backoffs = (event for event in events(api) if event.reason == "BackOff" and event.last >= since)
    return tuple(sorted({f"{event.subject.removeprefix('Pod/')}: {event.message}" for event in backoffs}))


def _parse_missing(message: str) -> Missing | None:
    match = _MISSING.search(message)
    if match is None:
        return None
    kind = str(match["whole"] or match["part"] or match["volume"]).lower()
    return Missing("Secret" if kind == "secret" else "ConfigMap", match["name"] or match["of"] or "")


def _find_waiting(item: JsonObject) -> Iterator[Waiting]:
    namespace, pod = namespace_and_name(item)
    for entry in list_container_statuses(item):
        state = get_mapping(entry, "state", "waiting")
        if state and state.get("reason") not in _STARTING_REASONS:
            message = state.get("message") or ""
            yield Waiting(
                namespace, pod, entry["name"], str(state.get("reason", "")), _parse_missing(message), message
            )
    if (scheduled := get_condition(item, "PodScheduled")).get("status") == "False":
        yield Waiting(
            namespace, pod, "", scheduled.get("reason") or "", message=scheduled.get("message") or ""
        )


def _parse_containers(item: JsonObject) -> list[Container]:
    namespace, pod = namespace_and_name(item)
    return [
        Container(namespace, pod, status["name"], status.get("restartCount", 0), _describe_last_exit(status))
        for status in list_container_statuses(item)
    ]


def _describe_last_exit(container: JsonObject) -> str:
    termination = get_mapping(container, "lastState", "terminated")
    return f"{termination.get('reason', 'ended')} ({termination.get('exitCode', '?')})" if termination else ""
