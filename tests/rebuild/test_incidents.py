"""Ways in which other people's rebuilds have failed (docs/bootstrap/rebuild.md). Each is refused, survived or named."""

import json
import re
import subprocess
from typing import Any

import pytest

from clusterspec import cli
from clusterspec.bootstrap.rebuild.tool import TerraformCli
from clusterspec.target.inventory.problem import UserError
from tests.rebuild.conftest import NAME, Owner

MACHINES = ["machine-1500", "machine-2000"]


def push(owner: Owner, layer: int, pattern: str, by: str) -> None:
    """Change a layer, as its owner does."""
    file = owner.layer(layer) / "main.tf"
    text, changes = re.subn(pattern, by, file.read_text(), flags=re.DOTALL)
    assert changes == 1
    file.write_text(text)
    git = ("git", "-C", owner.root, "-c", "user.name=owner", "-c", "user.email=")
    subprocess.run([*git, "commit", "--quiet", "--all", "--message=Change"], check=True)
    subprocess.run([*git, "push", "--quiet"], check=True)


def test_a_resource_stays_protected_when_its_block_is_removed(owner: Owner) -> None:
    owner.refuses = True
    push(owner, 1, r"# The first hazard.*", "")
    owner.edit('deadline = "2m"', 'deadline = "2m"\nprotected = ["*.volumes"]')
    with pytest.raises(UserError, match=r"terraform_data\.volumes is protected"):
        owner.planned()


def test_a_rebuild_is_refused_if_an_existing_machine_is_missing_from_the_state(owner: Owner) -> None:
    owner.refuses = True
    forget = ["tofu", "state", "rm", 'terraform_data.machine["2000"]']
    subprocess.run(forget, cwd=owner.layer(1), check=True, capture_output=True)
    with pytest.raises(UserError, match="no plan deletes the machines 2000"):
        owner.planned()


def test_a_rebuild_is_refused_before_the_destroy_if_a_refresh_does_not_find_a_machine(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    owner.refuses = True
    plan, show = owner.planned().digest, TerraformCli.show

    def without_it(*arguments: Any) -> dict[str, Any]:
        """No resource of OpenTofu itself can disappear in a refresh."""
        found = show(*arguments)
        return {
            **found,
            "resource_changes": [each for each in found["resource_changes"] if "2000" not in each["address"]],
        }

    monkeypatch.setattr(TerraformCli, "show", without_it)
    with pytest.raises(
        UserError, match=r'(?s)does not find terraform_data.machine\["2000"].*nothing was destroyed'
    ):
        owner.rebuild(plan)
    assert "terraform_data" in owner.state(2).read_text()


def test_a_machine_that_still_exists_after_the_destroy_is_reported(owner: Owner) -> None:
    push(owner, 1, r"rm \S+/machine-\S+}", "true")
    with pytest.raises(UserError, match=r"the destroy has left:\n  machines: \S+machine-"):
        owner.rebuild(owner.planned().digest)


def test_a_destroy_that_times_out_names_the_resource_it_was_waiting_for(owner: Owner) -> None:
    push(owner, 2, r"\$\{self.input}/flux.sh remove", "exec sleep 600")
    owner.edit('deadline = "2m"', 'deadline = "5s"')
    with pytest.raises(UserError, match=r"more than 5 s\n  it waited for terraform_data\.flux"):
        owner.rebuild(owner.planned().digest)
    assert owner.machines() == MACHINES


def test_a_cluster_that_runs_after_a_failed_procedure_is_reported_and_kept(owner: Owner) -> None:
    plan, works, fails = (
        owner.planned().digest,
        '["./bootstrap.sh"]',
        json.dumps(["sh", "-c", "! ./bootstrap.sh"]),
    )
    owner.edit(works, fails)
    with pytest.raises(UserError, match=r"(?s)exited with status 1.*2 of 2 nodes are Ready"):
        owner.rebuild(plan)
    made = owner.identity
    owner.rebuild(plan, resume=True)
    assert (owner.identity, owner.runs()) == (made, 1)


def test_lost_sentinels_are_reported_after_a_resume_without_a_credential_file(
    owner: Owner, capsys: pytest.CaptureFixture[str]
) -> None:
    made_by_a_layer = owner.outside / "talosconfig"
    made_by_a_layer.touch()
    owner.edit("[rebuild]\n", f'[credentials.talosconfig]\nfile = "{made_by_a_layer}"\n\n[rebuild]\n')
    options = [f"--inventory={owner.inventory_file}", f"--confirm-target={NAME}"]
    options.append(f"--confirm-plan={owner.planned().digest}")
    assert (cli.main(["rebuild", *options, "--destroy-only"]), owner.machines()) == (0, [])
    made_by_a_layer.unlink()
    (owner.outside / "sentinel").unlink()
    assert (cli.main(["rebuild", *options, "--resume"]), owner.machines()) == (1, MACHINES)
    assert "these sentinels did not survive: git" in capsys.readouterr().err
