"""A canary is created once, is required in every later run, and is only replaced on request."""

import json
import shutil

import pytest

from tests.collection.conftest import INVENTORY, checkout
from tests.collection.fake_notes import CONFIG_MAPS, NOTES

FEATURE = """\
@conformance
Feature: Notes

  @id:old-note @canary
  Scenario: An old note exists
    Given the canary is created once
    When a note is stored
    And the canary is checked in every run
    Then the note exists
"""
REBUILD = """\
@bootstrap @destroys @requires:rebuild
Feature: Rebuild

  @id:rebuild
  Scenario: Rebuild
    Then the cluster is rebuilt
"""
STEPS = 'from pytest_bdd import scenarios\nscenarios("water/kettle.feature")\n'
AUTOMATIC = INVENTORY.replace("[cluster]", '[cluster]\ncanaries = "automatic"')


@pytest.fixture(autouse=True)
def notes_suite(suite, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(suite.root / "state"))
    modules = ("shared.sentences", "steps.journey", "steps.canaries", "steps.http_requests")
    checkout(
        suite.root,
        *(f"clusterspec.journeys.{name}" for name in modules),
        "tests.collection.fake_notes",
    )
    suite.write("inventories/lab.toml", AUTOMATIC)
    suite.add("notes/old", FEATURE, STEPS)


def run_canary(suite, *options):
    shutil.rmtree(suite.root / "reports", ignore_errors=True)
    suite.run_alone(*options)
    (result,) = (scenario for scenario in suite.record()["scenarios"] if scenario["id"] == "old-note")
    return result


def count_notes():
    return len(list(NOTES.glob("*")))


def test_a_lost_canary_fails_until_a_reset_succeeds(suite):
    assert run_canary(suite)["verdict"] == "pass"
    second = run_canary(suite)
    assert (second["verdict"], count_notes()) == ("pass", 1)
    assert [step["verdict"] for step in second["steps"]] == ["pass"] * 3
    shutil.rmtree(NOTES)
    suite.write("full", "")
    assert run_canary(suite, "--reset-canary=old-note")["reason"] == "the disk is full"
    (suite.root / "full").unlink()
    lost = run_canary(suite, "--create-canaries")
    assert (lost["verdict"], count_notes()) == ("fail", 0)
    assert lost["diagnosis"][0]["reason"] == "CanaryCheckFailed"
    assert "clusterspec run --reset-canary old-note" in lost["diagnosis"][0]["remediation"]
    assert run_canary(suite, "--reset-canary=old-note")["verdict"] == "pass"
    assert (run_canary(suite)["verdict"], count_notes()) == ("pass", 1)


def test_by_default_a_canary_is_created_only_with_the_create_canaries_option(suite):
    suite.write("inventories/lab.toml", INVENTORY)
    first = run_canary(suite)
    assert (first["verdict"], count_notes()) == ("not-run", 0)
    assert "clusterspec run old-note --create-canaries" in first["reason"]
    assert (run_canary(suite, "--create-canaries")["verdict"], count_notes()) == ("pass", 1)


def test_a_damaged_record_is_unknown_until_a_reset(suite):
    run_canary(suite)
    shutil.rmtree(CONFIG_MAPS)
    (file,) = (suite.root / "state/clusterspec/canaries").rglob("*.json")
    file.write_text("{")
    assert (run_canary(suite)["verdict"], count_notes()) == ("unknown", 1)
    assert run_canary(suite, "--reset-canary=notes")["verdict"] == "pass"
    assert json.loads(file.read_text())["is_reset"]


def test_no_data_is_created_if_it_cannot_be_recorded(suite):
    suite.write("read-only", "")
    assert (run_canary(suite)["verdict"], count_notes()) == ("unknown", 0)


def test_canary_creation_is_repeated_after_the_run_was_killed(suite):
    suite.write("kill", "")
    suite.run_alone()
    (suite.root / "kill").unlink()
    assert (run_canary(suite)["verdict"], count_notes()) == ("pass", 2)


@pytest.mark.parametrize(
    ("condition", "options", "verdict", "notes"),
    [
        ("backup", ["-m", "bootstrap"], "pass", 1),
        ("backup", ["-n", "2"], "pass", 1),
        ("no-backup", ["-m", "bootstrap", "--reset-canary=old-note"], "fail", 0),
        ("full", [], "not-run", 0),
    ],
)
def test_a_canary_is_created_before_a_rebuild_and_required_after_it(
    suite, condition, options, verdict, notes
):
    suite.add("bootstrap/rebuild", REBUILD, STEPS)
    suite.write(condition, "")
    assert (run_canary(suite, *options)["verdict"], count_notes()) == (verdict, notes)
    assert suite.verdicts()["Rebuild"] == "pass"
    assert not suite.record().get("problems")


def test_malformed_scenarios_are_rejected_before_anything_runs(suite):
    mistakes = {
        "needs the tag @canary": (" @canary", ""),
        "needs the step": ("And the canary is checked in every run", ""),
        "has no creating step": ("When a note is stored", ""),
        "has no Then after": ("Then the note exists", "When a note is stored"),
        "checks the response to a creating step": ("the note exists", "the response status is 200"),
        "uses {unique} before": ("Given the", 'Given the base URL is "http://localhost/{unique}"\nAnd the'),
        "relies on a user": (
            "And the canary is checked in every run",
            'And "bob" uses basic authentication\nAnd the canary is checked in every run\nAnd he sends GET to "/"',
        ),
        "must be @conformance": ("@conformance", "@bootstrap"),
    }
    for number, edit in enumerate(mistakes.values()):
        suite.add(
            f"notes/wrong{number}", FEATURE.replace(*edit).replace("old-note", f"wrong-{number}"), STEPS
        )
    output = suite.run_alone().stdout.str()
    assert [message for message in mistakes if message not in output] == []
    assert suite.built == 0


def test_a_canary_marker_that_the_suite_defines_is_not_treated_as_the_built_in_one(suite):
    step = 'from pytest_bdd import then\n@then("it runs")\ndef check(request):\n    assert request\n'
    suite.add("notes/old", FEATURE.partition("Given")[0] + "Then it runs\n", STEPS + step)
    assert "needs the step" in suite.run_alone().stdout.str()
    assert run_canary(suite, "-o", "markers=canary: tests the canary deployment")["verdict"] == "pass"


def test_a_reset_of_an_unknown_canary_is_rejected(suite):
    result = suite.run_alone("--reset-canary=old-not")
    assert "old-not is not among this run's @canary scenarios (old-note)" in result.stderr.str()
    assert suite.built == 0
