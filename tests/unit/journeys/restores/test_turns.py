"""What is kept of each drill, the nights' turns, and the column of the table."""

import json
from dataclasses import replace

from clusterspec.check.health.backups import memory, restores, table
from clusterspec.check.health.backups.restores import Drilled
from clusterspec.cli.results.backups_table import format_table
from clusterspec.journeys.restores import turns
from clusterspec.reports.text.console import Style
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY

DRILLS = ("a", "b", "c")
DATA = ("PersistentVolumeClaim shop/data",)


def night(out, number, verdicts):
    resting = turns.choose_skipped_tests(out, "home", f"night {number}", DRILLS, 1)
    taken = [name for name in DRILLS if name not in resting]
    for name in taken:
        restores.save_result(
            out, "home", Drilled(name, tried=f"2030-01-{number:02}", verdict=verdicts.get(name, "pass"))
        )
    # A shard that starts after others have ended.
    assert turns.choose_skipped_tests(out, "home", f"night {number}", DRILLS, 1) == resting
    return "".join(taken)


def test_nightly_runs_rotate_through_the_restore_tests(tmp_path):
    assert [night(tmp_path, number, {"b": "unsupported"}) for number in range(1, 6)] == [*"abcab"]


def test_failed_restore_test_repeats_nightly_without_delaying_the_others(tmp_path):
    assert [night(tmp_path, number, {"a": "fail"}) for number in range(1, 4)] == ["a", "ab", "ac"]
    assert [night(tmp_path, number, {}) for number in range(4, 6)] == ["ab", "c"]


def row_after(out, *runs):
    site = Site("shop")
    site.add("Namespace", "kube-system", metadata={"uid": "the-cluster"})
    objects.stored(site)
    objects.volsync(site)
    for drilled in runs:
        restores.save_result(out, "home", drilled)
    snapshot = memory.sync_backup_history(objects.taken(site), out)
    (row,) = table.build_rows(snapshot)
    return row, " ".join(" ".join(format_table([row], snapshot.taken, Style())).split())


def passed(age):
    return Drilled("web-restore", "the-cluster", DATA, ago(age), "pass", ago(age), 41.6)


def test_backup_table_shows_the_last_pass_and_a_later_failure(tmp_path):
    failed = Drilled("web-restore", "the-cluster", DATA, ago(DAY), "fail")
    row, text = row_after(tmp_path, proof := passed(3.5 * DAY), failed)
    assert row.last_proven_restore == table.Restore(proof.passed, 41.6, "web-restore")
    assert f"3 days ago, in 42 s restore test web-restore failed at {failed.tried}" in text


def test_restore_test_of_another_cluster_or_an_earlier_pvc_is_ignored(tmp_path):
    assert row_after(tmp_path, replace(passed(DAY), cluster="another"))[0].last_proven_restore is None
    assert row_after(tmp_path, passed(100 * DAY))[0].last_proven_restore is None


def test_newer_state_file_is_kept_and_a_damaged_one_is_replaced(tmp_path):
    row_after(tmp_path, passed(DAY))
    (file,) = (tmp_path / "backups/drills").rglob("*.json")
    file.write_text(later := json.dumps({"schema": 2}))
    assert row_after(tmp_path, passed(DAY))[0].last_proven_restore is None
    assert file.read_text() == later
    file.write_text("{")
    assert row_after(tmp_path, passed(DAY))[0].last_proven_restore
