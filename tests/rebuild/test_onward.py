"""After a failure the message has the state of the cluster and one command, and that command goes on."""

import json
import re
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from clusterspec.bootstrap.rebuild import live, states
from clusterspec.cli import main
from clusterspec.target import rebuild_journal
from tests.rebuild.conftest import NAME, Owner

MACHINES = ["machine-1500", "machine-2000"]


@dataclass(frozen=True)
class Said:
    status: int
    text: str

    @property
    def command(self) -> list[str]:
        (line,) = re.findall(r"(?m)^ +clusterspec (rebuild .*)$", self.text)
        return shlex.split(line)

    def has(self, status: int, *parts: str) -> Said:
        assert (self.status, [each for each in parts if each not in self.text]) == (status, []), self.text
        return self


Type = Callable[[list[str]], Said]


@pytest.fixture
def typed(capsys: pytest.CaptureFixture[str]) -> Type:
    def run(words: list[str]) -> Said:
        status = main(words)
        return Said(status, "".join(capsys.readouterr()))

    return run


def named(owner: Owner, *options: str) -> list[str]:
    return ["rebuild", f"--inventory={owner.inventory_file}", f"--confirm-target={NAME}", *options]


def agreed(owner: Owner) -> list[str]:
    return named(owner, f"--confirm-plan={owner.planned().digest}")


def test_suggested_commands_recover_from_an_invalid_token_and_a_late_script_failure(
    owner: Owner, typed: Type
) -> None:
    (owner.outside / "dead-wait").touch()
    # Any plan since the last apply has left a void token in the state.
    plan = ["../../enter", "tofu", "plan"]
    subprocess.run(plan, cwd=owner.layer(1), check=True, capture_output=True)
    owner.edit("most = 6", "most = 6\nrefresh = false")
    said = typed(agreed(owner)).has(1, "terraform_data.login", "partly destroyed", "02-services has 0")
    assert owner.machines() == MACHINES
    assert typed(named(owner)).has(4, "is not complete").command == said.command

    owner.edit("refresh = false", "")
    said = typed(said.command).has(
        1, "exited with status 124 after it had applied every layer", "2 of 2 nodes"
    )
    made = owner.identity
    typed(said.has(1, "without running the procedure again").command).has(1, "rebuilt, but", made)
    assert (owner.identity, owner.runs(), rebuild_journal.find_unfinished(NAME)) == (made, 1, None)


def test_suggested_commands_recover_from_an_unconfirmed_deletion_and_a_failed_layer(
    owner: Owner, typed: Type
) -> None:
    (owner.outside / "volume-1").mkdir()  # which the clean-up cannot remove
    owner.edit('forgets = ["terraform_data.volumes"]', "")
    said = typed(agreed(owner)).has(1, "01-infrastructure was not destroyed", "partly destroyed")

    (owner.outside / "volume-1").rmdir()
    (owner.outside / "volume-1").touch()
    by_hand = ["../../enter", "tofu", "apply", "-auto-approve", "-target=terraform_data.applied"]
    subprocess.run(by_hand, cwd=owner.layer(1), check=True, capture_output=True)
    said = typed(said.command).has(1, "terraform_data.applied was not agreed to", "read a new plan")
    said = typed(said.command).has(3, "resources left to destroy", "terraform_data.applied")
    assert owner.machines() == MACHINES

    works = '["./bootstrap.sh"]'
    half = json.dumps(["tofu", "-chdir=terraform/01-infrastructure", "apply", "-auto-approve"])
    owner.edit(works, half)
    said = typed(said.command).has(1, "did not build 02-services", "run the procedure again")
    # As after a power cut: its end is in no journal, and the owner has read no message.
    file = rebuild_journal.find_unfinished(NAME).folder / "journal.jsonl"
    file.write_text(
        "".join(line for line in file.read_text().splitlines(keepends=True) if '"ended"' not in line)
    )
    owner.edit(half, works)
    assert (typed(said.command[:-1]).has(1, "did not build").command, owner.runs()) == (said.command, 0)
    typed(said.command).has(0, "was rebuilt. ")
    assert (owner.runs(), owner.machines()) == (1, MACHINES)


def test_suggested_commands_recover_from_a_pause_unready_services_and_a_changing_layer(
    owner: Owner, typed: Type
) -> None:
    (owner.outside / "starting").write_text("x" * 1000)
    owner.edit(', "output ready_at"]', "]")
    said = typed([*agreed(owner), "--destroy-only"]).has(0, "was destroyed")
    with pytest.MonkeyPatch.context() as patch:
        real = live.wait_for_workloads
        patch.setattr(
            live, "wait_for_workloads", lambda inventory, _seconds, progress: real(inventory, 0, progress)
        )
        said = typed(said.command).has(1, "Deployment git/gitea: 0 of 1 ready", "the new cluster is running")
    (owner.outside / "starting").write_text("x")
    said = typed(said.command).has(1, "would change 01-infrastructure: output ready_at")
    assert rebuild_journal.find_unconverged(NAME) is None, "the next rebuild would be refused"
    owner.edit('"terraform_data.login"]', '"terraform_data.login", "output *"]')
    assert owner.runs() == 1
    typed([*said.command, "--procedure=repeat"]).has(0, "was rebuilt. ")
    assert owner.runs() == 2


def test_cleanup_that_could_not_reach_the_cluster_is_retried_on_resume(owner: Owner, typed: Type) -> None:
    owner.edit("echo {value} >", "touch ../outside/api-is-down; echo {value} >")
    said = typed(agreed(owner)).has(1, "it may have left volumes", "API does not answer")
    assert "terraform_data.volumes" in states.read(owner.state(1)).addresses
    (owner.outside / "api-is-down").unlink()
    said = typed([*said.command, "--destroy-only"]).has(0, "was destroyed")
    typed([*said.command, "--procedure=skip", "--destroy-only"]).has(4, "--procedure needs")

    subprocess.run(["sh", "-c", "./enter ./bootstrap.sh"], cwd=owner.root, check=True, capture_output=True)
    typed([*said.command, "--procedure=skip"]).has(0, "was rebuilt. ")
    assert owner.runs() == 1
