"""A failed assertion is recorded by the values that it compared, whole, and never by its source text."""

import pytest

from clusterspec.reports.record.model import Observation, Scenario, Step, Verdict
from clusterspec.runner.evidence.assertion_values import format_comparison
from clusterspec.runner.evidence.log import ScenarioLog
from clusterspec.runner.verdicts import Outcome

SITES = {f"site{number}.example.org": "certificate of another name" for number in range(30)}


@pytest.mark.parametrize(
    ("op", "left", "right", "expected"),
    [
        ("==", {"a": 1, "b": 2}, {"a": 1, "b": 3, "c": 4}, ("b: 2", "b: 3; c: 4")),
        ("==", {"a": ("x", "y")}, {}, ("a: x, y", "nothing")),
        ("==", frozenset("ab"), frozenset("bc"), ("a", "c")),
        ("==", [], ["x"], ("nothing", "x")),
        (">", 100, 190, ("100", "more than 190")),
        ("in", "a", ("b", "c"), ("a", "one of b, c")),
    ],
)
def test_comparison_is_formatted_as_text_and_collections_show_only_differences(
    op: str, left: object, right: object, expected: tuple[str, str]
) -> None:
    assert format_comparison(op, left, right) == expected


def failed(error: AssertionError, values: tuple[str, str] | None = None) -> Scenario:
    seen = Observation("the certificates", "all of another name")
    step = Step("Then", "each website names itself", observations=(seen,))
    log = ScenarioLog(Scenario("a", "b", "c", steps=(step,)), lambda *_: pytest.fail("it keeps evidence"))
    log.step_begins()
    log.step_ends(error, values)
    outcome = Outcome()
    outcome.add("call", error)
    return log.finished(outcome, worker="")


def test_failed_assertion_records_untruncated_values() -> None:
    source = AssertionError("assert {'site0...other name'} == {}")
    (step,) = failed(source, format_comparison("==", SITES, {})).steps
    assert (step.verdict, step.expected) == (Verdict.FAIL, "")
    assert all(f"{host}: {found}" in step.observed for host, found in SITES.items())


def test_assertion_without_compared_values_records_the_last_observation() -> None:
    found = failed(AssertionError("assert not True"))
    assert found.reason == found.steps[0].observed == "the certificates: all of another name"


def test_assertion_message_is_recorded_as_the_observation() -> None:
    error = AssertionError("worker1 has two addresses\nassert 2 == 1")
    found = failed(error, format_comparison("==", 2, 1))
    assert found.reason == "worker1 has two addresses"
    assert found.steps[0].expected == "each website names itself: 1"
