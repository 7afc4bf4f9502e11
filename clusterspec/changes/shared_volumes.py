"""Shared volumes: changes that give a PVC a second writer, or a CronJob that may be unable to read it.

Both states can be intended, so they are reported only as warnings about the change that introduces them.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec import text
from clusterspec.changes.model import Difference, Fingerprint, State
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.fields import get_desired_replicas, template
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import table, tables

SECOND_VOLUME_WRITER = Rule(
    "SecondVolumeWriter",
    summary="After a change, more than one pod mounts a ReadWriteOnce PVC for writing.",
    remediation="Keep one writer, unless the application supports sharing its files and all its pods run on one node.",
    failing="A registry with one PVC is scaled to two replicas.",
    harmless="A StatefulSet with a PVC for each pod is scaled to two replicas.",
    level="warning",
)
VOLUME_USER_DIFFERS = Rule(
    "VolumeUserDiffers",
    summary="After a change, a CronJob shares neither a user nor a group with the workload that writes its PVC.",
    remediation="Check that the CronJob can still read the files: `clusterspec verify --run-cronjobs`",
    failing="A backup now runs as user 65534, and the application writes its files as user 1000.",
    harmless="A backup runs as root, or has the application's group.",
    level="warning",
)
_IDENTITY_FIELD = re.compile(r"runAsUser|runAsGroup|fsGroup|supplementalGroups")


@dataclass(frozen=True, slots=True)
class _Mount:
    """A container's use of a PVC. ``user`` is None if the image decides it."""

    workload: Ref
    is_writable: bool
    user: int | None
    groups: frozenset[int]


def find_sharing_risks(
    snapshot: Snapshot, before: Fingerprint, changes: Sequence[Difference]
) -> Iterator[Finding]:
    """Yield a warning for each changed workload that now shares a PVC in a risky way."""
    changed = {change.object: change for change in changes}
    for pvc, mounts in _index_mounts(snapshot).items():
        writers = [mount for mount in mounts if mount.is_writable and mount.workload.kind != "CronJob"]
        replicas = {
            mount.workload: get_desired_replicas(mount.workload, snapshot.get(mount.workload))
            for mount in writers
        }
        former_states = {mount.workload: before.objects.get(mount.workload, State()) for mount in mounts}
        new_users = {ref for ref, state in former_states.items() if ref in changed and pvc not in state.uses}
        former_replicas = {
            ref: 0 if ref in new_users else _read_replicas(former_states[ref], count)
            for ref, count in replicas.items()
        }
        is_exclusive = table(snapshot.get(pvc), "spec").get("accessModes") == ["ReadWriteOnce"]
        if is_exclusive and sum(former_replicas.values()) <= 1 < sum(replicas.values()):
            yield Finding.of(
                SECOND_VOLUME_WRITER,
                next(ref for ref, count in replicas.items() if count > former_replicas[ref]),
                f"{sum(replicas.values())} pods of {text.join_with_and([*replicas])} now write to {pvc}, "
                "which is ReadWriteOnce",
            )
        edited = new_users | {
            ref
            for ref in former_states.keys() & changed.keys()
            if any(_IDENTITY_FIELD.search(field.path) for field in changed[ref].fields)
        }
        for reader in (mount for mount in mounts if mount.workload.kind == "CronJob"):
            culprit = next((mount.workload for mount in (reader, *writers) if mount.workload in edited), None)
            if culprit and writers and all(_lacks_access(reader, writer) for writer in writers):
                yield Finding.of(
                    VOLUME_USER_DIFFERS,
                    culprit,
                    f"{reader.workload} runs as user {reader.user}, but {writers[0].workload} writes to {pvc} as "
                    f"user {writers[0].user}, and they have no group in common",
                )


def _read_replicas(state: State, default: int) -> int:
    recorded = state.fields.get("spec.replicas", "")
    return int(recorded) if recorded.isdecimal() else default


def _lacks_access(reader: _Mount, writer: _Mount) -> bool:
    is_other_user = writer.user is not None and reader.user not in {None, 0, writer.user}
    return is_other_user and reader.groups.isdisjoint(writer.groups)


def _index_mounts(snapshot: Snapshot) -> dict[Ref, list[_Mount]]:
    mounts = defaultdict[Ref, list[_Mount]](list)
    kinds = ("Deployment", "StatefulSet", "CronJob")
    for ref, item in (entry for kind in kinds for entry in snapshot.of(kind).items()):
        spec = table(template(item), "spec")
        sources = {
            volume.get("name"): table(volume, "persistentVolumeClaim")
            for volume in tables(spec.get("volumes"))
        }
        # A backup often copies the data in an init container, whereas an application only prepares the volume there.
        init_containers = tables(spec.get("initContainers")) if ref.kind == "CronJob" else ()
        for container in (*tables(spec.get("containers")), *init_containers):
            context = {**table(spec, "securityContext"), **table(container, "securityContext")}
            group_ids = (
                context.get("runAsGroup"),
                context.get("fsGroup"),
                *context.get("supplementalGroups", ()),
            )
            groups = frozenset(group for group in group_ids if isinstance(group, int))
            for mount in tables(container.get("volumeMounts")):
                if source := sources.get(mount.get("name")):
                    pvc = Ref("PersistentVolumeClaim", ref.namespace, str(source.get("claimName")))
                    is_writable = not (source.get("readOnly") or mount.get("readOnly"))
                    mounts[pvc].append(_Mount(ref, is_writable, context.get("runAsUser"), groups))
    return mounts
