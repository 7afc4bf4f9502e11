"""The databases of CloudNativePG, and their backups."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.findings.ref import Ref
from clusterspec.health.backups.model import CLAIM, Backup
from clusterspec.health.backups.objects import (
    backup_of,
    entry_of,
    is_redacted,
    named,
    needs_of,
    of_kind,
    text_at,
    time_at,
)
from clusterspec.health.fields import labels
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.workloads import idle
from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube.conditions import condition

_GROUP = "postgresql.cnpg.io"
CLUSTER = (_GROUP, "Cluster")
_BACKUP = (_GROUP, "Backup")
_DEFAULT_METHOD = "barmanObjectStore"


def claims(snapshot: Snapshot, cluster: Ref) -> list[Ref]:
    """Return the claims of the instances of a database."""
    in_namespace = snapshot.of(CLAIM, cluster.namespace)
    return [
        ref for ref, claim in in_namespace.items() if labels(claim).get("cnpg.io/cluster") == cluster.name
    ]


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the schedules, each with all runs of its database and method; then the runs that have no schedule."""
    runs = defaultdict[tuple[Ref, str], list[Ref]](list)
    for ref, item in of_kind(snapshot, _BACKUP).items():
        runs[_cluster_and_method(snapshot, ref, item)].append(ref)
    scheduled = set[tuple[Ref, str]]()
    for ref, item in of_kind(snapshot, (_GROUP, "ScheduledBackup")).items():
        cluster, method = _cluster_and_method(snapshot, ref, item)
        scheduled.add((cluster, method))
        backup = backup_of(snapshot, ref, [cluster] if cluster.name else [], _BACKUP, runs[cluster, method])
        yield replace(
            backup,
            is_named=True,
            last_success=max(backup.last_success or "", _own_word(snapshot, cluster, method))
            or backup.last_success,
            needs=() if method == "volumeSnapshot" else tuple(needs_of(snapshot, cluster)),
            no_destination=_lacks_destination(snapshot, cluster, method),
            is_snapshot=method == "volumeSnapshot",
            is_idle=idle.is_at_rest(snapshot, cluster),
            helpers=(cluster,) if _archives_nothing(snapshot, cluster) else (),
        )
    for (cluster, method), refs in runs.items():
        for ref in refs if (cluster, method) not in scheduled else ():
            yield replace(
                backup_of(snapshot, ref, [cluster], runs=[ref]), is_snapshot=method == "volumeSnapshot"
            )


def _cluster_and_method(snapshot: Snapshot, ref: Ref, item: JsonObject) -> tuple[Ref, str]:
    cluster = named(snapshot, CLUSTER, ref.namespace, text_at(item, "spec.cluster.name"))
    return cluster, text_at(item, "spec.method") or _DEFAULT_METHOD


def _archives_nothing(snapshot: Snapshot, cluster: Ref) -> bool:
    """Then its finding is one of its backups too: what was written since is in no copy."""
    return condition(snapshot.get(cluster), "ContinuousArchiving").get("status") == "False"


def _own_word(snapshot: Snapshot, cluster: Ref, method: str) -> str:
    """Return the last success that the database itself knows of."""
    item = of_kind(snapshot, CLUSTER).get(cluster)
    if item is None or method == "plugin":
        return ""
    by_method = table(item, "status", "lastSuccessfulBackupByMethod")
    if by_method and not is_redacted(method):
        return time_at(by_method, method)
    return time_at(item, entry_of(item).last_success)


def _lacks_destination(snapshot: Snapshot, cluster: Ref, method: str) -> str:
    """A database that tells of a backup by this method has the settings for it, whatever a file shows of them."""
    spec = table(of_kind(snapshot, CLUSTER).get(cluster), "spec")
    if not spec or is_redacted(method):
        return ""
    if method == "plugin":
        return "" if tables(spec.get("plugins")) else f"{cluster} has no spec.plugins"
    is_set_up = method in table(spec, "backup") or _own_word(snapshot, cluster, method)
    return "" if is_set_up else f"{cluster} has no spec.backup.{method}"
