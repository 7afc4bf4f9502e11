"""Healthy and broken objects in the shapes that real operators write."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.reports.text import console
from tests.apiserver.site import ago

HOUR, DAY = 3600, 86400


def said(*conditions, since=DAY, **more):
    """Each condition is like "Ready False Reason the message"."""
    keys = ("type", "status", "reason", "message")
    return [
        {**dict(zip(keys, text.split(maxsplit=3), strict=False)), "lastTransitionTime": ago(since), **more}
        for text in conditions
    ]


def make(kind, *conditions, name="one", age=2 * DAY, spec=None, metadata=None, since=DAY, **status):
    """kind: like "velero.io/Backup"."""
    group, _, kind = kind.rpartition("/")
    return {
        "apiVersion": f"{group}/v1".lstrip("/"),
        "kind": kind,
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": ago(age), **(metadata or {})},
        "spec": spec or {},
        "status": {**({"conditions": said(*conditions, since=since)} if conditions else {}), **status},
    }


def owned_by(item):
    owner = {"apiVersion": item["apiVersion"], "kind": item["kind"], "name": item["metadata"]["name"]}
    return {"ownerReferences": [owner]}


def snapshot_of(*items, **expectations):
    return health.snapshot_from_objects(items, taken=datetime.now(UTC)).with_expectations(
        Expectations(**expectations)
    )


def verdicts(*items, **expectations):
    found = health.list_confirmed_findings(snapshot_of(*items, **expectations))
    return [f"{finding.level} {finding.reason}" for finding in found]


CEPH, CNPG, VELERO = "ceph.rook.io/CephCluster", "postgresql.cnpg.io/Cluster", "velero.io/Backup"
VOLSYNC, WORKFLOW = "volsync.backube/ReplicationSource", "argoproj.io/Workflow"
ROUTE, GATEWAY = "gateway.networking.k8s.io/HTTPRoute", "gateway.networking.k8s.io/Gateway"
NIGHTLY, HOURLY = {"schedule": "0 3 * * *"}, {"trigger": {"schedule": "0 * * * *"}}
SYNCED = {"health": {"status": "Healthy"}, "sync": {"status": "Synced"}}


def shapes():
    """Return for each name an object and its verdict; "" for none."""
    return {
        "Ceph has recovered": (
            make(CEPH, "Ready True", ceph={"health": "HEALTH_OK", "previousHealth": "HEALTH_ERR"}),
            "",
        ),
        "Ceph warns": (make(CEPH, "Ready True", ceph={"health": "HEALTH_WARN"}), "warning HealthWarn"),
        "Ceph fails": (make(CEPH, "Ready True", ceph={"health": "HEALTH_ERR"}), "problem HealthErr"),
        "a database is being backed up": (
            make(CNPG, "Ready True", "LastBackupSucceeded False BackupStarted", since=HOUR),
            "",
        ),
        "its backup never ends": (
            make(CNPG, "Ready True", "LastBackupSucceeded False BackupStarted"),
            "problem BackupStarted",
        ),
        "a database hibernates": (
            make(CNPG, "Ready False ClusterIsNotReady", "cnpg.io/hibernation True Hibernated"),
            "",
        ),
        "a database fails over": (make(CNPG, phase="Failing over"), ""),
        "a database is beyond repair": (
            make(CNPG, phase="Cluster is unrecoverable and needs manual intervention"),
            "problem StatusFailed",
        ),
        "a volume was used by a failed pod": (
            make("longhorn.io/Volume", kubernetesStatus={"workloadsStatus": [{"podStatus": "Failed"}]}),
            "",
        ),
        "a node cannot check optional modules": (
            make("longhorn.io/Node", "Ready True", "KernelModulesLoaded False CheckKernelConfigFailed"),
            "",
        ),
        "a disk takes no further replica": (
            make(
                "longhorn.io/Node",
                "Ready True",
                diskStatus={"a": {"conditions": said("Ready True", "Schedulable False DiskPressure")}},
            ),
            "warning DiskPressure",
        ),
        "an image is not ready, in lower case": (
            make("longhorn.io/EngineImage", "ready False daemonSet"),
            "problem daemonSet",
        ),
        "a repository's maintenance once failed": (
            make("velero.io/BackupRepository", phase="Ready", recentMaintenance=[{"result": "Failed"}]),
            "",
        ),
        "a repository is out of reach": (
            make("velero.io/BackupRepository", phase="NotReady", message="cannot connect"),
            "problem NotReady",
        ),
        "K8up's backup has failed": (
            make("k8up.io/Backup", "Ready True Ready", "Completed True Failed"),
            "problem Failed",
        ),
        "K8up's backup is done": (
            make("k8up.io/Backup", "Ready True", "Progressing False Finished", "Completed True Succeeded"),
            "",
        ),
        "a scheduled dump has failed": (
            make("k8s.mariadb.com/Backup", "Complete False CronJobScheduled Failed"),
            "problem CronJobScheduled",
        ),
        "a step is tried again": (
            make(WORKFLOW, phase="Running", nodes={"a": {"phase": "Failed", "finishedAt": ago(60)}}),
            "",
        ),
        "a workflow succeeded at its second try": (
            make(WORKFLOW, phase="Succeeded", nodes={"a": {"phase": "Failed"}}),
            "",
        ),
        "a release was rolled forward": (
            make("helm.toolkit.fluxcd.io/HelmRelease", "Ready True", history=[{"status": "failed"}]),
            "",
        ),
        "a sync failed a month ago": (
            make(
                "argoproj.io/Application",
                **SYNCED,
                operationState={"phase": "Failed", "finishedAt": ago(30 * DAY)},
            ),
            "",
        ),
        "a sync failed an hour ago": (
            make(
                "argoproj.io/Application",
                **SYNCED,
                operationState={"phase": "Failed", "finishedAt": ago(HOUR)},
            ),
            "problem Failed",
        ),
        "a record is not written": (make("dns.cav.enablers.ob/RRset", syncStatus="Failed"), "problem Failed"),
        "a part fails in a whole that is Ready": (
            make("a.example/Widget", "Ready True", members=[{"state": "FAILED"}]),
            "warning FAILED",
        ),
        "a part fails, and there is no other verdict": (
            make("a.example/Widget", members=[{"state": "FAILED"}]),
            "problem FAILED",
        ),
        "a state denies errors": (make("a.example/Widget", state="NoErrors", syncStatus="not failed"), ""),
        "a snapshot has overcome its error": (
            make("snapshot.storage.k8s.io/VolumeSnapshot", readyToUse=True, error={"message": "conflict"}),
            "",
        ),
        "Kafka gives advice": (
            make("kafka.strimzi.io/Kafka", "Ready True", "Warning True InvalidStorageChange"),
            "warning InvalidStorageChange",
        ),
        "Crossplane is paused": (
            make("s3.aws.upbound.io/Bucket", "Ready False Creating", "Synced False ReconcilePaused"),
            "",
        ),
        "a custom workload is at zero": (
            make("a.example/Widget", "Available False", spec={"replicas": 0}),
            "",
        ),
        "it is at zero and invalid": (
            make("a.example/Widget", "Ready False InvalidSpec", spec={"replicas": 0}),
            "problem InvalidSpec",
        ),
        "an unknown feature is not set up": (
            make("a.example/Widget", "Ready False Idle no destination has been configured"),
            "warning Idle",
        ),
        "Longhorn has no backup target": (
            make("longhorn.io/BackupTarget", "Unavailable True Unavailable", spec={"backupTargetURL": ""}),
            "",
        ),
        "its target is out of reach": (
            make(
                "longhorn.io/BackupTarget",
                "Unavailable True Unavailable",
                spec={"backupTargetURL": "nfs://nas/x"},
            ),
            "problem Unavailable",
        ),
        "a plan waits for approval": (
            make(
                "infra.contrib.fluxcd.io/Terraform",
                "Ready Unknown TerraformPlannedWithChanges set approvePlan",
            ),
            "",
        ),
        "Velero ran last night": (make("velero.io/Schedule", spec=NIGHTLY, lastBackup=ago(DAY)), ""),
        "Velero stopped": (
            make("velero.io/Schedule", spec=NIGHTLY, lastBackup=ago(4 * DAY)),
            "problem Overdue",
        ),
        "Velero is paused": (
            make("velero.io/Schedule", spec={**NIGHTLY, "paused": True}, lastBackup=ago(9 * DAY)),
            "",
        ),
        "Velero was just resumed": (
            make(
                "velero.io/Schedule",
                spec=NIGHTLY,
                metadata={"managedFields": [{"time": ago(HOUR), "fieldsV1": {"f:spec": {"f:paused": {}}}}]},
                lastBackup=ago(9 * DAY),
            ),
            "",
        ),
        "a schedule does not say when it ran": (make("k8up.io/Schedule", "Ready True", spec=NIGHTLY), ""),
        "a workflow's schedules have stopped": (
            make(
                "argoproj.io/CronWorkflow",
                spec={"schedules": ["0 3 * * *"], "timezone": "Europe/Berlin"},
                lastScheduledTime=ago(4 * DAY),
            ),
            "problem Overdue",
        ),
        "a sync always takes hours": (
            make(VOLSYNC, spec=HOURLY, lastSyncTime=ago(5 * HOUR), lastSyncDuration="4h0m1s"),
            "",
        ),
        "a first sync does not end": (
            make(VOLSYNC, spec=HOURLY, lastSyncStartTime=ago(DAY)),
            "warning Overdue",
        ),
        "a manual trigger silences the schedule": (
            make(
                VOLSYNC, spec={"trigger": {"schedule": "0 * * * *", "manual": "once"}}, lastSyncTime=ago(DAY)
            ),
            "problem Overdue",
        ),
        "a machine is paused by an error": (
            make("kubevirt.io/VirtualMachineInstance", "Paused True PausedIOError"),
            "problem PausedIOError",
        ),
        "a scanner reports on others": (
            make("aquasecurity.github.io/ClusterComplianceReport", results=[{"status": "FAIL"}]),
            "",
        ),
        "a workflow's schedule has reached its end": (
            make("argoproj.io/CronWorkflow", spec=NIGHTLY, phase="Stopped", lastScheduledTime=ago(9 * DAY)),
            "",
        ),
        "a scaler of Jobs has been failing for a month": (
            make("keda.sh/ScaledJob", "Ready False ScaledJobCheckFailed", age=30 * DAY, since=30 * DAY),
            "problem ScaledJobCheckFailed",
        ),
        "a restore failed two days ago": (make("velero.io/Restore", phase="Failed"), "problem Failed"),
        "a restore failed a month ago": (make("velero.io/Restore", age=30 * DAY, phase="Failed"), ""),
        "the last of a schedule failed a month ago": (
            make(VELERO, age=30 * DAY, metadata={"labels": {"velero.io/schedule-name": "a"}}, phase="Failed"),
            "problem Failed",
        ),
        "a store has been failing for a month": (
            make("ceph.rook.io/CephObjectStore", age=30 * DAY, phase="Failure"),
            "problem Failure",
        ),
    }


@pytest.mark.parametrize("name", shapes())
def test_each_sample_custom_resource_has_its_expected_verdict(name):
    item, verdict = shapes()[name]
    assert verdicts(item) == ([verdict] if verdict else [])


def test_a_day_old_failed_backup_is_ignored_after_a_later_success():
    later = make(VELERO, name="daily-20300102030000", age=HOUR, phase="Completed")
    assert verdicts(make(VELERO, phase="Failed"), later) == []
    assert verdicts(make(VELERO, age=2 * HOUR, phase="Failed"), later) == ["problem Failed"]


def test_failed_children_of_a_superseded_backup_are_ignored():
    failed = make(VELERO, name="daily-20300101030000", phase="PartiallyFailed")
    step = make("velero.io/DataUpload", metadata=owned_by(failed), phase="Failed")
    later = make(VELERO, name="daily-20300102030000", age=HOUR, phase="Completed")
    assert verdicts(failed, step, later) == []
    assert [str(cause.finding.object) for cause in health.find_root_causes(snapshot_of(failed, step))] == [
        "DataUpload shop/one"
    ]


def test_runs_with_random_names_are_grouped_by_their_owner():
    schedule = make("k8up.io/Schedule")
    runs = [
        make("k8up.io/Backup", f"Completed True {end}", name=name, age=age, metadata=owned_by(schedule))
        for name, age, end in (("a-x7k2p", 2 * HOUR, "Failed"), ("a-q9w4z", HOUR, "Succeeded"))
    ]
    assert verdicts(schedule, *runs) == []
    assert verdicts(schedule, runs[0]) == ["problem Failed"]


@pytest.mark.parametrize(("generation", "found"), [(1, []), (2, ["problem NoMatchingParent"])])
def test_a_condition_from_an_older_generation_is_overridden_by_a_current_one(generation, found):
    parents = [
        {"parentRef": {"name": "main"}, "conditions": said(text, observedGeneration=observed)}
        for text, observed in (("Accepted False NoMatchingParent", generation), ("Accepted True", 2))
    ]
    route = make(ROUTE, spec={"parentRefs": [{"name": "main"}]}, metadata={"generation": 2}, parents=parents)
    assert verdicts(route) == found


def unserved_gateway(age):
    waiting = {
        "reason": "Pending",
        "message": "Waiting for controller",
        "lastTransitionTime": "1970-01-01T00:00:00Z",
    }
    conditions = [{"type": name, "status": "Unknown", **waiting} for name in ("Accepted", "Programmed")]
    gateway_class = make(
        f"{GATEWAY}Class", age=age, spec={"controllerName": "a.example/b"}, conditions=conditions[:1]
    )
    del gateway_class["metadata"]["namespace"]
    return (
        gateway_class,
        make(GATEWAY, age=age, spec={"gatewayClassName": "one"}, conditions=conditions),
        make(ROUTE, age=age, spec={"parentRefs": [{"name": "one"}]}),
    )


def test_a_gateway_class_without_a_controller_is_the_root_cause_for_its_gateway_and_routes():
    (cause,) = health.find_root_causes(snapshot_of(*unserved_gateway(HOUR)))
    assert str(cause.finding.object) == "GatewayClass one"
    assert cause.finding.message.endswith("it names the controller a.example/b")
    assert {finding.object.kind for finding in cause.symptoms} == {"Gateway", "HTTPRoute"}


def test_a_new_gateway_is_not_reported_during_its_grace_period():
    assert verdicts(*unserved_gateway(5)) == []


def test_a_stuck_object_is_reported_with_its_last_change_and_controller():
    writes = [{"manager": "tf-controller", "subresource": "status", "time": ago(DAY)}]
    hanging = make(
        "infra.contrib.fluxcd.io/Terraform",
        "Ready Unknown Progressing Initializing",
        metadata={"managedFields": writes},
    )
    since = hanging["status"]["conditions"][0]["lastTransitionTime"]
    (found,) = health.list_confirmed_findings(snapshot_of(hanging))
    assert found.message == f"Initializing; unchanged since {since}; its controller is tf-controller"
    assert found.remediation == "Check that its controller runs: `kubectl get pods --all-namespaces`"


def test_a_fleet_cluster_failure_is_attributed_to_its_bundle():
    bundle = make("fleet.cattle.io/Bundle", "Ready False - Modified(1) [Cluster shop/local]", name="charts")
    cluster = make("fleet.cattle.io/Cluster", "Ready False - Modified(1) [Bundle charts]", name="local")
    assert [str(cause.finding.object) for cause in health.find_root_causes(snapshot_of(bundle, cluster))] == [
        "Bundle shop/charts"
    ]


@pytest.mark.parametrize(("optional", "count"), [((), 2), (("laptop*",), 0)])
def test_an_offline_optional_node_and_its_longhorn_node_are_not_reported(optional, count):
    node = make("Node", "Ready Unknown NodeStatusUnknown", name="laptop")
    del node["metadata"]["namespace"]
    twin = make("longhorn.io/Node", "Ready False KubernetesNodeNotReady", name="laptop")
    assert len(verdicts(node, twin, optional_nodes=optional)) == count


@pytest.mark.parametrize(
    ("kind", "names", "found"),
    [
        ("SecurityPolicy", ["one"], []),
        ("SecurityPolicy", ["gone"], ["problem TargetNotFound"]),
        ("SecurityPolicy", ["one", "gone-away"], ["warning TargetNotFound"]),
        ("VerticalPodAutoscaler", ["gone"], ["warning TargetNotFound"]),
    ],
)
def test_a_missing_policy_target_is_a_problem_if_the_policy_protects_nothing(kind, names, found):
    targets = [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": name} for name in names]
    assert verdicts(make(ROUTE), make(f"a.example/{kind}", spec={"targetRefs": targets})) == found


@pytest.mark.parametrize(
    ("entry", "status", "found"),
    [
        (
            'when = { "status.lamp" = ["blue", "pink"] }\nmeans = "problem"\nwhy = "x"',
            {"lamp": "pink"},
            ["problem KnownState"],
        ),
        ('when = { "status.lamp" = "blue" }\nmeans = "problem"\nwhy = "x"', {"lamp": "white"}, []),
        (
            'when = { "status.disks.*.free" = 0 }\nmeans = "warning"\nwhy = "x"',
            {"disks": {"a": {"free": 0}}},
            ["warning KnownState"],
        ),
        ('means = "idle"\nwhy = "x"', {"phase": "Unavailable"}, []),
        ('ignore = "status.probes.state"', {"probes": [{"state": "Failed"}]}, []),
        (
            'schedule = "spec.schedule"\nlast_success = "status.done"',
            {"done": "2020-01-01T00:00:00Z"},
            ["problem Overdue"],
        ),
    ],
)
def test_entries_in_a_custom_operator_file_are_applied(tmp_path, entry, status, found):
    path = tmp_path / "mine.toml"
    path.write_text(f'[[operator]]\nname = "Mine"\ngroup = "a.example"\n{entry}')
    assert verdicts(make("a.example/Widget", spec=NIGHTLY, **status), operator_files=(path,)) == found


def test_backups_reimported_from_their_store_are_ordered_by_start_time():
    def run(day, phase):
        name = f"daily-2030030{day}030000"
        return make("velero.io/Backup", name=name, phase=phase, startTimestamp=ago((9 - day) * DAY))

    def made_together(*runs):
        return [{**one, "metadata": {**one["metadata"], "creationTimestamp": made}} for one in runs]

    made = ago(HOUR)
    assert verdicts(*made_together(run(1, "PartiallyFailed"), run(2, "Completed"))) == []
    assert verdicts(*made_together(run(1, "Completed"), run(2, "Failed"))) == ["problem Failed"]


def test_validation_errors_are_quoted_with_secrets_redacted():
    errors = [
        "invalid schedule: expected exactly 5 fields, found 4",
        "no location with token=x7Kq9ZpL2mVb8RtY",
    ]
    item = make("velero.io/Schedule", phase="FailedValidation", validationErrors=errors)
    (found,) = health.list_confirmed_findings(snapshot_of(item))
    assert found.message == f"its phase is FailedValidation: {errors[0]}; no location with token=[redacted]"


def test_a_finding_starts_at_the_last_transition_time_of_the_state():
    since = ago(HOUR)
    item = make("argoproj.io/Application", health={"status": "Degraded", "lastTransitionTime": since})
    assert [found.since for found in health.list_confirmed_findings(snapshot_of(item))] == [since]


@pytest.mark.parametrize("options", [20, 200])
def test_a_shortened_message_keeps_the_text_after_its_last_error(options):
    reason = "Error: execution error at (wiki/templates/ingress.yaml:3:10): host is required"
    message = (
        f"Failed to load: `helm template{' --set a=b' * options}` failed: {reason}{' Use --debug.' * options}"
    )
    (found,) = health.list_confirmed_findings(
        snapshot_of(make("a.example/Widget", f"Ready False Failed {message}"))
    )
    assert reason in console.shorten_message(found.message)
    assert len(console.shorten_message(found.message)) < 290
