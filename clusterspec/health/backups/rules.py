"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import DESCRIBE, Rule

BACKUP_HANGS = Rule(
    "BackupHangs",
    summary="A run of a backup takes ten times as long as those before it, or a day if they do not say.",
    remediation=f"Find out what it waits for: {DESCRIBE}",
    failing="A nightly Backup of Velero, which takes five minutes, is in progress after twenty hours.",
    harmless="It is in progress after two hours.",
    check="backups",
    grace=6 * 3600,
)
BACKUP_SOURCE_MISSING = Rule(
    "BackupSourceMissing",
    summary="The claim or the database that a backup names does not exist.",
    remediation="Name the claim or the database that has the data now, or delete the backup.",
    failing="The `sourcePVC` of a ReplicationSource was renamed.",
    harmless="That ReplicationSource is paused.",
    check="backups",
    grace=600,
    needs=("PersistentVolumeClaim",),
)
BACKUP_SOURCE_REPLACED = Rule(
    "BackupSourceReplaced",
    summary="A backup copies a claim that nothing mounts, while its application has a newer one without a backup.",
    remediation="Back up the claim that the application mounts.",
    failing="`photos` was moved to the claim `photos-v2`, and its backup still names `photos`.",
    harmless="`photos` is scaled to 0, and has its claim as before.",
    check="backups",
    needs=("PersistentVolumeClaim", "Pod"),
)
BACKUP_DESTINATION_MISSING = Rule(
    "BackupDestinationMissing",
    summary="The destination of a backup, or its credential, does not exist.",
    remediation="Set up the destination.",
    failing="The Secret in `restic.repository` of a ReplicationSource was deleted.",
    harmless="The user may not list Secrets.",
    check="backups",
    grace=600,
)
BACKUP_REMOVED = Rule(
    "BackupRemoved",
    summary="A claim or a database had a backup when it was last seen from this folder, and has none now.",
    remediation="Restore its backup.",
    failing="A commit has pruned the ReplicationSource of a claim.",
    harmless="The claim has moved from VolSync to K8up.",
    check="backups",
    needs=("PersistentVolumeClaim",),
    permanent=True,
)
BACKUP_PROMISE_BROKEN = Rule(
    "BackupPromiseBroken",
    summary="A claim or a database has no backup of the age that `cluster.promised_backups` promises.",
    remediation="Set up a backup of it.",
    failing="`shop/*` is promised a backup of the last 26 hours, and a claim there has none.",
    harmless="The claim without a backup is in another namespace.",
    check="backups",
    needs=("PersistentVolumeClaim",),
)
