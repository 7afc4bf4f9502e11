"""A row is backed up only by the evidence of one run for this very claim, and says where the copy is."""

import copy
from pathlib import Path

import pytest
import yaml

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.backups import memory, table
from clusterspec.check.health.nodes import failure_domains
from clusterspec.check.health.snapshot import Log
from clusterspec.core import paths
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.recovery.templates import list_secret_names
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, of_tool, taken
from tests.unit.check.health.backups.test_tools import FILES, PLUGIN, problems, row, states
from tests.unit.check.health.examples.nodes import failure_domains as zones
from tests.unit.check.health.examples.storage import lost_data

REPORTED = Path(__file__).with_name("reported")
LEFT_OUT = "PersistentVolumeClaim shop/data: ClaimLeftOut"
BROKEN = "PersistentVolumeClaim shop/data: BackupPromiseBroken"
PROMISE = {"promised_backups": {"*/data": 26 * HOUR}}


@pytest.fixture
def site():
    return Site("shop")


@pytest.fixture
def shop(site):
    objects.stored(site)
    for item in site.items:
        item["metadata"]["creationTimestamp"] = ago(90 * DAY)
    return site


def edited(item, field, age):
    top, _, inner = field.partition(".")
    write = {"manager": "flux", "time": ago(age), "fieldsV1": {f"f:{top}": {f"f:{inner}": {}}}}
    item["metadata"]["managedFields"] = [write]


@pytest.mark.parametrize(
    ("name", "status", "expected", "words"),
    [
        (
            "velero-application-at-zero",
            1,
            {"photos": "backed up", "recipes": "failing"},
            "no running pod mounts it",
        ),
        (
            "velero-stopped-application",
            0,
            {"data": "not yet"},
            "no run of Schedule velero/daily has backed it up",
        ),
        (
            "velero-namespace-added-after-run",
            0,
            {"data": "not yet"},
            "no run of Schedule velero/daily has backed it up",
        ),
        ("virus-scan", 2, {"photos": "unknown", "signatures": "unknown"}, 'clusterspec/backs-up: "photos"'),
        ("cleaning-job", 2, {"photos": "unknown"}, "looks like a backup"),
        ("one-folder", 2, {"copies": "unknown", "photos": "unknown"}, "covers only the folder settings"),
        (
            "longhorn-volume-used-since-its-last-backup",
            1,
            {"world": "failing"},
            "support is untested against the real product",
        ),
        (
            "longhorn-volume-of-a-bound-claim-is-gone",
            1,
            {"notes": "lost", "wiki": "unknown"},
            "VolumeDataGone",
        ),
    ],
)
def test_samples_that_once_passed_wrongly_get_the_right_state_and_fail_the_requirement(
    capsys, name, status, expected, words
):
    file = REPORTED / f"{name}.yaml"
    snapshot = health.load(file)
    snapshot.secrets_declined = True  # the samples have no Secrets
    assert {row.name: row.state for row in table.build_rows(snapshot)} == expected
    assert cli.main(["backups", "--snapshot", str(file)]) == status
    assert words in " ".join(capsys.readouterr().out.split())
    assert cli.main(["backups", "--snapshot", str(file), "--accepted", str(REPORTED / "promise.toml")]) == 1


def velero(site, age=HOUR, spec=FILES, **status):
    if not any(item["kind"] == "Schedule" for item in site.items):
        objects.velero(site, **FILES)
    return objects.velero_run(site, age, spec=dict(spec), **status)


@pytest.mark.parametrize(
    ("spec", "upload", "state"),
    [
        ({}, {"phase": "Failed"}, "not yet"),
        ({}, {"message": "volume was empty so no snapshot was taken"}, "unknown"),
        ({"excludedResources": ["persistentvolumes"]}, {}, "unknown"),
        ({"storageLocation": "default"}, {}, "backed up"),
    ],
)
def test_an_upload_counts_only_if_it_can_be_restored(shop, spec, upload, state):
    objects.velero_upload(shop, velero(shop, spec={**FILES, **spec}), **upload)
    assert row(shop).state == state


def test_a_pvc_dropped_from_the_schedule_keeps_its_last_backup(shop):
    objects.velero_upload(shop, velero(shop))
    shop.item("Schedule")["spec"]["template"]["excludedNamespaces"] = ["shop"]
    assert (row(shop).state, problems(shop, **PROMISE)) == ("only once", [])


@pytest.mark.parametrize(
    ("phase", "words"), [("Pending", "no running pod mounts it"), ("Running", "its pod was Pending")]
)
def test_only_the_pvc_that_a_backup_run_skipped_is_failing(shop, phase, words):
    pod = shop.item("Pod")
    pod["status"] = {**pod["status"], "phase": phase, "startTime": ago(60)}
    objects.claim(shop, "other")
    objects.velero_upload(shop, velero(shop), "other")
    assert states(shop) == {"data": "failing", "other": "backed up"}
    assert any(words in finding.message for finding in health.list_confirmed_findings(taken(shop)))


def test_a_pvc_missing_from_the_latest_run_has_the_time_of_its_earlier_backup(shop):
    objects.velero_upload(shop, velero(shop, 2 * DAY))
    velero(shop)
    assert taken(shop).age(row(shop).backups[0].last_success) > DAY
    assert set(problems(shop, **PROMISE)) == {LEFT_OUT, BROKEN}


def test_an_expired_backup_does_not_count_before_or_after_velero_deletes_it(shop):
    objects.velero_upload(shop, velero(shop, expiration=ago(60)))
    expires = ["Schedule velero/nightly: BackupExpires"]
    assert (row(shop).state, row(shop).backups[0].last_success, problems(shop)) == ("failing", "", expires)
    shop.items.remove(shop.item("Backup"))
    assert (row(shop).state, problems(shop)) == ("failing", expires)


@pytest.mark.parametrize(
    ("schedule", "is_short"), [("0 3 * * *", False), ("0 3 * * 1-5", True), ("@every 72h", True)]
)
def test_retention_shorter_than_the_longest_schedule_gap_is_a_problem(shop, schedule, is_short):
    objects.velero_upload(shop, velero(shop))
    shop.item("Schedule")["spec"] |= {"schedule": schedule, "template": {**FILES, "ttl": "48h"}}
    assert bool(problems(shop)) is is_short


def test_a_velero_snapshot_count_alone_leaves_the_pvc_unknown(shop):
    objects.velero(shop)
    objects.velero_run(shop, HOUR, backupItemOperationsCompleted=1)
    assert (row(shop).state, problems(shop, **PROMISE)) == ("unknown", [])
    assert "backup describe" in row(shop).notes[0]


def test_removing_a_schedule_that_never_made_a_backup_is_not_reported(shop, tmp_path):
    shop.add("Namespace", "kube-system", metadata={"uid": "the-cluster"})
    objects.velero(shop, **FILES)
    memory.sync_backup_history(taken(shop), tmp_path)
    shop.items.remove(shop.item("Schedule"))
    assert problems(memory.sync_backup_history(taken(shop), tmp_path)) == []


@pytest.mark.parametrize(("annotated", "expected"), [(60, []), (DAY, [LEFT_OUT])])
def test_k8up_backs_up_only_the_pvcs_that_its_job_mounted(shop, annotated, expected):
    claim = shop.item("PersistentVolumeClaim")
    claim["metadata"]["annotations"] = {"k8up.io/backup": "true"}
    edited(claim, "metadata.annotations", annotated)
    objects.claim(shop, "other")
    objects.claim(shop, "anew", age=60)
    objects.k8up(shop)
    objects.k8up_run(shop, HOUR, claims=["other", "anew"])
    assert states(shop) == {
        "anew": "not yet",
        "data": "failing" if expected else "not yet",
        "other": "backed up",
    }
    assert problems(shop) == expected


@pytest.mark.parametrize(
    ("run", "state"),
    [
        ({"args": ["--filesFrom=/data/data/list"]}, "in part"),
        ({"args": ["--excludeCaches"]}, "backed up"),
    ],
)
def test_a_k8up_job_with_a_file_list_is_a_partial_backup(shop, run, state):
    objects.k8up(shop)
    objects.k8up_run(shop, HOUR, **run)
    assert row(shop).state == state


def database(site, window=None, **store):
    objects.postgres(site, "plugin", plugins=copy.deepcopy(PLUGIN))
    site.item("Cluster")["metadata"]["uid"] = "0b0e7a52-6f0c-4f55-9d57-3c1f4a7e9b21"
    status = (
        None
        if window is None
        else {"serverRecoveryWindow": {"db": {key: ago(age) for key, age in window.items()}}}
    )
    of_tool(
        site,
        "barman",
        "ObjectStore",
        "nas",
        {"configuration": {"destinationPath": "s3://db/", **store}},
        status,
    )


@pytest.mark.parametrize(
    ("uid", "window", "state"),
    [
        ("0b0e7a52-6f0c-4f55-9d57-3c1f4a7e9b21", None, "backed up"),
        ("7d1c9e04-2b8a-4c36-a1f0-5e6d8b3c2a90", None, "not yet"),
        ("0b0e7a52-6f0c-4f55-9d57-3c1f4a7e9b21", {"lastSuccessfulBackupTime": HOUR - 60}, "backed up"),
        ("0b0e7a52-6f0c-4f55-9d57-3c1f4a7e9b21", {}, "not yet"),
    ],
)
def test_a_plugin_backup_counts_only_for_its_database_and_if_the_store_has_it(site, uid, window, state):
    database(site, window)
    objects.postgres_run(site, HOUR, pluginMetadata={"clusterUID": uid})
    assert row(site, "db").state == state


def test_a_recreated_database_is_not_covered_by_earlier_backups(site):
    database(site, {"lastSuccessfulBackupTime": HOUR})
    objects.postgres_run(site, HOUR)
    site.item("Cluster")["metadata"]["creationTimestamp"] = ago(60)
    assert row(site, "db").state == "not yet"


def test_a_file_backup_of_a_running_database_is_unknown(site):
    objects.postgres(site)
    site.items.remove(site.item("ScheduledBackup"))
    objects.k8up(site)
    objects.k8up_run(site, HOUR, claims=["db-1"])
    assert row(site, "db").state == "unknown"


@pytest.mark.parametrize(("field", "state"), [("spec.sourcePVC", "unknown"), ("spec.trigger", "backed up")])
def test_backup_state_is_unknown_if_the_source_pvc_changed_after_the_last_run(shop, field, state):
    edited(objects.volsync(shop), field, 60)
    assert (row(shop).state, row(shop).backups[0].tried) == (state, False)


@pytest.mark.parametrize("tool", [objects.volsync, objects.kopiur])
def test_a_pvc_created_after_the_last_run_is_not_yet_backed_up(site, tool):
    objects.stored(site, age=60)
    tool(site)
    assert row(site).state == "not yet"


def test_a_sync_that_skipped_an_empty_directory_is_unknown(shop):
    said = {"result": "Successful", "logs": "== Directory is empty skipping backup ==="}
    objects.volsync(shop, status={"latestMoverStatus": said})
    assert row(shop).state == "unknown"


def test_one_kopiur_success_time_for_several_pvcs_leaves_them_unknown(shop):
    objects.claim(shop, "other")
    objects.kopiur(shop, sources=[{"pvc": {"name": name}} for name in ("data", "other")])
    assert states(shop) == {"data": "unknown", "other": "unknown"}


def test_a_volsync_destination_pvc_is_listed_as_holding_copies(shop):
    objects.claim(shop, "mirror")
    of_tool(shop, "volsync", "ReplicationDestination", "mirror", {"rsyncTLS": {"destinationPVC": "mirror"}})
    above = {"apiVersion": objects.VERSIONS["volsync"], "kind": "ReplicationDestination", "name": "mirror"}
    shop.add("Service", "receiver", None, {"ownerReferences": [above]}, spec={})
    objects.volsync(shop, rsyncTLS={"address": "receiver.shop.svc"})
    assert (states(shop), row(shop).backups[0].where) == (
        {"data": "backed up", "mirror": "holds copies"},
        "this cluster",
    )


@pytest.mark.parametrize(
    ("declared", "state", "expected"),
    [
        ("data", "backed up", []),
        ("shop/da*, etcd", "backed up", []),
        (None, "unknown", [BROKEN]),
        ("", "no backup", [BROKEN]),
    ],
)
def test_a_cron_job_counts_as_a_backup_only_for_the_declared_pvcs(shop, declared, state, expected):
    objects.cron_job(shop, "restic", objects.mounting("data", readOnly=True), backs_up=declared)
    assert (row(shop).state, problems(shop, **PROMISE)) == (state, expected)


@pytest.mark.parametrize(
    ("log", "state"), [("processed 10 files", "backed up"), ("processed 0 files", "unknown")]
)
def test_a_job_log_with_zero_files_overrides_the_backup_declaration(shop, log, state):
    cron_job = objects.cron_job(shop, "restic", objects.mounting("data"), backs_up="data")
    pod = copy.deepcopy(cron_job["spec"]["jobTemplate"]["spec"]["template"])
    objects.job(shop, "restic-1", HOUR, pod, **shop.owned("CronJob", "restic"))
    shop.add("Pod", "restic-1-a", {"phase": "Succeeded"}, shop.owned("Job", "restic-1"), **copy.deepcopy(pod))
    snapshot = taken(shop)
    snapshot.logs = (Log(Ref("Pod", "shop", "restic-1-a"), "job", log),)
    assert [row.state for row in table.build_rows(snapshot)] == [state]


@pytest.mark.parametrize(
    ("file", "claims"),
    [
        ("gitea-backup/backup.yaml", {"gitea": "backed up"}),
        ("powerdns-backup/backup.yaml", {"data-mariadb-0": "backed up"}),
        ("etcd-snapshot/etcd-snapshot.yaml", {"etcd-snapshots": "holds copies"}),
        (
            "vault-snapshot/snapshot.yaml",
            {"vault-raft-instance-2": "backed up", "vault-snapshots": "holds copies"},
        ),
    ],
)
def test_backup_cron_jobs_of_the_platform_declare_their_sources(file, claims):
    documents = yaml.safe_load_all((paths.PLATFORM / "k8s" / file).read_text())
    (cron_job,) = (document for document in documents if document["kind"] == "CronJob")
    site, name = Site(cron_job["metadata"]["namespace"]), cron_job["metadata"]["name"]
    site.items.append(cron_job)
    for secret in list_secret_names(
        cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"], optional=False
    ):
        site.add("Secret", secret, metadata={"uid": secret})
    pod = copy.deepcopy(cron_job["spec"]["jobTemplate"]["spec"]["template"])
    objects.job(site, f"{name}-1", HOUR, pod, **site.owned("CronJob", name))
    for claim in claims:
        objects.claim(site, claim)
    assert states(site) == claims | ({"etcd": "backed up"} if "etcd" in name else {})


def test_a_misspelt_backup_source_is_reported(shop):
    objects.cron_job(shop, "dump", backs_up="date")
    (finding,) = (
        finding for finding in health.list_confirmed_findings(taken(shop)) if finding.check == "backups"
    )
    assert (row(shop).state, finding.reason, "shop/date" in finding.message) == (
        "no backup",
        "BackupSourceMissing",
        True,
    )


@pytest.mark.parametrize(("mounted", "state"), [("data", "backed up"), ("former", "not yet")])
def test_a_declared_cron_job_backs_up_only_the_pvc_that_its_job_mounted(shop, mounted, state):
    cron_job = objects.cron_job(shop, "restic", objects.mounting("data"), backs_up="data")
    pod = copy.deepcopy(cron_job["spec"]["jobTemplate"]["spec"]["template"])
    pod["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"] = mounted
    objects.job(shop, "restic-1", HOUR, pod, **shop.owned("CronJob", "restic"))
    assert (row(shop).state, problems(shop)) == (state, [])


@pytest.mark.parametrize(("used", "state"), [("", "in part"), ("settings/web", "backed up")])
def test_a_sub_path_backup_is_partial_unless_it_covers_what_the_application_mounts(shop, used, state):
    shop.item("Deployment")["spec"]["template"]["spec"]["containers"][0]["volumeMounts"][0]["subPath"] = used
    objects.cron_job(shop, "restic", objects.mounting("data", subPath="settings"), backs_up="data")
    assert (row(shop).state, bool(problems(shop, **PROMISE))) == (state, state == "in part")


@pytest.mark.parametrize(
    ("endpoint", "where", "fate"),
    [
        ("", "elsewhere", "left"),
        ("https://s3.example.org", "elsewhere", "left"),
        ("http://gateway.shop.svc:8333", "this cluster", "unknown"),
        ("https://s3.shop.example", "this cluster", "unknown"),
        ("http://minio:9000", "this cluster", "gone"),
        ("http://nas:9000", "", "unknown"),
    ],
)
def test_whether_a_backup_survives_a_zone_loss_depends_on_its_store_location(site, endpoint, where, fate):
    zones.zones(site)
    database(site, **({"endpointURL": endpoint} if endpoint else {}))
    objects.postgres_run(site, HOUR)
    site.items = [
        item for item in site.items if item["kind"] not in {"PersistentVolume", "PersistentVolumeClaim"}
    ]
    zones.local_claim(site, "db-1", "a")
    site.item("PersistentVolumeClaim")["metadata"]["labels"] = {"cnpg.io/cluster": "db"}
    zones.local_claim(site, "buckets", "b")
    objects.application(site, "minio", "buckets")
    site.service("minio")
    site.service("gateway")
    path = {"path": "/", "backend": {"service": {"name": "gateway", "port": {"number": 80}}}}
    site.add("Ingress", "s3", spec={"rules": [{"host": "s3.shop.example", "http": {"paths": [path]}}]})
    (gone,) = (
        each
        for each in failure_domains.simulate_domain_loss(taken(site), "zone", "home").data
        if each.ref.name == "db"
    )
    assert row(site, "db").backups[0].where == where
    assert ("unknown" if gone.doubt else "left" if gone.backup else "gone") == fate


def test_a_store_configured_in_a_secret_is_unknown_until_it_is_declared(site, tmp_path):
    zones.zones(site)
    zones.local_claim(site, "data", "a")
    source = objects.volsync(site)

    def status():
        health.save(taken(site), tmp_path / "snapshot.json")
        return cli.main(["without", "zone=home", "--snapshot", str(tmp_path / "snapshot.json")])

    assert status() == 2
    source["metadata"]["annotations"] = {"clusterspec/backs-up-to": "https://s3.example.org/shop"}
    assert status() == 0


@pytest.mark.parametrize("lose", [lost_data.not_among_the_volumes, lost_data.pruned_and_applied_again])
def test_lost_data_fails_the_commands_even_without_a_backup(site, tmp_path, capsys, lose):
    lose(site)
    health.save(taken(site), tmp_path / "snapshot.json")
    assert row(site).state == "lost"
    for command in ("check", "backups"):
        assert cli.main([command, "--snapshot", str(tmp_path / "snapshot.json")]) == 1
        assert problems(site)[0].rpartition(" ")[2] in capsys.readouterr().out
