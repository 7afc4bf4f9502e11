"""StorageClasses, volumes, claims, and the workloads that provision and mount volumes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.look import Sight, Subject, Unseen
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.kubeobjects import Pod, Workload
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass, Volume


@dataclass(frozen=True, slots=True)
class Look:
    """provisioners: the workloads of the inventory's service "storage"; pending: pods."""

    classes: tuple[StorageClass, ...] | Unseen
    volumes: tuple[Volume, ...] | Unseen
    claims: tuple[Claim, ...] | Unseen
    deployments: tuple[Deployment, ...] | Unseen
    provisioners: tuple[Workload, ...] | Unseen
    pending: tuple[Pod, ...] | Unseen


def _pending(subject: Subject) -> tuple[Pod, ...]:
    return tuple(pod for pod in subject.ask(kubernetes.pods) if pod.phase == "Pending")


SIGHTS: Mapping[str, Sight] = {
    "classes": lambda subject: subject.ask(storage.classes),
    "volumes": lambda subject: subject.ask(storage.volumes),
    "claims": lambda subject: subject.ask(storage.claims),
    "deployments": lambda subject: subject.ask(storage.deployments),
    "provisioners": lambda subject: subject.workloads("storage"),
    "pending": _pending,
}
