"""The truth table of the judge: what is red, what is not, and that each reason is a sentence."""

from dataclasses import replace

import pytest

from clusterspec.reports.evaluation.pins import count_pinned
from clusterspec.reports.evaluation.run_evaluation import evaluate_run, evaluate_scenario, profiles_for_tags
from clusterspec.reports.record.model import Cause, Incident, Phase, Pin, Run, Scenario, Step, Verdict
from tests.unit.reports.made import POD, at, earlier, every_verdict, run, scenario, step

PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
NOT_RUN, PLANNED, UNSUPPORTED = Verdict.NOT_RUN, Verdict.PLANNED, Verdict.UNSUPPORTED

HOLDS = scenario("holds")
OTHER = scenario("holds too")


def pin(expected: str, why: str = "", profile: str = "conformance") -> Pin:
    return Pin(profile, expected, why)


def pins(*scenarios: Scenario, **others: Pin) -> dict[str, Pin]:
    """These are pinned to run; those are pinned so, by their names."""
    given = {f"steps/made.py::{name}": each for name, each in others.items()}
    return {**{each.id: pin("run") for each in scenarios}, **given}


RED_RUNS = {
    "a failure": (run(HOLDS, scenario("x", FAIL)), FAIL, "1 scenario fails."),
    "an unknown": (run(HOLDS, scenario("x", UNKNOWN)), UNKNOWN, "1 scenario could not be observed."),
    "a not-run": (run(HOLDS, scenario("x", NOT_RUN)), NOT_RUN, "1 scenario was not run."),
    "an empty run": (run(), FAIL, "The run is empty: no scenario was recorded."),
    "all planned": (run(scenario("x", PLANNED)), FAIL, "No scenario passed."),
    "all unsupported": (run(scenario("x", UNSUPPORTED)), FAIL, "No scenario passed."),
    "only a planned one passes": (
        run(scenario("x", PASS, tags=("planned",))),
        FAIL,
        "No scenario passed.",
    ),
    "one that is pinned is missing": (
        run(HOLDS, pins=pins(HOLDS, x=pin("run"))),
        FAIL,
        "1 pinned scenario was not recorded: steps/made.py::x.",
    ),
    "several that are pinned are missing, of whatever expectation": (
        run(HOLDS, pins=pins(HOLDS, x=pin("unsupported", "why"), y=pin("planned", profile="planned"))),
        FAIL,
        "2 pinned scenarios were not recorded: steps/made.py::x and steps/made.py::y.",
    ),
    "one is missing in a run of its profile": (
        run(HOLDS, selection="-m conformance", pins=pins(HOLDS, x=pin("run"))),
        FAIL,
        "1 pinned scenario was not recorded: steps/made.py::x.",
    ),
    "one is not pinned": (
        run(HOLDS, OTHER, pins=pins(HOLDS)),
        FAIL,
        "1 scenario was not pinned: steps/made.py::holds too. Run `clusterspec report pin`.",
    ),
    "one is not pinned in a narrowed run": (
        run(HOLDS, OTHER, selection="-k holds", pins=pins(HOLDS)),
        FAIL,
        "1 scenario was not pinned: steps/made.py::holds too. Run `clusterspec report pin`.",
    ),
    "one more unsupported": (
        run(HOLDS, scenario("x", UNSUPPORTED), pins=pins(HOLDS, x=pin("run"))),
        FAIL,
        "steps/made.py::x is unsupported, but pinned as run: power is needed.",
    ),
    "one more unsupported in a narrowed run": (
        run(HOLDS, scenario("x", UNSUPPORTED), selection="-k x", pins=pins(HOLDS, x=pin("run"))),
        FAIL,
        "steps/made.py::x is unsupported, but pinned as run: power is needed.",
    ),
    "one that was promised is planned": (
        run(HOLDS, scenario("x", FAIL, tags=("planned",)), pins=pins(HOLDS, x=pin("run"))),
        FAIL,
        "steps/made.py::x is planned, but pinned as run.",
    ),
    "a known failure that is none": (
        run(HOLDS, scenario("x"), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        FAIL,
        "steps/made.py::x passes, but is pinned as known-failure mtu: delete its line and pin again.",
    ),
    "a known failure of another cause": (
        run(HOLDS, scenario("x", FAIL, causes=("quorum",)), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        FAIL,
        "1 scenario fails.",
    ),
    "a known failure whose cause was not seen": (
        run(HOLDS, scenario("x", FAIL, incidents=("mtu",)), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        FAIL,
        "1 scenario fails.",
    ),
    "a known failure that could not be observed": (
        run(HOLDS, scenario("x", UNKNOWN, causes=("mtu",)), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        UNKNOWN,
        "1 scenario could not be observed.",
    ),
    "a known failure that is unsupported": (
        run(HOLDS, scenario("x", UNSUPPORTED), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        FAIL,
        "steps/made.py::x is unsupported, but pinned as known-failure: power is needed.",
    ),
    "nothing but a known failure": (
        run(scenario("x", FAIL, causes=("mtu",)), pins=pins(x=pin("known-failure", "mtu"))),
        FAIL,
        "No scenario passed.",
    ),
    "an orphan feature": (
        run(HOLDS, problems=("features/dns/x.feature is bound to no test",)),
        FAIL,
        "features/dns/x.feature is bound to no test.",
    ),
    "an interrupt": (run(HOLDS, interrupted="Ctrl-C"), UNKNOWN, "The run was interrupted: Ctrl-C."),
    "a refusal": (
        run(HOLDS, interrupted="this would disrupt home\n  to do: add --confirm-target=home"),
        UNKNOWN,
        "The run was interrupted: this would disrupt home. Next: add --confirm-target=home.",
    ),
    "a killed run": (
        run(HOLDS, finished=""),
        UNKNOWN,
        "The run did not finish; its last event was at 2025-12-10 21:05:11 UTC.",
    ),
    "a unit that failed": (
        run(HOLDS, phases=(Phase("01-infrastructure", "etcd", at(0), 3, "failed", "no leader"),)),
        FAIL,
        "The unit etcd of 01-infrastructure did not become ready: no leader.",
    ),
    "a scenario recorded twice": (
        run(HOLDS, HOLDS),
        FAIL,
        "The scenario steps/made.py::holds was recorded 2 times; a rerun is not a verdict.",
    ),
    "the gravest wins": (
        run(HOLDS, scenario("x", UNKNOWN), scenario("y", FAIL), scenario("z", NOT_RUN)),
        FAIL,
        "1 scenario fails.",
    ),
}


@pytest.mark.parametrize(("made", "verdict", "reason"), RED_RUNS.values(), ids=RED_RUNS.keys())
def test_a_red_run_has_its_verdict_and_reason(made: Run, verdict: Verdict, reason: str) -> None:
    result = evaluate_run(made)
    assert result.red
    assert result.verdict is verdict
    assert reason in result.why_red


GREEN_RUNS = {
    "all hold": run(HOLDS, OTHER, pins=pins(HOLDS, OTHER)),
    "nothing is pinned": run(HOLDS, OTHER),
    "planned beside": run(
        HOLDS, scenario("x", PLANNED), pins=pins(HOLDS, x=pin("planned", profile="planned"))
    ),
    "planned that fails beside": run(HOLDS, scenario("x", FAIL, tags=("planned",))),
    "unsupported as pinned": run(
        HOLDS, scenario("x", UNSUPPORTED), pins=pins(HOLDS, x=pin("unsupported", "w"))
    ),
    "pinned as unsupported, and it runs": run(
        HOLDS, OTHER, pins=pins(HOLDS) | {OTHER.id: pin("unsupported", "w")}
    ),
    "only its presence is pinned": run(HOLDS, scenario("x", UNSUPPORTED), pins=pins(HOLDS, x=pin(""))),
    "a planned one passes": run(HOLDS, scenario("x", PASS, tags=("planned",))),
    "narrowed on purpose": run(HOLDS, selection="-k dns", pins=pins(HOLDS, OTHER)),
    "narrowed to another profile that is whole": run(
        HOLDS, selection="-m conformance", pins=pins(HOLDS, x=pin("run", profile="bootstrap"))
    ),
    "its known failure has a former reason": run(
        HOLDS,
        scenario("x", FAIL, causes=("AlertNotRouted",)),
        pins=pins(HOLDS, x=pin("known-failure", "NoRoute")),
    ),
    "one fails as it is known to": run(
        HOLDS,
        scenario("x", FAIL, causes=("quorum", "mtu")),
        pins=pins(HOLDS, x=pin("known-failure", "mtu")),
    ),
}


@pytest.mark.parametrize("made", GREEN_RUNS.values(), ids=GREEN_RUNS.keys())
def test_a_green_run_has_no_reasons(made: Run) -> None:
    result = evaluate_run(made)
    assert not result.red
    assert result.why_red == ()
    assert result.colour == "green"


@pytest.mark.parametrize("made", [made for made, *_ in RED_RUNS.values()], ids=RED_RUNS.keys())
def test_every_reason_is_formatted_as_a_sentence(made: Run) -> None:
    result = evaluate_run(made)
    sentences = [result.sentence, *result.why_red, *result.attention]
    sentences += [each.reason for each in result.results if each.verdict is not PASS]
    assert sentences
    assert [each for each in sentences if not each.endswith(".") or len(each) < 8] == []


def test_the_summary_sentence_counts_scenarios_by_verdict() -> None:
    assert evaluate_run(run(*every_verdict())).sentence == (
        "1 of 4 scenarios passes; 1 fails; 1 could not be observed; 1 was not run; 1 did not apply; 2 are planned."
    )
    assert evaluate_run(run(HOLDS, OTHER, scenario("x", FAIL))).sentence == "2 of 3 scenarios pass; 1 fails."
    assert evaluate_run(run(HOLDS, OTHER)).sentence == "All 2 scenarios pass."
    assert evaluate_run(run(HOLDS)).sentence == "The only scenario passes."


def test_the_summary_says_red_if_the_run_is_red_although_all_scenarios_pass() -> None:
    result = evaluate_run(run(HOLDS, OTHER, pins=pins(HOLDS)))
    assert result.sentence == "All 2 scenarios pass, but the run is red."


def test_scenarios_are_counted_by_verdict() -> None:
    counts = evaluate_run(run(*every_verdict())).counts
    assert counts == {UNKNOWN: 1, PASS: 1, FAIL: 1, NOT_RUN: 1, PLANNED: 2, UNSUPPORTED: 1}


def test_a_planned_scenario_that_passes_is_the_first_note() -> None:
    result = evaluate_run(run(HOLDS, scenario("it is built", PASS, tags=("planned",))))
    assert not result.red
    assert "“it is built”" in result.attention[0]
    assert "cluster.built" in result.attention[0]
    assert [each.scenario.name for each in result.planned_passing] == ["it is built"]
    assert result.counts[PASS] == 1


def test_a_planned_scenario_without_recorded_steps_is_not_listed_as_passing() -> None:
    assert evaluate_run(run(HOLDS, scenario("x", PASS, tags=("planned",), steps=()))).planned_passing == ()


DOUBTS = {
    "a pass without steps": (scenario("x", PASS, steps=()), "without a step"),
    "a pass with a failed step": (
        scenario("x", PASS, steps=(step("Given a"), step("Then b", FAIL))),
        "the step “b” is fail",
    ),
    "a pass with a step that was never judged": (
        scenario("x", PASS, steps=(Step("Then", "b"),)),
        "is unknown",
    ),
    "planned without the tag": (
        scenario("x", PLANNED, tags=("conformance",)),
        "does not have the tag @planned",
    ),
    "unsupported for no reason": (scenario("x", UNSUPPORTED, reason=""), "without a missing capability"),
}


@pytest.mark.parametrize(("made", "said"), DOUBTS.values(), ids=DOUBTS.keys())
def test_a_verdict_that_the_record_does_not_support_is_unknown(made: Scenario, said: str) -> None:
    result = evaluate_scenario(made)
    assert result.verdict is UNKNOWN
    assert said in result.reason


def test_the_default_and_any_invalid_verdict_is_unknown() -> None:
    assert next(iter(Verdict)) is UNKNOWN
    assert Verdict("passed") is UNKNOWN
    assert Verdict(None) is UNKNOWN


def test_a_failed_scenario_has_its_expected_value_observed_value_and_vantage_point() -> None:
    red = step(
        "Then it answers", FAIL, expected="200", observed="503", vantage=POD, error="assert 503 == 200"
    )
    result = evaluate_scenario(scenario("x", FAIL, steps=(step("Given a"), red)))
    assert (result.expected, result.observed, result.vantage) == ("200", "503", POD)
    assert result.reason == "assert 503 == 200."


def test_expected_and_observed_default_to_the_step_text_and_its_error() -> None:
    red = step("Then it answers", FAIL, error="\n  connection refused\nmore")
    result = evaluate_scenario(scenario("x", FAIL, steps=(red,)))
    assert (result.expected, result.observed) == ("it answers", "connection refused")


def test_scenarios_not_run_for_one_reason_are_grouped_but_failures_are_not() -> None:
    ground = [scenario(f"n{i}", NOT_RUN, reason="etcd is not ready") for i in range(12)]
    failures = [scenario(f"f{i}", FAIL) for i in range(2)]
    wrong = evaluate_run(run(HOLDS, *ground, *failures)).failures
    assert [(each.verdict, len(each.results)) for each in wrong] == [(FAIL, 1), (FAIL, 1), (NOT_RUN, 12)]


def test_observed_causes_are_listed_before_candidates() -> None:
    seen = scenario("a", FAIL, causes=("mtu",), incidents=("mtu", "acl"))
    maybe = scenario("b", FAIL, incidents=("acl",))
    also = scenario("c", FAIL, incidents=("mtu",))
    healthy = scenario("d", incidents=("quorum",))
    made = run(seen, maybe, also, healthy, incidents=(Incident("mtu", cause="ICMP is swallowed"),))
    causes = evaluate_run(made).causes
    assert [(each.incident.slug, each.seen, len(each.scenarios)) for each in causes] == [
        ("mtu", True, 1),
        ("acl", False, 1),
    ]
    assert causes[0].incident.cause == "ICMP is swallowed"


def test_a_cause_that_is_never_the_primary_one_is_listed_last() -> None:
    made = run(scenario("a", FAIL, causes=("mtu", "wide")), scenario("b", FAIL, causes=("acl", "wide")))
    assert [each.incident.slug for each in evaluate_run(made).causes] == ["mtu", "acl", "wide"]


def test_unsupported_scenarios_are_grouped_by_capability() -> None:
    made = run(
        HOLDS,
        scenario("x", UNSUPPORTED, tags=("disruptive", "requires:power")),
        scenario("y", UNSUPPORTED, tags=("disruptive", "requires:power")),
        scenario("z", UNSUPPORTED, reason="no browser here"),
    )
    assert evaluate_run(made).unsupported == {"no browser here.": ("z",), "power": ("x", "y")}


def test_profiles_are_derived_from_tags() -> None:
    assert profiles_for_tags(("@conformance", "dns")) == ("conformance",)
    assert profiles_for_tags(("conformance", "planned")) == ("planned",)
    assert profiles_for_tags(("disruptive", "bootstrap")) == ("bootstrap", "disruptive")
    assert profiles_for_tags(("dns",)) == ()


def test_a_run_without_pins_has_one_note_on_how_to_create_them() -> None:
    notes = evaluate_run(run(HOLDS, OTHER)).attention
    assert [note for note in notes if "report pin" in note] == [
        "No scenario is pinned for this target, so a missing one goes unnoticed: run `clusterspec report pin`."
    ]


NOTES = {
    "unsupported, and it runs now": (
        run(HOLDS, pins={HOLDS.id: pin("unsupported", "no power")}),
        "steps/made.py::holds runs, but is pinned as unsupported: run `clusterspec report pin --from-run`.",
    ),
    "planned no more": (
        run(HOLDS, pins={HOLDS.id: pin("planned", profile="planned")}),
        "steps/made.py::holds is no longer planned, but pinned as planned: run `clusterspec report pin`.",
    ),
    "another cause": (
        run(HOLDS, scenario("x", FAIL), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        "steps/made.py::x is red, but its cause is not the known failure mtu.",
    ),
    "as known": (
        run(HOLDS, scenario("x", FAIL, causes=("mtu",)), pins=pins(HOLDS, x=pin("known-failure", "mtu"))),
        "steps/made.py::x fails because of the known issue mtu: it is neither green nor red.",
    ),
}


@pytest.mark.parametrize(("made", "note"), NOTES.values(), ids=NOTES.keys())
def test_differences_from_pins_that_are_not_red_are_notes(made: Run, note: str) -> None:
    assert note in evaluate_run(made).attention


@pytest.mark.parametrize(
    ("problems", "start"),
    [((), "2 scenarios pass"), (("A step is missing.",), "2 scenarios pass, but the run is red")],
)
def test_headline_counts_the_scenarios_that_were_not_checked(problems: tuple[str, ...], start: str) -> None:
    unchecked = (scenario("x", Verdict.UNSUPPORTED), scenario("y", Verdict.PLANNED))
    result = evaluate_run(run(HOLDS, OTHER, *unchecked, left_out=3, problems=problems))
    assert result.sentence == f"{start}; 1 did not apply; 1 is planned."


def test_a_known_failure_is_counted_separately() -> None:
    made = run(HOLDS, scenario("x", FAIL, causes=("mtu",)), pins=pins(HOLDS, x=pin("known-failure", "mtu")))
    result = evaluate_run(made)
    assert result.sentence == "1 scenario passes; 1 is known to fail."
    assert (result.counts[PASS], result.counts[FAIL]) == (1, 0)
    assert [each.scenario.name for each in result.known] == ["x"]
    assert result.failures == ()


def test_pinned_scenarios_are_counted_per_selected_profile() -> None:
    some = pins(HOLDS, OTHER, x=pin("run", profile="bootstrap"))
    assert count_pinned(run(HOLDS, pins=some)) == {"conformance": 2, "bootstrap": 1}
    assert count_pinned(run(HOLDS, pins=some, selection="-m bootstrap")) == {"bootstrap": 1}


GREEN_PAST = replace(
    run(HOLDS, OTHER, versions={"etcd": "3.5.16"}), id="20251209T030000Z-0001", started=at(-86400)
)
RED_PAST = replace(run(HOLDS, scenario("holds too", FAIL)), id="20251210T030000Z-0001", started=at(-3600))


def test_changes_since_the_last_green_run_are_listed() -> None:
    now = run(scenario("holds", FAIL), OTHER, scenario("new"), versions={"etcd": "3.5.17"})
    result = evaluate_run(now, [earlier(RED_PAST), earlier(GREEN_PAST)])
    changes = result.changes
    assert changes.since is not None
    assert changes.since.id == GREEN_PAST.id
    assert changes.broke == ("steps/made.py::holds",)
    assert changes.recovered == ("steps/made.py::holds too",)
    assert changes.appeared == ("steps/made.py::new",)
    assert changes.vanished == ()
    assert changes.versions == ("etcd: 3.5.16 → 3.5.17",)
    assert [each.id for each in result.before.runs] == [RED_PAST.id, GREEN_PAST.id]


def test_a_removed_scenario_is_reported_unless_the_run_was_filtered() -> None:
    history = [earlier(GREEN_PAST)]
    assert evaluate_run(run(HOLDS), history).changes.vanished == ("holds too",)
    assert evaluate_run(run(HOLDS, selection="-k x"), history).changes.vanished == ()


def test_a_filtered_green_run_is_the_baseline_only_of_its_own_scenarios() -> None:
    history = [earlier(replace(GREEN_PAST, selection="-k x"))]
    assert evaluate_run(run(HOLDS), history).changes.since.id == GREEN_PAST.id
    assert evaluate_run(run(scenario("other")), history).changes.since is None


def test_a_failure_states_how_long_the_scenario_has_been_red() -> None:
    now = run(HOLDS, scenario("holds too", FAIL))
    assert evaluate_run(now, []).failures[0].since == ""
    assert (
        evaluate_run(now, [earlier(GREEN_PAST)]).failures[0].since
        == "New: it was not red in its previous run."
    )
    assert evaluate_run(now, [earlier(RED_PAST), earlier(GREEN_PAST)]).failures[0].since == (
        "Red for 2 runs, since 2025-12-10 20:04:11 UTC."
    )
    fresh = run(HOLDS, scenario("fresh", FAIL))
    assert evaluate_run(fresh, [earlier(GREEN_PAST)]).failures[0].since == "Not seen before."


def test_a_run_with_injected_faults_has_a_note_that_lists_them() -> None:
    assert (
        "Injected for this run: api_down. The run is excluded from the history."
        in evaluate_run(run(HOLDS, faults=("api_down",))).attention
    )


@pytest.mark.parametrize(
    ("causes", "red"),
    [
        ([{"accepted": "for now"}], False),
        ([{"accepted": "for now"}, {}], True),
        ([{"accepted": "for now"}, {"suspect": True}], True),
        ([{"accepted": "for now", "suspect": True}], True),
    ],
)
def test_a_failure_is_known_only_if_all_its_causes_are_accepted(causes, red) -> None:
    diagnosis = tuple(
        Cause(f"Deployment shop/{number}", "Down", **more) for number, more in enumerate(causes)
    )
    judged = evaluate_run(run(scenario("up"), scenario("down", Verdict.FAIL, diagnosis=diagnosis)))
    assert (judged.red, len(judged.known), judged.counts[Verdict.PASS]) == (red, int(not red), 1)
