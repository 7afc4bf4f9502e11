"""How the record and the end of a run become the outcome of a night."""

import signal
from datetime import date
from pathlib import Path
from typing import Any, cast

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.fault import Fault
from clusterspec.nightly import fault_injection, gate
from clusterspec.nightly.judged_run import NewRunTracker, evaluate_saved_run, evaluate_session
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.publication import publish_reports
from clusterspec.nightly.session import ProcessResult
from clusterspec.reports import publish
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause, Run, Verdict
from clusterspec.target.target import Target
from tests.unit.lab.faults.made import Recording
from tests.unit.reports.made import pins, run, save, scenario

GREEN = [scenario("a"), scenario("b")]
PINS = pins(*GREEN)
BEFORE, NOW = "20251209T210411Z-0001", "20251210T210411Z-0001"
WELL = ProcessResult(0)


@pytest.mark.parametrize(
    ("ended", "made", "outcome", "reason"),
    [
        (WELL, run(*GREEN, pins=PINS), Outcome.GREEN, ""),
        (ProcessResult(1), run(scenario("a", Verdict.FAIL), GREEN[1], pins=PINS), Outcome.RED, "it did not"),
        (ProcessResult(1), run(GREEN[0], pins=PINS), Outcome.RED, "1 pinned scenario was not recorded"),
        (
            ProcessResult(1),
            run(scenario("a", Verdict.UNKNOWN), GREEN[1], pins=PINS),
            Outcome.UNKNOWN,
            "the API is down",
        ),
        (WELL, run(*GREEN, pins=PINS, selection="-m smoke"), Outcome.GREEN, ""),
        (
            WELL,
            run(*GREEN, pins=PINS, selection="-m smoke -k a"),
            Outcome.RED,
            "narrowed by more than its profile",
        ),
        (WELL, run(*GREEN), Outcome.UNKNOWN, "No scenario is pinned"),
        (WELL, run(*GREEN, pins=PINS, finished=""), Outcome.UNKNOWN, "The run did not finish"),
        (
            ProcessResult(1),
            run(*GREEN, pins=PINS),
            Outcome.UNKNOWN,
            "pytest failed, although no verdict is red",
        ),
        (ProcessResult(2), run(*GREEN, pins=PINS), Outcome.UNKNOWN, "it was interrupted"),
        (ProcessResult(3), run(*GREEN, pins=PINS), Outcome.UNKNOWN, "pytest itself failed"),
        (ProcessResult(-signal.SIGKILL), run(*GREEN, pins=PINS), Outcome.UNKNOWN, "SIGKILL"),
        (
            ProcessResult(0, late=True, within=3600.0),
            run(*GREEN, pins=PINS),
            Outcome.UNKNOWN,
            "deadline of 1 h 00 min",
        ),
    ],
)
def test_nightly_outcome_follows_from_the_exit_status_and_the_recorded_run(
    tmp_path: Path, ended: ProcessResult, made: Run, outcome: Outcome, reason: str
) -> None:
    shelf = NewRunTracker.now(tmp_path)
    save(tmp_path, made)
    found = evaluate_session(ended, shelf, "-m smoke")
    assert found.outcome is outcome
    assert reason in (found.reasons or ("",))[0]


@pytest.mark.parametrize(("code", "reason"), [(4, "refused to start"), (5, "no scenario was collected")])
def test_nightly_outcome_is_unknown_without_a_run_record(tmp_path: Path, code: int, reason: str) -> None:
    save(tmp_path, run(*GREEN, pins=PINS))
    found = evaluate_session(ProcessResult(code), NewRunTracker.now(tmp_path), "")
    assert found.outcome is Outcome.UNKNOWN
    assert reason in found.reasons[0]
    assert found.reasons[1] == "The run left no record."


def published(out: Path) -> str:
    made = run(*GREEN, pins=PINS)
    publish.write_reports(out, save(out, made), made, Redactor())
    return made.id


def test_complete_reports_are_copied_to_the_publishing_folder(tmp_path: Path) -> None:
    pages = tmp_path / "pages"
    pages.mkdir()
    name = published(tmp_path / "out")
    assert [*publish_reports(tmp_path / "out", name, pages)] == []
    assert {file.name for file in pages.iterdir()} == {*publish.DOCUMENTS, "runs"}


def test_missing_truncated_or_unpublished_report_is_reported(tmp_path: Path) -> None:
    name = published(tmp_path)
    folder = tmp_path / "runs" / name
    (folder / "index.html").write_bytes((folder / "index.html").read_bytes()[:999])
    (folder / "junit.xml").unlink()
    (tmp_path / "file").touch()
    found = [*publish_reports(tmp_path, name, tmp_path / "file")]
    assert found[:2] == [
        f"The saved runs could not be copied to {tmp_path / 'file'}: Not a directory.",
        "The report index.html is truncated: it has 999 bytes.",
    ]
    assert "The report junit.xml was not written: No such file or directory." in found
    assert sum("could not be written to" in each for each in found) == len(publish.DOCUMENTS) - 2


def fault(slug: str, turns: str, kind: Recording | None = None) -> Fault:
    return Fault(slug, cast("Any", kind or Recording()), "it breaks", "nothing-known", (turns,))


def test_injectable_faults_rotate_daily_and_their_detection_is_checked() -> None:
    target = cast("Target", None)
    named = [scenario(name, id=name, node=f"steps/{name}.py") for name in ("a", "b", "c")]
    green = evaluate_run(run(*named, scenario("d", id="d", tags=("disruptive",))))
    faults = [fault(f"breaks_{name}", name) for name in ("a", "b", "d")]
    faults += [fault("breaks_c", "c", Recording(why_not="not here"))]
    days = [
        fault_injection.plan_injection(faults, date.fromordinal(4000 + day), green, target)
        for day in range(4)
    ]
    assert [day and day.fault.slug for day in days] == ["breaks_a", "breaks_b", "breaks_a", "breaks_a"]
    (first, *_) = days
    assert first is not None
    assert first.tests == ("steps/a.py", "steps/b.py", "steps/c.py")
    assert fault_injection.plan_injection(faults[2:], date.fromordinal(4000), green, target) is None

    noticed = run(scenario("a", Verdict.FAIL, id="a"), *named[1:])
    assert fault_injection.check_detection(first, noticed) == []
    assert fault_injection.check_detection(first, run(*named)) == [
        "The fault breaks_a was injected, but not detected by a."
    ]
    everything = run(*(scenario(name, Verdict.FAIL, id=name) for name in ("a", "b", "c")))
    assert fault_injection.check_detection(first, everything) == [
        "The fault breaks_a should not affect b and c, which did not pass."
    ]


def test_a_harmless_fault_only_adds_an_object() -> None:
    harmless = [each for each in discover().values() if each.harmless]
    assert len({each.cause for each in harmless}) >= 5
    for each in harmless:
        assert type(each.kind).__name__ == "ObjectAdded", each.slug
        assert not each.alone, each.slug
        assert "*" not in each.may_fail, each.slug


@pytest.mark.parametrize(
    ("after", "outcome", "reason"),
    [
        (GREEN, Outcome.GREEN, "the upgrade may stay: all 2 scenarios"),
        ([scenario("a", Verdict.FAIL), GREEN[1]], Outcome.RED, "undo the upgrade: it broke “a”"),
        ([GREEN[0]], Outcome.UNKNOWN, "nothing is known about “b”"),
        ([scenario("a", Verdict.UNSUPPORTED), GREEN[1]], Outcome.UNKNOWN, "nothing is known about “a”"),
        ([scenario("a", Verdict.UNKNOWN), GREEN[1]], Outcome.UNKNOWN, "nothing is known about “a”"),
    ],
)
def test_upgrade_verdict_follows_from_the_difference_between_runs(
    after: list[Any], outcome: Outcome, reason: str
) -> None:
    then = run(*GREEN, scenario("broken before", Verdict.FAIL), id=BEFORE)
    now = run(*after, scenario("broken before", Verdict.FAIL), id=NOW)
    found, said = gate.evaluate_upgrade(then, now)
    assert found is outcome
    assert said.startswith(reason)


def test_a_failure_without_pins_is_red_and_is_listed_as_the_first_reason() -> None:
    cause = Cause(
        "Secret wiki/db", "KeyMissing", "it has no key url", "Add it", affects=("wiki.example.org",)
    )
    red = scenario("a", Verdict.FAIL, causes=("KeyMissing",), diagnosis=(cause,))
    found = evaluate_saved_run(run(*GREEN[1:], red), [], "")
    assert found.outcome is Outcome.RED
    assert found.reasons[0] == (
        "Failed: steps/made.py::a: it did not. "
        "Down for users: wiki.example.org. Secret wiki/db: KeyMissing: it has no key url. To do: Add it."
    )
    assert found.reasons[-1].startswith("No scenario is pinned")
