"""Registry mirrors, the registry cache, and the CronJobs for backups."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.diagnosis.look import ON_NODE, Sight, Subject, Unseen
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import CronJob
from clusterspec.probes.cluster.kubeobjects import Pod, Workload
from clusterspec.probes.nodes import mirrors
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import at_once

_STORES = ("etcd", "vault")


@dataclass(frozen=True, slots=True)
class Look:
    """The platform's services at one moment. at: that moment, in UTC.

    mirrored: the registries to mirror, as planned. mirrors: of each node. registry: the workloads of the registry
    cache. pods: of all namespaces, the unready ones first. jobs: the CronJob for the snapshots of each store ("etcd",
    "vault"); None if it does not exist.
    """

    mirrored: tuple[str, ...] | Unseen
    mirrors: Mapping[str, tuple[Mirror, ...] | Unseen] | Unseen
    registry: tuple[Workload, ...] | Unseen
    pods: tuple[Pod, ...] | Unseen
    jobs: Mapping[str, CronJob | None] | Unseen
    at: datetime | Unseen


def _mirrored(subject: Subject) -> tuple[str, ...]:
    if subject.inventory.registry is None:
        raise LookupError("the inventory has no [registry]")
    return subject.inventory.registry.mirrored


def _mirrors(subject: Subject) -> Mapping[str, tuple[Mirror, ...] | Unseen]:
    def ask(node: str) -> tuple[Mirror, ...] | Unseen:
        try:
            return mirrors.mirrors(subject.on_node(node), timeout=ON_NODE)
        except (CannotObserve, LookupError) as error:  # one node that is off does not hide the others
            return Unseen(str(error))

    return at_once(ask, [each.name for each in subject.inventory.nodes])


def _pods(subject: Subject) -> tuple[Pod, ...]:
    return tuple(sorted(subject.ask(kubernetes.pods), key=lambda pod: (pod.ready, pod.namespace, pod.name)))


def _jobs(subject: Subject) -> Mapping[str, CronJob | None]:
    wanted = subject.inventory.backups
    return at_once(lambda store: backups.cron_job(subject.api(), *wanted.job(store)), _STORES)


SIGHTS: Mapping[str, Sight] = {
    "mirrored": _mirrored,
    "mirrors": _mirrors,
    "registry": lambda subject: subject.workloads("registry"),
    "pods": _pods,
    "jobs": _jobs,
    "at": lambda _: datetime.now(tz=UTC),
}
