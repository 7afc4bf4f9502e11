"""A user's suite can use the sentences of the built-in features, and `explain` finds them."""

import json
import shutil
import subprocess
import sys

import pytest

from clusterspec.cli.results import explanations
from clusterspec.core import paths, suites

# pytest-bdd itself says which functions a step has, so that the product does not judge its own result.
CONFTEST = f"""\
import json, sys
from pathlib import Path
from pytest_bdd import given
from pytest_bdd.scenario import find_fixturedefs_for_step, scenario_wrapper_template_registry
from pytest_bdd.steps import step_function_context_registry

pytest_plugins = ["{suites.PLUGIN}"]

@given("a secret in Vault")
def own_secret(): ...

def pytest_collection_finish(session):
    found = {{}}
    for item in session.items:
        row = item.callspec.params["_pytest_bdd_example"] if hasattr(item, "callspec") else {{}}
        scenario = scenario_wrapper_template_registry[item.function].render(row)
        name = next(tag[3:] for tag in scenario.tags if tag.startswith("id:")) + repr([*row.values()])
        found[name] = [
            sorted(
                f"{{function.__module__}}.{{function.__name__}}"
                for fixture in find_fixturedefs_for_step(step, session._fixturemanager, item)
                for function in [step_function_context_registry[fixture.func].step_func]
            )
            for step in scenario.steps
        ]
    imported = [name for name in sys.modules if name.startswith("clusterspec.steps.") and name.count(".") > 2]
    Path("found.json").write_text(json.dumps({{"steps": found, "imported": imported}}))
"""
AXFR = (
    "When the VPS requests an AXFR from the DNS VIP",
    "Then the AXFR contains exactly the records in PowerDNS",
)


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "features").mkdir()
    (tmp_path / "conftest.py").write_text(CONFTEST)
    shutil.copy(paths.LAB_INVENTORY, tmp_path / suites.INVENTORY)
    return tmp_path


def write_feature(folder, name, tags, *steps):
    lines = "".join(f"    {step}\n" for step in steps)
    (folder / f"features/{name}.feature").write_text(
        f"Feature: A\n  @id:{name} {tags}\n  Scenario: B\n{lines}"
    )


def collect(folder, *arguments):
    command = [*suites.pytest_command(), "--suite=.", "--collect-only", "-q", "-m", "", *arguments]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    return done, json.loads((folder / "found.json").read_text())


def explain(*arguments):
    command = [sys.executable, "-m", "clusterspec", "explain", *arguments, "--output=json"]
    return json.loads(subprocess.run(command, capture_output=True, check=True).stdout)


def test_the_copy_of_every_builtin_scenario_calls_the_same_functions(folder):
    (folder / "conftest.py").write_text(CONFTEST.replace('@given("a secret in Vault")\n', ""))
    for name, definition in explanations.load_scenarios([suites.Suite(paths.ROOT)]).items():
        (folder / f"features/{name}.feature").write_text(explanations.format_copy(definition))
    done, found = collect(folder, "features", str(paths.ROOT / "steps"))
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr
    copies = {name[3:]: steps for name, steps in found["steps"].items() if name.startswith("my-")}
    assert len(copies) > 600
    assert copies == {name: steps for name, steps in found["steps"].items() if not name.startswith("my-")}


def test_only_the_needed_module_is_imported_and_a_step_of_the_user_wins(folder):
    write_feature(folder, "zone", "@conformance", "Given a secret in Vault", *AXFR)
    write_feature(folder, "stars", "@conformance", "* a secret in Vault", *(f"* {step[5:]}" for step in AXFR))
    done, found = collect(folder, "features")
    assert done.returncode == 0, done.stdout + done.stderr
    assert found["imported"] == ["clusterspec.steps.dns.zone_replication"]
    assert [steps[0] for steps in found["steps"].values()] == [["conftest.own_secret"]] * 2


def test_a_builtin_step_is_refused_in_a_safer_profile_than_its_own(folder):
    definitions = explanations.load_scenarios([suites.Suite(paths.ROOT)])
    changes = {
        "removed-ingress-name-gone": ("@conformance", "@conformance @readonly", "cannot be @readonly"),
        "vault-restore": ("@disruptive", "@conformance", "tag its scenario @disruptive"),
        "destroy-leaves-no-trace": ("@bootstrap", "@disruptive", "tag its scenario @bootstrap"),
    }
    for name, (old, new, _) in changes.items():
        (folder / f"features/{name}.feature").write_text(
            explanations.format_copy(definitions[name]).replace(old, new)
        )
    write_feature(folder, "invented", "@conformance", "Then the larder hums a tune")
    done, _ = collect(folder, "features")
    said = " ".join(done.stdout.split())
    assert done.returncode != 0
    assert [message for _, _, message in changes.values() if message not in said] == []
    assert "no step definition for: Then the larder hums a tune" in said


@pytest.mark.parametrize(
    ("title", "name"),
    [
        ("AXFR reaches the VPS", "axfr-complete"),
        ("Gitea SSO login creates an admin user", "sso-admin"),
        ("the soa timers match", "soa-timers"),
    ],
)
def test_explain_finds_a_scenario_by_its_title(title, name):
    assert explain(title)["id"] == name


@pytest.mark.parametrize(
    ("file", "title"),
    [
        ("bootstrap/turnkey", "Bootstrap from scratch succeeds"),
        ("dns/zone_replication", "AXFR reaches the VPS"),
        ("identity/single_sign_on", "Gitea SSO login creates an admin user"),
    ],
)
def test_a_text_search_of_the_features_finds_the_whole_title(file, title):
    text = (paths.ROOT / f"features/{file}.feature").read_text(encoding="utf-8")
    assert f'"{title}"' in text or f": {title}\n" in text


def test_explain_finds_shared_and_builtin_sentences_in_a_new_process():
    assert {"sentence": AXFR[1], "scenario": "axfr-complete"} in explain("--steps", "axfr")["steps"]
    assert any(step["scenario"] is None for step in explain("--steps", "clicks")["steps"])
    assert any("sends GET" in example for example in explain("--steps")["examples"])
