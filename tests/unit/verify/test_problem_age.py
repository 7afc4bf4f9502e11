"""Whether `verify` counts a finding as new, still there, or older than the change."""

from dataclasses import replace

import pytest

from clusterspec.check.websites.promises import STILL_SERVED, URGENT_ALERTS
from clusterspec.core.findings.ref import Ref
from clusterspec.core.scenario_ids import POD_DRY_RUN
from clusterspec.reports.record.model import Cause, Verdict
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.memory.state_file import OpenProblem, VerificationState
from clusterspec.verify.verdicts.comparison import Comparison
from tests.unit.reports.made import at, run, save
from tests.unit.verify.states import (
    CHANGED_AT,
    CHECK,
    CRASH,
    DB,
    ELSEWHERE,
    JOURNEY,
    NODE,
    PVC,
    SETTINGS,
    WEB,
    compare_with,
    fingerprint,
    result,
)

OLD_CRASH = replace(CRASH, since=at(CHANGED_AT - 31))
RECENT_CRASH = replace(CRASH, since=at(CHANGED_AT - 30))
PULL = Cause(WEB, "ImagePullBackOff")
WARNING = replace(CRASH, warning=True)
QUOTA = Cause("ResourceQuota shop/cpu", "QuotaExceeded")
WEB_REJECTED, BOTH_REJECTED = replace(QUOTA, effects=(WEB,)), replace(QUOTA, effects=(WEB, DB))
WEBHOOK = Cause("Thing policy", "Rejected", effects=(WEB,))
BREAKS_DB = replace(CRASH, effects=(DB,))

# The scenario, its findings in the baseline, the changed objects, the finding now, and its age.
AGES = {
    "not in the baseline": (CHECK, [], [], CRASH, "new"),
    "in the baseline": (CHECK, [CRASH], [], CRASH, "still there"),
    "in the baseline, and a dependency changed": (CHECK, [CRASH], [SETTINGS], CRASH, "still there"),
    "in the baseline, but its object was edited": (CHECK, [CRASH], [WEB], CRASH, "new"),
    "a warning on an edited object": (CHECK, [WARNING], [WEB], WARNING, "still there"),
    "a suspect that was edited": (JOURNEY, [CRASH], [WEB], replace(CRASH, suspect=True), "still there"),
    "spreads to a changed object": (CHECK, [CRASH], [DB], BREAKS_DB, "new"),
    "spreads to an unchanged object": (CHECK, [CRASH], [ELSEWHERE], BREAKS_DB, "still there"),
    "had spread before": (CHECK, [BREAKS_DB], [DB], BREAKS_DB, "still there"),
    "another reason on a failing object": (CHECK, [PULL], [], CRASH, "older"),
    "another reason after a dependency changed": (CHECK, [PULL], [SETTINGS], CRASH, "new"),
    "another reason in a journey": (JOURNEY, [PULL], [], CRASH, "new"),
    "began before an unrelated change": (CHECK, [], [ELSEWHERE], OLD_CRASH, "older"),
    "only its suspect, a logged error, began before": (
        JOURNEY,
        [],
        [ELSEWHERE],
        replace(OLD_CRASH, reason="ErrorLogged", suspect=True),
        "new",
    ),
    "began within the clock skew": (CHECK, [], [ELSEWHERE], RECENT_CRASH, "new"),
    "began at an unknown time": (CHECK, [], [ELSEWHERE], CRASH, "new"),
    "began before a change of a dependency": (CHECK, [], [SETTINGS], OLD_CRASH, "new"),
    "began before a change of a node": (CHECK, [], [NODE], OLD_CRASH, "new"),
    "a URL that stopped working": (STILL_SERVED, [CRASH], [], CRASH, "new"),
    "a URL that was already a warning": (STILL_SERVED, [WARNING], [], WARNING, "still there"),
    "an alert on a changed path": (URGENT_ALERTS, [], [SETTINGS], CRASH, "new"),
    "an alert elsewhere": (URGENT_ALERTS, [], [ELSEWHERE], CRASH, "older"),
    "an alert from before the change": (URGENT_ALERTS, [], [WEB], OLD_CRASH, "older"),
    "an alert that keeps firing after an edit": (URGENT_ALERTS, [CRASH], [WEB], CRASH, "still there"),
    "a rejection in the changed namespace": (POD_DRY_RUN, [], [DB], QUOTA, "new"),
    "a rejection in another namespace": (POD_DRY_RUN, [], [ELSEWHERE], QUOTA, "older"),
    "a rejection without a visible change": (POD_DRY_RUN, [], [], QUOTA, "new"),
    "the same rejections": (POD_DRY_RUN, [WEB_REJECTED], [PVC], WEB_REJECTED, "still there"),
    "more rejections": (POD_DRY_RUN, [WEB_REJECTED], [PVC], BOTH_REJECTED, "new"),
    "more rejections, not by the change": (
        POD_DRY_RUN,
        [WEB_REJECTED],
        [ELSEWHERE],
        BOTH_REJECTED,
        "still there",
    ),
    "more rejections, only in another namespace": (
        POD_DRY_RUN,
        [WEBHOOK],
        [PVC],
        replace(WEBHOOK, effects=(WEB, ELSEWHERE)),
        "still there",
    ),
    "the baseline lists no workloads": (POD_DRY_RUN, [QUOTA, WEBHOOK], [PVC], BOTH_REJECTED, "still there"),
    "more effects outside the dry run": (JOURNEY, [WEB_REJECTED], [PVC], BOTH_REJECTED, "still there"),
}


@pytest.mark.parametrize(("scenario", "before", "changed", "cause", "age"), AGES.values(), ids=AGES)
def test_finding_is_classified_as_new_or_older(scenario, before, changed, cause, age):
    assert compare_with(result(scenario, *before), now=fingerprint(changed)).age(scenario, cause) == age


def test_a_problem_that_spreads_to_a_relabelled_object_is_not_new():
    comparison = compare_with(result(CHECK, CRASH), now=fingerprint([DB], field="metadata.labels.team"))
    assert comparison.age(CHECK, BREAKS_DB) == "still there"


def test_an_old_problem_counts_as_new_if_the_time_of_the_change_is_unknown():
    assert compare_with(now=fingerprint([ELSEWHERE], written=None)).age(CHECK, OLD_CRASH) == "new"


@pytest.mark.parametrize(
    ("options", "cause", "age"),
    [
        ({"is_of_a_commit": True, "committed": at(CHANGED_AT)}, OLD_CRASH, "older"),
        ({"is_of_a_commit": True, "committed": at(CHANGED_AT)}, RECENT_CRASH, "new"),
        ({"is_of_a_commit": True}, OLD_CRASH, "new"),
        ({"committed": at(CHANGED_AT)}, OLD_CRASH, "new"),
    ],
)
def test_without_changed_objects_a_problem_is_older_only_if_it_predates_the_commit(options, cause, age):
    assert compare_with(**options).age(CHECK, cause) == age


@pytest.mark.parametrize("earlier", [None, BaselineRun(run(result(CHECK, PULL)), None)])
def test_without_a_baseline_fingerprint_every_problem_is_new_and_every_object_is_affected(earlier):
    comparison = Comparison(earlier, fingerprint())
    assert (comparison.age(CHECK, OLD_CRASH), comparison.is_unresolved(CHECK, CRASH)) == ("new", False)
    assert (comparison.differences, comparison.touches(Ref.read(WEB))) == ((), True)


@pytest.mark.parametrize(("scenario", "age"), [(JOURNEY, "still there"), (CHECK, "new")])
def test_runs_before_the_baseline_are_consulted_for_journeys_but_not_for_health_checks(
    scenario, age, tmp_path
):
    older = save(tmp_path, run(result(scenario, CRASH), id="20251209T210411Z-0001"))
    assert Comparison(BaselineRun(run(), fingerprint(), (older,)), fingerprint()).age(scenario, CRASH) == age


@pytest.mark.parametrize(
    ("scenario", "cause", "is_unresolved"),
    [
        (CHECK, CRASH, True),
        (CHECK, PULL, True),
        (JOURNEY, PULL, False),
        (CHECK, replace(WARNING, since=at(0)), False),
        (STILL_SERVED, WARNING, False),
        (STILL_SERVED, replace(WARNING, since=at(0)), True),
    ],
)
def test_a_problem_of_an_earlier_verification_stays_new(scenario, cause, is_unresolved):
    comparison = compare_with(result(scenario, cause))
    comparison.state = VerificationState(problems=(OpenProblem(CRASH, (CHECK,)),))
    assert comparison.age(scenario, cause) == ("new" if is_unresolved else "still there")
    assert not comparison.is_introduced(scenario, cause)


@pytest.mark.parametrize(("facts", "age"), [({}, "new"), ({"compared with": "x"}, "still there")])
def test_a_problem_that_came_with_an_unverified_change_is_new(facts, age, tmp_path):
    passing = save(tmp_path, run(result(CHECK), id="20251209T210411Z-0001"))
    baseline, now = run(result(CHECK, CRASH), facts=facts), fingerprint([SETTINGS])
    earlier = BaselineRun(baseline, now, (save(tmp_path, baseline), passing), {}, {passing: fingerprint()})
    comparison = Comparison(earlier, now)
    comparison.state = VerificationState(last_settled=baseline.id)
    assert comparison.age(CHECK, CRASH) == age


def test_only_new_findings_are_listed():
    comparison, new = compare_with(result(CHECK, CRASH)), Cause(DB, "OOMKilled")
    assert list(comparison.new([result(CHECK, CRASH, PULL, new)])) == [new]
    assert comparison.is_introduced(CHECK, new)
    assert not comparison.is_introduced(CHECK, PULL)


@pytest.mark.parametrize(
    ("changed", "expected"), [([], False), ([ELSEWHERE], False), ([SETTINGS], True), ([NODE], True)]
)
def test_an_object_is_affected_by_a_change_to_its_dependency_or_to_a_node(changed, expected):
    assert compare_with(now=fingerprint(changed)).touches(Ref.read(WEB)) is expected


def test_removed_pvcs_are_listed_first():
    assert compare_with(now=fingerprint([WEB], removed=[DB, PVC])).removed == (PVC, DB)


def test_scenarios_of_open_problems_are_rerun_unless_a_health_check_detects_the_problem():
    comparison = compare_with()
    problems = (OpenProblem(CRASH, ("b", "a")), OpenProblem(PULL, (CHECK, "c")))
    comparison.state = VerificationState(problems=problems)
    assert comparison.scenarios_to_repeat == ["a", "b"]


@pytest.mark.parametrize(
    ("scenario", "expected"),
    [("passed", True), ("explained", True), ("unexplained", False), ("absent", False)],
)
def test_a_finding_counts_as_absent_earlier_only_if_its_scenario_passed_or_was_explained(scenario, expected):
    baseline = run(result("passed"), result("explained", PULL), result("unexplained", verdict=Verdict.FAIL))
    comparison = Comparison.of_repetition(baseline)
    assert comparison.earlier.run is baseline
    assert comparison.must_pass == {"passed": "passed"}
    assert comparison.would_have_shown(CRASH, (scenario,)) is expected
