"""Commands accept a small inventory, but never write to a cluster that the user has not named."""

import json
from contextlib import ExitStack

import pytest

from clusterspec.target.inventory import load
from tests.apiserver.test_how_tos import serve_wiki, user  # noqa: F401 - a fixture
from tests.apiserver.test_tutorial import cluster, reader  # noqa: F401 - fixtures
from tests.unit.check.websites.world import WIKI

SMALL = '# mine\n[cluster]\nidle_workloads = ["arcade/server"]\n'
WRITING = """\
@conformance @smoke
Feature: Not tagged as read-only

  @id:may-write
  Scenario: The wiki runs
    Then the Deployment "wiki/wiki" is available
"""


@pytest.fixture
def operator(user):  # noqa: F811 - the fixture
    (user.folder / "inventory.toml").write_text(SMALL)
    return user


def run(operator, command, status=0):
    actual, output, errors = operator.run(f"clusterspec {command}")
    assert actual == status, output + errors
    return output


def verdicts(operator, command, status):
    run(operator, f"{command} --run-dir=out", status)
    results = json.loads((operator.folder / "out/results.json").read_text())
    return {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}


def test_commands_use_the_current_context_and_init_completes_a_partial_inventory(operator):
    file = operator.folder / "inventory.toml"
    run(operator, "verify --accept-changes -- kubectl create configmap note")
    run(operator, "drift --accept")
    file.write_text(f'{SMALL}[nightly]\nnotifications = "pager"\n[credentials]\npager.file = "pager"\n')
    file.with_name("pager").write_text("json://127.0.0.1:1")
    run(operator, "nightly install --write-to=units", 3)
    run(operator, "nightly install --scheduler=kubernetes --image=a --profile=readonly", 3)
    assert json.loads(run(operator, "init -o json"))["completed"] == ["inventory.toml"]
    assert file.read_text().startswith(SMALL)
    assert load(file).cluster.context == "home"
    assert "/pager" in file.with_name(".gitignore").read_text().split()
    assert json.loads(run(operator, "init -o json"))["completed"] == []


@pytest.mark.parametrize("key", ['name = "production"', 'identity = "11111111-1111-4111-8111-111111111111"'])
def test_commands_refuse_the_current_context_if_the_inventory_names_another_cluster(operator, key):
    file = operator.folder / "inventory.toml"
    file.write_text(SMALL + key)
    for command in ("init", "drift --accept"):
        run(operator, command, 3)
    assert (list(operator.folder.iterdir()), file.read_text()) == ([file], SMALL + key)


def test_ca_file_applies_to_all_commands_and_writing_scenarios_need_an_explicit_context(operator, tmp_path):
    run(operator, "init")
    (operator.folder / "features/writing.feature").write_text(WRITING)
    with ExitStack() as stack:
        ca_file = serve_wiki(operator, tmp_path, stack, WIKI)
        check = "check --network=websites --strict"
        run(operator, check, 1)
        (operator.folder / "inventory.toml").write_text(f'[cluster]\nca_file = "{ca_file}"\n')
        run(operator, check)
        for command, verdict, status in (
            ("run may-write hosts-have-certificates", "not-run", 2),
            ("nightly --profile=smoke", "not-run", 2),
            ("run may-write hosts-have-certificates --context=home", "pass", 0),
        ):
            results = verdicts(operator, command, status)
            assert (results["hosts-have-certificates"], results["may-write"]) == ("pass", verdict)
