"""Determines whether the new version of a changed object has run. A test of old pods says nothing about a change."""

from collections import defaultdict

from clusterspec.check.health.fields import PodIndex, get_creation_time, is_alive, is_ready
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import is_condition_true
from clusterspec.verify.changes import Difference, Fingerprint, suspect_fields
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.verdicts.controller_outputs import is_since

BATCH_KINDS = frozenset({"CronJob", "Job"})
_WORKLOAD_KINDS = frozenset({*CONTROLLER_KINDS, *BATCH_KINDS, "Pod"})
_DATA_FIELDS = ("data", "binaryData", "spec.data", "spec.encryptedData", "spec.target", "spec.template")
"""The fields of ConfigMaps, Secrets and their producers that determine what a pod reads."""


class Activation:
    """Compares the start times of pods and Jobs with the times of changes."""

    def __init__(self, snapshot: Snapshot, fingerprint: Fingerprint) -> None:
        self._snapshot, self._pods = snapshot, snapshot.derived(PodIndex)
        self._fingerprint = fingerprint
        self._users = defaultdict[Ref, list[Ref]](list)
        for ref, state in fingerprint.objects.items():
            for used in state.uses:
                self._users[used].append(ref)

    def find_workloads(self, ref: Ref) -> list[Ref]:
        """Return a workload itself, or the workloads that use an object or the Secret that it produces."""
        if ref.kind in _WORKLOAD_KINDS:
            return [ref]
        sources = (ref, *(user for user in self._users[ref] if user.kind == "Secret"))
        return sorted(
            {user for source in sources for user in self._users[source] if user.kind in _WORKLOAD_KINDS}
        )

    def find_served(self, change: Difference) -> list[Ref]:
        """Return the workloads behind a Service, or those in a new Namespace."""
        ref, objects = change.object, self._fingerprint.objects
        if ref.kind == "Service" and ref in objects:
            return sorted(used for used in objects[ref].uses if used.kind in _WORKLOAD_KINDS)
        if ref.kind == "Namespace" and change.action == "added":
            return sorted(one for one in objects if one.namespace == ref.name and one.kind in _WORKLOAD_KINDS)
        return []

    def find_outdated_workload(self, change: Difference) -> Ref | None:
        """Return a workload whose pods still run with the version from before a change."""
        ref = change.object
        if ref.kind in CONTROLLER_KINDS:
            status = mapping_or_empty(self._snapshot.get(ref), "status")
            has_new_template = any(field.path.startswith("spec.template.") for field in change.fields)
            has_new_pods = status.get("updatedReplicas") or status.get("updatedNumberScheduled")
            return ref if has_new_template and self._list_pods(ref) and not has_new_pods else None
        if not changes_configuration(change):
            return None
        for workload in self.find_workloads(ref):
            pods = [] if workload.kind in BATCH_KINDS else self._list_pods(workload)
            if pods and not any(is_since(_get_start_time(pod), change) for pod in pods):
                return workload
        return None

    def find_completed_job(self, workload: Ref, change: Difference) -> Ref | None:
        """Return a Job, or a Job of a CronJob, that was created after a change and has completed."""
        for ref in (workload, *self._pods.owned.get(workload, ())):
            job = self._snapshot.get(ref)
            is_complete = ref.kind == "Job" and is_condition_true(job, "Complete")
            if is_complete and is_since(get_creation_time(job), change):
                return ref
        return None

    def is_ready(self, ref: Ref) -> bool:
        """Whether an object has a Ready condition for its current generation, or a Ready pod."""
        item = self._snapshot.get(ref)
        # A budget's controller sets this condition after it has counted enough healthy pods.
        ready = get_condition(item, "DisruptionAllowed" if ref.kind == "PodDisruptionBudget" else "Ready")
        generation = mapping_or_empty(item, "metadata").get("generation")
        is_current = ready.get("observedGeneration", generation) == generation
        return (ready.get("status") == "True" and is_current) or any(map(is_ready, self._list_pods(ref)))

    def _list_pods(self, workload: Ref) -> list[JsonObject]:
        return [*filter(is_alive, map(self._snapshot.get, self._pods.of.get(workload, ())))]


def changes_configuration(change: Difference) -> bool:
    """Whether a change alters the data of a ConfigMap or a Secret, directly or through an ExternalSecret."""
    is_configuration = change.object.kind == "ConfigMap" or change.object.kind.endswith("Secret")
    return is_configuration and (
        not change.fields or any(field.path.startswith(_DATA_FIELDS) for field in change.fields)
    )


def changes_behaviour(change: Difference) -> bool:
    """Whether a change is more than a label or an annotation."""
    return not change.fields or not all(suspect_fields.is_inert(change, field) for field in change.fields)


def _get_start_time(pod: JsonObject) -> str:
    """Return when the pod's longest-running container started."""
    statuses = filter_mappings(mapping_or_empty(pod, "status").get("containerStatuses"))
    start_times = (
        str(mapping_or_empty(status, "state", "running").get("startedAt", "")) for status in statuses
    )
    # The creation time comes from the API server's clock, so it is right even if the node's clock is behind.
    return max(get_creation_time(pod), min(start_times, default=""))
