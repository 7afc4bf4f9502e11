"""What each tool is found to back up, and what is wrong with it."""

from datetime import UTC, datetime
from fnmatch import fnmatchcase

import pytest

from clusterspec.check import health
from clusterspec.check.health.backups import table, tools
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.scenarios import coverage
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import definitions, objects
from tests.unit.check.health.backups.objects import DAY, HOUR, of_tool, taken


@pytest.fixture
def site():
    return Site("shop")


@pytest.fixture
def shop(site):
    objects.stored(site)
    return site


def problems(site, **expectations):
    snapshot = site if isinstance(site, health.Snapshot) else taken(site, **expectations)
    found = health.evaluate_scenario(snapshot, "backups", (), datetime.now(UTC).date())
    return [f"{finding.object}: {finding.reason}" for finding in found.open]


def row(site, name="data"):
    (found,) = (row for row in table.build_rows(taken(site)) if row.name == name)
    return found


def states(site):
    return {row.name: row.state for row in table.build_rows(taken(site))}


def test_every_field_path_in_the_tool_table_exists_in_its_crd():
    for (group, kind), entry in tools.load_kinds().items():
        known = {path: fact for (*of, path), fact in definitions.facts().items() if of == [group, kind]}
        states = {**entry.succeeded, **entry.failed, **entry.running}
        paths = [
            *entry.kept,
            *entry.address,
            *entry.in_a_cloud,
            *entry.started,
            *entry.ended,
            *states,
            *(need.path for need in entry.needs),
        ]
        for path in filter(None, (*paths, entry.schedule, entry.last_success)):
            plain = ".".join(key for key, _ in descriptions.parse_field_path(path))
            assert any(fnmatchcase(field, plain) for field in known), (kind, path)
        for path, values in (*entry.succeeded.items(), *entry.failed.items(), *entry.running.items()):
            if allowed := known.get(path, ("", ""))[1]:
                for value in filter(None, values):
                    assert any(fnmatchcase(word, value) for word in allowed.split(",")), (kind, value)


def test_data_without_a_backup_is_listed_but_neither_fails_nor_passes(shop):
    assert (row(shop).state, row(shop).applications, row(shop).size) == (
        "no backup",
        ("Deployment web",),
        "5Gi",
    )
    assert problems(shop) == []
    assert coverage.measure_coverage(taken(shop), "backups").extent == "none"


def velero_with_files(site, last):
    objects.velero(site, defaultVolumesToFsBackup=True)
    objects.velero_upload(site, objects.velero_run(site, last))


def k8up_with_a_run(site, last):
    objects.k8up(site)
    objects.k8up_run(site, last)


TOOLS = {
    "VolSync": (objects.volsync, "ReplicationSource shop/web"),
    "Kopiur": (objects.kopiur, "SnapshotPolicy shop/web"),
    "Velero": (velero_with_files, "Schedule velero/nightly"),
    "K8up": (k8up_with_a_run, "Schedule shop/nightly"),
    "Longhorn": (objects.longhorn, "Volume longhorn-system/pv-data"),
}


@pytest.mark.parametrize("tool", TOOLS)
@pytest.mark.parametrize("hours", [1, 30])
def test_one_missed_backup_run_is_tolerated(shop, tool, hours):
    TOOLS[tool][0](shop, last=hours * HOUR)
    (copy,) = row(shop).backups
    assert (row(shop).state, copy.tool, copy.beside, problems(shop)) == ("backed up", tool, "", [])
    assert taken(shop).age(copy.last_success) == pytest.approx(hours * HOUR, abs=400)
    assert coverage.measure_coverage(taken(shop), "backups").judged == 1


@pytest.mark.parametrize("tool", TOOLS)
def test_a_backup_that_last_succeeded_ten_days_ago_is_overdue(shop, tool):
    build, subject = TOOLS[tool]
    build(shop, last=10 * DAY)
    assert problems(shop) == [f"{subject}: Overdue"]
    assert row(shop).state == "failing"


def test_a_failed_volsync_mover_is_a_problem(shop):
    objects.volsync(shop, status={"latestMoverStatus": {"result": "Failed", "logs": "wrong password"}})
    assert problems(shop) == ["ReplicationSource shop/web: Failed"]


def test_volsync_runs_once_with_a_manual_trigger_and_continuously_without_a_trigger(shop):
    source = objects.volsync(shop, last=10 * DAY, trigger={"manual": "once"})
    assert (row(shop).state, problems(shop)) == ("only once", [])
    del source["spec"]["trigger"]
    assert row(shop).backups[0].schedule == "continuously"


def test_the_cache_pvc_of_a_backup_tool_is_not_listed(shop):
    owner = {"apiVersion": objects.VERSIONS["volsync"], "kind": "ReplicationSource", "name": "web"}
    objects.volsync(shop)
    objects.claim(shop, "volsync-src-web-cache", ownerReferences=[owner])
    assert states(shop) == {"data": "backed up"}


def test_a_missing_repository_secret_is_traced_to_its_external_secret(shop):
    objects.volsync(shop, restic={"repository": "restic"})
    failed = {
        "type": "Ready",
        "status": "False",
        "reason": "SecretSyncedError",
        "lastTransitionTime": ago(DAY),
    }
    shop.add("ExternalSecret", "restic", {"conditions": [failed]}, spec={})
    assert problems(shop) == ["ExternalSecret shop/restic: SecretSyncedError"]


def test_a_repository_url_in_place_of_a_secret_name_is_redacted_from_the_snapshot(shop):
    objects.volsync(shop, restic={"repository": "rest:https://me:hunter2-hunter2@nas/shop"})
    assert "hunter2" not in str(health.to_json(taken(shop)))
    assert problems(shop) == []


def test_redacted_names_in_an_older_snapshot_make_the_backup_state_unknown(shop):
    objects.volsync(shop, "[redacted]", restic={"repository": "[redacted]"})
    assert row(shop).state == "unknown"
    assert problems(shop, promised_backups={"shop/*": DAY}) == []


def test_a_forbidden_backup_kind_makes_the_backup_state_unknown(shop):
    snapshot = taken(shop, former_backups={"PersistentVolumeClaim shop/data": "ReplicationSource shop/web"})
    snapshot.unread["ReplicationSource"] = "forbidden"
    assert ([row.state for row in table.build_rows(snapshot)], problems(snapshot)) == (["unknown"], [])


def test_a_pvc_that_kopiur_selects_by_label_is_failing_if_the_repository_is_missing(shop):
    objects.claim(shop, "chosen", labels={"backup": "yes"})
    selector = {
        "labelSelector": {"matchLabels": {"backup": "yes"}},
        "namespaceSelector": {"matchNames": ["shop"]},
    }
    objects.kopiur(shop, sources=[{"pvcSelector": selector}], repository="other")
    assert states(shop) == {"chosen": "failing", "data": "no backup"}
    assert problems(shop) == ["SnapshotPolicy shop/web: BackupDestinationMissing"]


def test_a_suspended_kopiur_schedule_is_a_problem_only_if_a_backup_is_required(shop):
    objects.kopiur(shop, last=10 * DAY, suspend=True)
    assert (row(shop).state, problems(shop)) == ("suspended", [])
    assert problems(shop, promised_backups={"shop/data": DAY}) == [
        "PersistentVolumeClaim shop/data: BackupPromiseBroken"
    ]


def test_a_failed_kopiur_snapshot_is_a_problem(shop):
    objects.kopiur(shop, last=DAY)
    of_tool(shop, "kopiur", "Snapshot", "web-1", {"policyRef": {"name": "web"}}, {"phase": "Failed"}, HOUR)
    assert problems(shop) == ["Snapshot shop/web-1: Failed"]


@pytest.mark.parametrize(("node", "beside"), [("a", "the same node, a"), ("b", "")])
def test_a_repository_on_the_same_node_as_its_source_is_flagged(site, node, beside):
    objects.stored(site, node="a")
    objects.claim(site, "repository", node=node)
    objects.kopiur(site, backend={"filesystem": {"volume": {"pvc": {"name": "repository"}}}})
    assert row(site).backups[0].beside == beside
    assert row(site, "repository").state == "holds copies"


def test_an_object_store_on_the_same_node_as_its_source_is_flagged(site):
    objects.stored(site, node="a")
    objects.claim(site, "buckets", node="a")
    objects.application(site, "minio", "buckets")
    site.service("minio")
    objects.kopiur(site, backend={"s3": {"endpoint": "http://minio.shop.svc:80"}})
    assert row(site).backups[0].beside == "the same node, a"


FILES = {"defaultVolumesToFsBackup": True}


@pytest.mark.parametrize(
    ("template", "state"),
    [
        ({**FILES, "includedNamespaces": ["sho*"]}, "not yet"),
        ({**FILES, "includedNamespaces": ["other"]}, "no backup"),
        ({**FILES, "includedNamespaces": ["*"], "excludedNamespaces": ["shop"]}, "no backup"),
        ({**FILES, "excludedResources": ["persistentvolumeclaims"]}, "no backup"),
        ({**FILES, "includedResources": ["secrets"]}, "no backup"),
        ({**FILES, "labelSelector": {"matchLabels": {"app": "web"}}}, "not yet"),
        ({**FILES, "orLabelSelectors": [{"matchLabels": {"app": "wiki"}}]}, "no backup"),
        ({"snapshotVolumes": False}, "no backup"),
        ({}, "no backup"),
        ({"resourcePolicy": {"kind": "configmap", "name": "policy"}}, "unknown"),
    ],
)
def test_velero_schedule_filters_decide_whether_a_pvc_is_covered(shop, template, state):
    objects.velero(shop, **template)
    objects.velero_run(shop, HOUR)
    assert row(shop).state == state


@pytest.mark.parametrize(
    ("annotation", "server", "state"),
    [
        ("backup-volumes", {}, "not yet"),
        ("backup-volumes-excludes", FILES, "no backup"),
        ("other", FILES, "not yet"),
    ],
)
def test_pod_annotations_and_the_velero_server_default_select_the_volumes(shop, annotation, server, state):
    shop.item("Pod")["metadata"]["annotations"] = {f"backup.velero.io/{annotation}": "logs,data"}
    objects.velero(shop)
    objects.velero_run(shop, HOUR, spec=server)
    assert row(shop).state == state


@pytest.mark.parametrize(("moves", "beside"), [(False, "the same storage"), (True, "")])
def test_a_velero_snapshot_is_on_the_same_storage_unless_its_data_is_moved(shop, moves, beside):
    objects.velero(shop, snapshotMoveData=moves)
    objects.velero_run(shop, HOUR, backupItemOperationsCompleted=1)
    assert row(shop).backups[0].beside == beside


def test_a_data_upload_proves_that_a_velero_resource_policy_selected_the_pvc(shop):
    objects.velero(shop, resourcePolicy={"kind": "configmap", "name": "policy"})
    labels = {"velero.io/backup-name": objects.velero_run(shop, HOUR)}
    spec = {"sourceNamespace": "shop", "sourcePVC": "data"}
    of_tool(
        shop, "mover", "DataUpload", "up", spec, {"phase": "Completed"}, namespace="velero", labels=labels
    )
    assert row(shop).state == "backed up"


def test_a_pvc_newer_than_the_last_velero_run_is_not_yet_backed_up(site):
    objects.stored(site, age=600)
    objects.velero(site, **FILES)
    objects.velero_run(site, HOUR, spec=FILES)
    assert (row(site).state, problems(site, promised_backups={"*": DAY})) == ("not yet", [])


def test_a_failed_velero_run_is_reported_as_a_single_problem(shop):
    velero_with_files(shop, 10 * DAY)
    name = objects.velero_run(shop, HOUR, "PartiallyFailed")
    assert problems(shop) == [f"Backup velero/{name}: PartiallyFailed"]


def test_a_velero_schedule_with_a_missing_storage_location_is_a_problem(shop):
    objects.velero(shop, storageLocation="offsite")
    assert problems(shop) == ["Schedule velero/nightly: BackupDestinationMissing"]


def test_k8up_selects_pvcs_by_annotation_and_operator_setting(shop):
    objects.claim(shop, "cache", annotations={"k8up.io/backup": "false"})
    objects.claim(shop, "wanted", annotations={"k8up.io/backup": "true"})
    objects.k8up(shop)
    shop.item("Schedule")["metadata"]["creationTimestamp"] = ago(HOUR)
    assert states(shop) == {"cache": "no backup", "data": "not yet", "wanted": "not yet"}
    shop.workload("k8up", app={"env": [{"name": "BACKUP_SKIP_WITHOUT_ANNOTATION", "value": "true"}]})
    assert states(shop) == {"cache": "no backup", "data": "no backup", "wanted": "not yet"}


STORE = {"barmanObjectStore": {"s3Credentials": {"accessKeyId": {"name": "s3", "key": "id"}}}}
PLUGIN = [{"name": "barman-cloud.cloudnative-pg.io", "parameters": {"barmanObjectName": "nas"}}]


@pytest.mark.parametrize(("days", "expected"), [(1, []), (10, ["ScheduledBackup shop/nightly: Overdue"])])
def test_a_database_backup_is_overdue_by_its_last_success_and_not_its_last_start(site, days, expected):
    site.add("Secret", "s3", data={"id": "eA=="})
    objects.postgres(site, status={"lastSuccessfulBackup": ago(days * DAY)}, backup=STORE)
    assert problems(site) == expected
    assert [(row.name, row.size, row.replicas) for row in table.build_rows(taken(site))] == [
        ("db", "20Gi", 2)
    ]


@pytest.mark.parametrize(
    ("failing", "state", "expected"),
    [
        ("ContinuousArchiving", "failing", ["Cluster shop/db: ContinuousArchivingFailing"]),
        ("Ready", "backed up", []),
    ],
)
def test_only_a_failing_archiving_condition_marks_a_database_backup_as_failing(
    site, failing, state, expected
):
    site.add("Secret", "s3", data={"id": "eA=="})
    objects.postgres(site, status={"lastSuccessfulBackup": ago(HOUR)}, backup=STORE)
    said = {
        "type": failing,
        "status": "False",
        "reason": f"{failing}Failing",
        "lastTransitionTime": ago(HOUR),
    }
    site.item("Cluster")["status"]["conditions"] = [said]
    assert (row(site, "db").state, problems(site)) == (state, expected)


def test_a_plugin_backup_is_read_from_its_runs_and_needs_its_object_store(site):
    objects.postgres(site, "plugin", {"lastSuccessfulBackup": ago(90 * DAY)}, plugins=PLUGIN)
    objects.postgres_run(site, HOUR)
    assert problems(site) == ["Cluster shop/db: BackupDestinationMissing"]
    of_tool(site, "barman", "ObjectStore", "nas", {"configuration": STORE["barmanObjectStore"]})
    assert (row(site, "db").state, problems(site)) == ("unknown", []), "its credential was not read"
    site.add("Secret", "other", data={})
    assert problems(site) == ["ObjectStore shop/nas: BackupDestinationMissing"]
    for credential in STORE["barmanObjectStore"]["s3Credentials"].values():
        site.add("Secret", credential["name"], data={credential["key"]: ""})
    assert (row(site, "db").state, problems(site)) == ("backed up", [])


def test_a_scheduled_backup_of_a_database_without_a_destination_is_a_problem(site):
    objects.postgres(site)
    assert problems(site) == ["ScheduledBackup shop/nightly: BackupDestinationMissing"]


def test_backups_of_two_tools_with_the_same_name_are_both_listed(site):
    objects.k8up_run(site, HOUR, claims=["db-1"])
    objects.postgres(site, "plugin", plugins=[{"name": "barman"}])
    objects.postgres_run(site, HOUR)
    site.item("Backup")["metadata"]["name"] = "nightly-backup-3600"
    assert {copy.tool for copy in row(site, "db").backups} == {"K8up", "CloudNativePG"}


@pytest.mark.parametrize(
    ("settings", "state", "expected"),
    [
        ({"group": "other", "last": 0}, "no backup", []),
        ({"group": "other"}, "only once", []),
        ({"task": "filesystem-trim", "last": 0}, "no backup", []),
        ({"state": "detached", "last": 10 * DAY}, "backed up", []),
        ({"url": ""}, "failing", ["RecurringJob longhorn-system/nightly: BackupDestinationMissing"]),
    ],
)
def test_longhorn_recurring_job_settings_decide_the_backup_state(shop, settings, state, expected):
    objects.longhorn(shop, **settings)
    assert (row(shop).state, row(shop).replicas, problems(shop)) == (state, 3, expected)


def test_a_longhorn_snapshot_is_flagged_as_on_the_same_storage(shop):
    objects.longhorn(shop, task="snapshot", last=0)
    status = {"readyToUse": True, "userCreated": True, "creationTime": ago(HOUR)}
    of_tool(shop, "longhorn", "Snapshot", "one", {"volume": "pv-data"}, status, namespace="longhorn-system")
    assert (row(shop).state, row(shop).backups[0].beside) == ("backed up", "the same storage")


def test_only_the_newest_volume_snapshot_is_shown(shop):
    for days in (30, 3):
        spec, status = {"source": {"persistentVolumeClaimName": "data"}}, {"readyToUse": True}
        of_tool(shop, "csi", "VolumeSnapshot", f"of-{days}", spec, status, days * DAY)
    (copy,) = row(shop).backups
    assert (row(shop).state, copy.object, copy.beside) == (
        "only once",
        "VolumeSnapshot shop/of-3",
        "the same storage",
    )


def test_a_cron_job_that_copies_between_pvcs_is_unknown_until_it_is_declared(site):
    objects.stored(site, node="a")
    objects.claim(site, "second", node="a")
    mounts = objects.mounting("data", readOnly=True), objects.mounting("second", "/to")
    cron_job = objects.cron_job(site, "nightly", *mounts)
    assert states(site) == {"data": "unknown", "second": "unknown"}
    cron_job["metadata"]["annotations"] = {"clusterspec/backs-up": "data"}
    assert states(site) == {"data": "backed up", "second": "holds copies"}
    assert (row(site).applications, row(site).backups[0].beside) == (("Deployment web",), "the same node, a")


@pytest.mark.parametrize(
    ("image", "state"), [("nextcloud:30", "no backup"), ("restic/restic:0.18", "unknown")]
)
def test_a_cron_job_that_shares_a_pvc_is_a_possible_backup_only_with_a_backup_image(shop, image, state):
    objects.cron_job(shop, "nightly", objects.mounting("data"), image=image)
    assert row(shop).state == state


def test_a_dump_job_counts_for_the_database_and_not_for_the_object_store(site):
    for name, folder in (("db", "/var/lib/postgresql/data"), ("minio", "/data")):
        objects.claim(site, name)
        objects.application(site, name, name, folder, f"{name}:1")
        site.service(name)
    hosts = [{"name": f"{name}_URL", "value": f"http://{name}.shop.svc:80"} for name in ("db", "minio")]
    objects.cron_job(site, "db-backup", env=hosts, last=10 * DAY)
    assert states(site) == {"db": "failing", "minio": "no backup"}
    assert problems(site) == ["CronJob shop/db-backup: ScheduleMissed"]


def test_a_backup_of_a_pvc_that_only_an_old_revision_mounts_is_a_problem(site):
    objects.claim(site, "former")
    objects.claim(site)
    objects.application(site, "wiki")
    pod = {"spec": {"containers": [{"name": "app"}], "volumes": [objects.mounting("former")[0]]}}
    objects.volsync(site, "former")
    assert problems(site) == []
    site.add(
        "ReplicaSet", "wiki-1", None, site.owned("Deployment", "wiki"), spec={"template": pod, "replicas": 0}
    )
    assert problems(site) == ["ReplicationSource shop/web: BackupSourceReplaced"]


def test_the_shortest_required_age_applies_and_an_unmatched_pattern_is_a_problem(shop):
    objects.volsync(shop, last=5 * HOUR)
    assert problems(shop, promised_backups={"shop/*": DAY, "*/data": HOUR, "shopp/*": DAY}) == [
        "PersistentVolumeClaim shop/data: BackupPromiseBroken",
        "PersistentVolumeClaim shopp/*: BackupPromiseBroken",
    ]


def test_a_velero_backup_still_counts_while_the_application_pod_is_absent(shop):
    velero_with_files(shop, HOUR)
    shop.items.remove(shop.item("Pod"))
    assert row(shop).state == "backed up"


def test_a_degraded_longhorn_volume_does_not_fail_its_backup(shop):
    objects.longhorn(shop)
    shop.item("Volume")["status"]["robustness"] = "degraded"
    assert [finding.object.kind for finding in health.list_confirmed_findings(taken(shop))] == ["Volume"]
    assert (row(shop).state, problems(shop)) == ("backed up", [])


def test_a_new_backup_plan_gets_no_grace_for_a_missing_secret_once_it_has_succeeded(shop):
    source = objects.volsync(shop, restic={"repository": "deleted"})
    source["metadata"]["creationTimestamp"] = ago(60)
    assert problems(shop) == ["ReplicationSource shop/web: BackupDestinationMissing"]
    del source["status"]
    assert problems(shop) == []
