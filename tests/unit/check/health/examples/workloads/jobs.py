from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.workloads.jobs import (
    BACKUP_INCOMPLETE,
    JOB_FAILED,
    JOBS_DO_NOT_END,
    SCHEDULE_MISSED,
)
from tests.apiserver import failures
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless

failing(JOB_FAILED)(failures.FAILURES["failed-backup"].build)
harmless(JOB_FAILED)(failures.HEALTHY["recovered"])
failing(SCHEDULE_MISSED)(failures.FAILURES["stalled-schedule"].build)
failing(JOBS_DO_NOT_END)(failures.FAILURES["jobs-pile-up"].build)
harmless(JOBS_DO_NOT_END)(failures.HEALTHY["long-jobs-overlap"])


@harmless(SCHEDULE_MISSED)
def started_within_the_day(site):
    status = {"lastScheduleTime": ago(20 * 3600), "lastSuccessfulTime": ago(19 * 3600)}
    site.add("CronJob", "backup", status, spec={"schedule": "@daily"})


def skips_its_source(site, name):
    site.add("CronJob", name, metadata={"creationTimestamp": ago(600)}, spec={"schedule": "@daily"})
    site.add("Job", f"{name}-1", said("Complete", "True"), site.owned("CronJob", name))
    spec = {"restartPolicy": "Never", "containers": [{"name": "app"}]}
    site.add("Pod", f"{name}-1-x", {"phase": "Succeeded"}, site.owned("Job", f"{name}-1"), spec=spec)
    site.log("/data does not exist, skipping", pod=f"{name}-1-x")


@failing(BACKUP_INCOMPLETE)
def backup_skips_its_source(site):
    skips_its_source(site, "backup")


@harmless(BACKUP_INCOMPLETE)
def cleaner_has_nothing_to_do(site):
    skips_its_source(site, "cleaner")


def failed_job(site, name, age, **metadata):
    status = said("Failed", "True", "BackoffLimitExceeded", since=age)
    site.add("Job", name, status, {"creationTimestamp": ago(age + 20), **metadata})


@harmless(JOB_FAILED)
def job_of_an_operator_failed_long_ago(site):
    failed_job(site, "scan-56b45d9566", 180 * 86400, labels={"app.kubernetes.io/managed-by": "scanner"})


@failing(JOB_FAILED)
def job_in_git_failed_long_ago(site):
    failed_job(site, "migrate", 180 * 86400, labels={"kustomize.toolkit.fluxcd.io/name": "apps"})


@harmless(SCHEDULE_MISSED)
def office_hours_in_another_zone(site):
    status = {"lastScheduleTime": "2026-01-05T15:50:00Z", "lastSuccessfulTime": "2026-01-05T15:51:00Z"}
    site.add("CronJob", "sync", status, spec={"schedule": "*/10 9-16 * * *"})
    return health.snapshot_from_objects(site.items, taken=datetime(2026, 1, 5, 18, 15, tzinfo=UTC))
