"""The final verdict of a recorded scenario and of a run, with the complete text of each reason."""

from dataclasses import replace

import pytest

from clusterspec.reports.evaluation.run_evaluation import evaluate_run, evaluate_scenario, is_planned
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Cause, Conclusion, Item, Observation, Phase, Pin, Verdict
from tests.unit.reports.made import earlier, run, scenario, step

PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
NOT_RUN, PLANNED, UNSUPPORTED = Verdict.NOT_RUN, Verdict.PLANNED, Verdict.UNSUPPORTED
CRASH = Cause("Deployment shop/web", "CrashLoopBackOff")
ACCEPTED = replace(CRASH, accepted="until June")
PASSED = "The scenario was recorded as passed, but"
SEEN = (Observation("a", "1", "the VPS"), Observation("b", "2", "a pod"), Observation("c", "3"))


@pytest.mark.parametrize(
    ("recorded", "fields", "verdict", "reason", "details"),
    [
        (PASS, {}, PASS, "", {}),
        (PASS, {"steps": ()}, UNKNOWN, f"{PASSED} without a step.", {}),
        (PASS, {"steps": (step("Then x", NOT_RUN),)}, UNKNOWN, f"{PASSED} the step “x” is not-run.", {}),
        (PASS, {"rights": ("delete pods",)}, PASS, "", {}),
        (PASS, {"tags": ("readonly",), "rights": ("list pods",)}, PASS, "", {}),
        (
            PASS,
            {"tags": ("@readonly",), "rights": ("list pods", "delete pods")},
            UNKNOWN,
            "It has the tag @readonly, but needed permission to delete pods.",
            {},
        ),
        (PASS, {"tags": ("planned",)}, PLANNED, "It is planned, and it passes.", {"planned_passes": True}),
        (PASS, {"tags": ("planned", "built")}, PASS, "", {}),
        (FAIL, {"tags": ("planned",), "reason": "0 pods"}, PLANNED, "0 pods.", {}),
        (PLANNED, {}, PLANNED, "It is not built yet.", {}),
        (
            PLANNED,
            {"tags": ()},
            UNKNOWN,
            "The scenario was recorded as planned, but does not have the tag @planned.",
            {},
        ),
        (
            UNKNOWN,
            {"tags": ("planned",), "broken": True, "steps": ()},
            UNKNOWN,
            "No reason was recorded.",
            {},
        ),
        (
            UNSUPPORTED,
            {"reason": ""},
            UNKNOWN,
            "The scenario was recorded as unsupported, but without a missing capability.",
            {},
        ),
        (
            UNSUPPORTED,
            {"reason": "", "tags": ("requires:power",)},
            UNSUPPORTED,
            "The target lacks a capability that the scenario needs.",
            {},
        ),
        (FAIL, {"steps": (step("Then x", FAIL),)}, FAIL, "The step “x” is fail.", {"expected": "x"}),
        (
            FAIL,
            {
                "steps": (
                    step("Given y", NOT_RUN),
                    step("Then x", FAIL, error="0 pods\nmore", observations=SEEN),
                )
            },
            FAIL,
            "0 pods.",
            {"expected": "x", "observed": "0 pods", "vantage": "a pod"},
        ),
        (
            FAIL,
            {
                "reason": "why",
                "steps": (step("Then x", FAIL, expected="1", observed="0", vantage="the VPS"),),
            },
            FAIL,
            "why.",
            {"expected": "1", "observed": "0", "vantage": "the VPS"},
        ),
    ],
)
def test_a_scenario_keeps_its_verdict_only_if_the_record_supports_it(
    recorded, fields, verdict, reason, details
):
    record = scenario("x", recorded, **fields)
    assert evaluate_scenario(record) == ScenarioResult(record, verdict, reason, **details)


@pytest.mark.parametrize(
    ("tags", "expected"), [(["@planned"], True), (["planned", "@built"], False), (["conformance"], False)]
)
def test_the_built_tag_overrides_the_planned_tag(tags, expected):
    assert is_planned(tags) is expected


def make_scenarios(letters):
    """Return one scenario per letter: pass, fail, unknown, not run, accepted failure, skipped, roadmap."""
    kinds = {"p": PASS, "f": FAIL, "u": UNKNOWN, "n": NOT_RUN, "a": FAIL, "s": UNSUPPORTED, "r": PLANNED}
    return [
        scenario(name := f"{letter}{number}", kinds[letter], id=name, diagnosis=(ACCEPTED,) * (letter == "a"))
        for number, letter in enumerate(letters)
    ]


def conclude(*verdicts):
    return {"conclusion": Conclusion(tuple(Item(one.value, one, "seen") for one in verdicts), "done")}


BUG = {"problems": ("a bug",)}
DOUBT = {"doubts": ("a doubt",)}
GONE = {"pins": {"gone": Pin("conformance", "run")}, "unpinned": ("p0", "u1")}
MISSING = "1 pinned scenario was not recorded: gone."
RUNNING = "The run did not finish: the command is still running, or was killed."
NO_RESULT = "The command ended without a result: no cluster. Next: start it."
PENDING = "no verdict yet: the command is still running, or was killed."


@pytest.mark.parametrize(
    ("letters", "fields", "verdict", "sentence", "why_red"),
    [
        ("p", {}, PASS, "The only scenario passes.", []),
        ("pp", {}, PASS, "All 2 scenarios pass.", []),
        ("pp", BUG, FAIL, "All 2 scenarios pass, but the run is red.", ["a bug."]),
        ("p", {"left_out": 5, "kind": "check"}, PASS, "The only scenario passes.", []),
        (
            "pasr",
            {"left_out": 1},
            PASS,
            "1 scenario passes; 1 is known to fail; 1 did not apply; 1 is planned.",
            [],
        ),
        (
            "pasr" * 2,
            {"left_out": 1200},
            PASS,
            "2 scenarios pass; 2 are known to fail; 2 did not apply; 2 are planned.",
            [],
        ),
        (
            "pfun",
            {},
            FAIL,
            "1 of 4 scenarios passes; 1 fails; 1 could not be observed; 1 was not run.",
            ["1 scenario fails.", "1 scenario could not be observed.", "1 scenario was not run."],
        ),
        (
            "pfun" * 2,
            {},
            FAIL,
            "2 of 8 scenarios pass; 2 fail; 2 could not be observed; 2 were not run.",
            ["2 scenarios fail.", "2 scenarios could not be observed.", "2 scenarios were not run."],
        ),
        (
            "pun",
            {},
            UNKNOWN,
            "1 of 3 scenarios passes; 1 could not be observed; 1 was not run.",
            ["1 scenario could not be observed.", "1 scenario was not run."],
        ),
        (
            "pn",
            BUG,
            NOT_RUN,
            "1 of 2 scenarios passes; 1 was not run.",
            ["a bug.", "1 scenario was not run."],
        ),
        ("a", {}, PASS, "No scenario was expected to pass.", []),
        ("s", BUG, FAIL, "a bug.", ["a bug.", "No scenario passed."]),
        (
            "p",
            BUG | {"kind": "check"},
            UNKNOWN,
            "The only scenario passes, but the run is unknown.",
            ["a bug."],
        ),
        ("p", DOUBT, UNKNOWN, "The only scenario passes, but the run is unknown.", ["a doubt."]),
        (
            "p",
            DOUBT | BUG,
            UNKNOWN,
            "The only scenario passes, but the run is unknown.",
            ["a doubt.", "a bug."],
        ),
        (
            "p",
            DOUBT | GONE,
            UNKNOWN,
            "The only scenario passes, but the run is unknown.",
            ["a doubt.", MISSING],
        ),
        ("pf", DOUBT, FAIL, "1 of 2 scenarios passes; 1 fails.", ["a doubt.", "1 scenario fails."]),
        (
            "pu",
            GONE,
            FAIL,
            "1 of 2 scenarios passes; 1 could not be observed.",
            [MISSING, "1 scenario could not be observed."],
        ),
        ("", {"finished": ""}, UNKNOWN, RUNNING, [RUNNING]),
        (
            "",
            {"finished": "", "interrupted": "no cluster\n  to do: start it"},
            UNKNOWN,
            NO_RESULT,
            [NO_RESULT],
        ),
        ("p", {"conclusion": Conclusion()}, UNKNOWN, PENDING, [PENDING]),
        ("f", conclude(PASS, UNSUPPORTED), PASS, "done.", []),
        ("p", conclude(UNSUPPORTED), UNKNOWN, "done.", ["done."]),
        ("p", conclude(PASS, NOT_RUN), UNKNOWN, "done.", ["not-run: seen"]),
        ("p", conclude(PASS, UNKNOWN, FAIL), FAIL, "done.", ["unknown: seen", "fail: seen"]),
    ],
)
def test_the_verdict_of_a_run_follows_from_its_scenarios(letters, fields, verdict, sentence, why_red):
    result = evaluate_run(run(*make_scenarios(letters), **fields))
    assert (result.verdict, result.sentence, list(result.why_red)) == (verdict, sentence, why_red)
    assert (result.red, result.colour) == (
        verdict is not PASS,
        {PASS: "green", FAIL: "red"}.get(verdict, "unknown"),
    )


@pytest.mark.parametrize(
    ("fields", "reasons"),
    [
        ({"finished": "", "updated": ""}, ("The run did not finish.",)),
        ({"interrupted": "a\n  to do: b\n  to do: c"}, ("The run was interrupted: a. Next: b\n  to do: c.",)),
        (
            {"phases": (Phase("01", "etcd", outcome="failed"),)},
            ("The unit etcd of 01 did not become ready.",),
        ),
        ({"phases": (Phase("01", "etcd", outcome="ready"),)}, ()),
        ({"kind": "check", "pins": {"missing": Pin("conformance", "run")}}, ()),
    ],
    ids=str,
)
def test_run_problems_such_as_an_interruption_are_reported_despite_passing_scenarios(fields, reasons):
    assert evaluate_run(run(scenario("x"), **fields)).run_reasons == reasons


@pytest.mark.parametrize(
    ("verdict", "causes", "is_known"),
    [
        (FAIL, (ACCEPTED,), True),
        (FAIL, (), False),
        (FAIL, (ACCEPTED, CRASH), False),
        (FAIL, (replace(ACCEPTED, suspect=True),), False),
        (UNKNOWN, (ACCEPTED,), False),
    ],
)
def test_only_a_failure_with_confirmed_and_accepted_causes_is_known(verdict, causes, is_known):
    [result] = evaluate_run(run(scenario("x", verdict, diagnosis=causes))).results
    assert (result.known, result.red) == (is_known, not is_known)


ENFORCE = "To enforce it, add it to cluster.built, or remove it from cluster.planned."
UNMATCHED = "The [[accepted]] entry “{}” matches nothing in this {}"
TYPO = "Deployment shop/wep: CrashLoopBackOff"
PLANNED_A, PLANNED_B = (scenario(name, tags=("planned",), id=name) for name in "ab")


@pytest.mark.parametrize(
    ("scenarios", "fields", "notes"),
    [
        (
            [PLANNED_A],
            {"notes": ("A rule is disabled.",)},
            [f"A planned scenario passes: “a”. {ENFORCE}", "A rule is disabled."],
        ),
        ([PLANNED_A, PLANNED_B], {}, [f"2 planned scenarios pass: “a” and “b”. {ENFORCE}"]),
        (
            make_scenarios("pa"),
            {},
            ["a1 fails only because of accepted findings: it is neither green nor red."],
        ),
        ([scenario("x", UNKNOWN, diagnosis=(ACCEPTED,))], {}, []),
        (
            [],
            {"faults": ("a", "b")},
            ["Injected for this run: a and b. The run is excluded from the history."],
        ),
        ([], {"selection": "-m health"}, []),
        (
            [],
            {"kind": "", "selection": "-m (conformance) and (not browser) --scenario=wiki", "left_out": 566},
            ["566 scenarios outside the selection were left out."],
        ),
        (
            [],
            {"kind": "", "selection": "-m smoke", "left_out": 1},
            ["1 scenario outside the profile smoke was left out."],
        ),
        (
            [],
            {"kind": "", "selection": "-k warm --ignore=a.py --ignore=b.py"},
            ["Scenarios outside the selection (-k, --ignore) were left out."],
        ),
        ([], {"kind": "", "acceptances": ("x", "x")}, [UNMATCHED.format("x", "run.")]),
        ([], {"acceptances": ("x",), "finished": ""}, []),
        ([scenario("x", matched=("x",))], {"acceptances": ("x",)}, []),
        (
            [scenario("x", warnings=(CRASH,))],
            {"acceptances": (TYPO, "Deployment shop/web: Other")},
            [
                UNMATCHED.format(TYPO, "check; did you mean “Deployment shop/web: CrashLoopBackOff”?"),
                UNMATCHED.format("Deployment shop/web: Other", "check."),
            ],
        ),
    ],
)
def test_run_notes_include_passing_planned_scenarios_and_accepted_findings(scenarios, fields, notes):
    assert list(evaluate_run(run(*scenarios, **{"kind": "check", **fields})).attention) == notes


def test_newly_failing_scenarios_and_new_findings_are_listed_against_the_previous_run():
    then = earlier(run(scenario("x", id="x"), id="20251209T210411Z-0001"))
    changes = evaluate_run(run(scenario("x", FAIL, id="x", diagnosis=(CRASH,))), [then]).changes
    assert changes.broke == ("x",)
    assert [finding.object for finding in changes.findings.new] == [CRASH.object]
