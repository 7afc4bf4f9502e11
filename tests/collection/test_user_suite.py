"""What pytest selects and prints in a user's own suite."""

import shutil
from contextlib import nullcontext

import pytest

from clusterspec.core import suites
from clusterspec.runner import options
from tests.collection.conftest import FEATURE, STEPS, Suite, with_ids
from tests.collection.test_runs import EXISTING

CONFTEST = f'pytest_plugins = ["{suites.PLUGIN}", "tests.collection.fake_target"]\n'
OWN_STEPS = (
    STEPS.replace('scenarios("water/kettle.feature")', "") + '\n\n@when("it is filled")\ndef fill(): ...\n'
)


@pytest.fixture
def own(suite: Suite) -> Suite:
    (suite.root / "pyproject.toml").unlink()
    suite.write("conftest.py", CONFTEST + OWN_STEPS)
    suite.write("inventory.toml", EXISTING)
    return suite


def add_feature(suite: Suite, name: str, *steps: str, tags: str = "@conformance") -> None:
    lines = "".join(f"    {step}\n" for step in steps)
    suite.write(f"features/{name}.feature", f"{tags}\nFeature: A\n  @id:{name}\n  Scenario: {name}\n{lines}")


@pytest.mark.parametrize(
    ("arguments", "profile"),
    [
        ([], "conformance"),
        (["-k", "dns"], "conformance"),
        (["-m", "bootstrap"], "bootstrap"),
        (["-m", ""], ""),
        (["--confirm-target=fake"], ""),
        (["--scenario=dns"], ""),
        (["."], ""),
        ([*suites.pytest_options(), "--suite=."], ""),
    ],
)
def test_conformance_is_the_default_profile_unless_the_arguments_select_scenarios(
    own: Suite, arguments: list[str], profile: str
) -> None:
    assert own.pytester.parseconfigure(*arguments).option.markexpr == profile


def test_asterisk_steps_run_despite_a_syntax_error_in_another_feature(own: Suite) -> None:
    add_feature(own, "stars", "* a kettle", "And it is filled", "* it is hot")
    own.write("features/broken.feature", "Once upon a time\n")
    assert own.run_alone("features/stars").ret == pytest.ExitCode.OK
    assert own.verdicts() == {"stars": "pass"}


def test_each_mistake_is_printed_once(own: Suite) -> None:
    add_feature(own, "setup", "* a kettle", "* it is filled")
    add_feature(own, "request", '* the client sends GET to "http://localhost/"')
    add_feature(own, "conjunction", "And a kettle", "Then it is hot")
    own.write("features/german.feature", "Funktionalität: Tee\n  Beispiel: Heiß\n    Dann it is hot\n")
    own.write("features/fine.feature", with_ids(FEATURE, "fine"))
    output = own.run_alone("features").stdout.str()
    messages = (
        "is defined as a Then",
        "this step checks nothing",
        "cannot begin with “And”",
        "“# language: de”",
        "features/setup.feature",
    )
    assert [" ".join(output.split()).count(message) for message in messages] == [1] * len(messages), output


def test_browser_scenario_is_not_run_without_certutil(own: Suite, monkeypatch: pytest.MonkeyPatch) -> None:
    own.write("inventory.toml", EXISTING.replace("[cluster]", '[cluster]\nca_file = "ca.pem"'))
    own.write("ca.pem", "")
    monkeypatch.setattr(options, "trust_ca", nullcontext)
    add_feature(own, "login", "Given a kettle", "Then it is hot", tags="@conformance @browser")
    monkeypatch.setattr(shutil, "which", lambda name, **_: None if name == "certutil" else name)
    own.run("features")
    (scenario,) = own.record()["scenarios"]
    assert (scenario["verdict"], scenario["reason"][:25]) == ("not-run", "certutil is not installed")


@pytest.mark.parametrize("depth", [90, 110])
def test_folders_that_are_nested_too_deeply_are_named(own: Suite, depth: int) -> None:
    add_feature(own, "kettle", "When it is filled")
    own.root.joinpath("features", *["a"] * depth).mkdir(parents=True)
    result = own.pytester.runpytest("--collect-only")
    assert ("features/a is nested more than 100 levels deep" in result.stdout.str()) is (depth > 100)
