"""Faults in the lab's real backups: a restic backup of Gitea's volume and a PowerDNS database dump."""

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import backups, kubernetes
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also, TextReplaced
from clusterspec.lab.faults.kinds.together import Together

_GITEA = f"{kubernetes.collection_path('gitea', 'batch/v1 cronjobs')}/gitea-backup"
_POWERDNS = f"{kubernetes.collection_path('powerdns', 'batch/v1 cronjobs')}/powerdns-backup"
_GITEA_CRON_JOB = "CronJob {services.gitea.namespace}/gitea-backup"
_POWERDNS_CRON_JOB = "CronJob {services.powerdns.namespace}/powerdns-backup"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"

BACKUP_SCHEDULE_STOPPED = Fault(
    slug="backup_schedule_stopped",
    kind=Together(
        (
            kubernetes.ObjectChanged(_GITEA, {"spec": {"startingDeadlineSeconds": 0}}),
            backups.LastStartBackdated(_GITEA, days=40),
        )
    ),
    says="the Gitea backup CronJob has an impossible starting deadline and last ran 40 days ago",
    cause="ScheduleMissed",
    object=_GITEA_CRON_JOB,
    must_fail=("backups-work",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
_WITHOUT_DATA = {
    "initContainers": None,
    "containers": {
        EACH_ELEMENT: {"volumeMounts": Also(({"name": "copy", "mountPath": "/copy"},))},
    },
    "volumes": Also(({"name": "data", "emptyDir": {}},)),
}
BACKUP_OF_EMPTY_FOLDER = Fault(
    slug="backup_of_empty_folder",
    kind=Together((backups.RepositoryKept(_GITEA), backups.BackupRun(_GITEA, _WITHOUT_DATA))),
    says="the last Gitea backup succeeded but copied an empty directory",
    cause="BackupEmpty",
    object=_GITEA_CRON_JOB,
    must_fail=("gitea-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
_CHANGE_RESTIC_KEY_COMMAND = (
    "cat /proc/sys/kernel/random/uuid >/tmp/new && restic key passwd --new-password-file=/tmp/new"
)
REPOSITORY_PASSWORD_CHANGED = Fault(
    slug="repository_password_changed",
    kind=Together(
        (
            backups.RepositoryKept(_GITEA),
            backups.BackupRun(
                _GITEA,
                {"containers": {EACH_ELEMENT: {"command": ["/bin/sh", "-c", _CHANGE_RESTIC_KEY_COMMAND]}}},
            ),
        )
    ),
    says="the password of the Gitea backup repository does not match its Secret",
    cause="RepositoryPasswordWrong",
    object=_GITEA_CRON_JOB,
    must_fail=("gitea-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
BACKUP_PACK_DAMAGED = Fault(
    slug="backup_pack_damaged",
    kind=backups.PacksDamaged(_POWERDNS),
    says="every pack in the PowerDNS backup repository has a flipped bit",
    cause="BackupDamaged",
    object=_POWERDNS_CRON_JOB,
    must_fail=("powerdns-restore",),
)
_TRUNCATE_DUMP = TextReplaced(((" >/dump/", " | head -n 100 >/dump/"),))
DUMP_CUT_SHORT = Fault(
    slug="dump_cut_short",
    kind=Together(
        (
            backups.RepositoryKept(_POWERDNS),
            backups.BackupRun(_POWERDNS, {"initContainers": {EACH_ELEMENT: {"command": _TRUNCATE_DUMP}}}),
        )
    ),
    says="the last PowerDNS database dump is truncated after 100 lines, but its Job succeeded",
    cause="DumpTruncated",
    object=_POWERDNS_CRON_JOB,
    must_fail=("powerdns-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
_NEW_PVC = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "gitea-moved"},
    "spec": {
        # This StorageClass deletes the volume together with its PVC.
        "storageClassName": "{storage.moving_class_name}",
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    },
}
_NEW_VOLUME = Also(({"name": "data", "persistentVolumeClaim": {"claimName": "gitea-moved"}},))
CLAIM_REPLACED_UNDER_BACKUP = Fault(
    slug="claim_replaced_under_backup",
    kind=Together(
        (
            kubernetes.ObjectAdded(
                kubernetes.collection_path("gitea", "v1 persistentvolumeclaims"), _NEW_PVC
            ),
            kubernetes.ObjectChanged(
                kubernetes.workload_path("gitea"),
                {"spec": {"template": {"spec": {"volumes": _NEW_VOLUME}}}},
                settles=True,
            ),
        )
    ),
    says="Gitea has moved to a new PVC, but its backup still copies the old one",
    cause="BackupSourceReplaced",
    object=_GITEA_CRON_JOB,
    must_fail=("backups-work",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "gitea-restore"),
)
BACKUP_STORE_FULL = Fault(
    slug="backup_store_full",
    kind=Together((backups.StoreFilled(_POWERDNS), backups.BackupRun(_POWERDNS, fails=True))),
    says="the PowerDNS backup store is full, and the last backup failed",
    cause="JobFailed",
    object=_POWERDNS_CRON_JOB,
    must_fail=("backups-work",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
