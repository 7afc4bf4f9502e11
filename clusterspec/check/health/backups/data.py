"""Lists the PVCs, databases and inline volumes in a cluster snapshot, each with its backups.

A plan alone is not enough: data counts as backed up only with unexpired evidence (a `Copied` record) that a run
included that exact PVC.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from clusterspec.check.health.backups import (
    credentials,
    cron_jobs,
    inline_volumes,
    longhorn,
    plans,
    postgres,
    tools,
)
from clusterspec.check.health.backups.model import ETCD, INLINE_VOLUME, PVC_KIND, Backup, Copied
from clusterspec.check.health.backups.objects import get_by_kind, is_made_by_a_tool, list_dependencies, uid_of
from clusterspec.check.health.fields import get_creation_time, get_owner, is_scratch
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import join_with_and

_REPLICATION_DESTINATION = ("volsync.backube", "ReplicationDestination")
_DATA_KINDS = frozenset({"Cluster", "Volume", "Replica"})
"""The kinds in ``tools.toml`` that describe the data, not its backups."""
_NAMESPACE_SCOPED_TOOLS = ("VolSync",)


@dataclass(frozen=True, slots=True)
class Data:
    """A PVC, an inline volume, or a database with the PVCs of its instances.

    Attributes:
        ref: the PVC, the inline volume or the database.
        claims: the PVCs that store the data.
        backups: the backups that are configured to include the files, or that already contain them.
        objects_only: the backups that contain only the Kubernetes object.
        destination_of: the backup plans that write to this volume.
        doubt: why a backup may exist that the snapshot does not show; otherwise "".
        copies: for each plan, the evidence of its newest unexpired backup. Complete backups take precedence.
        expired: when a backup of the data last expired; "" if none did.
        guess: if a CronJob only appears to be a backup of this data or to this volume, advice on how to confirm it;
            otherwise "".

    """

    ref: Ref
    claims: tuple[Ref, ...]
    backups: tuple[Backup, ...] = ()
    objects_only: tuple[Backup, ...] = ()
    destination_of: tuple[Ref, ...] = ()
    doubt: str = ""
    copies: Mapping[Ref, Copied] = field(default_factory=dict[Ref, Copied], hash=False)
    expired: str = ""
    guess: str = ""

    @property
    def whole_copies(self) -> list[tuple[Backup, Copied]]:
        """The backups from which the data can be fully restored."""
        pairs = ((backup, self.copies.get(backup.plan)) for backup in self.backups)
        return [(backup, copied) for backup, copied in pairs if copied and copied.is_whole]

    @property
    def plans(self) -> list[Backup]:
        """The scheduled backups of the data."""
        return [backup for backup in self.backups if backup.schedules]


def list_data(snapshot: Snapshot) -> Sequence[Data]:
    """Return all persistent data by namespace and name, except tool caches and ephemeral PVCs."""
    return snapshot.derived(_collect_data)


def _collect_data(snapshot: Snapshot) -> list[Data]:
    pvcs_by_data = {
        ref: tuple(postgres.list_pvcs(snapshot, ref)) for ref in get_by_kind(snapshot, postgres.CLUSTER_KIND)
    }
    database_pvcs = {pvc for pvcs in pvcs_by_data.values() for pvc in pvcs}
    pvcs_by_data |= {
        ref: (ref,)
        for ref in snapshot.of(PVC_KIND)
        if ref not in database_pvcs and _is_persistent(snapshot, ref)
    }
    index = snapshot.derived(_Index)
    if ETCD in index.configured_backups:
        pvcs_by_data[ETCD] = ()
    backup_plans = {backup.plan for backup in plans.backups(snapshot)}
    for ref, usage in inline_volumes.find_all(snapshot).items():
        # The destination of a backup appears in the row of its source.
        if not all(cron_jobs.is_named_as_backup(snapshot, writer) for writer in usage.writers - backup_plans):
            pvcs_by_data[ref] = ()
    return [
        _build_data(snapshot, index, ref, pvcs)
        for ref, pvcs in sorted(pvcs_by_data.items(), key=lambda pair: (pair[0].namespace, pair[0].name))
        if snapshot.namespace in {"", ref.namespace} and not is_scratch(snapshot, ref)
    ]


class _Index:
    """For each PVC and database: its configured backups, completed backups, and plans writing to it."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.configured_backups = defaultdict[Ref, list[Backup]](list)
        self.copied = defaultdict[Ref, list[tuple[Backup, Copied]]](list)
        self.written = defaultdict[Ref, dict[Ref, str]](dict)
        """For each destination, the plans that write to it, mapped to their `Backup.guess` advice."""
        for backup in plans.backups(snapshot):
            for ref in backup.data:
                self.configured_backups[ref].append(backup)
            for copied in credentials.flag_replaced_password(snapshot, backup):
                if _matches_current_pvc(snapshot, copied):
                    self.copied[copied.data].append((backup, copied))
            for need in backup.needs:
                self.written[need.target][backup.plan] = backup.guess
        for receiver in get_by_kind(snapshot, _REPLICATION_DESTINATION):
            for need in list_dependencies(snapshot, receiver):
                self.written[need.target][receiver] = ""


def _matches_current_pvc(snapshot: Snapshot, copied: Copied) -> bool:
    """Whether the evidence is for the current PVC rather than an earlier one with the same name."""
    item = snapshot.get(copied.data)
    if copied.uid and uid_of(item):
        return copied.uid == uid_of(item)
    return get_creation_time(item) <= copied.started


def _build_data(snapshot: Snapshot, index: _Index, ref: Ref, pvcs: tuple[Ref, ...]) -> Data:
    member_refs = dict.fromkeys((*pvcs, ref))  # a database can be backed up directly or through its PVCs
    configured_backups = [
        backup
        for member_ref in member_refs
        for backup in index.configured_backups.get(member_ref, ())
        if not backup.is_unreadable
    ]
    backups = {backup.plan: backup for backup in configured_backups if not backup.only_objects}
    evidence = [
        (backup, _flag_database_files(ref, copied))
        for member_ref in member_refs
        for backup, copied in index.copied.get(member_ref, ())
    ]
    copies: dict[Ref, Copied] = {}
    expired = ""
    # Sort the best evidence last (complete, then certain, then newest), so that it replaces its plan's other records.
    for backup, copied in sorted(
        evidence, key=lambda pair: (pair[1].is_whole, not pair[1].doubt, pair[1].ended)
    ):
        if copied.expires and snapshot.age(copied.expires) >= 0:
            expired = max(expired, copied.expires)
            continue
        copies[backup.plan] = copied
        # A plan that no longer selects this data is treated as a one-off backup.
        backups.setdefault(backup.plan, replace(backup, schedules=(), is_one_run=True, is_suspended=False))
    doubts = [*_list_doubts(snapshot, ref, pvcs)]
    if not any(copied.is_whole for copied in copies.values()):
        doubts += (
            copied.doubt for plan, copied in copies.items() if copied.doubt and not backups[plan].guess
        )
        doubts += (
            f"the backup runs of {plan} were not read"
            for plan, backup in backups.items()
            if backup.last_success is None
        )
    advice_by_writer = index.written.get(ref, {})
    guesses = (*(backup.guess for backup in backups.values()), *advice_by_writer.values())
    objects_only = {backup.plan: backup for backup in configured_backups if backup.only_objects}
    return Data(
        ref,
        pvcs,
        backups=tuple(backups.values()),
        objects_only=tuple(objects_only.values()),
        destination_of=tuple(plan for plan, guess in advice_by_writer.items() if not guess),
        doubt=doubts[0] if doubts else "",
        copies=copies,
        expired=expired,
        guess=next(filter(None, guesses), ""),
    )


def _flag_database_files(ref: Ref, copied: Copied) -> Copied:
    """Mark a file-level backup of a database as uncertain.

    The database keeps writing while its files are read, and it may span several PVCs.
    """
    if copied.data == ref or copied.doubt:
        return copied
    return replace(
        copied,
        doubt=f"{copied.run} is a file-level backup of the database and may be inconsistent; test a restore",
    )


def _is_persistent(snapshot: Snapshot, pvc: Ref) -> bool:
    parent = get_owner(snapshot, pvc)
    return not is_made_by_a_tool(snapshot, pvc) and not (parent and parent.kind == "Pod")


def _list_doubts(snapshot: Snapshot, ref: Ref, pvcs: Sequence[Ref]) -> Iterator[str]:
    """Yield the reasons why the data may have a backup that the snapshot does not show."""
    for backup in snapshot.derived(_list_unreadable_backups):
        if backup.data or ref.kind == INLINE_VOLUME:
            may_include_data = not {ref, *pvcs}.isdisjoint(backup.data)
        else:
            may_include_data = (
                backup.tool not in _NAMESPACE_SCOPED_TOOLS or backup.plan.namespace == ref.namespace
            )
        if may_include_data:
            yield f"it is unknown whether {backup.plan} backs up this data"
    if not any(backup.schedules for backup in snapshot.derived(_Index).configured_backups.get(ref, ())):
        yield from filter(None, [postgres.explain_unlisted_schedules(snapshot, ref)])
        volume = longhorn.map_pvcs_to_volumes(snapshot).get(ref)
        if volume and not snapshot.knows("RecurringJob", volume.namespace):
            yield "Longhorn's RecurringJobs were not listed"
    yield from snapshot.derived(_explain_missing_plans)


def _list_unreadable_backups(snapshot: Snapshot) -> list[Backup]:
    return [backup for backup in plans.backups(snapshot) if backup.is_unreadable]


def _explain_missing_plans(snapshot: Snapshot) -> list[str]:
    required_kinds = {
        "CronJob",
        "Pod",
        *(kind for _, kind in tools.load_kinds().keys() - {_REPLICATION_DESTINATION}),
    }
    if unread := sorted(required_kinds & snapshot.unread.keys()):
        return [f"{join_with_and(unread)} could not be listed"]
    if snapshot.namespace and not snapshot.knows("Pod"):
        return [
            f"only the namespace {snapshot.namespace} was read, but Velero and Longhorn use their own namespaces"
        ]
    if not _has_backup_kinds(snapshot):
        return ["the file contains no CronJobs and no resources of a backup tool"]
    return []


def _has_backup_kinds(snapshot: Snapshot) -> bool:
    """Whether any backup-related kind was listed. A dump only has the kinds that its author selected."""
    kinds = {"CronJob", *(kind for _, kind in tools.load_kinds())} - _DATA_KINDS
    return any(kind.partition(".")[0] in kinds for kind in snapshot.complete)


def get_last_backup_time(snapshot: Snapshot, data: Data, backup: Backup) -> str | None:  # noqa: ARG001
    """Return when `backup` last backed up `data`; "" if it never has, None if that is unknown."""
    if copied := data.copies.get(backup.plan):
        return None if copied.doubt else copied.ended
    return None if backup.last_success is None else ""


def format_name(ref: Ref) -> str:
    """Return the user-facing name of a PVC or database, such as "media/photos" or "etcd"."""
    return f"{ref.namespace}/{ref.name}" if ref.namespace else ref.name
