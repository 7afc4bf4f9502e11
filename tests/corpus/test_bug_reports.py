"""Samples rebuilt from public bug reports get their expected status, object and cause."""

import copy
import tomllib
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from clusterspec.check import health
from clusterspec.cli import main
from tests.unit.check.health.verdicts import causes, only_cause

REPORTS = Path(__file__).with_name("bug_reports")
EXPECTED = tomllib.loads((REPORTS / "expected.toml").read_text())
NOW = datetime(2030, 3, 10, 12, tzinfo=UTC)


def read_items(name):
    return yaml.safe_load((REPORTS / f"{name}.yaml").read_text().partition("==== START")[0])["items"]


def select_kind(items, kind):
    return [item for item in items if item["kind"] == kind]


@pytest.mark.parametrize("file", sorted(REPORTS.glob("*.yaml")), ids=lambda file: file.stem)
def test_the_first_finding_names_the_object_and_the_cause(file, capsys, request):
    expected = EXPECTED[file.stem]
    if "missed" in expected:
        request.applymarker(pytest.mark.xfail(reason=expected["missed"], strict=True))
    status = main(["check", f"--snapshot={file}"])
    output = capsys.readouterr().out
    assert status == expected["status"], output
    headline, first_finding, *_ = (" ".join(block.split()) for block in output.split("\n\n"))
    assert (f"{expected.get('problems', 1)} problem" if status else "1 warning") in headline
    assert expected.get("other_cause", "") in output
    assert expected["object"] in first_finding.partition("It causes")[0]
    assert expected["cause"] in first_finding
    assert expected.get("advice", "") in first_finding.partition("Next:")[2]
    assert expected.get("change", "") in first_finding
    assert (
        "wrong_advice" not in expected or expected["wrong_advice"] not in first_finding.partition("Next:")[2]
    )
    assert len(headline) <= 100
    if "advice" in expected or expected.get("only_entry"):
        assert headline.endswith(": 1 problem" if status else ": no problems, 1 warning")
        assert "no harm yet" not in first_finding or "1 of 1 ready" in first_finding


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("cilium-capability-denied", "SYS_MODULE"),
        ("longhorn-multipathd-holds-device", "multipathd"),
        ("longhorn-nfs-client-missing", "nfs-common"),
    ],
)
def test_the_advice_addresses_the_cause(name, advice):
    assert advice in only_cause(health.load(REPORTS / f"{name}.yaml")).remediation


def test_advice_for_a_container_that_never_started_is_to_describe_the_pod():
    items = read_items("cilium-capability-denied")
    (status,) = select_kind(items, "Pod")[0]["status"]["initContainerStatuses"]
    status["lastState"]["terminated"]["message"] = "runc create failed: error setting rlimit"
    assert "describe pod/cilium" in only_cause(health.snapshot_from_objects(items, taken=NOW)).remediation


@pytest.mark.parametrize(
    ("namespace", "phase", "level"),
    [("apps", "Running", "warning"), ("apps", "Succeeded", "problem"), ("other", "Running", "problem")],
)
def test_overdue_backup_is_only_a_warning_while_a_job_pod_runs_in_its_namespace(namespace, phase, level):
    items = read_items("volsync-copy-method-unset")
    mover = copy.deepcopy(select_kind(items, "Pod")[0])
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "mover", "controller": True}
    mover["metadata"] = {"name": "mover", "namespace": namespace, "ownerReferences": [owner]}
    mover["status"]["phase"] = phase
    findings = health.list_confirmed_findings(health.snapshot_from_objects([*items, mover], taken=NOW))
    assert [finding.level for finding in findings if finding.reason == "Overdue"] == [level]


@pytest.mark.parametrize(
    ("message", "ceph_health", "is_extended"),
    [
        ("Reconciliation failed.", "HEALTH_ERR", True),
        ("Reconciliation failed.", "HEALTH_WARN", False),
        ("Failed to start monitors: no free node", "HEALTH_ERR", False),
    ],
)
def test_ceph_error_details_are_added_only_to_a_condition_without_a_cause(message, ceph_health, is_extended):
    items = read_items("rook-monitors-unreachable")
    status = select_kind(items, "CephCluster")[0]["status"]
    status["conditions"][0]["message"], status["ceph"]["health"] = message, ceph_health
    assert ("timed out" in only_cause(health.snapshot_from_objects(items, taken=NOW)).message) == is_extended


@pytest.mark.parametrize(
    ("minutes_later", "ready_since", "expected"),
    [(0, "10:00:00", ["ReloadKeepsFailing"]), (5, "10:00:00", []), (0, "11:59:30", [])],
)
def test_reload_failures_are_reported_only_while_they_continue(minutes_later, ready_since, expected):
    items = read_items("ingress-nginx-reload-fails")
    select_kind(items, "Pod")[0]["status"]["conditions"][-1]["lastTransitionTime"] = (
        f"2030-03-10T{ready_since}Z"
    )
    snapshot = health.snapshot_from_objects(items, taken=NOW + timedelta(minutes=minutes_later))
    assert [finding.reason for finding in causes(snapshot)] == expected


def analyze(items):
    return only_cause(health.snapshot_from_objects(items, taken=NOW))


def test_advice_for_an_allocated_device_is_to_lower_the_requests():
    items = read_items("jellyfin-gpu-plugin-missing")
    select_kind(items, "Node")[0]["status"]["allocatable"]["gpu.intel.com/i915"] = "1"
    assert analyze(items).remediation.startswith("Lower its requests")


@pytest.mark.parametrize(("name", "is_cause"), [("intel-gpu-plugin", True), ("nvidia-plugin", False)])
def test_a_failing_device_plugin_explains_only_the_devices_of_its_vendor(name, is_cause):
    flannel = yaml.safe_dump(read_items("flannel-node-has-no-pod-cidr")[1:3])
    plugin = flannel.replace("kube-flannel-ds", name).replace(
        "/etc/cni/net.d", "/var/lib/kubelet/device-plugins"
    )
    items = [*read_items("jellyfin-gpu-plugin-missing"), *yaml.safe_load(plugin.replace("uid: u", "uid: v"))]
    roots = {finding.object.name for finding in causes(health.snapshot_from_objects(items, taken=NOW))}
    assert roots == ({name} if is_cause else {name, "jellyfin"})


def test_advice_for_a_host_port_conflict_is_to_use_another_port():
    items = read_items("k3s-load-balancer-port-is-taken")
    for pod in select_kind(items, "Pod"):
        pod["metadata"]["labels"].pop("svccontroller.k3s.cattle.io/svcname", None)
    (finding,) = (
        finding
        for finding in causes(health.snapshot_from_objects(items, taken=NOW))
        if finding.reason == "Unschedulable"
    )
    assert finding.remediation.startswith("Use another host port")


@pytest.mark.parametrize(
    ("error", "has_host_network", "advice"),
    [
        ("tls: failed to verify certificate: x509: certificate has expired", True, "Renew"),
        ("context deadline exceeded", True, "Exclude namespace kube-system"),
        ("context deadline exceeded", False, "gets no response"),
        ("EOF", True, "Fix the webhook's server"),
    ],
)
def test_the_advice_for_a_webhook_depends_on_the_error(error, has_host_network, advice):
    items = read_items("kyverno-blocks-the-cni-plugin")
    (event,) = select_kind(items, "Event")
    event["message"] = event["message"].partition("dial tcp")[0] + error
    select_kind(items, "DaemonSet")[0]["spec"]["template"]["spec"]["hostNetwork"] = has_host_network
    assert advice in analyze(items).remediation


def test_advice_for_a_helper_pod_without_a_log_is_to_describe_it():
    assert (
        "describe pod/helper-pod-create-pvc-"
        in analyze(read_items("local-path-helper-is-denied")).remediation
    )


@pytest.mark.parametrize(
    ("error", "is_warning"),
    [
        ("error: the mail queue is gone", True),
        ("error: dial tcp 192.0.2.25:25: connect: connection refused", True),
        ("error: peer rabbitmq-0.rabbitmq does not respond", False),
        ("error: dial tcp 127.0.0.1:15672: connect: connection refused", False),
        (
            "[error] CRASH REPORT Process <0.9.0> with 0 neighbours exited with reason: {error,not_json}",
            False,
        ),
    ],
)
def test_a_ready_replica_of_a_failing_workload_is_reported_only_for_another_error(
    error, is_warning, tmp_path, capsys
):
    name = "rabbitmq-definitions-are-not-json"
    items = [item for item in read_items(name) if item["kind"] not in {"Service", "EndpointSlice"}]
    replica = copy.deepcopy(select_kind(items, "Pod")[0])
    replica["metadata"].update(name="rabbitmq-1", uid="replica")
    replica["status"].update(podIP="10.244.0.99")
    replica["status"]["conditions"][-1] = {"type": "Ready", "status": "True"}
    running = {"running": {"startedAt": "2030-03-10T10:00:00Z"}}
    replica["status"]["containerStatuses"][0].update(ready=True, restartCount=0, state=running, lastState={})
    select_kind(items, "StatefulSet")[0]["spec"]["replicas"] = 2
    marker = "logs for container rabbitmq of pod queue/rabbitmq-1 ====\n"
    errors = "".join(f"2030-03-10T11:5{minute}:50Z {error}\n" for minute in range(10))
    logs = "".join((REPORTS / f"{name}.yaml").read_text().partition("==== START")[1:])
    objects = yaml.safe_dump({"apiVersion": "v1", "kind": "List", "items": [*items, replica]})
    file = tmp_path / "dump.yaml"
    file.write_text(f"{objects}{logs}==== START {marker}{errors}==== END {marker}")
    main(["check", f"--snapshot={file}"])
    headline = capsys.readouterr().out.splitlines()[0]
    assert headline.endswith(": 1 problem, 1 warning" if is_warning else ": 1 problem")
