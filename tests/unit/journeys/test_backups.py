"""A CronJob that succeeds and leaves no new snapshot is named, with both facts and a next step."""

import runpy
from datetime import UTC, datetime, timedelta

import pytest
import pytest_bdd

from clusterspec.core import paths
from clusterspec.core.findings.blame import get_attached_finding
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.platform import SNAPSHOT_OUTDATED
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import CronJob, Folder, Snapshot
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.runner.verdicts import Unsupported


def snapshot(name: str, age: timedelta, size: int = 4096) -> Snapshot:
    return Snapshot(f"/proc/1/root/var/lib/backups/{name}.db", size, datetime.now(UTC) - age)


@pytest.fixture
def cause(monkeypatch):
    """The cause with which the step fails for a folder with these snapshots; None if it passes."""
    # Only the plugin knows the tags of the feature.
    monkeypatch.setattr(pytest_bdd, "scenarios", lambda *_: None)
    steps = runpy.run_path(str(paths.STEPS / "platform/backups.py"))
    job = steps["CronJobName"]("kube-system", "etcd-snapshot")

    def of(*snapshots: Snapshot) -> Finding | None:
        monkeypatch.setattr(
            backups, "find_snapshot_dir", lambda *_: Folder("controlplane0", "/var/lib/backups")
        )
        monkeypatch.setattr(backups, "list_snapshots_on_node", lambda *_: snapshots)
        cron_job = CronJob("17 3 * * *", suspended=False, last=datetime.now(UTC) - timedelta(minutes=12))
        try:
            steps["snapshot_is_there"](None, str, lambda _what, value: value, job, cron_job, 25)
        except AssertionError as failure:
            found = get_attached_finding(failure)
        else:
            return None
        assert found is not None
        return found

    return of


def test_outdated_snapshot_after_a_successful_job_points_to_retention(cause):
    found = cause(snapshot("a", timedelta(days=3)), snapshot("b", timedelta(days=5)))
    assert (found.object, found.rule) == (Ref("CronJob", "kube-system", "etcd-snapshot"), SNAPSHOT_OUTDATED)
    assert found.message == (
        "CronJob kube-system/etcd-snapshot succeeded 12 min ago, but its newest snapshot is 3 days old"
    )
    assert "which files its retention deletes" in found.remediation


def test_empty_newest_snapshot_is_reported(cause):
    found = cause(snapshot("a", timedelta(hours=30)), snapshot("b", timedelta(minutes=12), size=0))
    assert found.message.endswith("succeeded 12 min ago, but its newest snapshot is empty")


def test_folder_without_snapshots_is_reported(cause):
    assert cause().message.endswith("succeeded 12 min ago, but its folder has no snapshot")


def test_a_new_snapshot_passes_although_its_name_sorts_first(cause):
    assert cause(snapshot("a", timedelta(minutes=12)), snapshot("b", timedelta(days=3))) is None


def test_snapshots_on_network_storage_are_unsupported_and_never_pass(monkeypatch):
    monkeypatch.setattr(pytest_bdd, "scenarios", lambda *_: None)
    monkeypatch.setattr(backups, "find_snapshot_dir", lambda *_: None)
    steps = runpy.run_path(str(paths.STEPS / "platform/backups.py"))
    job = steps["CronJobName"]("kube-system", "etcd-snapshot")

    def raise_unsupported(reason):
        raise Unsupported(reason)

    with pytest.raises(Unsupported, match="snapshots cannot be inspected"):
        steps["require_local_volume"](None, raise_unsupported, job)
    with pytest.raises(CannotObserve, match="snapshots cannot be inspected"):
        steps["snapshot_is_there"](None, str, lambda _what, value: value, job, None, 25)
