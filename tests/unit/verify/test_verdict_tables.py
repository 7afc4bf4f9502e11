"""The verdict of `verify`: red, green or unknown, and how it is reported."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from clusterspec.check.health import Snapshot
from clusterspec.check.websites.promises import HOSTS_RESPOND, STILL_SERVED, URGENT_ALERTS
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.evaluation.digest import Digest, DigestEntry, build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import brief
from clusterspec.reports.record.model import Cause, Conclusion, Entry, Item, NotJudged, Pin, Verdict
from clusterspec.verify.gitops.consumers import Delivery
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import verdict
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.coverage import NO_BASELINE, Coverage, ObjectCoverage
from clusterspec.verify.verdicts.verdict import Evidence
from tests.unit.reports.made import run
from tests.unit.verify.states import (
    CHECK,
    CRASH,
    DB,
    ELSEWHERE,
    JOURNEY,
    PVC,
    SETTINGS,
    WEB,
    compare_with,
    fingerprint,
    result,
)

FAIL, UNKNOWN, UNSUPPORTED = Verdict.FAIL, Verdict.UNKNOWN, Verdict.UNSUPPORTED
EMPTY = Digest("home", "green", (), (), (), (), (), (), (), (), "")
SNAPSHOT = Snapshot([], datetime(2025, 12, 10, tzinfo=UTC), {})
OOM = Cause(DB, "OOMKilled")
UNEXPLAINED = Cause("", "", "0 pods")
COMPARED = "compared with the run of 2025-12-10 21:04:11 UTC"


def entry(cause, *scenarios):
    return DigestEntry(cause, scenarios or (CHECK,))


def compare(comparison, scenarios=(), moving=(), **fields):
    return verdict.compare(comparison, [replace(EMPTY, **fields)], scenarios, moving)


def decide(comparison, digest=EMPTY, *, observation=None, scenarios=(), **fields):
    look = ClusterObservation(SNAPSHOT, comparison, (), **{"is_final": True, **(observation or {})})
    return verdict.decide(Evidence(look, [digest], scenarios, None, **fields))


def make_verification(**fields):
    return replace(compare(compare_with()), **fields)


CRASHING = replace(EMPTY, problems=(entry(CRASH),))
OLD_PROBLEM = replace(EMPTY, problems=(entry(OOM),))
ROLLING = {"pending": {WEB: "rolling out"}}
HELD = {"deliveries": (Delivery(Ref.read("Kustomization flux/apps"), "git", "held", "it is suspended"),)}
NOT_APPLIED = "Kustomization flux/apps has not applied the change: it is suspended"
COMMAND = "helm exited with 1"


@pytest.mark.parametrize(
    ("digest", "observation", "command", "colour", "headline", "pending", "flaws"),
    [
        (EMPTY, {}, "", "green", "no new problem", (), ()),
        (OLD_PROBLEM, {}, "", "green", "no new problem", (), ()),
        (CRASHING, {}, "", "red", "1 new problem", (), ()),
        (EMPTY, {}, COMMAND, "red", COMMAND, (), ()),
        (EMPTY, {"is_final": False}, COMMAND, "red", COMMAND, (), ()),
        (CRASHING, {}, COMMAND, "red", "1 new problem", (), (COMMAND,)),
        (EMPTY, {"is_final": False}, "", "unknown", "no verdict", (), ()),
        (EMPTY, ROLLING, "", "unknown", "the cluster has not settled", (f"{WEB}: rolling out",), ()),
        (CRASHING, ROLLING, "", "red", "1 new problem", (f"{WEB}: rolling out",), ()),
        (EMPTY, HELD, "", "unknown", "the commit has not been applied", (NOT_APPLIED,), ()),
        (CRASHING, HELD, "", "red", "1 new problem", (), ()),
        (replace(EMPTY, flaws=("a bug",)), {}, "", "unknown", "no verdict", (), ("a bug",)),
        (replace(OLD_PROBLEM, flaws=("a bug",)), {}, "", "unknown", "no verdict", (), ("a bug",)),
        (replace(CRASHING, flaws=("a bug",)), {}, "", "red", "1 new problem", (), ()),
        (replace(EMPTY, unobserved=(entry(UNEXPLAINED),)), {}, "", "unknown", "no verdict", (), ()),
    ],
)
def test_green_requires_a_settled_cluster_a_successful_command_and_no_new_problem(
    digest, observation, command, colour, headline, pending, flaws
):
    found = decide(compare_with(result(CHECK, OOM)), digest, observation=observation, failed_command=command)
    assert (found.colour, found.headline, found.pending, found.flaws) == (colour, headline, pending, flaws)


@pytest.mark.parametrize(
    "fields",
    [{"interrupted": "a worker crashed"}, {"finished": ""}, {"pins": {"lost": Pin("conformance", "run")}}],
    ids=str,
)
def test_an_old_failure_does_not_hide_that_the_scenario_run_is_incomplete(fields):
    scenarios = (result(JOURNEY, CRASH), result("passes"))
    now = run(*scenarios, **fields)
    found = verdict.compare(compare_with(*scenarios), [build_digest(now, evaluate_run(now))], scenarios)
    assert (found.colour, found.still_there) == ("unknown", (CRASH,))


def test_the_verdict_describes_the_commit_and_what_was_checked(tmp_path):
    left_out, unread = NotJudged(1, "1 slow scenario", "slow"), NotJudged(1, "1 kind", "forbidden")
    found = decide(
        compare_with(now=fingerprint(removed=[PVC])),
        replace(EMPTY, gaps=(unread, unread)),
        scenarios=[result(JOURNEY)],
        target=TargetCommit("a" * 40, GitHistory(tmp_path)),
        left_out=(left_out,),
    )
    assert (found.place, found.revision, found.removed) == (f"home, at {'a' * 10}", "a" * 40, (PVC,))
    assert found.gaps == (left_out, unread)
    assert found.observed == "observed 0 objects, 0 hosts, 0 logins and 1 scenario; left out: 1 slow scenario"
    assert (decide(compare_with()).place, decide(compare_with()).revision) == ("home", "")


def test_coverage_counts_new_failures_and_advises_to_fix_them_first(monkeypatch):
    calls = []
    monkeypatch.setattr(verdict, "measure_coverage", lambda *args, **options: calls.append((args, options)))
    comparison, scenarios, find_starts = compare_with(), [result(CHECK)], lambda _: ()
    for digest in (EMPTY, CRASHING):
        decide(comparison, digest, scenarios=scenarios, starts=find_starts, scenario_advice="Run them.")
    assert calls == [
        ((SNAPSHOT, comparison, scenarios, find_starts), {"new_failures": failures, "advice": advice})
        for failures, advice in [(set(), "Run them."), ({CHECK}, "Fix the problems, and verify again.")]
    ]


def test_a_problem_and_a_regression_warning_name_the_change():
    regression = entry(replace(CRASH, reason="EventRepeats", warning=True), STILL_SERVED)
    found = decide(compare_with(now=fingerprint([SETTINGS])), replace(CRASHING, warnings=(regression,)))
    assert [SETTINGS in each.cause.change for each in (*found.problems, *found.warnings)] == [True, True]


BLAMED, BLAMED_DB = replace(CRASH, blamed=True), replace(OOM, blamed=True)
SUSPECT, CHANGED = replace(CRASH, suspect=True), Cause(WEB, "Changed")
FAILED, PASSED = result(JOURNEY, verdict=FAIL), result(JOURNEY)
# The results in the baseline, the problem now, and its age.
PROBLEMS = {
    "confirmed, and new": ([FAILED], entry(CRASH, JOURNEY), "new"),
    "confirmed, and in the baseline": ([result(CHECK, CRASH)], entry(CRASH), "still there"),
    "confirmed, without a scenario": ([result(CHECK, CRASH)], DigestEntry(CRASH, ()), "still there"),
    "confirmed, and unrelated": ([], entry(CRASH, URGENT_ALERTS), "older"),
    "new in one of its scenarios": ([], entry(CRASH, URGENT_ALERTS, JOURNEY), "new"),
    "old in one of its scenarios": ([result(CHECK, CRASH)], entry(CRASH, STILL_SERVED, CHECK), "still there"),
    "unexplained, and passed before": ([PASSED], entry(UNEXPLAINED, JOURNEY), "new"),
    "unexplained, and never run": ([], entry(UNEXPLAINED, JOURNEY), "new"),
    "unexplained, and failed before": ([FAILED], entry(UNEXPLAINED, JOURNEY), "still there"),
    "unexplained, and fails one more scenario": ([FAILED], entry(UNEXPLAINED, JOURNEY, "other"), "new"),
    "unexplained in a snapshot check": ([result(CHECK, OOM)], entry(UNEXPLAINED), "new"),
    "unexplained, and another host failed before": (
        [result(HOSTS_RESPOND, replace(OOM, affects=("a",)))],
        entry(replace(UNEXPLAINED, affects=("b",)), HOSTS_RESPOND),
        "new",
    ),
    "a suspect in the baseline": ([result(JOURNEY, SUSPECT)], entry(SUSPECT, JOURNEY), "still there"),
    "a suspect without a scenario": ([result(JOURNEY, SUSPECT)], DigestEntry(SUSPECT, ()), "still there"),
    "a new suspect without a scenario": ([], DigestEntry(SUSPECT, ()), "new"),
    "a suspect for an unrelated alert": ([], entry(SUSPECT, URGENT_ALERTS), "older"),
    "a suspect for a new failure": ([PASSED], entry(SUSPECT, JOURNEY), "new"),
    "another suspect for an old failure": ([result(JOURNEY, BLAMED_DB)], entry(SUSPECT, JOURNEY), "older"),
    "a changed object for an old failure": ([FAILED], entry(CHANGED, JOURNEY), "older"),
    "the step blames a further object": ([result(JOURNEY, BLAMED_DB)], entry(BLAMED, JOURNEY), "new"),
    "the step blames the same object": (
        [result(JOURNEY, replace(BLAMED, reason="NotReady"))],
        entry(BLAMED, JOURNEY),
        "older",
    ),
    "the step blames an object after a traced failure": (
        [result(JOURNEY, OOM)],
        entry(BLAMED, JOURNEY),
        "older",
    ),
    "the step blames an object after an unexplained failure": ([FAILED], entry(BLAMED, JOURNEY), "older"),
}


@pytest.mark.parametrize(("before", "problem", "age"), PROBLEMS.values(), ids=PROBLEMS)
def test_only_a_new_problem_is_red(before, problem, age):
    found = compare(compare_with(*before), problems=(problem,))
    causes = tuple(each.cause for each in found.problems)
    ages = {"new": causes, "still there": found.still_there, "older": found.unrelated}
    assert ages == {**dict.fromkeys(ages, ()), age: (problem.cause,)}
    assert found.colour == ("red" if age == "new" else "green")


def test_an_old_failure_is_new_if_it_may_have_been_fixed_in_between(monkeypatch):
    monkeypatch.setattr(BaselineRun, "is_outdated", lambda _, *arguments: arguments == (FAILED, UNEXPLAINED))
    assert compare(compare_with(FAILED), problems=(entry(UNEXPLAINED, JOURNEY),)).colour == "red"


def test_without_a_baseline_each_distinct_problem_that_is_not_accepted_is_reported():
    distinct = (entry(CRASH), entry(OOM), entry(UNEXPLAINED, "a"), entry(UNEXPLAINED, "b"))
    others = (entry(CRASH, JOURNEY), entry(Cause(ELSEWHERE, "OOMKilled", accepted="until June")))
    found = compare(Comparison(None, fingerprint()), problems=(*distinct, *others))
    assert (found.problems, found.headline, found.compared_with) == (distinct, "4 problems", "")


def test_only_new_warnings_are_reported_and_they_stay_green():
    old, new = (entry(replace(cause, warning=True)) for cause in (CRASH, OOM))
    comparison = compare_with(result(CHECK, warnings=(old.cause,)))
    skipped = (NotJudged(1, "1 scenario", "no power"),)
    found = compare(comparison, warnings=(old, new, new), accepted=(CRASH,), unsupported=skipped)
    assert (found.colour, found.warnings, found.accepted, found.unsupported) == ("green", (new,), (), ())


@pytest.mark.parametrize(
    ("comparison", "scenario", "is_doubtful"),
    [
        (Comparison(None, fingerprint()), JOURNEY, True),
        (compare_with(), JOURNEY, True),
        (compare_with(PASSED), JOURNEY, True),
        (compare_with(result(CHECK, verdict=UNKNOWN)), CHECK, True),
        (compare_with(result(JOURNEY, verdict=UNKNOWN)), JOURNEY, False),
    ],
)
def test_an_unknown_result_is_a_coverage_gap_only_if_it_was_always_unknown(comparison, scenario, is_doubtful):
    unknown = entry(UNEXPLAINED, scenario)
    found = compare(comparison, unobserved=(unknown,))
    gap = NotJudged(1, "1 scenario", "0 pods", (scenario,))
    expected = ("unknown", (unknown,), ()) if is_doubtful else ("green", (), (gap,))
    assert (found.colour, found.unobserved, found.gaps) == expected


LOST = entry(Cause("", "", "The scenario passed before the change, but has no result after it."), JOURNEY)
IN_JOURNEY, IN_OTHER = entry(CRASH, JOURNEY), entry(OOM, "other")


@pytest.mark.parametrize(
    ("now", "fields", "colour", "unobserved"),
    [
        ([PASSED], {}, "green", ()),
        ([], {}, "unknown", (LOST,)),
        ([result(JOURNEY, verdict=UNSUPPORTED)], {}, "unknown", (LOST,)),
        ([], {"unobserved": (IN_JOURNEY,)}, "unknown", (IN_JOURNEY,)),
        ([FAILED], {"problems": (IN_JOURNEY,)}, "red", ()),
        ([PASSED], {"problems": (IN_OTHER,)}, "unknown", (IN_OTHER,)),
        ([PASSED], {"flaws": ("an old bug.",)}, "green", ()),
        ([PASSED], {"flaws": ("a new bug.",)}, "unknown", ()),
    ],
)
def test_a_repeated_run_is_green_only_if_previously_passing_scenarios_pass_again(
    now, fields, colour, unobserved
):
    baseline = run(PASSED, result(CHECK, CRASH), problems=("an old bug",))
    found = compare(Comparison.of_repetition(baseline), now, **fields)
    assert (found.colour, found.unobserved) == (colour, unobserved)


HOST_DOWN = replace(CRASH, affects=("a",))


@pytest.mark.parametrize(
    ("before", "now", "moving", "resolved"),
    [
        (result(CHECK, CRASH, OOM), result(CHECK), [], (CRASH, OOM)),
        (result(CHECK, CRASH, OOM), result(CHECK, OOM), [], (CRASH,)),
        (result(CHECK, CRASH), result(CHECK, Cause(WEB, "OOMKilled")), [], ()),
        (result(CHECK, CRASH), result(CHECK, accepted=(CRASH,)), [], ()),
        (result(CHECK, CRASH), result(CHECK, warnings=(CRASH,)), [], ()),
        (result(CHECK, CRASH), result(CHECK, verdict=UNKNOWN), [], ()),
        (result(CHECK, CRASH), result(CHECK), [WEB], ()),
        (result(CHECK, CHANGED), result(CHECK), [], ()),
        (result(CHECK, HOST_DOWN), result(CHECK), [], (HOST_DOWN,)),
        (result(HOSTS_RESPOND, HOST_DOWN), result(HOSTS_RESPOND), [], ()),
    ],
)
def test_a_problem_is_resolved_only_if_its_object_was_checked_and_has_settled(before, now, moving, resolved):
    observation = {"pending": dict.fromkeys(moving, "rolling out")}
    assert decide(compare_with(before), scenarios=[now], observation=observation).mended == resolved


@pytest.mark.parametrize(
    ("comparison", "description"),
    [
        (
            Comparison(None, fingerprint()),
            "there is no run from before the change, so all problems are reported",
        ),
        (Comparison.of_repetition(run()), f"{COMPARED} (the changed objects could not be determined)"),
        (compare_with(), f"{COMPARED} (no object changed)"),
        (compare_with(now=fingerprint([WEB, DB])), f"{COMPARED} (2 objects changed)"),
    ],
)
def test_baseline_description_states_what_was_compared(comparison, description):
    assert compare(comparison).passes == description


ONLY_READY = Coverage((ObjectCoverage(Ref.read(WEB), "ready", "only became Ready", "Add a scenario."),))
UNTESTED = "1 of 1 changed object was not exercised"


NOT_RUN = ObjectCoverage(Ref.read(SETTINGS), "not-run", "no restart", "Restart it.")
UNCOMPARED = Coverage(unknown_reason=NO_BASELINE, remedy="Accept it.")


def cover(*objects, **fields):
    return Coverage(objects, remedy="Accept it.", **fields)


@pytest.mark.parametrize(
    ("coverage", "items"),
    [
        (ONLY_READY, [Item(WEB, Verdict.PASS, "ready: only became Ready", "Add a scenario.")]),
        (cover(replace(NOT_RUN, is_earlier=True)), []),
        (cover(replace(NOT_RUN, is_derived=True)), []),
        (cover(unknown_reason="invisible"), []),
        (
            cover(replace(NOT_RUN, is_accepted=True)),
            [Item(SETTINGS, UNSUPPORTED, "not-run: no restart", "Restart it.")],
        ),
        (
            replace(UNCOMPARED, accepts_unknown=True),
            [
                Item(
                    "the changed objects",
                    UNSUPPORTED,
                    NO_BASELINE,
                    "Accept it.",
                )
            ],
        ),
    ],
)
def test_a_change_stays_green_if_each_of_its_objects_has_evidence_or_is_accepted(coverage, items):
    verification = make_verification(coverage=coverage)
    assert verification.require_evidence() is verification
    conclusion = verification.conclude()
    assert (conclusion.verdict, list(conclusion.items[1:])) == (Verdict.PASS, items)


@pytest.mark.parametrize(
    ("coverage", "flaw"),
    [
        (cover(NOT_RUN), f"Nothing is known to have used the change to {SETTINGS}. Accept it."),
        (
            cover(replace(NOT_RUN, is_earlier=True), required="ready"),
            f"--require-coverage=ready is not met by {SETTINGS}. Accept it.",
        ),
        (replace(ONLY_READY, required="exercised"), f"--require-coverage=exercised is not met by {WEB}"),
        (UNCOMPARED, "The changed objects are unknown without a baseline. Accept it."),
        (cover(unread_secrets="Secret a/b is forbidden; grant it"), "Secret a/b is forbidden; grant it"),
        (cover(unknown_reason="invisible", required="ready"), "Invisible. Accept it."),
    ],
)
def test_missing_evidence_turns_a_green_verdict_into_unknown(coverage, flaw):
    found = make_verification(coverage=coverage, flaws=("earlier",)).require_evidence()
    assert (found.colour, found.headline, found.flaws) == (
        "unknown",
        "the change is not tested",
        ("earlier", flaw),
    )
    assert found.conclude().items[0] == Item("change-causes-no-problem", Verdict.PASS, "no new problem")
    assert [item.verdict for item in found.conclude().items[1:]] == [Verdict.NOT_RUN]


@pytest.mark.parametrize(
    ("objects", "untested"),
    [
        ((replace(NOT_RUN, is_derived=True),), [SETTINGS]),
        ((replace(NOT_RUN, is_earlier=True),), [SETTINGS]),
        ((replace(NOT_RUN, is_earlier=True), *ONLY_READY.objects), []),
    ],
    ids=["by a controller", "a retry", "another change"],
)
def test_a_wrapped_command_needs_evidence_for_its_effects_also_when_it_is_retried(objects, untested):
    assert cover(*objects).of_command().untested == untested


def test_missing_evidence_leaves_a_red_verdict_red():
    verification = make_verification(colour="red", coverage=cover(NOT_RUN))
    assert verification.require_evidence() is verification


def test_the_conclusion_has_everything_that_the_terminal_shows():
    crash = replace(CRASH, message="exits", remediation="Fix it.", revert="git revert 1")
    gap = NotJudged(1, "1 kind", "forbidden")
    verification = make_verification(
        colour="red",
        problems=(entry(crash),),
        unobserved=(entry(UNEXPLAINED),),
        warnings=(entry(OOM),),
        flaws=("a flaw",),
        gaps=(gap,),
        notes=("a note",),
        still_there=(crash,),
        unrelated=(OOM,),
        removed=(PVC,),
    )
    assert verification.conclude("upgrade") == Conclusion(
        items=(
            Item("upgrade", FAIL, "1 new problem; a flaw"),
            Item(WEB, FAIL, "CrashLoopBackOff: exits", "Fix it."),
        ),
        headline="1 new problem",
        place="home",
        problems=(Entry(crash, (CHECK,), subject=WEB),),
        unobserved=(Entry(UNEXPLAINED, (CHECK,), subject="1 scenario"),),
        flaws=("a flaw",),
        warnings=(Entry(OOM, (CHECK,), subject=DB),),
        older=(Entry(replace(crash, revert=""), subject=WEB), Entry(OOM, subject=DB)),
        gaps=(gap,),
        notes=("a note", f"removed: {PVC}"),
        passes=verification.passes,
    )


@pytest.mark.parametrize(("is_custom", "colour"), [(True, "unknown"), (False, "green")])
def test_a_journey_that_never_could_run_is_unknown_every_time(is_custom, colour):
    unrun = replace(result(JOURNEY, verdict=Verdict.NOT_RUN), is_custom=is_custom)
    assert compare(compare_with(unrun), [unrun], unobserved=(entry(UNEXPLAINED, JOURNEY),)).colour == colour


@pytest.mark.parametrize(
    ("fields", "summary"),
    [
        ({"compared_with": ""}, "no problem"),
        ({"coverage": ONLY_READY}, f"no new problem; {UNTESTED}"),
        ({"problems": (entry(CRASH),), "pending": ("x",)}, f"1 new problem: {WEB}: CrashLoopBackOff"),
        ({"colour": "unknown", "unobserved": (entry(UNEXPLAINED),)}, "no verdict: 0 pods"),
        ({"colour": "unknown", "pending": ("x", "y")}, "the cluster has not settled: x"),
    ],
)
def test_the_summary_has_the_headline_and_the_first_cause(fields, summary):
    assert make_verification(**fields).summary == summary


LISTS = {
    "mended": (CRASH, Cause("", "", "0 pods\ndetails")),
    "still_there": (OOM,) * 5,
    "unrelated": (OOM,) * 6,
    "removed": tuple("r" * 21),
    "pending": tuple("abcdefg"),
    "coverage": ONLY_READY,
}
FIVE = [f"{DB}: OOMKilled"] * 5


@pytest.mark.parametrize(("has_settled", "label"), [(True, "not applied"), (False, "not settled")])
def test_long_lists_are_shortened_in_the_remarks(has_settled, label):
    assert list(make_verification().remarks()) == []
    assert list(make_verification(has_settled=has_settled, **LISTS).remarks()) == [
        f"resolved: {WEB}: CrashLoopBackOff; 0 pods",
        f"still there: {'; '.join(FIVE)}",
        f"not caused by this change: {'; '.join(FIVE)}; 1 more",
        f"removed: {'r; ' * 20}1 more",
        *(f"{label}: {name}" for name in (*"abcde", "2 more")),
        f"not exercised: {WEB}: only became Ready. Add a scenario.",
    ]


def test_the_json_output_adds_verification_fields_to_the_short_report():
    change = {"change": "x" * 2000, "commit": "abc", "revert": "git revert abc"}
    problems = (entry(replace(CRASH, **change)), entry(OOM))
    verification = make_verification(problems=problems, revision="abc", observed="all", **LISTS)
    assert verification.document() == {
        **brief.build_document(verification),
        "problems": [{"object": WEB, "reason": CRASH.reason, **change}, {"object": DB, "reason": OOM.reason}],
        "revision": "abc",
        "compared_with": run().id,
        "mended": [f"{WEB}: CrashLoopBackOff", "0 pods"],
        "still_there": FIVE,
        "unrelated": [*FIVE, "1 more"],
        "removed": [*"r" * 20, "1 more"],
        "observed": "all",
        "coverage": ONLY_READY.to_json(),
        "pending": [*"abcde"],
    }


def test_a_reverted_problem_is_listed_apart_from_the_resolved_ones():
    verification, name = make_verification(reverted=(CRASH,)), f"{WEB}: CrashLoopBackOff"
    assert list(verification.remarks()) == [f"reverted, not checked again: {name}"]
    assert (verification.document()["reverted"], verification.document()["mended"]) == ([name], [])
