from clusterspec.check.health.backups.problems import (
    BACKUP_DESTINATION_MISSING,
    BACKUP_EXPIRES,
    BACKUP_HANGS,
    BACKUP_PROMISE_BROKEN,
    BACKUP_REMOVED,
    BACKUP_SOURCE_MISSING,
    BACKUP_SOURCE_REPLACED,
    CLAIM_LEFT_OUT,
)
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, taken
from tests.unit.check.health.examples import failing, harmless


def in_progress(site, hours):
    objects.velero(site)
    objects.velero_run(site, DAY + hours * HOUR)
    objects.velero_run(site, hours * HOUR, "InProgress")


@failing(BACKUP_HANGS)
def after_twenty_hours(site):
    in_progress(site, 20)


@harmless(BACKUP_HANGS)
def after_two_hours(site):
    in_progress(site, 2)


@failing(BACKUP_SOURCE_MISSING)
def source_renamed(site):
    objects.stored(site)
    objects.volsync(site, "former")


@harmless(BACKUP_SOURCE_MISSING)
def paused_without_source(site):
    objects.stored(site)
    objects.volsync(site, "former", paused=True)


@failing(BACKUP_SOURCE_REPLACED)
def moved_to_a_new_claim(site):
    objects.claim(site)
    objects.claim(site, "data-v2", age=DAY)
    objects.application(site, claim_name="data-v2")
    objects.volsync(site)


@harmless(BACKUP_SOURCE_REPLACED)
def scaled_to_zero(site):
    objects.claim(site)
    objects.claim(site, "cache", age=DAY)
    site.workload("web", replicas=0, volumes=[objects.mounting(name)[0] for name in ("data", "cache")])
    objects.volsync(site)


@failing(BACKUP_DESTINATION_MISSING)
def secret_deleted(site):
    objects.stored(site)
    objects.volsync(site, restic={"repository": "deleted"})


@harmless(BACKUP_DESTINATION_MISSING)
def secrets_not_listed(site):
    secret_deleted(site)
    site.items.remove(site.item("Secret"))


@failing(CLAIM_LEFT_OUT)
def application_at_zero(site):
    objects.claim(site)
    site.workload("web", replicas=0, volumes=[objects.mounting("data")[0]])
    objects.velero(site, defaultVolumesToFsBackup=True)
    objects.velero_run(site, 400, spec={"defaultVolumesToFsBackup": True})
    return taken(site)


@harmless(CLAIM_LEFT_OUT)
def annotated_after_the_run(site):
    objects.stored(site)
    site.item("Pod")["metadata"]["annotations"] = {"backup.velero.io/backup-volumes": "data"}
    objects.velero(site)
    objects.velero_run(site, 400)
    return taken(site)


@failing(BACKUP_EXPIRES)
def kept_for_twelve_hours(site):
    objects.velero(site, ttl="12h0m0s")
    objects.velero_run(site, HOUR)


@harmless(BACKUP_EXPIRES)
def kept_for_three_days(site):
    objects.velero(site, ttl="72h0m0s")
    objects.velero_run(site, HOUR)


FORMER = {"PersistentVolumeClaim shop/data": "ReplicationSource shop/web"}


@failing(BACKUP_REMOVED)
def source_pruned(site):
    objects.stored(site)
    return taken(site, former_backups=FORMER)


@harmless(BACKUP_REMOVED)
def moved_to_another_tool(site):
    objects.stored(site)
    objects.k8up(site)
    objects.k8up_run(site, objects.HOUR)
    return taken(site, former_backups=FORMER)


@failing(BACKUP_PROMISE_BROKEN)
def promised_and_absent(site):
    objects.stored(site)
    return taken(site, promised_backups={"shop/*": 26 * HOUR})


@harmless(BACKUP_PROMISE_BROKEN)
def promised_elsewhere(site):
    objects.stored(site)
    objects.volsync(site)
    objects.claim(site, "cache", namespace="scratch")
    return taken(site, promised_backups={"shop/*": 26 * HOUR})
