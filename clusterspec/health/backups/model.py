"""A backup and its runs, whichever tool makes it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from clusterspec.findings.ref import Ref

CLAIM = "PersistentVolumeClaim"
INLINE_VOLUME = "InlineVolume"
"""The kind of a persistent volume that a pod declares without a PVC."""
INLINE_SOURCE_FIELDS = {
    "hostPath": ("path",),
    "nfs": ("server", "path"),
    "iscsi": ("iqn", "lun"),
    "cephfs": ("path",),
    "rbd": ("pool", "image"),
    "glusterfs": ("endpoints", "path"),
    "awsElasticBlockStore": ("volumeID",),
    "azureDisk": ("diskName",),
    "azureFile": ("shareName",),
    "cinder": ("volumeID",),
    "gcePersistentDisk": ("pdName",),
    "photonPersistentDisk": ("pdID",),
    "portworxVolume": ("volumeID",),
    "quobyte": ("volume",),
    "scaleIO": ("volumeName",),
    "storageos": ("volumeName",),
    "csi": (),
    "fc": (),
    "flexVolume": (),
    "flocker": (),
    "vsphereVolume": (),
}
"""The fields that identify an inline volume, by type. Without any, the volume is named after its workload."""
ETCD = Ref("Database", "", "etcd")
"""The cluster's own store, which is no object."""


@dataclass(frozen=True, slots=True)
class Run:
    """One attempt. Times are in UTC, as Kubernetes writes them; ended: "" if it does not say."""

    object: Ref
    state: Literal["succeeded", "failed", "running"]
    started: str
    ended: str = ""

    def copy_of(self, data: Ref) -> Copied:
        """Return the evidence that it has copied this."""
        return Copied(data, self.object, self.started, self.ended or self.started)


@dataclass(frozen=True, slots=True)
class Copied:
    """The evidence that one run has copied one claim or database. Nothing else makes a row "backed up".

    Attributes:
        data: what it has copied.
        run: the object that shows it.
        started: without a uid, only data that existed by then can be meant.
        ended: the time of the copy.
        uid: of the data, if the tool gives it.
        expires: when the tool deletes the copy; "" if it does not say.
        part: what it has, if that is not all: "the folder settings".
        doubt: why this may be no copy, and what would tell; "" if it is one.
        store: the object that says where this run has put it, if that need not be where its plan puts the next.

    """

    data: Ref
    run: Ref
    started: str
    ended: str
    uid: str = ""
    expires: str = ""
    part: str = ""
    doubt: str = ""
    store: Ref | None = None

    @property
    def is_whole(self) -> bool:
        """Whether a restore of it brings back the data."""
        return not (self.doubt or self.part)


@dataclass(frozen=True, slots=True)
class LeftOut:
    """A claim that the last completed run should have copied, and has not."""

    data: Ref
    run: Ref
    why: str
    remediation: str


@dataclass(frozen=True, slots=True)
class Needed:
    """An object without which a backup cannot be stored. what: "destination" or "credential". by: what names it."""

    target: Ref
    what: str
    by: Ref
    is_absent: bool = False


@dataclass(frozen=True, slots=True)
class Backup:
    """What one object of a tool copies, and how that has gone.

    Attributes:
        tool: the product.
        plan: the object that declares it; for a copy without a schedule, the run itself.
        data: the claims and databases that it is set to copy.
        is_one_run: it was made once, and nothing plans another.
        is_named: the plan names its data, and does not select them.
        schedules: cron expressions.
        zone: of these; "" if the objects do not say.
        is_suspended: no further run starts.
        last_success: "" if there is none; None if the snapshot lacks the objects that would tell.
        runs: those that still exist, the oldest first.
        usual_seconds: how long a run takes; 0 if that is not known.
        jitter_seconds: by which a start may be delayed.
        needs: its destinations and credentials.
        no_destination: why it has none; "" if it has.
        is_snapshot: the copy stays in the storage system of its source.
        writes_to_node: the copy is in a folder of the node on which the run takes place.
        only_objects: it copies the objects of the claims, and not their files.
        is_unreadable: the snapshot does not show what it copies.
        is_idle: the tool leaves out this data for now, as it does a volume that no pod uses.
        subject: the object that has its last success, if that is not the plan.
        helpers: further objects that take part, such as its schedules.
        copied: what its runs have copied, also what it is no longer set to.
        left_out: what its last completed run lacks.
        guess: only its name or its mounts say that it is a backup; this is what would settle it.
        retention_seconds: after which a copy is deleted, even the last one; 0 if it is not.
        last_start: of a schedule whose runs are deleted with their copies.
        method: of a tool whose methods are programs of their own.

    """

    tool: str
    plan: Ref
    data: tuple[Ref, ...]
    is_one_run: bool = False
    is_named: bool = False
    schedules: tuple[str, ...] = ()
    zone: str = ""
    is_suspended: bool = False
    last_success: str | None = ""
    runs: tuple[Run, ...] = ()
    usual_seconds: float = 0
    jitter_seconds: float = 0
    needs: tuple[Needed, ...] = ()
    no_destination: str = ""
    is_snapshot: bool = False
    writes_to_node: bool = False
    only_objects: bool = False
    is_unreadable: bool = False
    is_idle: bool = False
    subject: Ref | None = None
    helpers: tuple[Ref, ...] = ()
    copied: tuple[Copied, ...] = ()
    left_out: tuple[LeftOut, ...] = ()
    guess: str = ""
    retention_seconds: float = 0
    last_start: str = ""
    method: str = ""

    @property
    def succeeded(self) -> list[Run]:
        """Its runs that have, the oldest first."""
        return [run for run in self.runs if run.state == "succeeded"]

    @property
    def under_way(self) -> list[Run]:
        """Its runs that have not ended. One that a restart has abandoned is over once a later one has succeeded."""
        return [
            run for run in self.runs if run.state == "running" and run.started >= (self.last_success or "")
        ]

    @property
    def objects(self) -> tuple[Ref, ...]:
        """Those whose findings are findings of this backup."""
        last_run = [run.object for run in self.runs if run.state != "running"][-1:]
        targets = (need.target for need in self.needs)
        return (self.plan, *self.helpers, *last_run, *targets)
