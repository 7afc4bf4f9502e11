"""Several runs become one, which is what one run would have recorded."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record import attachments, history, merging, store
from clusterspec.reports.record.model import Run, Verdict
from tests.unit.reports.made import at, pins, run, save, scenario

HOLDS, OTHER = scenario("a"), scenario("b")
PINS = pins(HOLDS, OTHER)
FIRST, SECOND = (f"20251210T21041{number}Z-0001" for number in range(2))


def part(folder: Path, name: str, made: Run) -> Path:
    return save(folder / name, made)


def test_shards_are_merged_into_one_run(tmp_path: Path) -> None:
    one = run(HOLDS, id=FIRST, pins=PINS, left_out=1, selection="--splits 2 --group 1", versions={"a": "1"})
    two = run(OTHER, id=SECOND, pins=PINS, left_out=1, selection="--splits 2 --group 2", versions={"b": "2"})
    two = replace(two, finished=at(90), updated=at(90))
    parts = {part(tmp_path, each.id, each): each.selection for each in (one, two)}
    found = merging.merge(tmp_path, parts, "")
    assert (found.id, found.selection, found.left_out, found.seconds) == (FIRST, "", 0, 90.0)
    assert found.versions == {"a": "1", "b": "2"}
    assert not evaluate_run(found).red
    (past,) = history.list_runs(tmp_path)
    assert len(past.verdicts) == 2
    assert merging.merge(tmp_path, parts, "") == found, "a second merge replaces the first"
    assert [each.name for each in store.list_run_folders(tmp_path)] == [FIRST]


def test_a_pinned_scenario_in_no_shard_is_reported_as_missing(tmp_path: Path) -> None:
    one = run(HOLDS, id=FIRST, pins=PINS, left_out=1, selection="-m conformance --splits 2 --group 1")
    found = merging.merge(tmp_path, {part(tmp_path, "1", one): one.selection}, "-m conformance")
    assert (found.selection, found.left_out) == ("-m conformance", 1)
    assert "1 pinned scenario was not recorded" in evaluate_run(found).run_reasons[0]


def test_a_shard_with_an_extra_filter_keeps_its_selection_in_the_merged_run(tmp_path: Path) -> None:
    one = run(HOLDS, id=FIRST, pins=PINS, left_out=1, selection="-m smoke -k a --splits 1 --group 1")
    found = merging.merge(tmp_path, {part(tmp_path, "1", one): "-m smoke --splits 1 --group 1"}, "-m smoke")
    assert found.selection == one.selection


@pytest.mark.parametrize(
    ("seen", "counts"),
    [(Verdict.FAIL, Verdict.FAIL), (Verdict.NOT_RUN, Verdict.PASS), (Verdict.UNKNOWN, Verdict.PASS)],
)
def test_a_failure_is_kept_although_its_shard_was_rerun(
    tmp_path: Path, seen: Verdict, counts: Verdict
) -> None:
    evidence = attachments.AttachmentWriter(store.run_folder(tmp_path / "1", FIRST), Redactor())
    proof = evidence.attach(HOLDS.id, "proof", "x" * 99_999)
    assert proof.path
    evicted = part(
        tmp_path, "1", run(scenario("a", seen, attachments=(proof,)), OTHER, id=FIRST, finished="")
    )
    again = part(tmp_path, "1", run(HOLDS, OTHER, id=SECOND))
    found = merging.merge(tmp_path, {again: ""}, "", broken_off=[evicted])
    assert [each.verdict for each in found.scenarios] == [counts, Verdict.PASS]
    assert found.finished, "the second run has ended"
    kept = (store.run_folder(tmp_path, found.id) / proof.path).exists()
    assert kept is (counts is Verdict.FAIL)
