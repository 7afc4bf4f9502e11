"""The claims and databases of a snapshot, each with its backups."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec.findings.ref import Ref
from clusterspec.health.backups import plans, postgres, tools
from clusterspec.health.backups.cron_jobs import called_by
from clusterspec.health.backups.model import CLAIM, ETCD, Backup
from clusterspec.health.backups.objects import Users, is_made_by_a_tool, of_kind
from clusterspec.health.fields import created, is_scratch, owner
from clusterspec.health.snapshot import Snapshot
from clusterspec.text import listed

_TOOLS_OF_ONE_NAMESPACE = ("VolSync",)


@dataclass(frozen=True, slots=True)
class Data:
    """A claim, or a database with the claims of its instances.

    Attributes:
        ref: the claim or the database.
        claims: where it is stored.
        backups: those that have its files.
        objects_only: those that have only its object.
        destination_of: the plans whose copies it holds.
        doubt: why it may have a backup that the snapshot does not show; "" if it cannot.

    """

    ref: Ref
    claims: tuple[Ref, ...]
    backups: tuple[Backup, ...] = ()
    objects_only: tuple[Backup, ...] = ()
    destination_of: tuple[Ref, ...] = ()
    doubt: str = ""

    @property
    def plans(self) -> list[Backup]:
        """Its backups that are meant to run again."""
        return [backup for backup in self.backups if backup.schedules]


def every(snapshot: Snapshot) -> Sequence[Data]:
    """Return all data, by namespace and name; without the caches of tools, and claims that end with their pod."""
    return snapshot.derived(_every)


def _every(snapshot: Snapshot) -> list[Data]:
    stored = {ref: tuple(postgres.claims(snapshot, ref)) for ref in of_kind(snapshot, postgres.CLUSTER)}
    of_databases = {claim for claims in stored.values() for claim in claims}
    stored |= {ref: (ref,) for ref in snapshot.of(CLAIM) if ref not in of_databases and _lasts(snapshot, ref)}
    by_data = defaultdict[Ref, list[Backup]](list)
    destination_of = defaultdict[Ref, list[Ref]](list)
    for backup in plans.backups(snapshot):
        for ref in backup.data:
            by_data[ref].append(backup)
        for need in backup.needs:
            destination_of[need.target].append(backup.plan)
    if ETCD in by_data:
        stored[ETCD] = ()
    found: list[Data] = []
    for ref, claims in sorted(stored.items(), key=lambda pair: (pair[0].namespace, pair[0].name)):
        if snapshot.namespace not in {"", ref.namespace} or is_scratch(snapshot, ref):
            continue
        own = {
            (backup.plan, backup.only_objects): backup for part in (*claims, ref) for backup in by_data[part]
        }
        readable = [backup for backup in own.values() if not backup.is_unreadable]
        found.append(
            Data(
                ref,
                claims,
                tuple(backup for backup in readable if not backup.only_objects),
                tuple(backup for backup in readable if backup.only_objects),
                tuple(dict.fromkeys(destination_of[ref])),
                next(_doubts(snapshot, ref, claims), ""),
            )
        )
    return found


def _lasts(snapshot: Snapshot, claim: Ref) -> bool:
    above = owner(snapshot, claim)
    return not is_made_by_a_tool(snapshot, claim) and not (above and above.kind == "Pod")


def _doubts(snapshot: Snapshot, ref: Ref, claims: Sequence[Ref]) -> Iterator[str]:
    for backup in snapshot.derived(_unreadable):
        if backup.data:
            may_have_it = not {ref, *claims}.isdisjoint(backup.data)
        else:
            may_have_it = backup.tool not in _TOOLS_OF_ONE_NAMESPACE or backup.plan.namespace == ref.namespace
        if may_have_it:
            yield f"the objects do not show whether {backup.plan} copies it"
    yield from snapshot.derived(_unseen)


def _unreadable(snapshot: Snapshot) -> list[Backup]:
    return [backup for backup in plans.backups(snapshot) if backup.is_unreadable]


def _unseen(snapshot: Snapshot) -> list[str]:
    """Return why the snapshot may lack the plans of a tool."""
    if unread := sorted({"CronJob", "Pod", *(kind for _, kind in tools.kinds())} & snapshot.unread.keys()):
        return [f"{listed(unread)} could not be listed"]
    if snapshot.namespace and not snapshot.knows("Pod"):
        return [f"only the namespace {snapshot.namespace} was read, and Velero and Longhorn have their own"]
    return [] if _shows_a_tool(snapshot) else ["the file lists no CronJob, and no kind of any backup tool"]


def _shows_a_tool(snapshot: Snapshot) -> bool:
    """Whether backups were asked for. A dump has only the kinds that somebody has thought of."""
    kinds = {"CronJob", *(kind for _, kind in tools.kinds())}
    return any(kind.partition(".")[0] in kinds for kind in snapshot.complete)


def last_copy(snapshot: Snapshot, data: Data, backup: Backup) -> str | None:
    """Return the last success of a backup that has this data; "" if there is none, None if that is not known."""
    is_newer_than_the_run = backup.last_success and backup.last_success < created(snapshot.get(data.ref))
    return "" if is_newer_than_the_run and not backup.is_named else backup.last_success


def place(ref: Ref) -> str:
    """Return the name by which an owner means a claim or a database: "media/photos", or "etcd"."""
    return f"{ref.namespace}/{ref.name}" if ref.namespace else ref.name


def destination_claims(snapshot: Snapshot, backup: Backup) -> list[Ref]:
    """Return the claims that hold the copies of a backup, as far as the objects show them."""
    targets = [need.target for need in backup.needs]
    # An object store may run in the cluster itself.
    naming_a_store = [*targets, *(ref for ref in backup.data if ref.kind != CLAIM)]
    if backup.plan.kind != "CronJob":
        naming_a_store.append(backup.plan)
    servers = (server for ref in naming_a_store for server in called_by(snapshot, ref))
    return [
        *(target for target in targets if target.kind == CLAIM),
        *(claim for server in servers for claim in snapshot.derived(Users).claims(server)),
    ]
