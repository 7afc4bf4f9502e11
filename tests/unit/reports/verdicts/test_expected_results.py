"""The comparison of a run with its expected results (the pins file)."""

import pytest

from clusterspec.reports.evaluation import pins
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Pin, Verdict
from tests.unit.reports.made import run, scenario

PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
NOT_RUN, PLANNED, UNSUPPORTED = Verdict.NOT_RUN, Verdict.PLANNED, Verdict.UNSUPPORTED
REQUIRED, ROADMAP = Pin("conformance", "run", tiers=("smoke",)), Pin("planned", "planned")
RULED_OUT, NOT_YET = (
    Pin("conformance", "unsupported", "no power"),
    Pin("conformance", "unsupported", "not run yet"),
)
KNOWN = Pin("conformance", "known-failure", "mtu")
PIN, FROM_RUN = "`clusterspec report pin`", "`clusterspec report pin --from-run`"


def compare(*scenarios, **fields):
    made = run(*scenarios, **fields)
    return pins.compare(made, evaluate_run(made).results)


@pytest.mark.parametrize(
    ("pin", "verdict", "fields", "reasons", "notes"),
    [
        (REQUIRED, PASS, {}, [], []),
        (REQUIRED, FAIL, {"causes": ("mtu",)}, [], []),
        (
            REQUIRED,
            UNSUPPORTED,
            {},
            ["x is unsupported, but pinned as run: power is needed."],
            [f"If the unsupported scenarios do not apply to this cluster, run {FROM_RUN}."],
        ),
        (REQUIRED, PLANNED, {}, ["x is planned, but pinned as run."], []),
        (ROADMAP, PLANNED, {}, [], []),
        (ROADMAP, PASS, {}, [], [f"x is no longer planned, but pinned as planned: run {PIN}."]),
        (ROADMAP, UNKNOWN, {"broken": True}, [], []),
        (RULED_OUT, UNSUPPORTED, {}, [], []),
        (RULED_OUT, NOT_RUN, {}, [], []),
        (RULED_OUT, PASS, {}, [], [f"x runs, but is pinned as unsupported: run {FROM_RUN}."]),
        (NOT_YET, UNKNOWN, {}, [], []),
        (NOT_YET, FAIL, {}, [], [f"To also require 1 more scenario of this run, run {PIN}."]),
        (
            KNOWN,
            PASS,
            {},
            ["x passes, but is pinned as known-failure mtu: delete its line and pin again."],
            [],
        ),
        (KNOWN, FAIL, {"causes": ("quorum",)}, [], ["x is red, but its cause is not the known failure mtu."]),
        (
            KNOWN,
            FAIL,
            {"causes": ("quorum", "mtu")},
            [],
            ["x fails because of the known issue mtu: it is neither green nor red."],
        ),
    ],
)
def test_a_verdict_is_compared_with_its_pin(pin, verdict, fields, reasons, notes):
    assert compare(scenario("x", verdict, id="x", **fields), pins={"x": pin}) == (reasons, notes)


@pytest.mark.parametrize(
    ("selection", "is_required"),
    [("", True), ("-m conformance", True), ("-m smoke", True), ("-m disruptive", False), ("-k x", False)],
)
def test_a_pinned_scenario_is_required_unless_the_run_was_narrowed(selection, is_required):
    reasons, _ = compare(pins={"x": REQUIRED}, selection=selection)
    assert reasons == ["1 pinned scenario was not recorded: x."] * is_required


def test_at_most_twenty_missing_scenarios_are_listed_by_name():
    [reason], _ = compare(pins={f"{number:02}": REQUIRED for number in range(21)})
    assert reason.startswith("21 pinned scenarios were not recorded: 00, 01")
    assert reason.endswith("17, 18 and 2 more.")


HEALTH, WEBSITES = {"tags": ("health",)}, {"feature_file": "features/networking/websites.feature"}


@pytest.mark.parametrize(
    ("selection", "pin", "verdict", "fields", "is_excused"),
    [
        ("-m smoke", REQUIRED, UNSUPPORTED, HEALTH, True),
        ("-m smoke -k dns", NOT_YET, UNSUPPORTED, WEBSITES, True),
        ("-m smoke", REQUIRED, UNSUPPORTED, {}, False),
        ("-m smoke", REQUIRED, PLANNED, {"tags": ("health", "planned")}, False),
        ("-m smoke", RULED_OUT, UNSUPPORTED, HEALTH, False),
        ("-m smoke", None, UNSUPPORTED, HEALTH, False),
        ("-m smokey", REQUIRED, UNSUPPORTED, HEALTH, False),
        ("", REQUIRED, UNSUPPORTED, HEALTH, False),
    ],
)
def test_unsupported_health_scenarios_are_tolerated_only_in_a_smoke_run(
    selection, pin, verdict, fields, is_excused
):
    made = run(scenario("x", verdict, id="x", **fields), selection=selection, pins={"x": pin} if pin else {})
    results = evaluate_run(made).results
    assert pins.is_excused(made, results[0]) is is_excused
    if is_excused:
        assert pins.compare(made, results) == ([], [])


def test_scenarios_that_were_added_or_removed_since_pinning_are_notes():
    fields = {"pins": {"x": REQUIRED}, "unpinned": ("a", "b"), "vanished": ("c",)}
    assert compare(scenario("x", id="x"), scenario("a", id="a"), **fields) == (
        [],
        [
            "Not pinned, and not run: b.",
            "Run, but not pinned: a.",
            "Pinned, but there is no such scenario: c.",
        ],
    )


@pytest.mark.parametrize(
    ("fields", "summary"),
    [
        ({}, ""),
        ({"unpinned": ("a",)}, f"1 new scenario to pin: run {PIN}"),
        ({"vanished": ("c",)}, f"1 pin without a scenario: run {PIN}"),
        (
            {"unpinned": ("a", "b"), "vanished": ("c",)},
            f"2 new scenarios to pin and 1 pin without a scenario: run {PIN}",
        ),
    ],
)
def test_outdated_pins_are_summarized_in_one_line(fields, summary):
    assert pins.summarize_outdated(run(**fields)) == summary


def test_a_run_without_pins_gets_advice_unless_it_is_empty():
    note = f"No scenario is pinned for this target, so a missing one goes unnoticed: run {PIN}."
    assert (compare(scenario("x")), compare()) == (([], [note]), ([], []))


@pytest.mark.parametrize(
    ("count", "selection", "is_red"),
    [(1, "", False), (2, "", True), (2, "-m conformance", True), (2, "-k x", False)],
)
def test_a_run_of_an_earlier_release_is_red_if_it_has_fewer_scenarios_than_expected(count, selection, is_red):
    scenarios = (scenario("x"), *(scenario(name, tags=("conformance", "planned")) for name in "yz"))
    reasons = ["Only 1 of the 2 pinned conformance scenarios were recorded."] * is_red
    assert compare(*scenarios, expected={"conformance": count, "planned": 1}, selection=selection) == (
        reasons,
        [],
    )
