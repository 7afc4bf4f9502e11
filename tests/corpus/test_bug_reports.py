"""Samples rebuilt from public bug reports get their expected status, object and cause."""

import copy
import tomllib
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from clusterspec import health
from clusterspec.cli import main
from tests.unit.health.verdicts import causes, only_cause

REPORTS = Path(__file__).with_name("bug_reports")
EXPECTED = tomllib.loads((REPORTS / "expected.toml").read_text())
NOW = datetime(2030, 3, 10, 12, tzinfo=UTC)


def read_items(name):
    return yaml.safe_load((REPORTS / f"{name}.yaml").read_text().partition("==== START")[0])["items"]


def select_kind(items, kind):
    return [item for item in items if item["kind"] == kind]


@pytest.mark.parametrize("file", sorted(REPORTS.glob("*.yaml")), ids=lambda file: file.stem)
def test_the_first_finding_names_the_object_and_the_cause(file, capsys):
    expected = EXPECTED[file.stem]
    status = main(["check", f"--snapshot={file}"])
    output = capsys.readouterr().out
    assert status == expected["status"], output
    headline, first_finding, *_ = (" ".join(block.split()) for block in output.split("\n\n"))
    assert ("1 problem" if status else "1 warning") in headline
    assert expected["object"] in first_finding.partition("It causes")[0]
    assert expected["cause"] in first_finding
    assert expected.get("advice", "") in first_finding.partition("Next:")[2]
    assert len(headline) <= 100
    if "advice" in expected:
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


def test_a_program_that_never_started_has_no_log_to_read():
    items = read_items("cilium-capability-denied")
    (status,) = select_kind(items, "Pod")[0]["status"]["initContainerStatuses"]
    status["lastState"]["terminated"]["message"] = "runc create failed: error setting rlimit"
    assert "describe pod/cilium" in only_cause(health.snapshot_from_objects(items, taken=NOW)).remediation


@pytest.mark.parametrize(
    ("namespace", "phase", "level"),
    [("apps", "Running", "warning"), ("apps", "Succeeded", "problem"), ("other", "Running", "problem")],
)
def test_the_pod_of_an_unlisted_job_may_be_the_first_backup(namespace, phase, level):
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
def test_only_a_condition_without_a_cause_is_extended(message, ceph_health, is_extended):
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
