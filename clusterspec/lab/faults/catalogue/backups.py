"""Data and backup faults. The lab runs neither VolSync nor Longhorn, so their resources are simulated."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import samples
from clusterspec.lab.faults.kinds.samples import SAMPLE_NAMESPACE
from clusterspec.lab.faults.kinds.together import Together

BACKUP_WITHOUT_SOURCE = Fault(
    slug="backup_without_source",
    kind=samples.add_leap_day_cron_job(
        "files-backup",
        {"volumeMounts": [{"name": "files", "mountPath": "/files", "readOnly": True}]},
        volumes=[{"name": "files", "persistentVolumeClaim": {"claimName": "renamed"}}],
    ),
    says="the PVC that a CronJob backs up does not exist",
    cause="NotFound",
    object=f"PersistentVolumeClaim {SAMPLE_NAMESPACE}/renamed",
    must_fail=("backups-work",),
    may_fail=("bootstrap/second_run",),
)
BACKUP_STUCK = Fault(
    slug="backup_stuck",
    kind=Together(
        (
            samples.add_object(
                "v1",
                "PersistentVolumeClaim",
                "stuck",
                spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
            ),
            *samples.add_custom_resource(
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
    says="a VolSync sync started long ago and has not finished",
    cause="BackupHangs",
    object=f"ReplicationSource {SAMPLE_NAMESPACE}/stuck",
    must_fail=("backups-work",),
    may_fail=("bootstrap/second_run",),
)
_VOLUME_MOUNTS = [
    {"name": "files", "mountPath": "/all"},
    {"name": "files", "mountPath": "/data", "subPath": "data"},
]
_STATIC_VOLUME_SPEC = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
VOLUME_FOLDER_DELETED = Fault(
    slug="volume_folder_deleted",
    kind=Together(
        (
            samples.add_object(
                "v1",
                "PersistentVolume",
                "emptied",
                namespaced=False,
                spec={
                    **_STATIC_VOLUME_SPEC,
                    "capacity": {"storage": "1Mi"},
                    "hostPath": {"path": "/var/lib/clusterspec-fault", "type": "DirectoryOrCreate"},
                },
            ),
            samples.add_object(
                "v1",
                "PersistentVolumeClaim",
                "emptied",
                spec={
                    **_STATIC_VOLUME_SPEC,
                    "volumeName": "emptied",
                    "resources": {"requests": {"storage": "1Mi"}},
                },
            ),
            samples.add_deployment(
                "emptied",
                1,
                containers=[
                    {
                        **samples.IDLE_CONTAINER,
                        "command": ["sh", "-c", "rmdir /all/data && exec sleep infinity"],
                        "volumeMounts": _VOLUME_MOUNTS,
                    }
                ],
                volumes=[{"name": "files", "persistentVolumeClaim": {"claimName": "emptied"}}],
            ),
        )
    ),
    says="a directory is deleted while a running container has it mounted",
    cause="VolumeFolderDeleted",
    object=f"PersistentVolumeClaim {SAMPLE_NAMESPACE}/emptied",
    must_fail=("claims-mounted",),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_ready_pods("Deployment", SAMPLE_NAMESPACE, "emptied", 1),
)
POOL_NEARLY_FULL = Fault(
    slug="pool_nearly_full",
    kind=Together(
        samples.add_custom_resource(
            "longhorn.io/v1beta2",
            "Node",
            "full",
            status={"diskStatus": {"ssd": {"storageMaximum": 100 * 2**30, "storageAvailable": 2**30}}},
        )
    ),
    says="a Longhorn disk is nearly full",
    cause="StoragePoolNearlyFull",
    object="Node full",
    must_fail=("pools-left",),
    may_fail=("bootstrap/second_run",),
)
