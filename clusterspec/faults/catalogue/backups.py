"""Faults of backups. The lab does not run VolSync: its object has the status that its controller would write."""

from __future__ import annotations

from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds import samples
from clusterspec.faults.kinds.samples import HERE
from clusterspec.faults.kinds.together import Together

BACKUP_WITHOUT_SOURCE = Fault(
    slug="backup_without_source",
    kind=samples.rare_job(
        "files-backup",
        {"volumeMounts": [{"name": "files", "mountPath": "/files", "readOnly": True}]},
        volumes=[{"name": "files", "persistentVolumeClaim": {"claimName": "renamed"}}],
    ),
    says="the claim that a CronJob backs up does not exist",
    cause="NotFound",
    object=f"PersistentVolumeClaim {HERE}/renamed",
    must_fail=("backups-work",),
    may_fail=("bootstrap/second_run",),
)
BACKUP_STUCK = Fault(
    slug="backup_stuck",
    kind=Together(
        (
            samples.added(
                "v1",
                "PersistentVolumeClaim",
                "stuck",
                spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
            ),
            *samples.custom_resource(
                "volsync.backube/v1alpha1",
                "ReplicationSource",
                "stuck",
                spec={"sourcePVC": "stuck", "trigger": {"schedule": "0 * * * *"}},
                status={
                    "lastSyncTime": "2020-01-01T00:01:00Z",
                    "lastSyncDuration": "1m0s",
                    "lastSyncStartTime": "2020-01-01T01:00:00Z",
                },
            ),
        )
    ),
    says="a sync of VolSync began long ago and has not ended",
    cause="BackupHangs",
    object=f"ReplicationSource {HERE}/stuck",
    must_fail=("backups-work",),
    may_fail=("bootstrap/second_run",),
)
