"""Runs that succeed without a copy that a restore could use, and copies that are not where they seem to be."""

import copy
import json
from datetime import UTC, datetime

import pytest

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.backups import table
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.nodes import failure_domains
from clusterspec.check.health.snapshot import Log
from clusterspec.check.health.snapshots.files import snapshot_from_raw_logs
from clusterspec.core.findings.ref import Ref
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, of_tool, taken
from tests.unit.check.health.backups.test_evidence import LEFT_OUT, velero
from tests.unit.check.health.backups.test_tools import STORE, problems, row
from tests.unit.check.health.examples.nodes import failure_domains as zones


@pytest.fixture
def site():
    return Site("shop")


@pytest.fixture
def shop(site):
    objects.stored(site)
    for item in site.items:
        item["metadata"]["creationTimestamp"] = ago(90 * DAY)
    return site


def log_of_k8up(errors):
    """In the form of cmd/k8up/main.go, restic/cli/backup.go and restic/logging/logging.go."""
    info, lines = f"{ago(HOUR)}\tINFO\tk8up.restic.restic.backup", []
    for name, count in errors.items():
        lines.append(f"{info}\tstarting backup for folder\t{json.dumps({'foldername': name})}")
        failure = (
            f"{ago(HOUR)}\tERROR\tk8up.restic.restic.backup.progress\t/data/{name}/diary during archival open"
        )
        lines += [
            f'{failure}\t{{"error": "error occurred during backup"}}',
            "io.copyBuffer",
            "\tio.go:431",
        ] * count
        summary = {"new files": 4, "changed files": 0, "errors": count}
        lines.append(f"{info}.progress\tbackup finished\t{json.dumps(summary)}")
    return "\n".join([*lines, f"{info}\tbackup finished, sending snapshot list", *[f"{info}\tstats"] * 20])


@pytest.mark.parametrize(
    ("earlier", "last", "unknown"),
    [(0, 0, []), (3, 0, []), (3, 3, ["data"]), (3, 900, ["data", "other"])],
)
def test_unreadable_files_in_the_last_k8up_log_make_the_backup_incomplete(
    shop, tmp_path, capsys, earlier, last, unknown
):
    objects.claim(shop, "other")
    objects.k8up(shop)
    logs = {}
    for age, count in ((DAY, earlier), (HOUR, last)):
        objects.k8up_run(shop, age, claims=["data", "other"])
        job = shop.item("Job")
        metadata = {"labels": {"k8upjob": "true"}, **shop.owned("Job", job["metadata"]["name"])}
        shop.add(
            "Pod", f"backup-{age}", {"phase": "Succeeded"}, metadata, **copy.deepcopy(job["spec"]["template"])
        )
        logs[Run(Ref("Pod", "shop", f"backup-{age}"), "backup")] = log_of_k8up({"data": count, "other": 0})
    snapshot = snapshot_from_raw_logs(shop.items, logs, datetime.now(UTC))
    health.save(snapshot, tmp_path / "snapshot.json")
    assert "diary" not in (tmp_path / "snapshot.json").read_text()
    assert [row.name for row in table.build_rows(snapshot) if row.state != "backed up"] == unknown
    assert cli.main(["backups", "--snapshot", str(tmp_path / "snapshot.json")]) == (2 if unknown else 0)
    assert ("BackupIncomplete" in capsys.readouterr().out) == bool(unknown)


def test_a_k8up_snapshot_in_a_pod_local_repository_is_not_a_backup(shop):
    objects.k8up(shop)
    objects.k8up_run(shop, HOUR, claims=(), spec={"backend": {"local": {"mountPath": "/repository"}}})
    of_tool(shop, "k8up", "Snapshot", "0a1b2c3d", {"date": ago(HOUR - 10), "paths": ["/data/data"]})
    assert problems(shop) == [LEFT_OUT]


def test_an_earlier_job_with_an_unread_log_does_not_hide_an_empty_last_backup(shop):
    cron_job = objects.cron_job(shop, "restic", objects.mounting("data"), backs_up="data")
    pod = cron_job["spec"]["jobTemplate"]["spec"]["template"]
    for age in (DAY, HOUR):
        objects.job(shop, f"restic-{age}", age, copy.deepcopy(pod), **shop.owned("CronJob", "restic"))
    shop.add("Pod", "last", {"phase": "Succeeded"}, shop.owned("Job", f"restic-{HOUR}"), **copy.deepcopy(pod))
    snapshot = taken(shop)
    snapshot.logs = (Log(Ref("Pod", "shop", "last"), "job", "processed 0 files"),)
    assert [row.state for row in table.build_rows(snapshot)] == ["unknown"]


@pytest.mark.parametrize(("phase", "expected"), [("Bound", [LEFT_OUT]), ("Pending", [])])
def test_an_unbound_pvc_is_not_reported_as_skipped_by_velero(shop, phase, expected):
    shop.items.remove(shop.item("Pod"))
    shop.item("PersistentVolumeClaim")["status"]["phase"] = phase
    velero(shop)
    assert problems(shop) == expected


def test_a_volume_provisioned_after_the_run_is_not_reported_as_skipped(shop):
    shop.items.remove(shop.item("Pod"))
    provisioned = {
        "creationTimestamp": ago(60),
        "annotations": {"pv.kubernetes.io/provisioned-by": "example.org"},
    }
    shop.item("PersistentVolume")["metadata"] |= provisioned
    velero(shop)
    assert (row(shop).state, problems(shop)) == ("not yet", [])


@pytest.mark.parametrize(("moved", "expected"), [([DAY], [LEFT_OUT]), ([DAY, HOUR], [])])
def test_a_pvc_missing_from_the_latest_data_mover_run_is_reported_as_skipped(shop, moved, expected):
    objects.velero(shop, snapshotMoveData=True)
    for age in (DAY, HOUR):
        run = objects.velero_run(shop, age, spec={"snapshotMoveData": True}, backupItemOperationsCompleted=1)
        if age in moved:
            spec, labels = {"sourceNamespace": "shop", "sourcePVC": "data"}, {"velero.io/backup-name": run}
            of_tool(
                shop,
                "mover",
                "DataUpload",
                run,
                spec,
                {"phase": "Completed"},
                namespace="velero",
                labels=labels,
            )
    assert problems(shop) == expected


def built_in(site, **status):
    site.add("Secret", "s3", data={"id": "eA=="})
    store = {**STORE["barmanObjectStore"], "destinationPath": "s3://db/"}
    objects.postgres(
        site, status={"lastSuccessfulBackup": ago(HOUR)}, backup=copy.deepcopy({"barmanObjectStore": store})
    )
    objects.postgres_run(site, HOUR, method="barmanObjectStore", **status)


@pytest.mark.parametrize(("failing", "has_copy"), [(DAY, False), (60, True)])
def test_a_base_backup_taken_after_wal_archiving_stopped_does_not_count(site, failing, has_copy):
    built_in(site)
    said = {"type": "ContinuousArchiving", "status": "False", "lastTransitionTime": ago(failing)}
    site.item("Cluster")["status"]["conditions"] = [said]
    assert bool(row(site, "db").backups[0].last_success) is has_copy


@pytest.mark.parametrize(("present", "state"), [("db-1-nightly", "backed up"), ("another", "not yet")])
def test_a_completed_backup_does_not_count_without_its_volume_snapshots(site, present, state):
    objects.postgres(site, "volumeSnapshot", {"lastSuccessfulBackup": ago(HOUR)})
    objects.postgres_run(
        site, HOUR, method="volumeSnapshot", snapshotBackupStatus={"elements": [{"name": "db-1-nightly"}]}
    )
    of_tool(site, "csi", "VolumeSnapshot", present, {}, {"readyToUse": True})
    assert row(site, "db").state == state


def test_the_location_of_a_database_backup_is_read_from_its_run(site):
    site.service("minio")
    built_in(site, destinationPath="s3://db/", endpointURL="http://minio.shop.svc:9000")
    assert row(site, "db").backups[0].where == "this cluster"


@pytest.mark.parametrize(
    ("endpoint", "where", "is_left"),
    [
        ("http://192.0.2.3:30900", "same node", False),
        ("http://192.0.2.3:9000", "this cluster", True),
        ("http://192.0.2.80:9000", "same node", False),
        ("http://store.shop.example:9000", "same node", False),
        ("https://nas.shop.example", "elsewhere", True),
    ],
)
def test_a_store_endpoint_is_resolved_to_the_service_and_node_behind_it(site, endpoint, where, is_left):
    zones.zones(site)
    site.item("Node")["status"]["addresses"] = [{"type": "InternalIP", "address": "192.0.2.3"}]
    for name in ("data", "buckets"):
        zones.local_claim(site, name, "a")
    objects.application(site, "minio", "buckets")
    for name, port in (("minio", {"port": 9000, "nodePort": 30900}), ("zope", {"port": 80})):
        service = site.service(name)
        service["spec"] |= {"type": "LoadBalancer", "ports": [port]}
        service["status"] = {"loadBalancer": {"ingress": [{"ip": "192.0.2.80"}]}}
        if name == "minio":
            service["metadata"]["annotations"] = {
                "external-dns.alpha.kubernetes.io/hostname": "store.shop.example"
            }
    site.add("Service", "nas", spec={"type": "ExternalName", "externalName": "nas.home.example"})
    path = {"path": "/", "backend": {"service": {"name": "nas", "port": {"number": 80}}}}
    site.add("Ingress", "nas", spec={"rules": [{"host": "nas.shop.example", "http": {"paths": [path]}}]})
    objects.kopiur(site, backend={"s3": {"endpoint": endpoint}})
    assert (row(site).backups[0].where, bool(gone(site)["data"].backup)) == (where, is_left)


def gone(site):
    return {
        each.ref.name: each for each in failure_domains.simulate_domain_loss(taken(site), "zone", "home").data
    }


@pytest.mark.parametrize(("node", "doubted"), [("a", [True]), ("c", [])])
def test_a_host_path_without_node_affinity_is_located_by_its_pod(site, node, doubted):
    zones.zones(site)
    objects.stored(site, volume={"hostPath": {"path": "/srv/data"}})
    site.item("Pod")["spec"]["nodeName"] = node
    assert [bool(each.doubt) for each in gone(site).values()] == doubted


@pytest.mark.parametrize(("healthy", "expected"), [("", ["data"]), ("2026-01-01T00:00:00Z", [])])
def test_a_replica_that_is_still_rebuilding_does_not_protect_the_data(site, healthy, expected):
    zones.zones(site)
    objects.claim(site)
    objects.longhorn(site, group="other", last=0)
    for node, since in (("a", "2026-01-01T00:00:00Z"), ("c", healthy)):
        spec = {"volumeName": "pv-data", "nodeID": node, "healthyAt": since}
        of_tool(site, "longhorn", "Replica", f"data-{node}", spec, namespace="longhorn-system")
    assert [*gone(site)] == expected
