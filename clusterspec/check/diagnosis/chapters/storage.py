"""Snapshot of StorageClasses, PersistentVolumes, PVCs, and the workloads that provision and mount volumes."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import Collector, Context, Unavailable
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.kubeobjects import Pod, Workload
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass, Volume


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the cluster's storage. `provisioners` are the workloads of the inventory's "storage" service."""

    classes: tuple[StorageClass, ...] | Unavailable
    volumes: tuple[Volume, ...] | Unavailable
    claims: tuple[Claim, ...] | Unavailable
    deployments: tuple[Deployment, ...] | Unavailable
    provisioners: tuple[Workload, ...] | Unavailable
    pending: tuple[Pod, ...] | Unavailable


def _list_pending_pods(context: Context) -> tuple[Pod, ...]:
    return tuple(pod for pod in context.ask(kubernetes.pods) if pod.phase == "Pending")


COLLECTORS: Mapping[str, Collector] = {
    "classes": lambda context: context.ask(storage.list_storage_classes),
    "volumes": lambda context: context.ask(storage.list_pvs),
    "claims": lambda context: context.ask(storage.list_pvcs),
    "deployments": lambda context: context.ask(storage.list_deployments),
    "provisioners": lambda context: context.workloads("storage"),
    "pending": _list_pending_pods,
}
