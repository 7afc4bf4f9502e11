"""Unavailable workloads, in the form stored in a run record. The `health` package detects them."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.rollouts import RolloutStatus

Kind = Literal["crash", "image", "configuration", "scheduling", "other"]
Key = tuple[str, str, str]
"""The kind, the namespace and the name of an object."""

_KINDS: Mapping[str, Kind] = {
    "CrashLoopBackOff": "crash",
    "CreateContainerConfigError": "configuration",
    "ErrImageNeverPull": "image",
    "ErrImagePull": "image",
    "ImagePullBackOff": "image",
    "InvalidImageName": "image",
    "OOMKilled": "crash",
    "Unschedulable": "scheduling",
}


@dataclass(frozen=True, slots=True)
class Trouble:
    """One reason that Kubernetes reports for an unavailable pod, such as "CrashLoopBackOff".

    `pod` is "" if the reason applies to the workload itself.
    """

    kind: Kind
    reason: str
    pod: str = ""
    container: str = ""
    message: str = field(default="", compare=False)

    def __str__(self) -> str:
        labelled_names = (("pod", self.pod), ("container", self.container))
        where = ", ".join(f"{what} {name}" for what, name in labelled_names if name)
        return ": ".join(filter(None, (where, self.reason, self.message)))


@dataclass(frozen=True, slots=True)
class Unhealthy:
    """An unavailable workload or standalone pod.

    `troubles` has one entry for each combination of reason and container. `rolling` means that a rollout is in
    progress, so that pods of two revisions exist.
    """

    kind: str
    namespace: str
    name: str
    ready: int = 0
    desired: int = 1
    troubles: tuple[Trouble, ...] = ()
    rolling: bool = False

    @property
    def headline(self) -> str:
        """The object, and how many of its pods are ready."""
        count = "" if self.kind == "Pod" else f": {self.ready} of {self.desired} ready"
        return f"{self.kind} {self.namespace}/{self.name}{count}"

    def __str__(self) -> str:
        return f"{self.headline} ({'; '.join(map(str, self.troubles)) or 'Kubernetes gives no reason'})"


@dataclass(frozen=True, slots=True)
class Availability:
    """The result of an availability check. `objects` counts the workloads and pods that were checked."""

    objects: int = field(compare=False)
    unavailable: tuple[Unhealthy, ...] = ()

    def __bool__(self) -> bool:
        return self.objects > 0

    def __str__(self) -> str:
        return "; ".join(map(str, self.unavailable)) or f"{self.objects} workloads and pods, all available"


def classify_reason(reason: str) -> Kind:
    """Return the kind of trouble for one of Kubernetes' reasons."""
    return _KINDS.get(reason, "other")


def count_pods(key: Key, item: JsonObject) -> Unhealthy:
    """Build an `Unhealthy` record with a workload's pod counts. Its `troubles` are left empty."""
    status = RolloutStatus(key[0], item)
    ready = max(status.ready, get_mapping(item, "status").get("availableReplicas", 0))
    return Unhealthy(*key, ready, status.desired, rolling=0 < status.updated < status.existing)
