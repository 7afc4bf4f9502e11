"""Runs that hold decisions against a repository: nothing is built, and nothing is forgotten."""

import json
from typing import Any

import pytest

from tests.collection.conftest import FEATURE, Suite
from tests.unit.bootstrap.repository.made import SYNC, config_map, flux, resources, write

DECISION = FEATURE.replace("@conformance", "@decision").replace("It is hot", "It can be read")
STEPS = """\
from pytest_bdd import given, scenarios, then

scenarios("water/kettle.feature")


@given("a kettle")
def kettle(audited, observed):
    observed("what was read", audited.summary)


@then("it is hot")
def hot(unread):
    assert unread == ()
"""
FILES = {
    "k8s/flux-system/gotk-sync.yaml": SYNC,
    "k8s/kustomization.yaml": resources("a.yaml", "b.yaml"),
    "k8s/a.yaml": flux("a", "./a"),
    "k8s/b.yaml": flux("b", "./a", "  dependsOn:\n    - name: a\n"),
    "a/one.yaml": config_map("one"),
}
BROKEN = {"broken.yaml": "a: [\n", "worse.yaml": "b: {\n"}


@pytest.fixture
def decisions(suite: Suite) -> Suite:
    suite.add("water/kettle", DECISION, STEPS)
    suite.add("water/pot")
    write(suite.root / "owners", FILES)
    return suite


def test_missing_repository_option_is_a_usage_error(decisions: Suite) -> None:
    result = decisions.run("-m", "decision")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["ERROR: repository checks need a repository: give --repository=PATH, or *"])
    assert decisions.built == 0


def test_other_profiles_run_without_a_repository(decisions: Suite) -> None:
    decisions.pin("water-kettle-3: run", "[conformance]", "water-pot-3: run", profile="decision")
    result = decisions.run()
    assert result.ret == 0, result.stdout.str()
    assert decisions.verdicts() == {"It is hot": "pass"}


@pytest.mark.parametrize("workers", [(), ("-n", "2")])
def test_repository_checks_build_no_lab(decisions: Suite, workers: tuple[str, ...]) -> None:
    decisions.pin("water-kettle-3: run", "[conformance]", "water-pot-3: run", profile="decision")
    result = decisions.run_alone("-m", "decision", "--repository=owners", *workers)
    assert result.ret == 0, result.stdout.str()
    assert decisions.built == 0
    record = decisions.record()
    assert (record["cluster"], record["target"], record["provider"]) == ("owners", "repository", "")
    assert record["pins"]["water-kettle-3"] == {
        "profile": "decision",
        "expected": "",
        "why": "",
        "tiers": [],
    }
    assert decisions.results()["expected"] == {"decision": 1}
    (graph,) = record["graphs"]
    assert graph["edges"] == [["a", "b"]]
    assert "Dependencies" in (decisions.root / "reports/out/index.html").read_text()


def test_missing_pinned_repository_check_fails_the_run(decisions: Suite) -> None:
    decisions.pin("a-decision: run", "water-kettle-3: run", profile="decision")
    assert decisions.run("-m", "decision", "--repository=owners").ret != 0


def test_violations_appear_in_the_terminal_annotations_sarif_and_results(decisions: Suite) -> None:
    write(decisions.root / "owners", BROKEN)
    options = ("-m", "decision", "--repository=owners", "--sarif=out/found.sarif", "--annotations=github")
    result = decisions.run(*options)
    assert result.ret == 1
    for file in BROKEN:
        assert f"{file}:2: it is not YAML" in result.stdout.str()
    result.stdout.fnmatch_lines(["::warning file=broken.yaml,line=2,title=unread::*"])
    found: dict[str, Any] = json.loads((decisions.root / "out/found.sarif").read_text())
    assert [each["ruleId"] for each in found["runs"][0]["results"]] == ["unread", "unread"]
    (scenario,) = decisions.results()["scenarios"]
    assert [each["file"] for each in scenario["findings"]] == ["broken.yaml", "worse.yaml"]


def test_the_inventory_may_name_the_repository(decisions: Suite) -> None:
    inventory = decisions.root / "inventories/lab.toml"
    inventory.write_text(inventory.read_text() + '\n[repository]\npath = "../owners"\n')
    assert decisions.run("-m", "decision").ret == 0


@pytest.mark.parametrize(
    ("options", "said"),
    [
        (("--repository=nowhere",), "*nowhere is not a folder"),
        (("--repository=owners", "--waivers=none.toml"), "*none.toml is not a file"),
        (
            ("--repository=owners", "--waivers=bad.toml"),
            "*bad.toml: the key 'waivers' is not known; did you mean waiver?",
        ),
    ],
)
def test_invalid_repository_or_waivers_option_is_a_usage_error(
    decisions: Suite, options: tuple[str, ...], said: str
) -> None:
    decisions.write("bad.toml", "[waivers]\n")
    result = decisions.run("-m", "decision", *options)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"ERROR: {said}"])


PLATFORM_RULE = """\
@decision
Feature: Storage
  When this fails, the nodes run out of CPU.

  @id:no-rook
  Scenario: Rook is not used
    Then the repository installs none of Longhorn V2, OpenEBS LocalPV and Rook-Ceph
"""


@pytest.mark.parametrize(
    ("conventions", "settings", "verdict"),
    [
        ("true", "", "pass"),
        ("true", 'disable = ["no-rejected-storage"]', "unsupported"),
        ("false", "", "unsupported"),
    ],
)
def test_conventions_enable_the_platform_rules_without_a_cluster(
    suite: Suite, conventions: str, settings: str, verdict: str
) -> None:
    suite.add(
        "water/rook", PLATFORM_RULE, 'from pytest_bdd import scenarios\n\nscenarios("water/rook.feature")\n'
    )
    write(suite.root / "owners", FILES | {"clusterspec-decisions.toml": settings})
    (suite.root / "mine.toml").write_text(
        f'schema = 1\n[cluster]\nname = "home"\nconventions = {conventions}\nkubeconfig = "it"\n'
        '[credentials.it]\nfile = "destroyed"\n[repository]\npath = "owners"\n'
    )
    result = suite.run("-m", "decision", "--inventory=mine.toml")
    assert suite.verdicts() == {"Rook is not used": verdict}, result.stdout.str() + result.stderr.str()
