"""Tool-independent data classes for backups and their runs."""

from dataclasses import dataclass
from typing import Literal

from clusterspec.core.findings.ref import Ref

PVC_KIND = "PersistentVolumeClaim"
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
"""A pseudo-reference for etcd, which is not an API object."""


@dataclass(frozen=True, slots=True)
class Run:
    """One backup attempt. Times are Kubernetes UTC timestamps; `ended` is "" if unknown."""

    object: Ref
    state: Literal["succeeded", "failed", "running"]
    started: str
    ended: str = ""

    def copy_of(self, data: Ref) -> Copied:
        """Return the evidence that this run backed up `data`."""
        return Copied(data, self.object, self.started, self.ended or self.started)


@dataclass(frozen=True, slots=True)
class Copied:
    """Evidence that a run backed up a PVC or database. The status "backed up" requires such evidence.

    Attributes:
        run: the object that provides the evidence.
        started: the start time. Without a UID, the evidence only applies to data that existed by then.
        uid: the UID of the data, if the tool records it.
        expires: when the tool deletes the backup; "" if unknown.
        part: the content of a partial backup, such as "the folder settings".
        doubt: why the evidence is uncertain and how to confirm it; "" if it is certain.
        store: the object that names this run's destination, which may differ from the plan's current one.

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
        """Whether the backup is certain and complete."""
        return not (self.doubt or self.part)


@dataclass(frozen=True, slots=True)
class LeftOut:
    """A PVC (`data`) that the last completed run should have included but skipped, with the reason (`why`)."""

    data: Ref
    run: Ref
    why: str
    remediation: str


@dataclass(frozen=True, slots=True)
class Needed:
    """An object (`target`) that a backup depends on.

    `what` is the target's role, "destination" or "credential". `by` is the object that refers to the target, and
    `is_absent` means that the target is known not to exist.
    """

    target: Ref
    what: str
    by: Ref
    is_absent: bool = False


@dataclass(frozen=True, slots=True)
class Backup:
    """A backup plan with its configuration and results.

    Attributes:
        tool: the backup product.
        plan: the object that declares the backup; for a one-off backup, the run itself.
        data: the PVCs and databases that the plan is configured to back up.
        is_one_run: the backup is one-off.
        is_named: the plan lists its data by name instead of using a selector.
        schedules: cron expressions.
        zone: the time zone of the schedules; "" if unknown.
        is_suspended: no further run starts.
        last_success: the time of the last success; "" if there is none, None if unknown.
        runs: the runs that still exist, oldest first.
        usual_seconds: the typical duration of a run; 0 if unknown.
        jitter_seconds: the maximum start delay.
        needs: the destinations and credentials.
        no_destination: why there is no destination; otherwise "".
        is_snapshot: the backup stays in the storage system of its source.
        writes_to_node: the backup is in a directory of the node that runs it.
        only_objects: the backup contains the PVC objects but not their files.
        is_unreadable: the snapshot does not show what the plan backs up.
        is_idle: the tool currently skips the data, for example an unused volume.
        subject: the object that records the last success, if that is not the plan.
        helpers: related objects, such as schedules.
        copied: the evidence from all runs, including data that is no longer selected.
        left_out: the PVCs missing from the last completed run.
        guess: for a CronJob that only looks like a backup by its name or mounts, advice on how to confirm that it
            is one; otherwise "".
        retention_seconds: the age at which a backup is deleted, even the last one; 0 for never.
        last_start: when the schedule last started a run. Set for tools that delete run objects when their backups
            expire.
        method: the backup method, if the tool has several independent ones.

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
        """The successful runs, oldest first."""
        return [run for run in self.runs if run.state == "succeeded"]

    @property
    def under_way(self) -> list[Run]:
        """The unfinished runs, except abandoned ones that started before the last success."""
        return [
            run for run in self.runs if run.state == "running" and run.started >= (self.last_success or "")
        ]

    @property
    def objects(self) -> tuple[Ref, ...]:
        """The objects whose findings also apply to this backup."""
        last_run = [run.object for run in self.runs if run.state != "running"][-1:]
        targets = (need.target for need in self.needs)
        return (self.plan, *self.helpers, *last_run, *targets)
