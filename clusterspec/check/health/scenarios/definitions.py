"""Defines the health scenarios and the resource kinds that each one needs."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from clusterspec.check.health.backups.plans import is_backup_plan
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.redundancy import is_replicated_storage
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Check
from clusterspec.core.jsonobjects import get_mapping


@dataclass(frozen=True, slots=True)
class Scenario:
    """A health scenario and the objects that it checks.

    Attributes:
        id: the scenario's id. Like `title`, it must match the feature file.
        noun: the word for one checked object in messages.
        kinds: the kinds to check; empty for all.
        optional: whether such objects may be absent even on the platform that clusterspec specifies.
        needs: other kinds that are required to pass. Checking a Service requires the pods, for example.
        reads: other kinds that the rules use if available. The read-only role may list these too.
        whole_cluster: whether the scenario needs a snapshot of all namespaces.
        may_be_empty: the scenario passes if the kinds were listed and no object exists.
        selects: a filter for the objects to check; None for all.
        custom_kinds: optional custom resource kinds that the scenario reads.

    """

    id: str
    title: str
    noun: str
    kinds: tuple[str, ...] = ()
    optional: bool = False
    needs: tuple[str, ...] = ()
    reads: tuple[str, ...] = ()
    whole_cluster: bool = False
    may_be_empty: bool = False
    selects: Callable[[Snapshot, Ref], bool] | None = None
    custom_kinds: tuple[str, ...] = ()

    def applies_to(self, snapshot: Snapshot, ref: Ref) -> bool:
        """Whether the scenario checks an object."""
        kind_matches = not self.kinds or ref.kind in self.kinds
        return kind_matches and (self.selects is None or self.selects(snapshot, ref))

    def unread_in(self, snapshot: Snapshot) -> list[str]:
        """Return the scenario's subject kinds and required kinds that could not be listed."""
        return [kind for kind in (*self.kinds, *self.needs, *self.custom_kinds) if kind in snapshot.unread]

    def count(self, snapshot: Snapshot) -> int:
        """Return the number of objects in a snapshot that this scenario checks."""
        refs_in_scope = (ref for ref in snapshot.objects if snapshot.namespace in {"", ref.namespace})
        return sum(self.applies_to(snapshot, ref) for ref in refs_in_scope)


_FLUX_CONTROLLERS = frozenset(
    {"source-controller", "kustomize-controller", "helm-controller", "notification-controller"}
)
_KINDS_WITH_POD_TEMPLATE = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
_KINDS_FOR_SCHEDULING = ("CSINode", "PersistentVolume", "PersistentVolumeClaim", "RuntimeClass")


def _is_flux_controller(snapshot: Snapshot, ref: Ref) -> bool:
    labels = get_mapping(snapshot.get(ref), "metadata", "labels")
    return labels.get("app.kubernetes.io/part-of") == "flux" or ref.name in _FLUX_CONTROLLERS


def _is_aggregated_api(snapshot: Snapshot, ref: Ref) -> bool:
    return bool(get_mapping(snapshot.get(ref), "spec", "service"))


def _has_webhooks(snapshot: Snapshot, ref: Ref) -> bool:
    return bool(snapshot.get(ref).get("webhooks"))


SCENARIOS: Mapping[Check, Scenario] = {
    "workloads": Scenario(
        "workloads-available",
        "Every workload is available",
        "workload or pod",
        ("Deployment", "StatefulSet", "DaemonSet", "Pod"),
    ),
    "services": Scenario(
        "services-have-endpoints",
        "Every Service leads to a ready pod",
        "Service",
        ("Service",),
        needs=("Pod",),
    ),
    "references": Scenario("references-resolve", "Every reference resolves", "Kubernetes object"),
    "jobs": Scenario(
        "jobs-succeeded",
        "The last Job of every CronJob succeeded",
        "CronJob or Job",
        ("CronJob", "Job"),
        # The platform's only CronJobs are its backups, and backups are optional.
        optional=True,
    ),
    "terminating": Scenario("nothing-terminating", "Nothing is stuck Terminating", "Kubernetes object"),
    "conditions": Scenario("objects-ready", "Every object with conditions is Ready", "Kubernetes object"),
    "nodes": Scenario(
        "nodes-ready", "All nodes in the inventory are Ready", "node", ("Node",), whole_cluster=True
    ),
    "node-conditions": Scenario(
        "nodes-without-pressure", "No node reports a problem", "node", ("Node",), whole_cluster=True
    ),
    "flux": Scenario(
        "flux-running",
        "Flux runs",
        "Deployment of Flux",
        ("Deployment",),
        reads=("Pod",),
        selects=_is_flux_controller,
    ),
    "stores": Scenario(
        "secret-stores-ready",
        "Secret stores are Ready",
        "secret store",
        ("SecretStore", "ClusterSecretStore"),
    ),
    "claims": Scenario(
        "claims-not-deleted",
        "No PersistentVolumeClaim in use is being deleted",
        "PersistentVolumeClaim",
        ("PersistentVolumeClaim",),
        reads=("Pod",),
    ),
    "apis": Scenario(
        "aggregated-apis-available",
        "Every aggregated API is Available",
        "aggregated API",
        ("APIService",),
        whole_cluster=True,
        selects=_is_aggregated_api,
    ),
    "memory": Scenario("none-out-of-memory", "No container was recently OOMKilled", "pod", ("Pod",)),
    "next-pods": Scenario(
        "next-pods-have-objects",
        "The objects that pod templates refer to exist",
        "workload",
        _KINDS_WITH_POD_TEMPLATE,
        needs=("ConfigMap", "ServiceAccount"),
        reads=(
            "PersistentVolume",
            "PersistentVolumeClaim",
            "PriorityClass",
            "RuntimeClass",
            "Service",
            "StorageClass",
        ),
    ),
    "scheduling": Scenario(
        "next-pods-schedulable",
        "The next pod of every workload can be scheduled",
        "workload",
        _KINDS_WITH_POD_TEMPLATE,
        needs=("Node", "Pod"),
        reads=_KINDS_FOR_SCHEDULING,
        whole_cluster=True,
    ),
    "webhooks": Scenario(
        "webhooks-restartable",
        "No admission webhook blocks its own pods",
        "admission webhook",
        ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"),
        needs=("Namespace", "Pod", "Service"),
        whole_cluster=True,
        selects=_has_webhooks,
    ),
    "grants": Scenario(
        "nothing-granted-to-all",
        "RBAC grants no sensitive permissions to anonymous users or to all pods",
        "binding",
        ("RoleBinding", "ClusterRoleBinding"),
        needs=("ClusterRole", "Role"),
        whole_cluster=True,
    ),
    "quotas": Scenario(
        "quotas-left",
        "No ResourceQuota is nearly exhausted",
        "ResourceQuota",
        ("ResourceQuota",),
        may_be_empty=True,
    ),
    "addresses": Scenario(
        "addresses-left",
        "Pod capacity and IP addresses are not nearly exhausted",
        "node",
        ("Node",),
        needs=("ConfigMap", "Pod", "Service"),
        reads=("CiliumNode", "IPAddressPool"),
        whole_cluster=True,
    ),
    "backups": Scenario(
        "backups-work", "No backup is failing or overdue", "backup", optional=True, selects=is_backup_plan
    ),
}
"""The scenarios of ``clusterspec check``. Ids and titles mirror the feature files."""
EXTRA_SCENARIOS: Mapping[Check, Scenario] = {
    "next-secrets": Scenario(
        "next-pods-have-secrets",
        "The Secrets that pod templates refer to exist",
        "workload",
        _KINDS_WITH_POD_TEMPLATE,
        needs=("Secret",),
    ),
    "renewal": Scenario(
        "renewals-possible",
        "The prerequisites for renewing every certificate are met",
        "Secret",
        ("Secret",),
        needs=("Certificate",),
        reads=("Ingress", "Pod"),
        may_be_empty=True,
    ),
    "spreading": Scenario(
        "one-node-dispensable",
        "Replicas are spread, and the other nodes have capacity if one node fails",
        "workload",
        _KINDS_WITH_POD_TEMPLATE,
        needs=("Node", "Pod"),
        reads=_KINDS_FOR_SCHEDULING,
        whole_cluster=True,
    ),
    "controllers": Scenario(
        "pods-have-controllers", "Every long-running pod has a controller", "pod", ("Pod",)
    ),
    "administrators": Scenario(
        "no-pod-administers",
        "Only Flux and kube-system pods have cluster-admin permissions",
        "binding",
        ("ClusterRoleBinding",),
        needs=("ClusterRole", "Deployment", "Pod"),
        whole_cluster=True,
    ),
    "replicas": Scenario(
        "workloads-have-pods", "No workload is scaled to 0", "workload", ("Deployment", "StatefulSet")
    ),
    "budgets": Scenario(
        "budgets-allow-eviction",
        "Every PodDisruptionBudget allows an eviction when its pods are healthy",
        "PodDisruptionBudget",
        ("PodDisruptionBudget",),
    ),
    "rollouts": Scenario(
        "rollouts-finished",
        "No rollout is stuck or paused",
        "workload",
        ("Deployment", "StatefulSet", "DaemonSet"),
        reads=("Node", "Pod"),
    ),
    "paused": Scenario(
        "rollouts-finished", "No rollout is stuck or paused", "Deployment", ("Deployment",), may_be_empty=True
    ),
    "in-service": Scenario(
        "nodes-in-service", "Every node is in service", "node", ("Node",), needs=("Pod",), whole_cluster=True
    ),
    "evictions": Scenario(
        "evictions-safe",
        "No drain would be blocked or evict the last replicas of a workload",
        "pod",
        ("Pod",),
        needs=("Deployment", "PodDisruptionBudget", "StatefulSet"),
        custom_kinds=("Replica", "Setting", "Volume"),
    ),
    "comeback": Scenario(
        "moved-pods-start",
        "Evicted pods could be scheduled, and the objects that they refer to exist",
        "workload",
        ("Deployment", "StatefulSet", "DaemonSet"),
        needs=("Node", "Pod"),
        reads=(*_KINDS_FOR_SCHEDULING, "ConfigMap", "PriorityClass", "ServiceAccount"),
        whole_cluster=True,
    ),
    "admission": Scenario(
        "moved-pods-admitted",
        "Every fail-closed admission webhook for pods has a ready, replaceable pod",
        "admission webhook",
        ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"),
        needs=("Namespace", "Pod", "Service"),
        whole_cluster=True,
        may_be_empty=True,
    ),
    "redundancy": Scenario(
        "storage-not-degraded",
        "Replicated storage is not degraded",
        "Longhorn volume or Ceph cluster",
        optional=True,
        selects=is_replicated_storage,
        custom_kinds=("CephCluster", "Volume"),
    ),
    "running-backups": Scenario(
        "no-backup-running",
        "No backup would be interrupted",
        "backup",
        optional=True,
        selects=is_backup_plan,
        custom_kinds=("Backup", "CronJob", "Job", "ReplicationSource", "Snapshot"),
    ),
    "skew": Scenario(
        "versions-compatible",
        "The versions of kubelets and API servers are compatible",
        "node",
        ("Node",),
        needs=("Pod",),
        whole_cluster=True,
    ),
}
"""Further snapshot-based scenarios that ``clusterspec check`` does not run."""


def scenario_of(check: Check) -> Scenario:
    """Return the scenario of a check, whether or not ``clusterspec check`` runs it."""
    return SCENARIOS.get(check) or EXTRA_SCENARIOS[check]
