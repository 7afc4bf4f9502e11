"""Backups that succeed and can be restored but are incomplete, modelled on reports of failed restores."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds import backups, kubernetes
from clusterspec.faults.kinds.patches import EACH, Also, TextReplaced
from clusterspec.faults.kinds.products import AddedToGitea
from clusterspec.faults.kinds.together import Together

_WORK = "a-users-work"
_OF_GITEA = "CronJob {services.gitea.namespace}/gitea-backup"
_OF_POWERDNS = "CronJob {services.powerdns.namespace}/powerdns-backup"
_SECOND_RUN = "bootstrap/second_run"


def _command(containers: str, pattern: str, becomes: str) -> Mapping[str, Any]:
    return {containers: {EACH: {"command": TextReplaced(((pattern, becomes),))}}}


def _run(service: str, pod: Mapping[str, Any], *before: AddedToGitea) -> Together:
    cron_job = f"{kubernetes.beside(service, 'batch/v1 cronjobs')}/{service}-backup"
    return Together(
        (backups.RepositoryKept(cron_job), *before, backups.TimePassed(), backups.BackupRun(cron_job, pod))
    )


def _of_gitea(pod: Mapping[str, Any]) -> Together:
    repository = {"name": _WORK, "private": True, "auto_init": True}
    return _run("gitea", pod, AddedToGitea("/user/repos", repository, f"/repos/ADMINISTRATOR/{_WORK}"))


def _of_powerdns(option: str) -> Together:
    return _run(
        "powerdns", _command("initContainers", "--single-transaction", f"--single-transaction {option}")
    )


EXCLUSION_TOO_WIDE = Fault(
    slug="exclusion_too_wide",
    kind=_of_gitea(_command("containers", "--host=gitea", "--host=gitea '--exclude=*.git'")),
    says="the last Gitea backup excluded *.git, and therefore every repository",
    cause="BackupLacksFiles",
    object=_OF_GITEA,
    must_fail=("gitea-restore",),
    may_fail=(_SECOND_RUN,),
)
SQLITE_WITHOUT_LOG = Fault(
    slug="sqlite_without_log",
    kind=_of_gitea({"containers": {EACH: {"volumeMounts": Also(({"name": "copy", "mountPath": "/copy"},))}}}),
    says="the last Gitea backup contains the SQLite database without its write-ahead log",
    cause="BackupLacksRows",
    object=_OF_GITEA,
    must_fail=("gitea-restore",),
    may_fail=(_SECOND_RUN,),
)
DUMP_WITHOUT_ROWS = Fault(
    slug="dump_without_rows",
    kind=_of_powerdns("--no-data"),
    says="the last PowerDNS database dump contains only the schema",
    cause="BackupLacksRows",
    object=_OF_POWERDNS,
    must_fail=("powerdns-restore",),
    may_fail=(_SECOND_RUN,),
)
DUMP_WITHOUT_TABLE = Fault(
    slug="dump_without_table",
    kind=_of_powerdns("--ignore-table=pdns.domains"),
    says="the last PowerDNS database dump omits the domains table",
    cause="BackupLacksRows",
    object=_OF_POWERDNS,
    must_fail=("powerdns-restore",),
    may_fail=(_SECOND_RUN,),
)
DATABASE_FOLDER_EXCLUDED = Fault(
    slug="database_folder_excluded",
    kind=_run("identity", _command("containers", "--host=identity", "--host=identity --exclude=/data/h2")),
    says="the last identity provider backup omits the database directory",
    cause="BackupLacksFiles",
    object="CronJob {services.identity.namespace}/identity-backup",
    must_fail=("identity-provider-restore",),
    may_fail=(_SECOND_RUN,),
)
