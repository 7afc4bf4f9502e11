"""The verdict that follows from a scenario's exceptions, and how pytest reports it."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import CannotObserve, CleanupFailed
from clusterspec.reports.record.model import Verdict
from clusterspec.runner import overload, verdicts
from clusterspec.runner.verdicts import NotRun, Outcome, Unsupported
from clusterspec.target.inventory import LeftOut

PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
NOT_RUN, UNSUPPORTED = Verdict.NOT_RUN, Verdict.UNSUPPORTED
FAILED, STUCK = AssertionError("0 pods"), CleanupFailed("stuck")
UNREACHABLE = CannotObserve("the pods", "this machine", "connection refused")
SKIPPED = "a step skipped the rest (later); only @requires:… and unsupported(…) may skip a scenario"
SKIP, XFAIL = pytest.skip.Exception("later"), pytest.xfail.Exception("later")


@pytest.mark.parametrize(
    ("phases", "expected"),
    [
        ({}, Outcome(UNKNOWN, "it did not run")),
        ({"setup": None, "teardown": None}, Outcome(UNKNOWN, "it did not run")),
        ({"setup": None, "call": None, "teardown": None}, Outcome(PASS, "")),
        ({"call": FAILED, "teardown": None}, Outcome(FAIL, "0 pods")),
        ({"call": AssertionError("0 pods\ndetails")}, Outcome(FAIL, "0 pods")),
        ({"call": AssertionError()}, Outcome(FAIL, "an assertion without a message")),
        ({"call": pytest.fail.Exception("0 pods")}, Outcome(FAIL, "0 pods")),
        ({"call": UNREACHABLE}, Outcome(UNKNOWN, str(UNREACHABLE))),
        ({"call": STUCK}, Outcome(UNKNOWN, "stuck")),
        ({"call": Unsupported("no registry")}, Outcome(UNSUPPORTED, "no registry")),
        ({"call": CannotDrill("no backup")}, Outcome(UNSUPPORTED, "no backup")),
        ({"call": LeftOut("[dns]")}, Outcome(UNSUPPORTED, "the inventory has no [dns]")),
        ({"call": KeyError("x")}, Outcome(UNKNOWN, "KeyError: 'x'", broken=True)),
        ({"call": SKIP}, Outcome(UNKNOWN, SKIPPED, broken=True)),
        ({"call": XFAIL}, Outcome(UNKNOWN, SKIPPED, broken=True)),
        ({"setup": FAILED}, Outcome(UNKNOWN, "0 pods")),
        ({"setup": NotRun("etcd is down")}, Outcome(NOT_RUN, "etcd is down")),
        ({"setup": Unsupported("no registry")}, Outcome(UNSUPPORTED, "no registry")),
        ({"call": None, "teardown": STUCK}, Outcome(UNKNOWN, "its clean-up failed: stuck", "stuck")),
        ({"call": FAILED, "teardown": STUCK}, Outcome(FAIL, "0 pods", "stuck")),
    ],
)
def test_the_outcome_is_derived_from_the_errors_in_setup_call_and_teardown(phases, expected):
    outcome = Outcome()
    for when, error in phases.items():
        outcome.add(when, error)
    assert outcome == expected


def test_a_failure_on_an_overloaded_host_is_unknown(monkeypatch):
    monkeypatch.setattr(deadlines, "take_overload", lambda: "no idle CPU")
    overload.mark_failure(error := AssertionError("timed out"))
    assert verdicts.classify_error(error) is UNKNOWN
    assert verdicts.describe_error(error) == "no idle CPU\ntimed out"


@pytest.mark.parametrize(
    ("text", "message"),
    [("assert 1 == 2", ""), ("0 pods", "0 pods"), ("0 pods\nin shop\nassert a\nassert b", "0 pods\nin shop")],
)
def test_the_source_text_of_an_assertion_is_not_its_message(text, message):
    assert verdicts.get_assertion_message(AssertionError(text)) == message


def make_item(*, planned=False):
    return SimpleNamespace(
        stash=pytest.Stash(), path=Path("steps/x.py"), get_closest_marker=lambda _: planned or None
    )


def record(item, when, error, **fields):
    """Return the report of a phase after the verdict was applied to it."""
    initial = (
        {"outcome": "failed", "longrepr": "traceback"} if error else {"outcome": "passed", "longrepr": None}
    )
    report = SimpleNamespace(when=when, **{**initial, **fields})
    call = SimpleNamespace(when=when, excinfo=error and SimpleNamespace(value=error))
    assert verdicts.record_outcome(item, call, report) is item.stash[verdicts.OUTCOME]
    return report


def expect(outcome, verdict, longrepr="traceback", *, planned=False, **fields):
    return {"outcome": outcome, "verdict": verdict, "longrepr": longrepr, "planned": planned, **fields}


SKIPPED_BY_PYTEST = {"outcome": "skipped", "wasxfail": "later"}
NO_REGISTRY = ("steps/x.py", 0, "unsupported: no registry")


@pytest.mark.parametrize(
    ("planned", "when", "error", "fields", "expected"),
    [
        (False, "setup", None, {}, {"outcome": "passed", "longrepr": None}),
        (False, "call", None, {}, expect("passed", "pass", None)),
        (False, "call", FAILED, {}, expect("failed", "fail")),
        (False, "call", FAILED, {"longrepr": None}, expect("failed", "fail", "fail: 0 pods")),
        (False, "setup", FAILED, {}, expect("failed", "unknown")),
        (False, "setup", NotRun("no etcd"), {}, expect("failed", "not-run", "not run: no etcd")),
        (False, "call", Unsupported("no registry"), {}, expect("skipped", "unsupported", NO_REGISTRY)),
        (False, "call", SKIP, {"outcome": "skipped"}, expect("failed", "unknown", f"unknown: {SKIPPED}")),
        (False, "call", XFAIL, SKIPPED_BY_PYTEST, expect("failed", "unknown", f"unknown: {SKIPPED}")),
        (True, "call", None, {}, expect("passed", "pass", None, planned=True)),
        (True, "call", FAILED, {}, expect("skipped", "fail", planned=True, wasxfail="planned: 0 pods")),
        (True, "call", KeyError("x"), {}, expect("failed", "unknown")),
        (True, "call", XFAIL, SKIPPED_BY_PYTEST, expect("failed", "unknown", f"unknown: {SKIPPED}")),
        (True, "teardown", STUCK, {}, expect("failed", "unknown", planned=True)),
    ],
)
def test_the_pytest_report_matches_the_verdict(planned, when, error, fields, expected):
    assert vars(record(make_item(planned=planned), when, error, **fields)) == {"when": when, **expected}


def test_outcome_persists_through_teardown_and_resets_at_the_next_setup():
    item = make_item()
    record(item, "call", FAILED)
    assert record(item, "teardown", STUCK).verdict == "fail"
    record(item, "setup", None)
    assert item.stash[verdicts.OUTCOME] == Outcome()


UNKNOWN_STATUS = ("error", "U", ("UNKNOWN", {"red": True}))


@pytest.mark.parametrize(
    ("fields", "status"),
    [
        ({}, None),
        ({"verdict": "pass"}, None),
        ({"verdict": "fail", "planned": False}, None),
        ({"verdict": "unknown"}, UNKNOWN_STATUS),
        ({"verdict": "unknown", "when": "teardown"}, UNKNOWN_STATUS),
        ({"verdict": "not-run"}, ("not-run", "N", ("NOT RUN", {"red": True}))),
        ({"verdict": "not-run", "when": "teardown"}, None),
        ({"verdict": "unsupported"}, ("unsupported", "-", ("UNSUPPORTED", {"yellow": True}))),
        ({"verdict": "unsupported", "planned": True}, ("planned", "p", ("PLANNED", {"cyan": True}))),
        (
            {"verdict": "pass", "planned": True},
            ("planned-passes", "P", ("PLANNED, BUT PASSES", {"yellow": True, "bold": True})),
        ),
    ],
    ids=str,
)
def test_the_pytest_terminal_status_reflects_the_verdict(fields, status):
    assert verdicts.pytest_report_teststatus(SimpleNamespace(**{"when": "call", **fields})) == status


def test_a_scenario_with_a_missing_prerequisite_does_not_start():
    verdicts.pytest_runtest_setup(item := make_item())
    item.stash[verdicts.NOT_RUN] = "etcd is down"
    with pytest.raises(NotRun, match=r"^etcd is down$"):
        verdicts.pytest_runtest_setup(item)


def test_a_step_can_declare_its_scenario_unsupported(unsupported):
    with pytest.raises(Unsupported, match=r"^no registry$"):
        unsupported("no registry")
