"""A repository password that changes after a backup has read it makes that backup uncertain."""

import copy
from functools import partial

import pytest

from clusterspec.check.health.backups import table
from clusterspec.check.health.backups.model import Copied
from clusterspec.check.health.backups.objects import check_password_change
from clusterspec.core.findings.ref import Ref
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects

SECRET = Ref("Secret", "home", "repository")
BEFORE, START, DURING, END, AFTER = (f"2026-01-01T03:00:{second}0Z" for second in range(5))


@pytest.mark.parametrize(
    ("created", "written", "is_uncertain"),
    [
        (BEFORE, BEFORE, False),
        (BEFORE, START, False),
        (BEFORE, DURING, True),
        (BEFORE, END, True),
        (BEFORE, AFTER, True),
        (DURING, DURING, False),
        (AFTER, AFTER, True),
    ],
)
def test_a_password_changed_after_the_backup_read_it_causes_a_warning(created, written, is_uncertain):
    metadata = {
        "creationTimestamp": created,
        "managedFields": [{"fields": ["data.password"], "time": written}],
    }
    backup = Copied(
        Ref("PersistentVolumeClaim", "home", "data"), Ref("Backup", "home", "nightly"), START, END
    )
    warning = check_password_change({SECRET: {"metadata": metadata}}, SECRET, "password", backup)
    assert ("may no longer decrypt" in warning) == is_uncertain


def read_variable(name, key):
    return {"env": [{"name": name, "valueFrom": {"secretKeyRef": {"name": "repository", "key": key}}}]}


def use_kopiur(site):
    objects.kopiur(site)
    site.item("Repository")["spec"]["encryption"] = {
        "passwordSecretRef": {"name": "repository", "key": "value"}
    }


def use_k8up_with_a_global_password(site):
    objects.k8up(site)
    objects.k8up_run(site, 3600)
    site.workload("k8up", READY, app=read_variable("BACKUP_GLOBALREPOPASSWORD", "value"))


def use_cron_job(site, **container):
    cron_job = objects.cron_job(site, "restic", objects.mounting("data"), backs_up="data", **container)
    template = copy.deepcopy(cron_job["spec"]["jobTemplate"]["spec"]["template"])
    objects.job(site, "restic-1", 3600, template, **site.owned("CronJob", "restic"))


@pytest.mark.parametrize(
    ("add_backup", "key", "state_after_change"),
    [
        (objects.volsync, "RESTIC_PASSWORD", "unknown"),
        (objects.volsync, "AWS_SECRET_ACCESS_KEY", "backed up"),
        (use_kopiur, "value", "unknown"),
        (use_k8up_with_a_global_password, "value", "unknown"),
        (partial(use_cron_job, **read_variable("BORG_PASSPHRASE", "value")), "value", "unknown"),
        (partial(use_cron_job, envFrom=[{"secretRef": {"name": "repository"}}]), "KOPIA_PASSWORD", "unknown"),
        (partial(use_cron_job, **read_variable("PGPASSWORD", "value")), "value", "backed up"),
    ],
)
def test_only_a_replaced_repository_password_makes_a_backup_unknown(add_backup, key, state_after_change):
    def read_state(written):
        site = Site("shop")
        objects.stored(site)
        add_backup(site)
        site.items[:] = [item for item in site.items if item["kind"] != "Secret"]
        if written:
            write = {"time": written, "fieldsV1": {"f:data": {f"f:{key}": {}}}}
            site.add("Secret", "repository", metadata={"managedFields": [write]}, data={key: "cGx1bQ=="})
        return table.build_rows(objects.taken(site))[0].state

    assert [read_state(ago(86400)), read_state(ago(60)), read_state("")] == [
        "backed up",
        state_after_change,
        "unknown",
    ]
