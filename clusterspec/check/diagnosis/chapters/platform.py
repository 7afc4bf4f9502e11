"""Collects a snapshot of registry mirrors, the registry cache and the backup CronJobs."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.check.diagnosis.snapshot import NODE_TIMEOUT_SECONDS, Collector, Context, Unavailable
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import CronJob
from clusterspec.probes.cluster.kubeobjects import Pod, Workload
from clusterspec.probes.nodes import mirrors
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.target.inventory.services import ASSUMED_BACKUPS

_BACKED_UP_STORES = ("etcd", "vault")


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the platform services.

    Attributes:
        mirrored: The registries that the inventory lists as mirrored.
        mirrors: The registry mirrors configured on each node, by node name.
        registry: The workloads of the registry cache.
        pods: The pods in all namespaces, unready pods first.
        jobs: Maps "etcd" and "vault" to their backup CronJobs, or to None if the CronJob does not exist.
        at: The time of the snapshot, in UTC.

    """

    mirrored: tuple[str, ...] | Unavailable
    mirrors: Mapping[str, tuple[Mirror, ...] | Unavailable] | Unavailable
    registry: tuple[Workload, ...] | Unavailable
    pods: tuple[Pod, ...] | Unavailable
    jobs: Mapping[str, CronJob | None] | Unavailable
    at: datetime | Unavailable


def _get_mirrored_registries(context: Context) -> tuple[str, ...]:
    if context.inventory.registry is None:
        raise LookupError("the inventory has no [registry]")
    return context.inventory.registry.mirrored


def _collect_mirrors(context: Context) -> Mapping[str, tuple[Mirror, ...] | Unavailable]:
    def read_node_mirrors(node: str) -> tuple[Mirror, ...] | Unavailable:
        try:
            return mirrors.read_registry_mirrors(context.on_node(node), timeout=NODE_TIMEOUT_SECONDS)
        except (CannotObserve, LookupError) as error:  # one node that is off does not hide the others
            return Unavailable(str(error))

    return map_concurrently(read_node_mirrors, [node.name for node in context.inventory.nodes])


def _list_pods(context: Context) -> tuple[Pod, ...]:
    return tuple(sorted(context.ask(kubernetes.pods), key=lambda pod: (pod.ready, pod.namespace, pod.name)))


def _read_backup_cron_jobs(context: Context) -> Mapping[str, CronJob | None]:
    backup_config = context.inventory.backups
    jobs = map_concurrently(
        lambda store: backups.get_cron_job(context.api(), *backup_config.job(store)), _BACKED_UP_STORES
    )
    # A missing CronJob explains nothing on a cluster that never claimed to have it.
    is_assumed = backup_config is ASSUMED_BACKUPS and not context.inventory.conventions
    return {store: job for store, job in jobs.items() if job or not is_assumed}


COLLECTORS: Mapping[str, Collector] = {
    "mirrored": _get_mirrored_registries,
    "mirrors": _collect_mirrors,
    "registry": lambda context: context.workloads("registry"),
    "pods": _list_pods,
    "jobs": _read_backup_cron_jobs,
    "at": lambda _: datetime.now(tz=UTC),
}
