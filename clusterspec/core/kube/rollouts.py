"""Reads the rollout progress of a workload."""

import math
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition, is_observed

ROLLOUT_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
_TEMPLATE_GENERATION = "deprecated.daemonset.template.generation"


@dataclass(frozen=True, slots=True, repr=False)
class RolloutStatus:
    """The pod counts of a workload. `kind` is separate because list items have no kind field."""

    kind: str
    item: JsonObject

    @property
    def desired(self) -> int:
        """The desired number of pods; for a DaemonSet, the number of eligible nodes."""
        if self.kind == "DaemonSet":
            return mapping_or_empty(self.item, "status").get("desiredNumberScheduled", 0)
        replicas = mapping_or_empty(self.item, "spec").get("replicas")
        return replicas if isinstance(replicas, int) else 1

    @property
    def existing(self) -> int:
        """The number of existing pods."""
        return self._count("replicas", "currentNumberScheduled")

    @property
    def ready(self) -> int:
        """The number of ready pods of any revision."""
        return self._count("readyReplicas", "numberReady")

    @property
    def updated(self) -> int:
        """The number of pods with the latest template."""
        return self._count("updatedReplicas", "updatedNumberScheduled")

    @property
    def old(self) -> int:
        """The number of outdated pods. For a DaemonSet, this includes nodes without a pod."""
        return max((self.desired if self.kind == "DaemonSet" else self.existing) - self.updated, 0)

    @property
    def remaining(self) -> int:
        """The number of pods that the controller will still replace or create automatically."""
        if self.is_paused or self.waits_for_deletion:
            return 0
        wanted = self.desired if self.kind == "DaemonSet" else max(self.desired, self.existing)
        return max(wanted - self.partition - self.updated, 0)

    @property
    def is_observed(self) -> bool:
        """Whether the status reflects the latest generation."""
        return is_observed(self.item)

    @property
    def is_complete(self) -> bool:
        """Whether exactly the desired number of pods exist, and all are ready and up to date."""
        return self.is_observed and self.ready == self.updated == self.desired and not self.old

    @property
    def has_foreign_status(self) -> bool:
        """Whether the status was not written by a Kubernetes controller, so it does not describe a rollout."""
        status = mapping_or_empty(self.item, "status")
        return "observedGeneration" not in status and any(status.values())

    @property
    def is_paused(self) -> bool:
        """Whether the rollout is paused."""
        return bool(mapping_or_empty(self.item, "spec").get("paused"))

    @property
    def is_overdue(self) -> bool:
        """Whether a Deployment's rollout has exceeded `progressDeadlineSeconds`."""
        return get_condition(self.item, "Progressing").get("reason") == "ProgressDeadlineExceeded"

    @property
    def waits_for_deletion(self) -> bool:
        """Whether a pod gets the latest template only when somebody deletes it."""
        return mapping_or_empty(self.item, "spec", "updateStrategy").get("type") == "OnDelete"

    @property
    def partition(self) -> int:
        """The number of StatefulSet pods that a partitioned rolling update leaves on the old template."""
        return self._rolling_update.get("partition") or 0

    @property
    def max_surge(self) -> int:
        """The number of nodes that may run both an old and a new DaemonSet pod during an update."""
        return self._resolve_node_count(self._rolling_update.get("maxSurge", 0))

    @property
    def max_unavailable(self) -> int:
        """The number of nodes that may lack an available DaemonSet pod during an update without surge."""
        return max(1, self._resolve_node_count(self._rolling_update.get("maxUnavailable", 1)))

    @property
    def revision(self) -> str:
        """The revision of the latest pod template; "" if unknown."""
        annotations = mapping_or_empty(self.item, "metadata", "annotations")
        if self.kind == "Deployment":
            return str(annotations.get(_REVISION_ANNOTATION, ""))
        if self.kind == "DaemonSet":
            # A DaemonSet's metadata.generation also increases with changes outside the pod template.
            return str(annotations.get(_TEMPLATE_GENERATION, ""))
        status = mapping_or_empty(self.item, "status")
        return str(status.get("currentPodHash" if self.kind == "Rollout" else "updateRevision") or "")

    def revision_of(self, pod: JsonObject, replica_set: JsonObject | None = None) -> str:
        """Return a pod's template revision, or "". For a Deployment, it comes from the ReplicaSet."""
        if self.kind == "Deployment":
            return str(mapping_or_empty(replica_set, "metadata", "annotations").get(_REVISION_ANNOTATION, ""))
        revision_label_by_kind = {
            "DaemonSet": "pod-template-generation",
            "Rollout": "rollouts-pod-template-hash",
        }
        label = revision_label_by_kind.get(self.kind, "controller-revision-hash")
        return str(mapping_or_empty(pod, "metadata", "labels").get(label, ""))

    def is_outdated(self, pod: JsonObject, replica_set: JsonObject | None = None) -> bool:
        """Whether a pod of this workload is known to use an older pod template."""
        pod_revision, latest_revision = self.revision_of(pod, replica_set), self.revision
        return bool(pod_revision and latest_revision) and pod_revision != latest_revision

    @property
    def _rolling_update(self) -> JsonObject:
        return mapping_or_empty(self.item, "spec", "updateStrategy", "rollingUpdate")

    def _count(self, field: str, daemon_set_field: str) -> int:
        key = daemon_set_field if self.kind == "DaemonSet" else field
        return mapping_or_empty(self.item, "status").get(key) or 0

    def _resolve_node_count(self, amount: object) -> int:
        """Convert a count or a percentage such as "25%" to nodes, rounding up as DaemonSets do."""
        number = str(amount).removesuffix("%")
        if not number.isdecimal():
            return 0
        return math.ceil(int(number) * self.desired / 100) if str(amount).endswith("%") else int(number)
