"""`pytest -m bootstrap --target=terraform` from each starting state, with real OpenTofu layers."""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
from dataclasses import dataclass

import pytest

from clusterspec.core import paths
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import rebuild_journal
from tests.rebuild.conftest import NAME, Owner

DESTROY, BUILD = "destroy-leaves-no-trace", "units-converge-without-help"
OWN = {"mine-built": "pass", "mine-accepted": "pass"}
FEATURE = """\
Feature: Mine
  @id:mine-built @bootstrap
  Scenario: Mine is built
    Then the cluster is noted

  @id:mine-accepted @conformance @acceptance
  Scenario: Mine is accepted
    Then the cluster is noted

  @id:mine-daily @conformance
  Scenario: Mine is only checked daily
    Then the cluster is noted
"""
STEPS = """\
from pathlib import Path

from pytest_bdd import scenarios, then

scenarios("mine.feature")


@then("the cluster is noted")
def note(target):
    with Path("noted").open("a") as file:
        print(target.identity, file=file)
    assert target.identity
"""
# The API server is a double that cannot serve the other built-in scenarios.
SELECTION = ("-k", "rebuild_creates or from_scratch_succeeds or layers_complete or mine")


@dataclass
class Result:
    status: int
    text: str
    run: dict

    @property
    def verdicts(self):
        return {scenario["id"]: scenario["verdict"] for scenario in self.run.get("scenarios", ())}

    @property
    def plan(self):
        return re.findall(r"--confirm-plan=[0-9a-f]{64}", self.text)[-1]

    def has(self, status, *parts):
        assert (self.status, [part for part in parts if part not in self.text]) == (status, []), self.text
        return self


@dataclass
class Shell:
    owner: Owner

    @property
    def folder(self):
        return self.owner.inventory_file.parent

    def command(self, *options):
        return (
            *(
                sys.executable,
                "-m",
                "pytest",
                "-m",
                "bootstrap",
                "--target=terraform",
                f"--confirm-target={NAME}",
            ),
            *(
                f"--inventory={self.owner.inventory_file}",
                f"--run-dir={self.folder / 'out'}",
                *SELECTION,
                *options,
            ),
        )

    def run(self, *argv):
        before = set(self.folder.glob("out/runs/*/run.json"))
        done = subprocess.run(argv, cwd=self.folder, capture_output=True, text=True, check=False)
        new = set(self.folder.glob("out/runs/*/run.json")) - before
        print(done.stdout + done.stderr)  # noqa: T201 - pytest shows it if the test fails
        return Result(
            done.returncode, done.stdout + done.stderr, json.loads(new.pop().read_text()) if new else {}
        )

    def pytest(self, *options):
        return self.run(*self.command(*options))

    def clusterspec(self, *arguments):
        return self.run(
            sys.executable, "-m", "clusterspec", *arguments, f"--inventory={self.owner.inventory_file}"
        )

    def kill_when(self, plan, is_due):
        """Cut the power: pytest and the command that it runs die at once."""
        with subprocess.Popen(self.command(plan), cwd=self.folder, stdout=subprocess.DEVNULL) as process:
            eventually(
                is_due, bool, expected="the moment has come", timeouts=Timeouts(within=300, every=0.05)
            )
            process.kill()
        journal = rebuild_journal.find_unfinished(NAME)
        os.killpg(journal.working, signal.SIGKILL)
        eventually(lambda: not journal.working, bool, expected="it is dead", timeouts=Timeouts(60, 0.05))

    def destroy_by_hand(self):
        destroy = ("destroy", "-auto-approve")
        # The clean-up of the volumes fails by design.
        for number, words in ((2, destroy), (1, ("state", "rm", "terraform_data.volumes")), (1, destroy)):
            argv = ["../../enter", "tofu", *words]
            subprocess.run(argv, cwd=self.owner.layer(number), check=True, capture_output=True)
        subprocess.run(["git", "pull", "--quiet"], cwd=self.owner.root, check=True)

    def expect_accepted(self, result, old, *built_in):
        new = self.owner.identity
        assert result.has(0).verdicts == dict.fromkeys(built_in, "pass") | OWN
        assert ((self.folder / "noted").read_text().split(), new != old) == ([new, new], True)
        assert self.owner.inventory().cluster.identity == result.run["identity"] == new


@pytest.fixture
def shell(owner, monkeypatch):
    folder = owner.inventory_file.parent
    files = {"features/mine.feature": FEATURE, "steps/mine.py": STEPS, "bin/kubectl": "#!/bin/sh\n"}
    for name, text in files.items():
        (folder / name).parent.mkdir()
        (folder / name).write_text(text)
    (folder / "conftest.py").write_text('pytest_plugins = ["clusterspec.plugin"]\n')
    (folder / "bin/kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{folder / 'bin'}:{os.environ['PATH']}")
    monkeypatch.setenv("PYTHONPATH", str(paths.ROOT))
    return Shell(owner)


@pytest.mark.parametrize("workers", ["0", "2"])
def test_a_running_cluster_is_replaced_accepted_and_handed_over(shell, owner, workers, monkeypatch):
    old, text = owner.identity, owner.inventory_file.read_text()
    plan = shell.pytest().has(4, "nothing was destroyed yet").plan
    result = shell.pytest(plan, "-n", workers)
    shell.expect_accepted(result, old, DESTROY, BUILD)
    assert result.run["predecessors"] == [old]
    assert owner.inventory_file.read_text() == text.replace(old, owner.identity)

    monkeypatch.setenv("XDG_STATE_HOME", str(shell.folder / "the service's state"))
    shell.clusterspec("run", "mine-daily").has(0)
    (owner.outside / "identity").write_text("99999999-9999-4999-8999-999999999999")
    shell.clusterspec("run", "mine-daily").has(3, "but the inventory pins")


@pytest.mark.parametrize("kubeconfig", ["stale", "missing"])
def test_a_destroyed_cluster_is_built(shell, owner, kubeconfig):
    old = owner.identity
    shell.destroy_by_hand()
    if kubeconfig == "missing":
        owner.edit(f'identity = "{old}"\n', "")
        owner.edit('environment = "KUBECONFIG"', 'file = "kubeconfig"')
        (shell.folder / "kubeconfig").rename(shell.folder / "later")
        owner.edit('["./bootstrap.sh"]', '["sh", "-c", "./bootstrap.sh && cp ../../later ../../kubeconfig"]')
    plan = shell.pytest().has(4, "nothing was built yet", "nothing is deleted").plan
    assert owner.runs() == 0
    shell.expect_accepted(shell.pytest(plan, "-n", "2" if kubeconfig == "stale" else "0"), old, BUILD)

    shell.destroy_by_hand()
    shell.pytest(plan).has(4, "leave out --confirm-plan")
    assert owner.runs() == 1


def test_the_build_follows_destroy_only(shell, owner):
    old = owner.identity
    plan = f"--confirm-plan={owner.planned().digest}"
    shell.clusterspec("rebuild", f"--confirm-target={NAME}", plan, "--destroy-only").has(0, "was destroyed")
    assert shell.pytest().has(4, "the cluster is destroyed", "pytest -m bootstrap").plan == plan
    shell.expect_accepted(shell.pytest(plan), old, BUILD)


def test_an_unreachable_cluster_is_not_built_again(shell, owner):
    owner.refuses = True
    (owner.outside / "api-is-down").touch()
    result = shell.pytest().has(1, "nothing shows that it was destroyed")
    assert (set(result.verdicts.values()), owner.runs()) == ({"not-run"}, 0)


@pytest.mark.parametrize(
    ("is_api_up", "evidence"), [(True, "an API server responds"), (False, "machine-1500")]
)
def test_a_cluster_whose_states_are_lost_is_not_built_again(shell, owner, is_api_up, evidence):
    owner.refuses = True
    for number in (1, 2):
        owner.state(number).unlink()
    if not is_api_up:
        (owner.outside / "api-is-down").touch()
    shell.pytest().has(4, "are empty, but it is not destroyed", evidence)
    assert owner.runs() == 0


def test_a_failed_destroy_stops_the_later_scenarios_and_is_continued(shell, owner):
    old = owner.identity
    (owner.outside / "volume-1").mkdir()  # which the clean-up cannot remove
    owner.edit('forgets = ["terraform_data.volumes"]', "")
    plan = shell.pytest().plan
    result = shell.pytest(plan).has(1, "01-infrastructure was not destroyed")
    assert result.verdicts == {DESTROY: "fail"} | dict.fromkeys((BUILD, *OWN), "not-run")
    assert {scenario["reason"] for scenario in result.run["scenarios"] if scenario["id"] != DESTROY} == {
        "the bootstrap is blocked at the phase “destroy 01-infrastructure”"
    }

    (owner.outside / "volume-1").rmdir()
    (owner.outside / "volume-1").touch()
    command = shlex.split(re.findall(r"(?m)^ +(pytest -m bootstrap .*)$", shell.pytest().has(4).text)[-1])
    shell.expect_accepted(shell.pytest(command[-1]), old, BUILD)


def test_a_build_that_is_killed_is_reported_and_then_continued(shell, owner):
    old, works = owner.identity, '["./bootstrap.sh"]'
    half = "tofu -chdir=terraform/01-infrastructure apply -auto-approve && touch ../outside/half && sleep 600"
    owner.edit(works, hangs := json.dumps(["sh", "-c", half]))
    plan = shell.pytest().plan
    shell.kill_when(plan, (owner.outside / "half").exists)
    owner.edit(hangs, works)
    assert shell.pytest().has(4, "the procedure was interrupted and did not build 02-services").plan == plan
    shell.expect_accepted(shell.pytest(plan), old, BUILD)


def test_a_failed_build_of_a_destroyed_cluster_names_its_phase(shell, owner):
    shell.destroy_by_hand()
    owner.edit('["./bootstrap.sh"]', '["false"]')
    result = shell.pytest(shell.pytest().plan).has(
        1, "blocked at the phase “procedure”", "exited with status 1", "red: 0 of 3"
    )
    assert result.verdicts == dict.fromkeys((BUILD, *OWN), "not-run")


def test_no_scenario_passes_against_the_old_cluster(shell, owner):
    owner.refuses = True
    (shell.folder / "bin/kubectl").write_text("#!/bin/sh\nexit 1\n")
    plan = shell.pytest().plan
    assert shell.pytest(plan).has(1).verdicts == {DESTROY: "fail"} | dict.fromkeys((BUILD, *OWN), "not-run")
    assert shell.pytest(plan, "-k", "mine").has(1).verdicts == dict.fromkeys(OWN, "not-run")
    assert not (shell.folder / "noted").exists()


def test_the_plan_reads_the_credentials_of_the_selected_scenarios(shell, owner):
    owner.refuses = True
    credentials = {"sealing_key": "no-such-secret-tool", "sealing_certificate": "false", "unused": "false"}
    with owner.inventory_file.open("a") as file:
        file.writelines(
            f'[credentials.{name}]\ncommand = ["{program}"]\n' for name, program in credentials.items()
        )
    result = shell.pytest().has(4, "the rebuild has not started", "'sealing_key'", "'sealing_certificate'")
    assert ("unused" in result.text, "--confirm-plan=" in result.text) == (False, False)
