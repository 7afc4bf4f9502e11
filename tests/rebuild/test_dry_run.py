"""Before the consent: a draft of `[rebuild]`, and all that can be known of a rebuild."""

import subprocess
import tomllib
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import live
from clusterspec.check.health.backups import restores
from clusterspec.cli import main
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from tests.rebuild.conftest import NAME, Owner

DEAD_WAIT = "kubectl wait --for=condition=available deployment/wiki -n nowhere --timeout=60s\n"


@pytest.fixture(autouse=True)
def _untouched(owner: Owner) -> None:
    owner.refuses = True


def test_dry_run_lists_the_data_to_be_lost_and_the_expected_failures(
    owner: Owner, capsys: pytest.CaptureFixture[str]
) -> None:
    (owner.outside / "claim-repositories").touch()
    (owner.root / ".envrc").touch()
    (owner.root / "wiki.yaml").write_text("{apiVersion: v1, kind: Namespace, metadata: {name: wiki}}\n")
    with (owner.root / "bootstrap.sh").open("a") as script:
        script.write(DEAD_WAIT)
    push = "git add . && git -c user.name=owner -c user.email= commit -qm Wait && git push -q"
    subprocess.run(["sh", "-c", push], cwd=owner.root, check=True)
    valid = (owner.outside / "token.valid").read_text()
    assert main(["rebuild", f"--inventory={owner.inventory_file}", f"--confirm-target={NAME}"]) == 3
    said = capsys.readouterr().err
    for part in (
        "unless you restore it:\n  git/claim-repositories",
        "outside this cluster:\n  PersistentVolumeClaim git/claim-repositories: no backup",
        "NO BACKUP; by agreeing you accept that they are lost:\n  etcd",
        "runs once, by `./enter`\n  `lint` has passed there",
        "LIKELY TO FAIL:\n  bootstrap.sh:16: Deployment nowhere/wiki",
        "its data sources are read again",
    ):
        assert part in said
    assert (owner.outside / "token.valid").read_text() == valid, "the dry run has read a data source"

    (owner.outside / "claim-photos").touch()
    with pytest.raises(UserError, match="the volume git/claim-photos is new"):
        owner.rebuild(said.rpartition("--confirm-plan=")[2].strip())


def test_dry_run_shows_the_last_passed_restore_test_only_for_this_cluster(
    owner: Owner, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    inventory, passed = load(owner.inventory_file), "2030-01-01T00:00:00Z"
    for name, cluster in (("photos", inventory.cluster.identity), ("wiki", "another")):
        (owner.outside / f"claim-{name}").touch()
        drilled = restores.Drilled(name, cluster, (f"PersistentVolumeClaim git/claim-{name}",), passed=passed)
        restores.save_result(tmp_path / "reports/out", "inventory", drilled)
    assert live.describe_volume_backups(inventory) == [
        f"PersistentVolumeClaim git/claim-photos: no backup; the last proven restore: {passed}",
        "PersistentVolumeClaim git/claim-wiki: no backup",
    ]


def test_a_backup_that_disappears_after_the_plan_voids_the_confirmation(owner: Owner) -> None:
    (owner.outside / "backups").touch()
    plan = owner.planned()
    assert "NO BACKUP" not in str(plan)
    (owner.outside / "backups").unlink()
    with pytest.raises(UserError, match="etcd has lost its backup"):
        owner.rebuild(plan.digest)


def test_drafted_rebuild_settings_match_the_terraform_plans(
    owner: Owner, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("clusterspec.bootstrap.rebuild.shell.ENVIRONMENT_WRAPPERS", {"enter": ("./enter",)})
    without = owner.inventory_file.read_text().partition("[rebuild]")[0]
    owner.inventory_file.write_text(without)
    before = [owner.state(number).read_bytes() for number in range(3)]
    words = ["rebuild", f"--inventory={owner.inventory_file}", f"--draft={owner.root}"]
    for wrong, said in (([], "pass --ephemeral=FOLDER"), (["--ephemeral=03"], "03 is not one of these")):
        assert (main([*words, *wrong]), said in capsys.readouterr().err) == (4, True)

    assert main([*words, "--ephemeral=01-infrastructure", "--ephemeral=terraform/02-services/"]) == 0
    draft = capsys.readouterr().out
    kept, machines, _ = tomllib.loads(draft)["rebuild"]["layers"]
    assert (kept["lifecycle"], machines["most"]) == ("persistent", 6)
    assert "terraform_data.machine[*]" in machines["deletes"]
    assert machines["volatile"] == ["output ready_at", "terraform_data.applied", "terraform_data.login"]
    assert [owner.state(number).read_bytes() for number in range(3)] == before
    owner.inventory_file.write_text(without + draft)
    assert "NOT CHECKED" in str(owner.planned())
