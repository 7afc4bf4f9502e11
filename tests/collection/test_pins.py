"""What is pinned beside an inventory is what a run of it must be."""

from __future__ import annotations

import dataclasses

import pytest

from tests.collection.conftest import FEATURE, STEPS, Suite

COLLECTION_FAILED = pytest.ExitCode.INTERRUPTED
KETTLE, POT = "water-kettle-3", "water-pot-3"
OFF = FEATURE.replace("@conformance", "@conformance @requires:power")
ABROAD = STEPS.replace("def kettle(target)", "def kettle(target, at_node)")
ACCUSING = STEPS.replace("def kettle(target)", "def kettle(target, unsupported)").replace(
    "    return {", '    unsupported("there is no water")\n    return {'
)


@pytest.fixture
def pots(suite: Suite) -> Suite:
    suite.add("water/kettle")
    suite.add("water/pot", FEATURE.replace("It is hot", "It is warm"))
    return suite


@pytest.mark.parametrize("arguments", [(), ("-m", "conformance"), ("steps",)], ids=str)
@pytest.mark.parametrize(
    ("lines", "said"),
    [
        ((f"{KETTLE}: run",), f"not pinned: {POT}; if this is intended, run `clusterspec report pin`"),
        (
            (f"{KETTLE}: run", f"{POT}: run", "water-gone-3: run"),
            "pinned, and there is no such scenario: water-gone-3; if this is intended, run `clusterspec report pin`",
        ),
        ((f"{KETTLE}: run", "[bootstrap]", f"{POT}: run"), f"pinned in another profile: {POT};"),
    ],
    ids=["one_more", "one_less", "moved"],
)
def test_a_collection_without_a_run_is_held_against_the_pins(
    pots: Suite, arguments: tuple[str, ...], lines: tuple[str, ...], said: str
) -> None:
    pots.pin(*lines)
    result = pots.run("--collect-only", *arguments)
    assert result.ret == COLLECTION_FAILED
    assert said in result.stdout.str()
    assert pots.built == 0


@pytest.mark.parametrize("arguments", [(), ("-m", "conformance")], ids=str)
def test_a_run_with_older_pins_runs_these_and_leads_with_what_is_new(
    pots: Suite, arguments: tuple[str, ...]
) -> None:
    pots.pin(f"{KETTLE}: run")
    result = pots.run(*arguments)
    assert result.ret == 0, result.stdout.str()
    assert pots.verdicts() == {"It is hot": "pass"}
    lead = "1 new scenario to pin: run `clusterspec report pin`"
    result.stdout.fnmatch_lines([f"fake*: no problems; {lead}", f"note: Not pinned, and not run: {POT}."])
    assert lead in (pots.root / "reports/out/index.html").read_text()


@pytest.mark.parametrize("named", [f"--scenario={POT}", "steps/water/pot.py", "-k warm"])
def test_a_new_scenario_runs_if_it_is_asked_for(pots: Suite, named: str) -> None:
    pots.pin(f"{KETTLE}: run")
    result = pots.run(named)
    assert (result.ret, pots.verdicts()) == (0, {"It is warm": "pass"})
    assert f"Run, but not pinned: {POT}." in result.stdout.str()


@pytest.mark.parametrize("arguments", [(), ("-m", "smoke")], ids=str)
@pytest.mark.parametrize(("pinned", "status"), [("run", 1), ("planned", 0), ("unsupported no power", 0)])
def test_a_pin_without_a_scenario_stops_no_run_and_is_red_if_that_has_watched(
    pots: Suite, arguments: tuple[str, ...], pinned: str, status: int
) -> None:
    pots.add("water/kettle", FEATURE.replace("@conformance", "@conformance @smoke"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", f"water-gone-3: {pinned}")
    result = pots.run(*arguments)
    assert (result.ret, pots.verdicts()["It is hot"]) == (status, "pass")
    assert "1 pin without a scenario: run `clusterspec report pin`" in result.stdout.str()
    assert "Pinned, but there is no such scenario: water-gone-3." in result.stdout.str()


def test_a_scenario_that_has_changed_its_profile_is_expected_in_the_new_one(pots: Suite) -> None:
    pots.add("water/pot", FEATURE.replace("@conformance", "@disruptive"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    assert pots.run("-m", "conformance").ret == 0


@pytest.mark.parametrize(
    ("tags", "profile", "status"), [("@health", "smoke", 0), ("@health", "conformance", 1), ("", "smoke", 1)]
)
def test_smoke_names_what_a_check_would_not_judge(pots: Suite, tags: str, profile: str, status: int) -> None:
    pots.add("water/kettle", FEATURE.replace("@conformance", "@conformance @smoke"))
    pots.add("water/dry", FEATURE.replace("@conformance", f"@conformance @smoke {tags}"), ACCUSING)
    pots.add("water/pot", FEATURE.replace("@conformance", "@disruptive"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", "water-dry-3: run")
    result = pots.run("-m", profile)
    assert result.ret == status
    assert "not checked: 1 scenario: there is no water" in result.stdout.str()


def test_as_pinned_is_green_and_the_record_has_the_pins(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run()
    assert result.ret == 0, result.stdout.str()
    assert pots.record()["pins"][KETTLE] == {
        "profile": "conformance",
        "expected": "run",
        "why": "",
        "tiers": [],
    }


def test_a_tier_is_complete_by_its_own_pins(pots: Suite) -> None:
    pots.add("water/pan", FEATURE.replace("@conformance", "@conformance @smoke"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", "water-pan-3: run")
    result = pots.run("-m", "smoke")
    assert result.ret == 0, result.stdout.str()
    assert "green: 1 of 1 scenario passed" in result.stdout.lines
    assert "2 scenarios outside the profile smoke were left out." in result.stdout.lines
    assert pots.results()["expected"] == {"conformance": 1}
    assert pots.results()["brief"]["headline"] == "no problems in 1 scenario of smoke"
    assert (
        "<title>Green: 1 scenario of smoke on fake</title>"
        in (pots.root / "reports/out/index.html").read_text()
    )


def test_a_part_of_the_specification_misses_nothing(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run("steps/water/kettle.py")
    assert result.ret == 0
    assert "1 scenario outside the selection was left out." in result.stdout.str()


@pytest.mark.parametrize("option", ["--ignore=steps/water/pot.py", "--deselect=steps/water/pot.py", "-k hot"])
def test_what_narrows_a_run_is_said(pots: Suite, option: str) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run(option)
    assert result.ret == 0
    assert "1 scenario outside the selection (-" in result.stdout.str()
    assert "green: 1 of 1 scenario passed" in result.stdout.lines


def test_a_selection_by_name_misses_nothing_of_what_was_collected(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run("-k", "warm")
    assert result.ret == 0
    assert pots.verdicts() == {"It is warm": "pass"}
    assert "1 scenario outside the selection (-k) was left out." in result.stdout.str()


def test_one_more_unsupported_is_red_and_unsupported_is_listed_by_reason(pots: Suite) -> None:
    pots.add("water/cold", OFF)
    pots.add("water/ice", OFF)
    pots.pin(*(f"{each}: run" for each in (KETTLE, POT, "water-cold-3")), "water-ice-3: unsupported no power")
    result = pots.run()
    assert result.ret == 1
    result.stdout.fnmatch_lines(
        [
            "✖ water-cold-3 is unsupported, but pinned as run: this target does not allow: power.",
            "not checked: 2 scenarios: this target does not allow: power",
        ]
    )


def test_without_a_pin_file_one_line_says_how_to_make_one(pots: Suite) -> None:
    result = pots.run()
    assert result.ret == 0
    assert result.stdout.str().count("report pin") == 1


@pytest.mark.parametrize(
    ("line", "said"),
    [
        (f"{KETTLE} run", "is not “id: run” in a [[]profile]"),
        (f"{KETTLE}: skip", "is not “id: run” in a [[]profile]"),
        (f"{KETTLE}: unsupported", "need a reason"),
        (f"{KETTLE}: run fast", "need a reason"),
        (f"{KETTLE}: run\n{KETTLE}: run", f"{KETTLE} is pinned twice"),
        ("[water]", "[[]water] is not one of bootstrap, conformance"),
    ],
)
def test_a_line_that_is_no_pin_is_one_clear_error(pots: Suite, line: str, said: str) -> None:
    pots.pin(line)
    result = pots.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"ERROR: *lab.pins: line *{said}*"])


def test_pins_are_written_as_far_as_the_inventory_tells_and_hold(pots: Suite) -> None:
    pots.add("water/cold", OFF)
    pots.add("water/abroad", FEATURE.replace("@conformance", "@conformance @needs:probe"), ABROAD)
    pots.add("water/later", FEATURE.replace("@conformance", "@conformance @planned"))
    result = pots.run("--pin")
    assert result.ret == 0, result.stdout.str()
    assert "1 planned, 2 run, 2 unsupported" in result.stdout.str()
    assert pots.pins == [
        "water-abroad-3: unsupported the inventory has no [probe]",
        "water-cold-3: unsupported this target does not allow: power",
        f"{KETTLE}: run",
        f"{POT}: run",
        "water-later-3: planned",
    ]
    assert pots.built == 0
    assert pots.run("--collect-only").ret == 0


def test_what_only_a_run_tells_is_pinned_from_it_and_stays(pots: Suite) -> None:
    pots.add("water/dry", steps=ACCUSING)
    assert pots.run("--pin").ret == 0
    assert "water-dry-3: run" in pots.pins
    assert pots.run().ret == 1
    assert pots.run("--pin-from-run").ret == 0
    dry = "water-dry-3: unsupported as seen in a run: there is no water"
    assert dry in pots.pins
    assert pots.run().ret == 0
    assert pots.run("--pin").ret == 0
    assert dry in pots.pins


def test_a_known_failure_is_kept_where_pins_are_written(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: known-failure water-boiled-away")
    assert pots.run("--pin").ret == 0
    assert pots.pins == [f"{KETTLE}: known-failure water-boiled-away", f"{POT}: run"]


def test_pins_need_the_whole_and_valid_specification(pots: Suite) -> None:
    assert pots.run("--pin", "steps/water/kettle.py").ret == pytest.ExitCode.USAGE_ERROR
    pots.add("water/empty", FEATURE.replace("Then it is hot", "And a kettle"))
    assert pots.run("--pin").ret == COLLECTION_FAILED
    assert not (pots.root / "inventories/lab.pins").exists()


def test_a_known_failure_makes_no_run_red_while_its_incident_is_seen_and_one_that_holds_does(
    pots: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    pots.add("water/leak", steps=STEPS.replace("> 90", "> 900"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", "water-leak-3: known-failure a-leak")
    assert pots.run().ret == 1
    monkeypatch.setattr(
        "clusterspec.fixtures.recording.assign_causes",
        lambda red, *_: dataclasses.replace(red, causes=("a-leak",)),
    )
    result = pots.run()
    assert result.ret == 0, result.stdout.str()
    assert "green: 2 of 2 scenarios passed; 1 known to fail" in result.stdout.str()
    pots.pin(f"{KETTLE}: known-failure a-leak", f"{POT}: run", "water-leak-3: known-failure a-leak")
    result = pots.run()
    assert result.ret == 1
    assert f"✖ {KETTLE} passes, but is pinned as known-failure a-leak" in result.stdout.str()


ROWS = """\
@conformance
Feature: Water boils

  @id:boils
  Scenario Outline: It is hot at <nth>
    Given a kettle
    Then it is hot
    And <nth> is a place

    @each:control-plane-node
    Examples:
      | nth   |
      | <nth> |

    Examples:
      | nth   |
      | first |

  @id:cools
  Scenario Outline: It is cold at <nth>
    Given a kettle
    Then it is hot
    And <nth> is a place

    @each:worker
    Examples:
      | nth   |
      | <nth> |
"""
PLACES = STEPS.replace("import given,", "import given, parsers,") + (
    '\n\n@then(parsers.parse("{nth} is a place"))\ndef place(nth):\n    assert nth in ("first", "second", "third")\n'
)


def test_rows_are_made_from_the_inventory_each_once(suite: Suite) -> None:
    suite.write("features/water/kettle.feature", ROWS)
    suite.write("steps/water/kettle.py", PLACES)
    assert suite.run("--pin").ret == 0
    assert suite.pins == ["boils[first]: run", "cools[first]: run"]
    inventory = suite.root / "inventories/lab.toml"
    more = [
        f'[[nodes]]\nname = "n{n}"\nrole = "{role}"\naddress = "10.0.2.{n}"\n'
        for n, role in ((1, "controlplane"), (4, "controlplane"), (2, "worker"), (3, "worker"))
    ]
    inventory.write_text(inventory.read_text().replace("[node]\n", "\n".join([*more, "[node]\n"]), 1))
    assert suite.run("--collect-only").ret == COLLECTION_FAILED
    assert suite.run("--pin").ret == 0
    boils, cools = ("first", "second", "third"), ("first", "second")
    assert suite.pins == [*(f"boils[{nth}]: run" for nth in boils), *(f"cools[{nth}]: run" for nth in cools)]
    assert suite.run().ret == 0
    suite.write("features/water/kettle.feature", ROWS.replace("@each:worker", "@each:kettle"))
    result = suite.run()
    assert result.ret == COLLECTION_FAILED
    assert "“It is cold at <nth>”: @each:kettle is not known" in result.stdout.str()


def test_a_tag_declares_what_a_scenario_or_a_table_needs(suite: Suite) -> None:
    feature = """\
@conformance
Feature: Water boils

  @id:kettle @needs:nodes
  Scenario Outline: It is hot in <place>
    Given a kettle
    Then it is hot

    Examples:
      | place |
      | town  |

    @needs:services.<place>
    Examples:
      | place |
      | Alps  |
"""
    suite.add("water/kettle", feature)
    assert suite.run("--pin").ret == 0
    assert suite.pins == [
        "kettle[Alps]: unsupported the inventory has no [services.alps]",
        "kettle[town]: run",
    ]
    assert suite.run().ret == 0
    assert suite.verdicts() == {"It is hot in town": "pass", "It is hot in Alps": "unsupported"}


def test_an_unknown_need_is_refused_before_anything_is_built(suite: Suite) -> None:
    suite.add("water/kettle", FEATURE.replace("@conformance", "@conformance @needs:dsn"))
    done = suite.run()
    done.stdout.fnmatch_lines(["*the tag @needs:dsn is not known; did you mean @needs:dns?"])
    assert (done.ret != 0, suite.built) == (True, 0)


def plan(suite: Suite, *words: str) -> None:
    text = (suite.root / "inventories/lab.toml").read_text()
    suite.write("inventories/lab.toml", text.replace("[cluster]\n", f"[cluster]\nplanned = {list(words)}\n"))


def test_what_the_inventory_plans_stays_in_its_profile_and_is_not_red(pots: Suite) -> None:
    pots.add("water/pot", FEATURE.replace("It is hot", "It is warm"), STEPS.replace("100", "20"))
    plan(pots, "water/pot")
    assert pots.run("--pin").ret == 0
    assert pots.pins == [f"{KETTLE}: run", f"{POT}: planned"]
    result = pots.run("-m", "conformance")
    assert result.ret == 0, result.stdout.str()
    assert {one["id"]: one["verdict"] for one in pots.results()["scenarios"]} == {
        KETTLE: "pass",
        POT: "planned",
    }


def test_a_plan_that_names_no_scenario_is_refused(pots: Suite) -> None:
    plan(pots, "water/pots")
    result = pots.run()
    assert (result.ret, pots.built) == (COLLECTION_FAILED, 0)
    said = "cluster.planned: no scenario, feature or category is called water/pots; did you mean water/pot"
    assert said in result.stdout.str()


def test_a_planned_scenario_that_the_inventory_has_built_is_pinned_to_run_and_can_fail(pots: Suite) -> None:
    feature = FEATURE.replace("It is hot", "It is warm").replace("@conformance", "@planned")
    pots.add("water/pot", feature, STEPS.replace("100", "20"))
    text = (pots.root / "inventories/lab.toml").read_text()
    # The second one is gone, and so no mistake.
    keys = '[cluster]\nbuilt = ["water/pot", "planned-technitium"]\n'
    pots.write("inventories/lab.toml", text.replace("[cluster]\n", keys))
    assert pots.run("--pin").ret == 0
    assert pots.pins == [f"{KETTLE}: run", f"{POT}: run"]
    assert pots.run().ret == 1
    assert {one["id"]: one["verdict"] for one in pots.results()["scenarios"]} == {KETTLE: "pass", POT: "fail"}
