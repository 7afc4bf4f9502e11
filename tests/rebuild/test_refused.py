"""Nothing is destroyed without the typed name and the hash of what was read, nor when something is wrong."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import tool
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import Journal, lock_directory
from tests.rebuild.conftest import NAME, Owner


@pytest.fixture(autouse=True)
def _untouched(owner: Owner) -> None:
    """Every test here ends with the cluster that it began with."""
    owner.refuses = True


def more(owner: Owner, file: str, text: str) -> None:
    (owner.root / file).write_text(text)


def link_layer(owner: Owner) -> None:
    """The ephemeral layer's folder is another name of the persistent one."""
    shutil.rmtree(owner.layer(2))
    owner.layer(2).symlink_to(owner.layer(0))


def copy_state(owner: Owner) -> None:
    shutil.copy(owner.state(0), owner.state(2))


def link_state(owner: Owner) -> None:
    owner.state(2).unlink()
    os.link(owner.state(0), owner.state(2))


def adopt(owner: Owner) -> None:
    """An ephemeral layer also holds the object of the persistent one, as after an import."""
    kept, doomed = (json.loads(owner.state(number).read_text()) for number in (0, 2))
    (resource,) = kept["resources"]
    doomed["resources"][0]["instances"][0]["attributes"]["id"] = resource["instances"][0]["attributes"]["id"]
    owner.state(2).write_text(json.dumps(doomed))


def empty_state(owner: Owner) -> None:
    state = json.loads(owner.state(0).read_text())
    owner.state(0).write_text(json.dumps({**state, "resources": [], "outputs": {}}))


def workspace(owner: Owner) -> None:
    (owner.layer(1) / ".terraform").mkdir(exist_ok=True)
    (owner.layer(1) / ".terraform/environment").write_text("other")


def remote(owner: Owner) -> None:
    (owner.layer(1) / ".terraform").mkdir(exist_ok=True)
    (owner.layer(1) / ".terraform/terraform.tfstate").write_text('{"backend": {"type": "s3", "config": {}}}')


def unpushed(owner: Owner) -> None:
    more(owner, "new.txt", "")
    subprocess.run(["git", "-C", owner.root, "add", "."], check=True)
    commit = ("-c", "user.name=owner", "-c", "user.email=", "commit", "--quiet", "--message=New")
    subprocess.run(["git", "-C", owner.root, *commit], check=True)


WRONG: dict[str, tuple[Callable[[Owner], object], str]] = {
    "not committed": (lambda owner: more(owner, "new.txt", ""), "not committed"),
    "a check that fails": (
        lambda owner: (owner.outside / "untidy").touch(),
        "the check `lint` exited with status 1",
    ),
    "not in its environment": (
        lambda owner: owner.edit('environment = ["./enter"]', ""),
        "lint cannot start",
    ),
    "an environment that fails": (
        lambda owner: owner.edit('"./enter"', '"false"'),
        "`false` exited with status 1",
    ),
    "no procedure": (lambda owner: owner.edit("./bootstrap.sh", "./build.sh"), "is not an executable file"),
    "no interpreter": (
        lambda owner: more(owner, "bootstrap.sh", "#!/usr/bin/env no-such-shell\n"),
        "needs 'no-such-shell'",
    ),
    "an old backup": (
        lambda owner: (owner.outside / "backups").write_text("2020-01-01T00:00:00Z"),
        "is from 2020",
    ),
    "a backup that was named and is missing": (
        lambda owner: owner.edit("[rebuild]\n", '[backups]\netcd = "a/b"\n\n[rebuild]\n'),
        "there is no CronJob a/b",
    ),
    "not pushed": (unpushed, "its upstream branch at"),
    "linked layer": (link_layer, "the same folder"),
    "copied state": (copy_state, "the same lineage"),
    "linked state": (link_state, "the same state file"),
    "adopted object": (adopt, "an object that a persistent layer holds"),
    "persistent layer without state": (empty_state, "has no resources"),
    "another workspace": (workspace, "uses the workspace other"),
    "remote state": (remote, "in the backend s3"),
    "state that was not saved": (
        lambda owner: (owner.layer(1) / "errored.tfstate").touch(),
        "could not be saved",
    ),
    "another identity": (lambda owner: owner.edit(owner.identity[:8], "00000000"), "the inventory pins"),
    "a machine too many": (lambda owner: owner.edit('["1500", "2000"]', '["1500"]'), "is the machine 2000"),
    "a machine too few": (
        lambda owner: owner.edit('"2000"]', '"2000", "2001"]'),
        "no plan deletes the machines 2001",
    ),
    "too many resources": (lambda owner: owner.edit("most = 6", "most = 5"), "deletes 6 resources"),
    "a resource that is not allowed": (
        lambda owner: owner.edit('["terraform_data.*"]', '["terraform_data.machine*"]'),
        "is not among the layer's `deletes`",
    ),
    "a protected resource": (
        lambda owner: owner.edit('deadline = "2m"', 'deadline = "2m"\nprotected = ["*.volumes"]'),
        "terraform_data.volumes is protected",
    ),
}


@pytest.mark.parametrize("case", WRONG)
def test_invalid_setup_is_refused_before_anything_is_planned_or_destroyed(owner: Owner, case: str) -> None:
    spoil, said = WRONG[case]
    spoil(owner)
    with pytest.raises(UserError, match=said) as refused:
        owner.planned()
    assert refused.value.change


@pytest.mark.parametrize("name", ["TF_CLI_ARGS", "TF_CLI_ARGS_apply", "TF_WORKSPACE", "TF_DATA_DIR"])
def test_environment_variable_that_alters_terraform_is_refused(name: str) -> None:
    with pytest.raises(UserError, match=f"{name} would change"):
        tool.build_environment({name: "-target=x"})


def test_nothing_is_destroyed_without_the_correct_cluster_name_and_plan_hash(owner: Owner) -> None:
    plan = owner.planned().digest
    for name, digest in ((None, plan), ("other", plan), (NAME, "0" * 64), (NAME, plan[:8]), (NAME, "")):
        for resume in (False, True):
            with pytest.raises(UserError):
                owner.rebuild(digest, name=name, resume=resume)
    with lock_directory(owner.root), pytest.raises(UserError, match="another rebuild"):
        owner.rebuild(plan)


def test_a_plan_modified_after_confirmation_is_refused(owner: Owner) -> None:
    plan = owner.planned().digest
    (journal,) = Journal.all(NAME)
    first, second = journal.folder / "02-services.tfplan", journal.folder / "01-infrastructure.tfplan"
    assert {path.stat().st_mode & 0o777 for path in journal.folder.iterdir()} == {0o600}
    assert journal.folder.stat().st_mode & 0o777 == 0o700
    saved = first.read_bytes()
    first.write_bytes(second.read_bytes())
    with pytest.raises(UserError, match="is not the plan that was agreed to"):
        owner.rebuild(plan)
    first.write_bytes(saved)
    file = journal.folder / "agreement.json"
    file.write_text(file.read_text().replace("terraform_data.flux", "terraform_data.f*"))
    with pytest.raises(UserError, match="names no plan"):
        owner.rebuild(plan)


def test_a_sealed_plan_cannot_be_changed(tmp_path: Path) -> None:
    (tmp_path / "plan").write_bytes(b"it")
    with tool.seal_plan(tmp_path / "plan") as plan:
        for change in (lambda: os.pwrite(plan.descriptor, b"x", 0), lambda: os.ftruncate(plan.descriptor, 0)):
            with pytest.raises(PermissionError):
                change()


def test_a_locked_state_is_refused_but_a_stale_lock_file_is_not(owner: Owner) -> None:
    (owner.layer(1) / ".terraform.tfstate.lock.info").write_text("{}")
    owner.planned()
    lock = "import fcntl, sys; it = open(sys.argv[1], 'r+'); fcntl.lockf(it, fcntl.LOCK_EX); print(flush=True); input()"
    argv = [sys.executable, "-c", lock, str(owner.state(1))]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        holder.stdout.readline()
        with pytest.raises(UserError, match="holds the lock of the state of 01-infrastructure"):
            owner.planned()
        holder.communicate(b"\n")
