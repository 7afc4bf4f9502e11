"""Finds changes that delete, move or endanger persistent data while all pods stay Ready."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.backups import cron_jobs, postgres
from clusterspec.check.health.backups.model import PVC_KIND
from clusterspec.check.health.backups.objects import get_by_kind, text_at, uid_of
from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.binding import get_bound_pvc
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.text import join_with_and
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.changes.model import (
    BoundVolume,
    DesiredState,
    Difference,
    Fingerprint,
    strip_kustomize_hash,
)

VOLUME_DELETED = Rule(
    "VolumeDeleted",
    summary="A change deleted or replaced a bound PVC, and its volume was not retained.",
    remediation="Restore the data from a backup; reverting the change does not bring it back.",
    failing="Flux prunes a PVC whose volume has the reclaim policy Delete.",
    harmless="The PVC of an ephemeral volume is deleted with its pod.",
    permanent=True,
)
VOLUME_RETAINED = Rule(
    "VolumeRetained",
    summary="A change deleted or replaced a bound PVC. Its data remains on a volume that no PVC uses.",
    remediation="If the data is still needed, bind a PVC to that volume.",
    failing="Flux prunes a PVC whose volume has the reclaim policy Retain.",
    harmless="A PVC is renamed and bound to the same volume.",
    level="warning",
)
DATA_LOCATION_CHANGED = Rule(
    "DataLocationChanged",
    summary="A change altered where a workload with a persistent volume keeps its data.",
    remediation="Check that the application still shows its existing data. If not, move the data or revert the change.",
    failing="Gitea's repository root changes from /data/git to /data/git/repositories.",
    harmless="A log file moves to another directory of the volume.",
    level="warning",
)
SECOND_WRITER_ADDED = Rule(
    "SecondWriterAdded",
    summary="A change lets several pods write to a ReadWriteOnce PVC that had one writer.",
    remediation="Keep one writer, unless the application supports several instances on the same files.",
    failing="A Deployment with a ReadWriteOnce PVC is scaled to two replicas.",
    harmless="A StatefulSet with a PVC per replica is scaled up.",
    level="warning",
)
BACKUP_USER_DIFFERS = Rule(
    "BackupUserDiffers",
    summary="After a change, a backup CronJob runs with a different user and groups than the workload that "
    "writes the PVC.",
    remediation="Run the backup once to check that it can read the files, or run it as the application's user.",
    failing="An application writes as user 1000, and its backup now runs as user 65534.",
    harmless="The backup runs as root.",
    level="warning",
)
_IDENTITY_FIELD = re.compile(r"runAsUser|runAsGroup|fsGroup$|supplementalGroups|capabilities|claimName")
_WRITER_FIELD = re.compile(r"(?i)replicas|volume")
_LOCATION_FIELD = re.compile(r"^data\b|volume|\.(?:env|args|command|workingDir)")
_NAMES_SHOWN = 3

DataRisk = tuple[Finding, list[Difference]]
"""A finding with the changes that caused it."""


def check_volume(snapshot: Snapshot, pvc: Ref, former: BoundVolume) -> Finding | None:
    """Report a PVC that no longer has the volume to which it was bound."""
    pvc_object, volume_ref = snapshot.get(pvc), Ref("PersistentVolume", "", former.name)
    volume = snapshot.get(volume_ref)
    is_recreated = bool(volume and former.uid and uid_of(volume) != former.uid)
    if not (pvc_object or snapshot.lacks(pvc)):
        return None  # the PVC could not be read
    claimants = (pvc_object, volume and snapshot.get(get_bound_pvc(volume)))
    is_in_use = any(_is_bound_to(claimant, former.name) for claimant in claimants)
    if is_in_use and (not is_recreated or former.reclaim_policy == "Retain"):
        return None  # this PVC or a renamed one still has the data
    if former.database_uid and _has_ready_instance(snapshot, former.database_uid):
        return None  # every instance of a database has all of its data
    return _describe_lost_volume(snapshot, pvc, former, is_recreated=is_recreated)


def _has_ready_instance(snapshot: Snapshot, database_uid: str) -> bool:
    return any(
        uid_of(database) == database_uid and mapping_or_empty(database, "status").get("readyInstances")
        for database in map(snapshot.get, get_by_kind(snapshot, postgres.CLUSTER_KIND))
    )


def _describe_lost_volume(
    snapshot: Snapshot, pvc: Ref, former: BoundVolume, *, is_recreated: bool
) -> Finding:
    pvc_object, volume_ref = snapshot.get(pvc), Ref("PersistentVolume", "", former.name)
    volume = snapshot.get(volume_ref)
    is_terminating = "deletionTimestamp" in mapping_or_empty(pvc_object, "metadata")
    event = "was recreated" if pvc_object else "was deleted"
    if is_terminating:
        event = "is being deleted"
    still_exists = bool(volume) and not is_recreated
    policy = text_at(volume, "spec.persistentVolumeReclaimPolicy") if still_exists else former.reclaim_policy
    if policy == "Retain":
        return Finding.of(VOLUME_RETAINED, pvc, f"the PVC {event}; the data of {volume_ref} is retained")
    advice = VOLUME_DELETED.remediation
    if is_terminating:
        advice = (
            f"To keep the data, set the reclaim policy of {volume_ref} to Retain before the PVC's pods stop."
        )
    if is_recreated or snapshot.lacks(volume_ref):
        consequence = f"its data was deleted with {volume_ref}"
    elif policy:
        consequence = f"the reclaim policy {policy} discards the data of {volume_ref}"
    else:
        consequence = (
            f"its data is lost unless {volume_ref}, which was not read, has the reclaim policy Retain"
        )
    return Finding.of(
        VOLUME_DELETED,
        pvc,
        f"the PVC {event}, and {consequence}",
        remediation=f"{advice} If the loss is intended or repaired, pass --allow-data-loss {pvc.namespace}/{pvc.name}.",
    )


def _is_bound_to(pvc_object: JsonObject, volume_name: str) -> bool:
    is_terminating = "deletionTimestamp" in mapping_or_empty(pvc_object, "metadata")
    return text_at(pvc_object, "spec.volumeName") == volume_name and not is_terminating


def find_risks(
    snapshot: Snapshot, before: Fingerprint, now: Fingerprint, differences: Sequence[Difference]
) -> Iterator[DataRisk]:
    """Yield the warnings about moved data, additional writers and backups that may be unable to read."""
    writers = _count_writers(now)
    for findings, fields in (
        (_find_moved_data(before, now), _LOCATION_FIELD),
        (_find_second_writers(snapshot, now, _count_writers(before), writers), _WRITER_FIELD),
        (_find_backup_user_mismatches(snapshot, writers), _IDENTITY_FIELD),
    ):
        for finding in findings:
            related = [difference for difference in differences if difference.object in finding.related]
            causes = [difference for difference in related if _touches(difference, fields)]
            if causes or finding.rule is DATA_LOCATION_CHANGED:
                yield finding, causes


def _touches(difference: Difference, fields: re.Pattern[str]) -> bool:
    return difference.action != "changed" or any(fields.search(field.path) for field in difference.fields)


def _find_moved_data(before: Fingerprint, now: Fingerprint) -> Iterator[Finding]:
    """Report changed volume mounts, or else changed data settings, whose digests compare only with the same key."""
    has_digests = bool(now.key) and before.key == now.key
    for ref, old in before.objects.items():
        new = now.objects.get(ref)
        if not old.mounts:
            continue
        if new is None:
            yield from _check_replacement(ref, old, before, now)
            continue
        resolved_settings = _select_resolved(old.data_settings)
        if not has_digests:
            settings: list[str] = []
        elif before.records_all_paths:
            settings = _list_changed_settings(old.data_settings, new.data_settings)
        else:  # the earlier run is from a release that did not record unresolved paths
            settings = _list_changed_settings(resolved_settings, _select_resolved(new.data_settings))
        # A new mount path is harmless if the settings followed it, and so still resolve to the same locations.
        is_relocated = has_digests and bool(resolved_settings) and not settings
        if moves := _describe_moved_mounts(old, new, ignore_paths=is_relocated):
            yield Finding.of(DATA_LOCATION_CHANGED, ref, join_with_and(moves, _NAMES_SHOWN), related=(ref,))
        elif settings:
            sources = {name.partition(" in ")[2] or ref for name in settings}
            yield Finding.of(
                DATA_LOCATION_CHANGED,
                ref,
                f"the data location set by {join_with_and(settings, _NAMES_SHOWN)} has changed",
                related=(source for source in (ref, *new.uses) if strip_kustomize_hash(source) in sources),
            )


def _select_resolved(settings: Mapping[str, str]) -> dict[str, str]:
    """Drop the unresolved paths (see `data_locations`), whose digests alone are not alphanumeric."""
    return {name: digest for name, digest in settings.items() if digest.isalnum()}


def _check_replacement(
    ref: Ref, old: DesiredState, before: Fingerprint, now: Fingerprint
) -> Iterator[Finding]:
    """Report a new workload that took over the Service of the removed workload `ref`, but not its PVCs."""
    successors: set[Ref] = set()
    for service, state in now.objects.items():
        if service.kind == "Service" and ref in before.objects.get(service, DesiredState()).uses:
            successors.update(
                used for used in state.uses if used.kind in CONTROLLER_KINDS and before.lacks(used)
            )
    for successor in sorted(successors & now.objects.keys()):
        # The PVCs of a volumeClaimTemplate are named after their StatefulSet.
        locations = now.objects[successor].mounts.values()
        kept = {location for location in locations if not location.startswith("volumeClaimTemplate")}
        if abandoned := sorted({*old.mounts.values()} - kept):
            message = (
                f"this workload replaces {ref}, but does not mount the data of "
                f"{join_with_and(abandoned, _NAMES_SHOWN)}"
            )
            yield Finding.of(DATA_LOCATION_CHANGED, successor, message, related=(successor,))


def _list_changed_settings(old: Mapping[str, str], new: Mapping[str, str]) -> list[str]:
    """Return the settings whose location changed. A renamed setting with the same location does not count."""
    changed = [name for name in old if name in new and old[name] != new[name]]
    removed = [name for name in old if name not in new and old[name] not in new.values()]
    added = [name for name in new if name not in old and new[name] not in old.values()]
    return sorted(changed + removed + added)


def _describe_moved_mounts(old: DesiredState, new: DesiredState, *, ignore_paths: bool) -> list[str]:
    old_mounts, new_mounts = (
        {(name.partition(":")[2], location) for name, location in state.mounts.items()}
        for state in (old, new)
    )
    added = sorted(new_mounts - old_mounts)
    moves: list[str] = []
    for path, location in sorted(old_mounts - new_mounts):  # replaced, removed or moved mounts
        if replacement := dict(added).get(path):
            moves.append(f"{path} is now on {replacement} instead of {location}")
        elif location not in new.mounts.values():
            moves.append(f"{path} no longer writes to {location}")
        elif not ignore_paths:
            moves += (
                f"{location} moved from {path} to {other}" for other, source in added if source == location
            )
    for path, location in sorted(old_mounts & new_mounts):  # kept mounts, which a new one may hide
        moves += (
            f"{source} mounted at {inner} hides a directory of {location}"
            for inner, source in added
            if inner.startswith(f"{path}/")
        )
    return moves


def _count_writers(fingerprint: Fingerprint) -> dict[tuple[Ref, str], Counter[Ref]]:
    """Return, for each PVC and subPath, how many pods of each workload may write to it."""
    writers: dict[tuple[Ref, str], Counter[Ref]] = {}
    for ref, state in fingerprint.objects.items():
        for location in state.mounts.values():
            if location.startswith("PVC "):
                name, _, sub_path = location.removeprefix("PVC ").partition("/")
                pods = writers.setdefault((Ref(PVC_KIND, ref.namespace, name), sub_path), Counter())
                pods[ref] = _count_max_replicas(fingerprint, state)
    return writers


def _count_max_replicas(fingerprint: Fingerprint, workload: DesiredState) -> int:
    replicas = workload.fields.get("spec.replicas")
    for used in workload.uses:  # an autoscaled workload has no replicas of its own
        replicas = replicas or fingerprint.objects.get(used, DesiredState()).fields.get("spec.maxReplicas")
    return int(replicas) if replicas and replicas.isdecimal() else 1


def _find_second_writers(
    snapshot: Snapshot,
    now: Fingerprint,
    old_writers: Mapping[tuple[Ref, str], Counter[Ref]],
    new_writers: Mapping[tuple[Ref, str], Counter[Ref]],
) -> Iterator[Finding]:
    for (pvc, sub_path), pods in new_writers.items():
        old_pods = old_writers.get((pvc, sub_path), Counter[Ref]())
        modes: list[str] = mapping_or_empty(snapshot.get(pvc), "spec").get("accessModes") or []
        gained_writer = old_pods.total() <= 1 < pods.total()
        if old_pods and gained_writer and "ReadWriteOnce" in modes and "ReadWriteMany" not in modes:
            for workload in pods - old_pods:
                autoscalers = (
                    used for used in now.objects[workload].uses if used.kind == "HorizontalPodAutoscaler"
                )
                message = f"{pods.total()} pods can now write to {pvc}, which is ReadWriteOnce"
                yield Finding.of(SECOND_WRITER_ADDED, workload, message, related=(workload, *autoscalers))


def _find_backup_user_mismatches(
    snapshot: Snapshot, writers: Mapping[tuple[Ref, str], Counter[Ref]]
) -> Iterator[Finding]:
    for backup in cron_jobs.backups(snapshot):
        pairs = ((pvc, writer) for (pvc, _), pods in writers.items() if pvc in backup.data for writer in pods)
        for pvc, writer in pairs:
            owners = [*_list_identities(snapshot.get(writer), pvc)]
            owner_ids = {user for user, _ in owners}
            if None in owner_ids:  # the user of an image is not visible
                continue
            for user, groups in _list_identities(snapshot.get(backup.plan), pvc):
                # Root, whose ID is 0, reads all files.
                if user and user not in owner_ids and all(groups.isdisjoint(shared) for _, shared in owners):
                    message = (
                        f"the backup reads {pvc} as user {user}, but {writer} writes as user {owners[0][0]}, "
                        "and they share no group"
                    )
                    yield Finding.of(BACKUP_USER_DIFFERS, backup.plan, message, related=(backup.plan, writer))


def _list_identities(workload: JsonObject, pvc: Ref) -> Iterator[tuple[int | None, set[int]]]:
    """Yield the user ID and the group IDs of each container that mounts a PVC."""
    pod = get_pod_template(workload)
    volumes = filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
    names = {
        volume.get("name")
        for volume in volumes
        if text_at(volume, "persistentVolumeClaim.claimName") == pvc.name
    }
    for container in get_containers(pod):
        if any(mount.get("name") in names for mount in filter_mappings(container.get("volumeMounts"))):
            context = {
                **mapping_or_empty(pod, "spec", "securityContext"),
                **mapping_or_empty(container, "securityContext"),
            }
            groups: list[int] = context.get("supplementalGroups") or []
            primary_groups = [context[key] for key in ("runAsGroup", "fsGroup") if key in context]
            yield context.get("runAsUser"), {*groups, *primary_groups}
