"""What is pinned beside an inventory is what a run of it must be."""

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
def test_collect_only_fails_if_scenarios_differ_from_the_pins(
    pots: Suite, arguments: tuple[str, ...], lines: tuple[str, ...], said: str
) -> None:
    pots.pin(*lines)
    result = pots.run("--collect-only", *arguments)
    assert result.ret == COLLECTION_FAILED
    assert said in result.stdout.str()
    assert pots.built == 0


@pytest.mark.parametrize("arguments", [(), ("-m", "conformance")], ids=str)
def test_a_run_with_outdated_pins_runs_the_pinned_scenarios_and_reports_new_ones(
    pots: Suite, arguments: tuple[str, ...]
) -> None:
    pots.pin(f"{KETTLE}: run")
    result = pots.run(*arguments)
    assert result.ret == 0, result.stdout.str()
    assert pots.verdicts() == {"It is hot": "pass"}
    lead = "1 new scenario to pin: run `clusterspec report pin`"
    result.stdout.fnmatch_lines([f"fake*: no problems; {lead}", f"note: Not pinned, and not run: {POT}."])
    page = (pots.root / "reports/out/index.html").read_text()
    assert "1 new scenario to pin: run <code>clusterspec report pin</code>" in page


@pytest.mark.parametrize("named", [f"--scenario={POT}", "steps/water/pot.py", "-k warm"])
def test_an_unpinned_scenario_runs_if_it_is_selected(pots: Suite, named: str) -> None:
    pots.pin(f"{KETTLE}: run")
    result = pots.run(named)
    assert (result.ret, pots.verdicts()) == (0, {"It is warm": "pass"})
    assert f"Run, but not pinned: {POT}." in result.stdout.str()


@pytest.mark.parametrize("arguments", [(), ("-m", "smoke")], ids=str)
@pytest.mark.parametrize(("pinned", "status"), [("run", 1), ("planned", 0), ("unsupported no power", 0)])
def test_a_pin_without_a_scenario_fails_the_run_only_if_pinned_to_run(
    pots: Suite, arguments: tuple[str, ...], pinned: str, status: int
) -> None:
    pots.add("water/kettle", FEATURE.replace("@conformance", "@conformance @smoke"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", f"water-gone-3: {pinned}")
    result = pots.run(*arguments)
    assert (result.ret, pots.verdicts()["It is hot"]) == (status, "pass")
    assert "1 pin without a scenario: run `clusterspec report pin`" in result.stdout.str()
    assert "Pinned, but there is no such scenario: water-gone-3." in result.stdout.str()


def test_a_pinned_scenario_that_moved_to_another_profile_does_not_fail_the_old_profile(pots: Suite) -> None:
    pots.add("water/pot", FEATURE.replace("@conformance", "@disruptive"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    assert pots.run("-m", "conformance").ret == 0


@pytest.mark.parametrize(
    ("tags", "profile", "status"), [("@health", "smoke", 0), ("@health", "conformance", 1), ("", "smoke", 1)]
)
def test_unsupported_health_scenario_is_listed_but_tolerated_only_in_smoke(
    pots: Suite, tags: str, profile: str, status: int
) -> None:
    pots.add("water/kettle", FEATURE.replace("@conformance", "@conformance @smoke"))
    pots.add("water/dry", FEATURE.replace("@conformance", f"@conformance @smoke {tags}"), ACCUSING)
    pots.add("water/pot", FEATURE.replace("@conformance", "@disruptive"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", "water-dry-3: run")
    result = pots.run("-m", profile)
    assert result.ret == status
    assert "not checked: 1 scenario: there is no water" in result.stdout.str()


def test_run_that_matches_its_pins_passes_and_records_them(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run()
    assert result.ret == 0, result.stdout.str()
    assert pots.record()["pins"][KETTLE] == {
        "profile": "conformance",
        "expected": "run",
        "why": "",
        "tiers": [],
    }


def test_smoke_run_expects_only_the_pins_of_its_tier(pots: Suite) -> None:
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


def test_selection_by_path_does_not_fail_on_omitted_pins(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run("steps/water/kettle.py")
    assert result.ret == 0
    assert "1 scenario outside the selection was left out." in result.stdout.str()


@pytest.mark.parametrize("option", ["--ignore=steps/water/pot.py", "--deselect=steps/water/pot.py", "-k hot"])
def test_options_that_narrow_a_run_are_reported(pots: Suite, option: str) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run(option)
    assert result.ret == 0
    assert "1 scenario outside the selection (-" in result.stdout.str()
    assert "green: 1 of 1 scenario passed" in result.stdout.lines


def test_selection_by_keyword_does_not_fail_on_omitted_pins(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: run", f"{POT}: run")
    result = pots.run("-k", "warm")
    assert result.ret == 0
    assert pots.verdicts() == {"It is warm": "pass"}
    assert "1 scenario outside the selection (-k) was left out." in result.stdout.str()


def test_newly_unsupported_scenario_fails_the_run_and_is_listed_by_reason(pots: Suite) -> None:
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
def test_malformed_pin_line_is_a_usage_error(pots: Suite, line: str, said: str) -> None:
    pots.pin(line)
    result = pots.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"ERROR: *lab.pins: line *{said}*"])


def test_pins_are_derived_from_the_inventory_without_building_the_lab(pots: Suite) -> None:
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


def test_result_pinned_from_a_run_survives_pinning_again(pots: Suite) -> None:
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


def test_pinning_again_keeps_a_known_failure(pots: Suite) -> None:
    pots.pin(f"{KETTLE}: known-failure water-boiled-away")
    assert pots.run("--pin").ret == 0
    assert pots.pins == [f"{KETTLE}: known-failure water-boiled-away", f"{POT}: run"]


def test_pinning_requires_the_complete_and_valid_specification(pots: Suite) -> None:
    assert pots.run("--pin", "steps/water/kettle.py").ret == pytest.ExitCode.USAGE_ERROR
    pots.add("water/empty", FEATURE.replace("Then it is hot", "And a kettle"))
    assert pots.run("--pin").ret == COLLECTION_FAILED
    assert not (pots.root / "inventories/lab.pins").exists()


def test_known_failure_is_tolerated_only_while_it_fails_with_its_incident(
    pots: Suite, monkeypatch: pytest.MonkeyPatch
) -> None:
    pots.add("water/leak", steps=STEPS.replace("> 90", "> 900"))
    pots.pin(f"{KETTLE}: run", f"{POT}: run", "water-leak-3: known-failure a-leak")
    assert pots.run().ret == 1
    monkeypatch.setattr(
        "clusterspec.runner.evidence.causes.assign_causes",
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


def test_each_tag_generates_one_row_per_inventory_node(suite: Suite) -> None:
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


def test_needs_tag_applies_to_a_scenario_or_an_examples_table(suite: Suite) -> None:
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


def test_an_unknown_needs_tag_is_refused_before_anything_is_built(suite: Suite) -> None:
    suite.add("water/kettle", FEATURE.replace("@conformance", "@conformance @needs:dsn"))
    done = suite.run()
    done.stdout.fnmatch_lines(["*the tag @needs:dsn is not known; did you mean @needs:dns?"])
    assert (done.ret != 0, suite.built) == (True, 0)


def plan(suite: Suite, *words: str) -> None:
    text = (suite.root / "inventories/lab.toml").read_text()
    suite.write("inventories/lab.toml", text.replace("[cluster]\n", f"[cluster]\nplanned = {list(words)}\n"))


def test_scenario_planned_in_the_inventory_stays_in_its_profile_and_does_not_fail(pots: Suite) -> None:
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


def test_a_planned_entry_that_matches_no_scenario_is_refused(pots: Suite) -> None:
    plan(pots, "water/pots")
    result = pots.run()
    assert (result.ret, pots.built) == (COLLECTION_FAILED, 0)
    said = "cluster.planned: no scenario, feature or category is called water/pots; did you mean water/pot"
    assert said in result.stdout.str()


def test_a_planned_scenario_listed_as_built_is_pinned_to_run_and_can_fail(pots: Suite) -> None:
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
