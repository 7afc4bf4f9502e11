"""Backups that succeed and can be restored but are incomplete, modelled on reports of failed restores."""

from collections.abc import Mapping
from typing import Any

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import backups, kubernetes
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also, TextReplaced
from clusterspec.lab.faults.kinds.products import AddedToGitea
from clusterspec.lab.faults.kinds.together import Together

_REPOSITORY_NAME = "a-users-work"
_GITEA_CRON_JOB = "CronJob {services.gitea.namespace}/gitea-backup"
_POWERDNS_CRON_JOB = "CronJob {services.powerdns.namespace}/powerdns-backup"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"


def _patch_command(containers: str, pattern: str, replacement: str) -> Mapping[str, Any]:
    return {containers: {EACH_ELEMENT: {"command": TextReplaced(((pattern, replacement),))}}}


def _run_backup(service: str, pod_patch: Mapping[str, Any], *setup_steps: AddedToGitea) -> Together:
    cron_job = f"{kubernetes.collection_path(service, 'batch/v1 cronjobs')}/{service}-backup"
    return Together(
        (
            backups.RepositoryKept(cron_job),
            *setup_steps,
            backups.TimePassed(),
            backups.BackupRun(cron_job, pod_patch),
        )
    )


def _run_gitea_backup(pod_patch: Mapping[str, Any]) -> Together:
    repository = {"name": _REPOSITORY_NAME, "private": True, "auto_init": True}
    return _run_backup(
        "gitea",
        pod_patch,
        AddedToGitea("/user/repos", repository, f"/repos/ADMINISTRATOR/{_REPOSITORY_NAME}"),
    )


def _run_powerdns_backup(option: str) -> Together:
    return _run_backup(
        "powerdns", _patch_command("initContainers", "--single-transaction", f"--single-transaction {option}")
    )


EXCLUSION_TOO_WIDE = Fault(
    slug="exclusion_too_wide",
    kind=_run_gitea_backup(_patch_command("containers", "--host=gitea", "--host=gitea '--exclude=*.git'")),
    says="the last Gitea backup excluded *.git, and therefore every repository",
    cause="BackupLacksFiles",
    object=_GITEA_CRON_JOB,
    must_fail=("gitea-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
SQLITE_WITHOUT_LOG = Fault(
    slug="sqlite_without_log",
    kind=_run_gitea_backup(
        {"containers": {EACH_ELEMENT: {"volumeMounts": Also(({"name": "copy", "mountPath": "/copy"},))}}}
    ),
    says="the last Gitea backup contains the SQLite database without its write-ahead log",
    cause="BackupLacksRows",
    object=_GITEA_CRON_JOB,
    must_fail=("gitea-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
DUMP_WITHOUT_ROWS = Fault(
    slug="dump_without_rows",
    kind=_run_powerdns_backup("--no-data"),
    says="the last PowerDNS database dump contains only the schema",
    cause="BackupLacksRows",
    object=_POWERDNS_CRON_JOB,
    must_fail=("powerdns-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
DUMP_WITHOUT_TABLE = Fault(
    slug="dump_without_table",
    kind=_run_powerdns_backup("--ignore-table=pdns.domains"),
    says="the last PowerDNS database dump omits the domains table",
    cause="BackupLacksRows",
    object=_POWERDNS_CRON_JOB,
    must_fail=("powerdns-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
DATABASE_FOLDER_EXCLUDED = Fault(
    slug="database_folder_excluded",
    kind=_run_backup(
        "identity", _patch_command("containers", "--host=identity", "--host=identity --exclude=/data/h2")
    ),
    says="the last identity provider backup omits the database directory",
    cause="BackupLacksFiles",
    object="CronJob {services.identity.namespace}/identity-backup",
    must_fail=("identity-provider-restore",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
