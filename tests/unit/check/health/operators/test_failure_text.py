"""Findings quote the text that names the failure, and keep it when they are shortened."""

import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.fields import to_single_line
from clusterspec.reports.text.console import shorten_message
from tests.unit.check.health.operators.test_custom_resources import CNPG, make, snapshot_of

PROGRESS = "reading the next file " * 30


@pytest.mark.parametrize(
    "summary", ["UninstallSucceeded Helm uninstall succeeded", "InstallFailed install retries exhausted"]
)
def test_a_helm_release_reports_its_original_error(summary):
    release = make(
        "helm.toolkit.fluxcd.io/HelmRelease", f"Ready False {summary}", "Released False InstallFailed no host"
    )
    (finding,) = health.list_confirmed_findings(snapshot_of(release))
    assert (finding.reason, finding.message) == ("InstallFailed", "no host")


@pytest.mark.parametrize(("seconds", "expected"), [(7200, "Unknown plugin"), (0, "exit status 2")])
def test_a_lasting_database_outage_is_reported_instead_of_its_failed_backup(seconds, expected):
    conditions = (
        "Ready False ClusterIsNotReady Cluster Is Not Ready",
        "LastBackupSucceeded False LastBackupFailed exit status 2",
    )
    (finding,) = health.list_confirmed_findings(
        snapshot_of(make(CNPG, *conditions, since=seconds, phaseReason="Unknown plugin"))
    )
    assert expected in finding.message


@pytest.mark.parametrize(
    "template",
    [
        json.dumps({"logger": PROGRESS, "msg": "REASON", "stacktrace": PROGRESS}),
        f"{PROGRESS} repository is already locked REASON {PROGRESS}",
        f"{PROGRESS} REASON, RequestID: {'A1' * 100}",
        f"{PROGRESS} REASON" + "\n\tat org.example.Main.run(Main.java:12)" * 30,
        f"{PROGRESS} REASON" + "\nmain.run\n\t/src/main.go:12 +0x1f" * 30,
    ],
    ids=["JSON", "middle", "request id", "Java", "Go"],
)
def test_a_shortened_message_keeps_the_failure_reason(template):
    message = shorten_message(f"container app logs: {to_single_line(template)}")
    assert "REASON" in message
    assert len(message) < 290
