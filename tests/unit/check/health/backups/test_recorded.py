"""What Velero, K8up and the plugin barman-cloud have written, with the verdicts of real restores as the right values.

`python -m bench.restores --record` renews both.
"""

import copy

import pytest

from bench.restores import results
from clusterspec.check import health
from clusterspec.check.health.backups import table
from clusterspec.check.health.causes import walk
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.snapshots import files
from clusterspec.core.findings.ref import Ref
from tests.unit.check.health.backups.objects import HOUR

CASES = results.load(results.RECORDED)
WITH_A_COPY = {
    ("Velero", "stopped between two runs"): "failing",
    ("Velero", "of a schedule that was paused after its run"): "suspended",
    ("K8up", "excluded after the run"): "only once",
    ("K8up", "without its temporary files"): "in part",
    # The judge has taken the name of the volume from the claim, without which the restore waits for ever.
    ("Velero", "in a run without the resources of the cluster"): "unknown",
}
"""Their markers return, and the row has something else to say."""
HOOK = ("Velero", "in a run in which the hook of another pod fails")


@pytest.fixture(scope="module")
def snapshot():
    return health.load(results.RECORDED / results.SNAPSHOT)


@pytest.fixture(scope="module")
def rows(snapshot):
    return rows_of(snapshot)


@pytest.fixture(scope="module")
def findings(snapshot):
    return [finding for finding in health.list_confirmed_findings(snapshot) if finding.check == "backups"]


def rows_of(snapshot):
    found = {(row.namespace, row.name): row for row in table.build_rows(snapshot)}
    return {case: found[case.namespace, case.name] for case in CASES}


def case_of(tool, state):
    return next(case for case in CASES if (case.tool, case.state) == (tool, state))


def changed(snapshot, case, change):
    """Return the row of a case, after a change of the objects of its story; these are given by kind."""
    document, own = files.to_json(snapshot), {}
    document["items"] = [
        copy.deepcopy(item)
        for item in document["items"]
        if item["metadata"].get("namespace") in {case.namespace, "velero", None}
    ]
    for item in document["items"]:
        if case.namespace in f"{item['metadata'].get('namespace')} {item['metadata']['name']}":
            own.setdefault(item["kind"], []).append(item)
    change(own)
    (row,) = (row for row in table.build_rows(files.from_json(document)) if row.name == case.name)
    return row


def test_backup_states_meet_both_accuracy_targets_on_recorded_restores(rows):
    score = results.compare_results(CASES, {(row.namespace, row.name): row.state for row in rows.values()})
    assert len(CASES) >= 60
    assert score.meets_targets, "\n".join(score.lines())


def test_backed_up_state_agrees_with_the_restore_result_except_in_listed_cases(rows):
    others = {
        (case.tool, case.state): row.state
        for case, row in rows.items()
        if case.returned != (row.state == "backed up")
    }
    assert others == WITH_A_COPY


def test_backup_requirement_fails_for_data_that_was_not_restored(snapshot, rows):
    promised = snapshot.with_expectations(Expectations(promised_backups={"*": 26 * HOUR}))
    broken = {
        (finding.object.namespace, finding.object.name)
        for finding in (*walk.list_confirmed_findings(promised), *walk.list_findings_in_grace(promised))
        if finding.reason == "BackupPromiseBroken"
    }
    silent = [case for case in CASES if (case.namespace, case.name) not in broken]
    # The rules of a policy are in a ConfigMap, of which a snapshot has no values.
    assert [case.state for case in silent if not case.returned] == ["annotated, and skipped by a policy"]
    assert {case for case in CASES if rows[case].state == "backed up"} <= {*silent}


def test_the_three_recorded_tools_are_marked_as_tested_with_an_external_store(rows):
    copies = [each for row in rows.values() if row.state == "backed up" for each in row.backups]
    assert {(each.tool, each.tried, each.where) for each in copies} == {
        (tool, True, "elsewhere") for tool in ("Velero", "K8up", "CloudNativePG")
    }


@pytest.mark.parametrize(
    ("tool", "state", "expected", "words"),
    [
        ("Velero", "stopped before the run", "failing", "no running pod mounts it"),
        ("Velero", "of a Pending pod", "failing", "no running pod mounts it"),
        ("Velero", "that no container mounts", "failing", "no container of its pod mounts"),
        ("Velero", "on a hostPath volume", "no backup", "does not copy the files of a hostPath volume"),
        ("Velero", "annotated after the run", "not yet", "has backed it up"),
        ("Velero", "added after the run", "not yet", "has backed it up"),
        ("Velero", "made anew after the run", "not yet", "has backed it up"),
        ("Velero", "whose location was deleted after the run", "not yet", "has backed it up"),
        ("Velero", "made anew and empty, its former volume Released", "lost", "found the volume empty"),
        (
            "Velero",
            "not annotated, beside others that are",
            "no backup",
            "contains the PVC object, but not its files",
        ),
        ("Velero", "whose only copy has expired", "failing", "BackupExpires"),
        (*HOOK, "backed up", "PartiallyFailed"),
        ("K8up", "annotated after the run", "not yet", "has backed it up"),
        ("K8up", "with files that only root can read", "unknown", "2 errors while reading the files"),
        ("K8up", "copied to a folder of the backup's own pod", "failing", "deleted with the pod"),
        ("K8up", "whose store does not answer", "failing", "Failed"),
        ("K8up", "whose repository's password was replaced after the run", "unknown", "no longer decrypt"),
        (
            "CloudNativePG",
            "that skips the archiving of its WAL",
            "unknown",
            "cannot be restored without its WAL",
        ),
        ("CloudNativePG", "whose schedule has the built-in method", "failing", "Failed"),
    ],
)
def test_a_row_that_is_not_backed_up_states_the_reason(rows, findings, tool, state, expected, words):
    case = case_of(tool, state)
    claim, row = Ref("PersistentVolumeClaim", case.namespace, case.name), rows[case]
    said = (*row.notes, *row.findings, *(finding.message for finding in findings if finding.object == claim))
    assert row.state == expected
    assert words in " ".join(said)


def test_a_backed_up_pvc_has_no_finding(rows, findings):
    blamed = {(finding.object.namespace, finding.object.name) for finding in findings}
    assert blamed.isdisjoint((row.namespace, row.name) for row in rows.values() if row.state == "backed up")


def another_error(own):
    own["Backup"][0]["status"]["errors"] += 1


def hooks_in_all_pods(own):
    for pod in own["Pod"]:
        pod["metadata"].setdefault("annotations", {})["pre.hook.backup.velero.io/command"] = "[redacted]"


@pytest.mark.parametrize("change", [another_error, hooks_in_all_pods])
def test_a_run_that_may_have_failed_for_the_pvc_is_not_a_backup(snapshot, change):
    row = changed(snapshot, case_of(*HOOK), change)
    assert (row.state, row.backups[0].last_success) == ("failing", "")


def test_an_empty_upload_has_no_last_success(rows):
    row = rows[case_of("Velero", "made anew and empty, its former volume Released")]
    assert row.backups[0].last_success is None


@pytest.mark.parametrize(("is_newer", "state"), [(False, "backed up"), (True, "not yet")])
def test_a_manual_backup_counts_for_a_schedule_unless_the_schedule_is_newer(snapshot, is_newer, state):
    def by_hand(own):
        del own["Backup"][0]["metadata"]["ownerReferences"]
        own["Backup"][0]["metadata"].pop("labels", None)
        if is_newer:
            own["Schedule"][0]["metadata"]["creationTimestamp"] = f"{snapshot.taken:%Y-%m-%dT%H:%M:%SZ}"

    assert changed(snapshot, case_of("K8up", "annotated before the run"), by_hand).state == state


def test_the_velero_data_mover_is_marked_as_untested(snapshot):
    def move(own):
        own["Schedule"][0]["spec"]["template"]["snapshotMoveData"] = True

    assert not changed(snapshot, case_of("Velero", "ordinary"), move).backups[0].tried
