"""Every way in which a scenario can end, and what the run makes of it."""

import re
from dataclasses import dataclass
from typing import Any

import pytest

from clusterspec.check.diagnosis.snapshot import load_category_modules
from tests.collection.conftest import FEATURE, STEPS, Suite

HOT = 'assert kettle["degrees"] > 90'
KETTLE = 'return {"degrees": 100}'
UNSEEN = 'raise CannotObserve("the kettle", "the kitchen", "it is dark")'
WAIT = 'eventually(lambda: 20, lambda seen: seen > 90, expected="hot water", timeouts="quick")'
MESS = '@pytest.fixture\ndef mess(target):\n    yield\n    raise OSError("stuck")\n\n\n'
IMPORTS = "import pytest\nfrom clusterspec.probes.outcomes import CannotObserve\n"


@dataclass(frozen=True)
class End:
    """How a scenario ends, and its verdict, the beginning of its reason, and the word that pytest counts it under."""

    verdict: str
    reason: str
    counted: str
    steps: str = STEPS
    tags: str = "@conformance"


def given(body: str, arguments: str = "target") -> str:
    return STEPS.replace(KETTLE, body).replace("def kettle(target)", f"def kettle({arguments})")


def then(body: str) -> str:
    return STEPS.replace(HOT, body).replace("def hot(kettle)", "def hot(kettle, eventually)")


DARK = "cannot observe the kettle from the kitchen: it is dark"
SKIPPED = "a step skipped the rest (?); only @requires:… and unsupported(…) may"
ENDS = {
    "holds": End("pass", "", "passed"),
    "is_otherwise": End("fail", "100, expected more than 190", "failed", then(HOT.replace("90", "190"))),
    "never_happens": End("fail", "observed 20; expected: hot water, within 0.3 s", "failed", then(WAIT)),
    "raises_nothing": End("fail", "DID NOT RAISE", "failed", then("with pytest.raises(KeyError): kettle")),
    "is_not_seen": End("unknown", DARK, "errors", given(UNSEEN)),
    "is_never_seen": End(
        "unknown",
        f"{DARK}; expected: hot water",
        "errors",
        then(f"def look(): {UNSEEN}\n    {WAIT.replace('lambda: 20', 'look')}"),
    ),
    "looks_from_nowhere": End(
        "unsupported",
        "the inventory has no [vantages.vps]",
        "unsupported",
        given('return target.vantages["vps"]'),
    ),
    "breaks": End("unknown", "KeyError: 'degrees'", "errors", given('return {}["degrees"]')),
    "skips": End("unknown", SKIPPED, "errors", given("pytest.skip(chr(63))")),
    "expects_to_fail": End("unknown", SKIPPED, "errors", given("pytest.xfail(chr(63))")),
    "has_no_such_timeout": End(
        "unknown",
        "LookupError: [timeouts] of the inventory does not name 'quik'; did you mean 'quick'?",
        "errors",
        then(WAIT.replace("quick", "quik")),
    ),
    "is_not_cleaned_up": End(
        "unknown", "its clean-up failed: OSError: stuck", "passed", MESS + given(KETTLE, "mess")
    ),
    "needs_power": End(
        "unsupported", "this target does not allow: power", "unsupported", tags="@conformance @requires:power"
    ),
    "says_unsupported": End(
        "unsupported", "no stove", "unsupported", given('unsupported("no stove")', "unsupported")
    ),
    "is_planned": End(
        "planned", "100, expected more than 190", "planned", then(HOT.replace("90", "190")), "@planned"
    ),
    "is_planned_and_unseen": End("planned", DARK, "planned", given(UNSEEN), "@planned @disruptive"),
    "is_planned_and_breaks": End("unknown", "KeyError", "errors", given('return {}["degrees"]'), "@planned"),
    "is_planned_and_passes": End(
        "planned", "It is planned, and it passes.", "planned-passes", tags="@planned"
    ),
}


def feature(name: str, tags: str) -> str:
    return FEATURE.replace("@conformance", tags).replace("It is hot", name)


def scenario(suite: Suite) -> dict[str, Any]:
    """The record of the only scenario."""
    (found,) = suite.record()["scenarios"]
    return found


def test_each_outcome_gets_its_verdict_and_a_matching_pytest_result(suite: Suite) -> None:
    for name, end in ENDS.items():
        suite.add(f"ends/{name}", feature(name, end.tags), IMPORTS + end.steps)
    result = suite.run("-rA")
    found = {each["name"]: each for each in suite.results()["scenarios"]}
    assert {name: found[name]["verdict"] for name in ENDS} == {
        name: end.verdict for name, end in ENDS.items()
    }
    assert [name for name, end in ENDS.items() if not found[name]["reason"].startswith(end.reason)] == [], (
        found
    )
    counted = [end.counted for end in ENDS.values()] + ["errors"]  # the clean-up is an error of its own
    outcomes = re.findall(r"(\d+) ([a-z-]+)", result.stdout.lines[-1])
    assert {word: int(number) for number, word in outcomes} == {word: counted.count(word) for word in counted}
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    text = result.stdout.str()
    assert "note: A planned scenario passes: “is_planned_and_passes”" in text
    assert "UNKNOWN steps/ends/is_not_seen.py::test_is_not_seen" in text
    assert suite.record()["problems"] == ["The clean-up of “is_not_cleaned_up” failed: OSError: stuck"]


@pytest.mark.parametrize("name", ["is_otherwise", "is_not_seen", "expects_to_fail"])
def test_a_single_failed_or_unknown_scenario_fails_the_run(suite: Suite, name: str) -> None:
    suite.add("water/kettle")
    suite.add(f"ends/{name}", feature(name, "@conformance"), IMPORTS + ENDS[name].steps)
    assert suite.run().ret == pytest.ExitCode.TESTS_FAILED
    assert suite.results()["verdict"] != "pass"


def test_unsupported_and_planned_scenarios_leave_a_run_green(suite: Suite) -> None:
    for name in ("holds", "needs_power", "says_unsupported", "is_planned", "is_planned_and_passes"):
        suite.add(f"ends/{name}", feature(name, ENDS[name].tags), IMPORTS + ENDS[name].steps)
    result = suite.run("-v")
    assert result.ret == 0
    text = result.stdout.str()
    assert "green: 1 of 1 scenario passed; 2 unsupported, 2 planned" in text
    assert "PLANNED, BUT PASSES" in text
    assert (suite.root / "reports/out/index.html").exists()


def test_no_traceback_is_formatted_for_unsupported_scenarios(suite: Suite) -> None:
    for name in ("holds", "needs_power", "says_unsupported", "looks_from_nowhere"):
        suite.add(f"ends/{name}", feature(name, ENDS[name].tags), IMPORTS + ENDS[name].steps)
    with pytest.MonkeyPatch.context() as patch:
        patch.delattr(pytest.ExceptionInfo, "getrepr")
        result = suite.run()
    assert "green: 1 of 1 scenario passed; 3 unsupported" in result.stdout.lines


def test_wait_durations_and_inventory_settings_are_in_the_results(suite: Suite) -> None:
    suite.add("water/kettle", FEATURE, then(WAIT.replace("20", "95").replace("quick", "vault")))
    assert suite.run().ret == 0
    results = suite.results()
    ((wait,),) = (each["measures"] for each in results["scenarios"])
    assert (wait["what"], wait["within"]) == ("it is hot", 60.0)
    assert 0 <= wait["seconds"] < 1
    assert results["settings"]["patience.vault.within"] == "60s"
    assert results["faults"] == []


@pytest.mark.parametrize("name", ["needs_power", "is_planned"])
def test_a_run_in_which_nothing_was_checked_is_red(suite: Suite, name: str) -> None:
    suite.add(f"ends/{name}", feature(name, ENDS[name].tags), IMPORTS + ENDS[name].steps)
    result = suite.run()
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    assert "✖ No scenario passed." in result.stdout.str()


def test_an_empty_selection_is_red(suite: Suite) -> None:
    suite.add("water/kettle")
    assert suite.run("-k", "no_such_scenario").ret == pytest.ExitCode.NO_TESTS_COLLECTED


def test_an_empty_specification_is_red(suite: Suite) -> None:
    suite.write("steps/__init__.py", "")
    assert suite.run().ret == pytest.ExitCode.NO_TESTS_COLLECTED


def test_verdict_observations_and_attachments_of_each_step_are_recorded(suite: Suite) -> None:
    steps = STEPS.replace("def hot(kettle)", "def hot(kettle, observed, attach)").replace(
        HOT,
        f'observed("the water", 100, "the kitchen"); attach("steam.txt", "hiss"); {HOT.replace("90", "190")}',
    )
    suite.add("water/kettle", FEATURE, steps)
    suite.run()
    found = scenario(suite)
    assert (found["id"], found["chapter"], found["feature"], found["feature_file"]) == (
        "water-kettle-3",
        "water",
        "Water boils",
        "features/water/kettle.feature",
    )
    first, last = found["steps"]
    assert (first["keyword"], first["text"], first["verdict"]) == ("Given", "a kettle", "pass")
    assert (last["verdict"], last["error"], last["vantage"]) == (
        "fail",
        "100, expected more than 190",
        "the kitchen",
    )
    assert [(each["what"], each["value"]) for each in last["observations"]] == [("the water", "100")]
    assert [(each["name"], each["text"]) for each in last["attachments"]] == [("steam.txt", "hiss")]


def test_evidence_for_a_failed_scenario_is_recorded(suite: Suite) -> None:
    for name in ("is_otherwise", "is_not_seen", "never_happens", "breaks"):
        suite.add(f"ends/{name}", feature(name, "@conformance"), IMPORTS + ENDS[name].steps)
    suite.run()
    found = {each["name"]: each for each in suite.record()["scenarios"]}
    # Evidence is collected at the failure, and cannot hide it.
    kept = {each["name"]: each["text"] for each in found["is_otherwise"]["attachments"]}
    chapters = tuple(load_category_modules())
    assert set(kept) == {
        *("events", "programs of the machines", "looks at"),
        *("the zone at the VPS", "logs of services"),
        *chapters,
        *(f"{each}: facts" for each in chapters),
    }
    assert "could not be collected" in kept["events"]
    assert found["is_otherwise"]["verdict"] == "fail"
    # Both sides of a wait; and where our own code broke.
    step = found["never_happens"]["steps"][1]
    assert (step["expected"], step["observed"]) == ("hot water", "20")
    assert found["is_not_seen"]["steps"][0]["fact"]["type"] == "CannotObserve"
    assert "breaks.py" in found["breaks"]["steps"][0]["attachments"][0]["text"]


def test_scenarios_that_fail_together_share_their_evidence(
    suite: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("clusterspec.reports.record.attachments.INLINE_LIMIT", 0)
    for name in ("is_otherwise", "is_not_seen"):
        suite.add(f"ends/{name}", feature(name, "@conformance"), IMPORTS + ENDS[name].steps)
    suite.run()
    first, second = (
        {each["path"] for each in scenario["attachments"] if each["name"] in load_category_modules()}
        for scenario in suite.record()["scenarios"]
    )
    assert first == second
    assert len(first) == len(load_category_modules())


def test_rows_of_an_outline_have_distinct_names(suite: Suite) -> None:
    outline = FEATURE.replace("Scenario: It", "Scenario Outline: It").replace("a kettle", "a <thing>")
    steps = STEPS.replace('@given("a kettle"', '@given(parsers.parse("a {thing}")').replace(
        "import given", "import given, parsers"
    )
    suite.add(
        "water/kettle", f"{outline}\n    Examples:\n      | thing |\n      | pot |\n      | pan |\n", steps
    )
    assert suite.run().ret == 0
    assert set(suite.verdicts()) == {"It is hot (pot)", "It is hot (pan)"}
