"""When the absence of a finding shows that it has gone."""

from dataclasses import replace

import pytest

from clusterspec.check.websites.promises import HOSTS_RESPOND, STILL_SERVED, URGENT_ALERTS
from clusterspec.reports.record.model import Cause, NotJudged, Observation, Step, Verdict
from clusterspec.verify.memory import resolution
from clusterspec.verify.memory.resolution import Recheck
from clusterspec.verify.memory.state_file import OpenProblem
from tests.unit.reports.made import run
from tests.unit.verify.states import CHECK, CRASH, JOURNEY, NODE, WEB, compare_with, result
from tests.unit.verify.test_verdict_tables import OOM, compare

ERROR, LOST = (Cause(WEB, reason, "log: it fails") for reason in ("NewErrorLogged", "SignalLost"))
SUSPECT, NODE_DOWN = replace(OOM, suspect=True), Cause(NODE, "NotReady", effects=(WEB,))


def fail_after(passed, cause=OOM, keyword="Then", **fields):
    steps = (*[Step(keyword, "", Verdict.PASS)] * passed, Step("Then", "", Verdict.FAIL))
    return replace(result(JOURNEY, cause), steps=steps, **fields)


def record(what="log", **fact):
    return replace(
        result(STILL_SERVED), steps=(Step("Then", "", observations=(Observation(what, "", fact=fact),)),)
    )


@pytest.mark.parametrize(
    ("cause", "now", "status"),
    [
        (CRASH, result(JOURNEY), "resolved"),
        (CRASH, result(JOURNEY, verdict=Verdict.UNSUPPORTED), "dropped"),
        (CRASH, result(CHECK, verdict=Verdict.UNSUPPORTED), "resolved"),
        (CRASH, fail_after(0), "unchecked"),
        (CRASH, fail_after(0, id=CHECK), "resolved"),
        (CRASH, fail_after(0, id=URGENT_ALERTS), "resolved"),
        (CRASH, fail_after(1), "resolved"),
        (CRASH, fail_after(1, is_custom=True), "unchecked"),
        (CRASH, fail_after(1, keyword="When"), "unchecked"),
        (replace(CRASH, blamed=True), fail_after(1), "unchecked"),
        (CRASH, fail_after(2, is_custom=True), "resolved"),
        (ERROR, record(source="log", lost=""), "resolved"),
        (ERROR, record(source="log", lost="yesterday"), "unchecked"),
        (ERROR, record("lo", source="log", lost=""), "dropped"),
        (ERROR, record(lost=""), "dropped"),
        (LOST, record(), "dropped"),
        (LOST, result(JOURNEY), "resolved"),
        (CRASH, record(), "resolved"),
    ],
)
def test_an_absent_finding_is_resolved_only_if_the_result_covers_it(cause, now, status):
    assert resolution.evaluate_absence(cause, now, fail_after(1, cause)) == status


@pytest.mark.parametrize(
    ("newest", "status", "finding", "run_id"),
    [
        (result(JOURNEY), "resolved", None, "2"),
        (result(JOURNEY, verdict=Verdict.UNSUPPORTED), "dropped", None, "2"),
        (result(JOURNEY, CRASH), "failing", CRASH, "2"),
        (result(JOURNEY, SUSPECT), "failing", SUSPECT, "2"),
        (result(JOURNEY, verdict=Verdict.FAIL), "failing", CRASH, "2"),
        (result(JOURNEY, accepted=(replace(CRASH, accepted="known"),)), "failing", None, "2"),
        (result(JOURNEY, NODE_DOWN), "unchecked", None, ""),
        (fail_after(0), "failing", CRASH, "1"),
        (result(JOURNEY, verdict=Verdict.UNKNOWN), "failing", CRASH, "1"),
        (result("other"), "failing", CRASH, "1"),
    ],
)
def test_the_newest_run_that_covers_a_problem_decides(newest, status, finding, run_id):
    problem, failure = OpenProblem(CRASH, (JOURNEY,)), fail_after(1, CRASH)
    elsewhere = replace(run(result(JOURNEY)), id="3", namespace="blog")
    runs = [elsewhere, replace(run(newest), id="2"), replace(run(failure), id="1")]
    recheck = resolution.search_runs(problem, runs, [failure])
    assert (recheck, recheck.is_open) == (
        Recheck(problem, status, finding, run_id),
        status in {"failing", "unchecked"},
    )


@pytest.mark.parametrize("cause", [replace(CRASH, suspect=True), Cause("", "", "0 pods")])
def test_a_journey_that_still_fails_keeps_a_problem_without_a_confirmed_cause(cause):
    assert resolution.search_runs(OpenProblem(cause, (JOURNEY,)), [run(fail_after(2))]).finding == OOM


@pytest.mark.parametrize(("skipped", "is_conclusive"), [("a", False), ("b", True)])
def test_a_website_check_that_skipped_the_host_decides_nothing(skipped, is_conclusive):
    now = result(HOSTS_RESPOND, not_judged=(NotJudged(1, "1 host", "unreachable", (skipped,)),))
    problem = OpenProblem(replace(CRASH, affects=("a",)), (HOSTS_RESPOND,))
    assert resolution.is_conclusive(now, problem) is is_conclusive


@pytest.mark.parametrize(
    ("before", "now", "resolved"),
    [
        (result(CHECK, CRASH), result(CHECK, NODE_DOWN), ()),
        (result(STILL_SERVED, ERROR), record(), ()),
        (fail_after(1, CRASH), fail_after(0), ()),
        (fail_after(1, CRASH), fail_after(2, is_custom=True), (CRASH,)),
    ],
)
def test_a_hidden_finding_of_the_baseline_is_not_reported_as_resolved(before, now, resolved):
    assert compare(compare_with(before), [now]).mended == resolved
