"""results.json and junit.xml agree with the judge."""

import json
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from xml.etree import ElementTree as ET

import jsonschema
import junitparser
import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import junit, results
from clusterspec.reports.record.model import Phase, Run, Scenario, Step, Verdict
from tests.unit.reports.demonstration import demonstration
from tests.unit.reports.made import POD, at, every_verdict, pins, run, scenario, step

SCHEMA = json.loads(results.SCHEMA_FILE.read_text())
VALID = jsonschema.Draft202012Validator(SCHEMA)
EVERYTHING = run(*every_verdict(), phases=(Phase("01-infrastructure", "etcd", at(0), 1.5, "ready"),))


def rendered(renderer: ModuleType, made: Run, folder: Path = Path("nowhere")) -> str:
    return renderer.render(made, evaluate_run(made), folder, Redactor())


def test_the_results_schema_is_valid_json_schema() -> None:
    jsonschema.Draft202012Validator.check_schema(SCHEMA)


RUNS = {
    "every verdict": EVERYTHING,
    "green": run(scenario("a"), pins=pins(scenario("a"))),
    "empty": run(),
    "killed": run(scenario("a"), finished=""),
    "no times": run(scenario("a"), started="", finished="x", seconds=float("nan")),
    "attention": run(scenario("a"), scenario("b", tags=("planned",))),
}


@pytest.mark.parametrize("made", RUNS.values(), ids=RUNS.keys())
def test_results_conform_to_the_schema(made: Run) -> None:
    VALID.validate(json.loads(rendered(results, made)))


def test_results_of_the_demo_run_conform_to_the_schema(tmp_path: Path) -> None:
    VALID.validate(json.loads(rendered(results, demonstration(tmp_path, Redactor()), tmp_path)))


def test_the_schema_rejects_inconsistent_or_malformed_results() -> None:
    green = json.loads(rendered(results, RUNS["green"]))
    for lie in (
        {"red": True},
        {"verdict": "fail"},
        {"finished": False},
        {"why_red": ["x"]},
        {"verdict": "passed"},
        {"start": "yesterday"},
        {"extra": 1},
    ):
        assert not VALID.is_valid({**green, **lie}), lie


def test_results_include_the_run_metadata_phases_scenarios_and_counts() -> None:
    said = json.loads(rendered(results, EVERYTHING))
    assert (said["run_id"], said["target"], said["start"], said["duration"]) == (
        EVERYTHING.id,
        "lab",
        at(0),
        60.0,
    )
    assert [(each["layer"], each["unit"], each["seconds"]) for each in said["phases"]] == [
        ("01-infrastructure", "etcd", 1.5)
    ]
    assert {each["name"]: (each["verdict"], each["reason"]) for each in said["scenarios"]} == {
        "holds": ("pass", ""),
        "does not hold": ("fail", "it did not."),
        "cannot be seen": ("unknown", "the API is down."),
        "was not reached": ("not-run", "etcd is not ready."),
        "is planned": ("planned", "It is not built yet."),
        "is planned and passes": ("planned", "It is planned, and it passes."),
        "needs power": ("unsupported", "power is needed."),
    }
    assert [each["planned_passes"] for each in said["scenarios"]].count(True) == 1
    assert said["counts"] == {
        "unknown": 1,
        "pass": 1,
        "fail": 1,
        "not-run": 1,
        "planned": 2,
        "unsupported": 1,
    }
    assert said["unsupported"] == {"power": ["needs power"]}


def test_each_verdict_maps_to_its_junit_outcome() -> None:
    tree = ET.fromstring(rendered(junit, EVERYTHING))
    recorded = {
        case.get("name"): {child.tag: child.get("message") for child in case}
        for case in tree.iter("testcase")
    }
    outcomes = {
        name: next(
            ((tag, message) for tag, message in children.items() if tag in ("failure", "error", "skipped")),
            None,
        )
        for name, children in recorded.items()
    }
    assert outcomes == {
        "holds": None,
        "does not hold": ("failure", "it did not."),
        "cannot be seen": ("error", "the API is down."),
        "was not reached": ("error", "etcd is not ready."),
        "is planned": ("skipped", "It is not built yet."),
        "is planned and passes": ("skipped", "It is planned, and it passes."),
        "needs power": ("skipped", "power is needed."),
    }


def test_junit_output_is_readable_by_junitparser() -> None:
    read = junitparser.JUnitXml.fromstring(rendered(junit, EVERYTHING).encode())
    (suite,) = read
    assert (suite.tests, suite.failures, suite.errors, suite.skipped) == (7, 1, 2, 3)
    kinds = {case.name: [type(each).__name__ for each in case.result] for case in suite}
    assert kinds["does not hold"] == ["Failure"]
    assert kinds["was not reached"] == ["Error"]
    assert kinds["needs power"] == ["Skipped"]
    assert kinds["holds"] == []


def test_run_level_problems_appear_as_junit_errors() -> None:
    made = run(scenario("a"), finished="", problems=("features/x.feature is bound to no test",))
    document = rendered(junit, made)
    read = junitparser.JUnitXml.fromstring(document.encode())
    assert (read.tests, read.errors) == (3, 2)
    assert "features/x.feature is bound to no test." in document


def test_a_green_run_adds_no_run_level_junit_suite() -> None:
    read = junitparser.JUnitXml.fromstring(rendered(junit, RUNS["green"]).encode())
    assert [each.name for each in read] == ["A made feature"]


def hostile(text: str) -> Scenario:
    """A scenario with this text wherever text can stand, made by other hands than the recorder's."""
    seen = replace(step("Given x"), text=text, keyword=text, error=text, expected=text, observed=text, vantage=text,
                   verdict=Verdict.FAIL, table=((text,),), docstring=text)  # fmt: skip
    return Scenario(text, text, text, Verdict.FAIL, text, text, text, text, text, text, (text,), 1.0, text, text,
                    steps=(seen, Step(text, text)), causes=(text,), incidents=(text,))  # fmt: skip


HOSTILE = {
    "control characters": "".join(map(chr, range(32))) + "\x7f\x85",
    "not XML": "\ufffe\uffff ]]> <![CDATA[ <!-- --> &#0; &bad;",
    "lone surrogates": "\udc80\ud800",
    "markup": "<script>alert(1)</script><img src=x onerror=alert(1)>\"'`",
    "right to left": "\u202eevil\u202c",
    "nothing": "",
    "long": "x" * 100_000,
}


@pytest.mark.parametrize("text", HOSTILE.values(), ids=HOSTILE.keys())
def test_hostile_text_breaks_no_document(text: str) -> None:
    made = run(
        hostile(text),
        scenario("ordinary"),
        phases=(Phase(text, text, text, 1, text, text, text),),
        problems=(text,),
    )
    said = rendered(results, made).encode("utf-8", "backslashreplace")
    assert len(json.loads(said)["scenarios"]) == 2
    assert len(list(ET.fromstring(rendered(junit, made)).iter("testcase"))) == 3
    junitparser.JUnitXml.fromstring(rendered(junit, made).encode())
    assert POD not in said.decode()
