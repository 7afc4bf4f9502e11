"""Accessors for the Kubernetes object fields that several analyzers read."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.text import shorten_error

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController")
SCRATCH_NAME_PATTERN = re.compile(r"clusterspec-[0-9a-f]{8}-")
"""Matches the name prefix of the temporary objects that test scenarios create."""
_MANAGED_BY = "app.kubernetes.io/managed-by"
_MAX_MESSAGE_LENGTH = 600
_MAX_OWNER_DEPTH = 8
"""Maximum number of owner references to follow, because they may form a cycle."""


def to_single_line(text: object) -> str:
    """Collapse a message to one line. A long message keeps its error, or else its beginning and end."""
    return shorten_error(" ".join(str(text or "").split()), _MAX_MESSAGE_LENGTH)


def quote_condition(ref: Ref, status_condition: JsonObject) -> Evidence:
    """Return a status condition as evidence."""
    state = "=".join(str(status_condition[key]) for key in ("type", "status") if key in status_condition)
    return Evidence(f"condition {state} of {ref}", _format_reason_and_message(status_condition))


def quote_event(ref: Ref, event: JsonObject) -> Evidence:
    """Return an Event as evidence."""
    return Evidence(f"event of {ref}", _format_reason_and_message(event))


def _format_reason_and_message(record: JsonObject) -> str:
    return to_single_line(": ".join(str(record[key]) for key in ("reason", "message") if record.get(key)))


def get_creation_time(item: JsonObject) -> str:
    """Return when an object was created."""
    return get_mapping(item, "metadata").get("creationTimestamp") or ""


def get_pod_template(item: JsonObject) -> JsonObject:
    """Return a pod itself, or the template of a workload's pods; empty for other objects."""
    if item.get("kind") == "Pod":
        return item
    pod_template = mapping_or_empty(mapping_or_empty(item, "spec", "jobTemplate") or item, "spec", "template")
    return pod_template if filter_mappings(mapping_or_empty(pod_template, "spec").get("containers")) else {}


def get_containers(pod: JsonObject) -> list[JsonObject]:
    """Return the containers of a pod or a template, then its init containers."""
    spec = mapping_or_empty(pod, "spec")
    return [*filter_mappings(spec.get("containers")), *filter_mappings(spec.get("initContainers"))]


def is_alive(pod: JsonObject) -> bool:
    """Whether a pod has neither terminated nor been deleted."""
    ended = get_mapping(pod, "status").get("phase") in {"Succeeded", "Failed"}
    return not ended and "deletionTimestamp" not in pod["metadata"]


def is_ready(pod: JsonObject) -> bool:
    """Whether a pod gets the traffic of its Services."""
    return is_condition_true(pod, "Ready") and is_alive(pod)


def get_owner(snapshot: Snapshot, ref: Ref) -> Ref | None:
    """Return the controller of an object, or else its first owner; the snapshot may not have it."""
    owners = get_list(snapshot.get(ref), "metadata", "ownerReferences")
    if not owners:
        return None
    controller = max(owners, key=lambda reference: bool(reference.get("controller")))
    kind, name = qualify_kind(controller["kind"], controller.get("apiVersion")), controller["name"]
    # An owner may be cluster-scoped, and a hand-written reference may misspell its API group.
    candidates = (
        Ref(kind, ref.namespace, name),
        Ref(kind, "", name),
        Ref(controller["kind"], ref.namespace, name),
    )
    return next((candidate for candidate in candidates if candidate in snapshot.objects), candidates[0])


class PodIndex:
    """Index of pods by workload and label. Obtain it with `snapshot.derived(PodIndex)`.

    Attributes:
        workload: each pod's workload; a pod without a controller in the snapshot maps to itself.
        of: the pods of each workload, including terminated pods.
        owned: the objects that each object owns.

    """

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._workload_cache: dict[Ref, Ref] = {}
        self._owners = {ref: get_owner(snapshot, ref) for ref in snapshot.objects}
        self.workload: dict[Ref, Ref] = {}
        self.of = defaultdict[Ref, list[Ref]](list)
        self.owned = defaultdict[Ref, list[Ref]](list)
        self._labelled = defaultdict[tuple[str, str, str], list[Ref]](list)
        for ref, owner_ref in self._owners.items():
            if owner_ref:
                self.owned[owner_ref].append(ref)
        for ref in sorted(snapshot.of("Pod")):
            self.workload[ref] = self.top(ref)
            self.of[self.workload[ref]].append(ref)
        for ref, item in snapshot.objects.items():
            if ref.kind in {"Pod", "CronJob", "Job"} or (ref.kind in WORKLOAD_KINDS and self.top(ref) == ref):
                for pair in labels_of(get_pod_template(item)).items():
                    self._labelled[ref.namespace, *pair].append(ref)

    def top(self, ref: Ref) -> Ref:
        """Return the workload that owns a pod, ReplicaSet or Job. Any other object is returned unchanged."""
        if ref not in self._workload_cache:
            self._workload_cache[ref] = self._find_workload(ref)
        return self._workload_cache[ref]

    def _find_workload(self, ref: Ref) -> Ref:
        snapshot, owner_ref = self._snapshot, self._owners.get(ref)
        if owner_ref is None or owner_ref.kind == "Node" or ref.kind not in {"Pod", "ReplicaSet", "Job"}:
            return ref
        if owner_ref in snapshot.objects:
            return self.top(owner_ref) if owner_ref.kind != ref.kind else ref
        # A ReplicaSet's name is its Deployment's name plus a hash.
        labels = labels_of(snapshot.get(ref))
        name, _, suffix = owner_ref.name.rpartition("-")
        deployment = Ref("Deployment", ref.namespace, name)
        name_matches = owner_ref.kind == "ReplicaSet" and labels.get("pod-template-hash", suffix) == suffix
        selector = get_mapping(snapshot.get(deployment), "spec", "selector")
        return (
            deployment
            if name_matches and deployment in snapshot.objects and selector_matches(selector, labels)
            else ref
        )

    def labelled(self, namespace: str, wanted: Mapping[str, str]) -> Sequence[Ref]:
        """Return the pods that have these labels, and the workloads whose templates have them."""
        with_each_label = (self._labelled.get((namespace, *pair), ()) for pair in wanted.items())
        candidates = min(with_each_label, key=len, default=())
        return [
            ref
            for ref in candidates
            if wanted.items() <= labels_of(get_pod_template(self._snapshot.get(ref))).items()
        ]

    def alive(self, workload: Ref) -> Iterator[tuple[Ref, JsonObject]]:
        """Yield the pods of a workload that have neither terminated nor been deleted."""
        pods = ((ref, self._snapshot.get(ref)) for ref in self.of.get(workload, ()))
        return ((ref, pod) for ref, pod in pods if is_alive(pod))


def get_desired_replicas(ref: Ref, item: JsonObject) -> int:
    """Return how many pods a workload should have."""
    return RolloutStatus(ref.kind, item).desired


def is_scratch(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object was created by a scenario, or is owned by such an object."""
    current: Ref | None = ref
    for _ in range(_MAX_OWNER_DEPTH):
        if current is None:
            break
        item = snapshot.get(current)
        pvc_namespace = mapping_or_empty(item, "spec", "claimRef").get("namespace", "")
        namespace_labels = labels_of(snapshot.get(Ref("Namespace", "", current.namespace)))
        is_managed = "clusterspec" in {labels_of(item).get(_MANAGED_BY), namespace_labels.get(_MANAGED_BY)}
        if is_managed or SCRATCH_NAME_PATTERN.search(f"{current.namespace} {current.name} {pvc_namespace}"):
            return True
        current = get_owner(snapshot, current)
    return False
