"""The owner's guide without a cluster. tests/products/test_reference_platform.py runs all of it on the lab."""

import os
import shlex
import tomllib

import pytest
import tomli_w

from clusterspec.cli import main
from clusterspec.target.inventory import load
from tests import owners_guide, warm
from tests.unit.bootstrap.repository.made import deployment, with_flux, write
from tests.unit.cli.test_manual import CALL, refusal
from tests.unit.cli.test_reference_platform import write_checkout

INIT, CD, DECISIONS, *LATER = owners_guide.COMMANDS
PYTEST_COMMANDS = [line for line in LATER if line.startswith("pytest ")]


def split(line):
    """Split a command as a shell does, which expands ~ only at the start of a word."""
    return [os.path.expanduser(word) for word in shlex.split(line)]  # noqa: PTH111 - words, not paths


@pytest.fixture
def suite(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "destroyed"))
    write(write_checkout(tmp_path / "cluster"), with_flux({"k8s/web.yaml": deployment()}))
    (tmp_path / "cluster/README.md").write_text("[moved](docs/moved.md)\n")
    assert main(split(INIT)[1:]) == 0
    monkeypatch.chdir(split(CD)[1])
    return tmp_path / "cluster-tests"


@pytest.mark.usefixtures("suite")
def test_the_roadmaps_decisions_are_checked_without_another_file(capsys):
    assert main(split(DECISIONS)[1:]) == 1
    assert "README.md:1: documents-point-at-files" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("line", "status"),
    [*((line, 0) for line in PYTEST_COMMANDS), ("pytest --target=throwaway --repository ~/cluster", 4)],
)
def test_pytest_accepts_the_options_in_the_new_suite(suite, line, status):
    done = warm.run([*split(line), "--markers"], cwd=suite, env=dict(os.environ))
    assert done.returncode == status, done.stderr


def test_the_other_commands_parse_and_name_the_inventorys_cluster(suite):
    calls = [call for line in LATER for call in CALL.findall(line)]
    assert (len(calls), [call for call in calls if refusal(*call)]) == (3, [])
    file = suite / "inventory.toml"
    file.write_text(tomli_w.dumps(owners_guide.add_settings(tomllib.loads(file.read_text()))))
    inventory = load(file, destroyed=True)
    assert inventory.nightly.channels
    assert [f"--confirm-target={inventory.cluster.name}" in line for line in PYTEST_COMMANDS] == [True, True]
