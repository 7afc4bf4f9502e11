"""A rebuild by two commands, of the cluster of `doubles`. `tests/products/test_two_commands.py` has a real one."""

import subprocess
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import arrival, cluster_guard, start
from clusterspec.target import rebuild_journal
from clusterspec.target.consent import Consent
from clusterspec.target.events import NullListener
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions, provider_for
from tests.rebuild.conftest import NAME, Owner
from tests.rebuild.doubles import api
from tests.unit.target.test_existing import kubeconfig

OLD, OTHER = (f"00000000-0000-4000-8000-00000000000{number}" for number in (1, 2))
TASK = """#!/bin/sh
cd ../outside
echo "$1" >> runs
[ ! -e "$1.sh" ] || . "./$1.sh"
case $1 in
reset) rm identity ;;
bootstrap) [ -e identity ] || cat /proc/sys/kernel/random/uuid > identity ;;
esac
"""
INVENTORY = f"""schema = 1
timeouts.node_ready = {{ within = "1s", every = "0.1s" }}
cluster = {{ name = "{NAME}", identity = "{OLD}", kubeconfig = "kubeconfig" }}
credentials.kubeconfig.file = "outside/kubeconfig"
[rebuild]
root = "cluster"
destroy = ["./task", "reset"]
procedure = ["./task", "bootstrap"]
"""
COMMIT = "git add . && git -c user.name=owner -c user.email= commit -q --allow-empty -m . && git push -qu origin main"


def shell(owner: Owner, line: str) -> None:
    subprocess.run(["sh", "-ec", line], cwd=owner.root, check=True)


@pytest.fixture
def owner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Owner]:
    made = Owner(tmp_path, tmp_path / "mine.toml", [])
    for folder in (made.root, made.outside):
        folder.mkdir()
    files = {"cluster/task": TASK, "mine.toml": INVENTORY, "outside/identity": OLD, "outside/runs": ""}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    shell(
        made,
        f"chmod +x task; git init -qb main; git init -q --bare ../o; git remote add origin ../o; {COMMIT}",
    )
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("KUBECONFIG", str(made.outside / "kubeconfig"))
    with api.served(made.outside) as port:
        (made.outside / "kubeconfig").write_text(kubeconfig(port))
        yield made


def runs(owner: Owner) -> list[str]:
    return (owner.outside / "runs").read_text().split()


def also(owner: Owner, task: str, line: str) -> None:
    (owner.outside / f"{task}.sh").write_text(line)


def resume(owner: Owner, plan: str | None = None, procedure: str | None = None) -> str:
    """Without a plan, agree to the new one, and return it."""
    told = []
    consent = Consent(NAME, plan, resume=True, procedure=procedure)
    with start.rebuild(
        owner.inventory(), consent, NullListener(), lambda new: not told.append(str(new))
    ) as run:
        run.run_phases((*run.destruction, *run.construction))
    return "".join(told)


def test_plan_lists_the_cluster_the_commands_and_the_data_to_be_lost(owner: Owner) -> None:
    (owner.outside / "claim-photos").touch()
    said = str(owner.planned())
    assert [
        word for word in (OLD, "`./task reset`", "`./task bootstrap`", "git/claim-photos") if word not in said
    ] == []
    assert runs(owner) == []


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ('sed -i \'s/"reset"/&, "all"/\' ../mine.toml', "commands have changed"),
        ('sed -i \'s/"bootstrap"/&, "all"/\' ../mine.toml', "commands have changed"),
        ("touch ../outside/claim-new", "the volume git/claim-new is new"),
        (COMMIT, "the repository has changed"),
        ("echo >> task", "not committed"),
        (f"echo {OTHER} > ../outside/identity", "but the inventory pins"),
        (f"echo {OTHER} > ../outside/identity; sed -i s/{OLD}/{OTHER}/ ../mine.toml", "names no plan"),
        ("touch ../outside/api-is-down", "cannot observe"),
        (f"chmod -x task; {COMMIT}", "cannot start"),
    ],
)
def test_a_rebuild_is_refused_if_its_inputs_change_after_the_plan(
    owner: Owner, change: str, said: str
) -> None:
    plan = owner.planned().digest
    shell(owner, change)
    with pytest.raises(UserError, match=said):
        owner.rebuild(plan)
    assert runs(owner) == []


def test_a_current_context_of_another_cluster_is_refused(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    (owner.folder / "identity").write_text(OTHER)
    monkeypatch.setenv("KUBECONFIG", str(owner.folder / "other"))
    with api.served(owner.folder) as port:
        (owner.folder / "other").write_text(kubeconfig(port))
        with pytest.raises(UserError, match="would find another cluster"):
            owner.planned()


def test_a_bot_commit_during_the_destroy_is_reported_and_not_merged(owner: Owner) -> None:
    also(owner, "reset", f"(git clone -qb main ../o ../bot; cd ../bot; touch update; {COMMIT})")
    (warning,) = owner.rebuild(owner.planned().digest).journal.warnings
    assert "was pushed during the rebuild" in warning
    assert (runs(owner), (owner.root / "update").exists()) == (["reset", "bootstrap"], False)


def test_a_failed_fetch_does_not_leave_the_cluster_down(owner: Owner) -> None:
    also(owner, "reset", "mv ../o ../unreachable")
    (warning,) = owner.rebuild(owner.planned().digest).journal.warnings
    assert "`git fetch` failed" in warning
    assert runs(owner) == ["reset", "bootstrap"]


def test_concurrent_rebuild_of_the_same_cluster_is_refused(owner: Owner) -> None:
    with (
        rebuild_journal.lock_directory(rebuild_journal.create_journals_dir(NAME)),
        pytest.raises(UserError, match="another rebuild"),
    ):
        owner.planned()


def test_a_cluster_replaced_just_before_the_destroy_command_is_not_destroyed(owner: Owner) -> None:
    with start.rebuild(owner.inventory(), Consent(NAME, owner.planned().digest), NullListener()) as run:
        (owner.outside / "identity").write_text(OTHER)
        with pytest.raises(UserError, match="no command was run"):
            run.run_phases(run.destruction)
    assert runs(owner) == []


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("exit 3", "exited with status 3"),
        ("exit 0", f"the API of the cluster {OLD} still responds"),
        ("trap 'exit 0' INT; while :; do sleep 0.1; done", "was interrupted"),
    ],
)
def test_destroy_command_that_left_the_cluster_running_needs_a_new_confirmation(
    owner: Owner, line: str, said: str
) -> None:
    owner.edit("[rebuild]", '[rebuild]\nsilence = "3s"' if "trap" in line else "[rebuild]")
    plan = owner.planned().digest
    also(owner, "reset", line)
    for again in (False, True):
        with pytest.raises(UserError, match=said):
            owner.rebuild(plan, resume=again)
        also(owner, "reset", "")
    assert runs(owner) == ["reset"]
    assert "`./task reset` runs once" in resume(owner)
    assert (runs(owner), owner.identity != OLD) == (["reset", "reset", "bootstrap"], True)


def test_a_destroy_command_that_failed_after_the_api_was_gone_is_not_rerun_on_resume(owner: Owner) -> None:
    also(owner, "reset", "rm identity; exit 3")
    with pytest.raises(
        UserError, match=r"(?s)exited with status 3.*may be partly destroyed.*read a new plan"
    ):
        owner.rebuild(owner.planned().digest)
    assert "NOT RUN AGAIN" in resume(owner)
    assert runs(owner) == ["reset", "bootstrap"]


def test_a_new_confirmation_is_refused_once_the_cluster_is_gone(owner: Owner) -> None:
    also(owner, "reset", "exit 3")
    with pytest.raises(UserError, match="exited with status 3"):
        owner.rebuild(owner.planned().digest)
    with start.rebuild(owner.inventory(), Consent(NAME, resume=True), NullListener(), lambda _: True) as run:
        (owner.outside / "identity").unlink()
    with pytest.raises(UserError, match=r"(?s)no command was run.*read a new plan"):
        resume(owner, run.agreement.digest)
    assert runs(owner) == ["reset"]


def test_a_deleted_kubeconfig_does_not_count_as_a_destroyed_cluster(owner: Owner) -> None:
    also(owner, "reset", "rm kubeconfig; exit 0")
    with pytest.raises(UserError, match="API server still responds"):
        owner.rebuild(owner.planned().digest)
    assert runs(owner) == ["reset"]


def test_a_manually_built_cluster_is_checked_and_never_destroyed(owner: Owner) -> None:
    also(owner, "reset", "exit 3")
    plan = owner.planned().digest
    with pytest.raises(UserError, match="exited with status 3"):
        owner.rebuild(plan)
    (owner.outside / "identity").write_text(OTHER)
    for given in (plan, None):
        with pytest.raises(UserError, match="add --procedure=skip"):
            resume(owner, given)
    owner.edit(OLD, OTHER)
    with pytest.raises(UserError, match=r"set cluster\.identity back"):
        resume(owner)
    owner.edit(OTHER, OLD)
    resume(owner, plan, "skip")
    assert (runs(owner), rebuild_journal.find_unfinished(NAME)) == (["reset"], None)


def test_failed_procedure_can_be_retried_but_a_changed_one_needs_a_new_confirmation(owner: Owner) -> None:
    also(owner, "bootstrap", '[ "$2" ] || exit 4')
    plan = owner.planned().digest
    for again in (False, True):
        with pytest.raises(UserError, match="the procedure exited with status 4"):
            owner.rebuild(plan, resume=again)
    owner.edit('"bootstrap"', '"bootstrap", "all"')
    with pytest.raises(UserError, match="commands have changed"):
        resume(owner, plan)
    assert "`./task bootstrap all`" in resume(owner)
    assert runs(owner) == ["reset", *["bootstrap"] * 3]


def test_a_rebuild_fails_if_the_cluster_still_has_its_old_identity(owner: Owner) -> None:
    also(owner, "bootstrap", f"echo {OLD} > identity")
    with pytest.raises(UserError, match="is the old one"):
        owner.rebuild(owner.planned().digest)
    with pytest.raises(UserError, match="is the old one"):
        resume(owner)
    assert runs(owner) == ["reset", "bootstrap"]


def test_a_rebuild_fails_if_the_new_cluster_is_older_than_the_rebuild(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster_guard, "_CLOCK_SKEW", timedelta(days=-1))
    with pytest.raises(UserError, match="older than this rebuild"):
        owner.rebuild(owner.planned().digest)


def test_resources_that_were_ready_in_the_old_cluster_must_be_ready_in_the_new_one(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    owner.edit("[rebuild]", '[rebuild]\ndeadline = "3s"')
    monkeypatch.setattr(
        arrival, "list_ready_resources", lambda _: ["Kustomization a/apps"] * (owner.identity == OLD)
    )
    with pytest.raises(UserError, match=r"not ready as in the old cluster.*Kustomization a/apps"):
        owner.rebuild(owner.planned().digest)


def test_a_second_bootstrap_reruns_the_build_command_but_not_the_destroy_command(owner: Owner) -> None:
    owner.edit("[rebuild]", "[rebuild]\nrepeatable = true")
    chosen = provider_for(owner.inventory(), ProviderOptions(rebuild=Consent(NAME, owner.planned().digest)))
    chosen.destroy()
    assert chosen.end_rebuild().identity == chosen.build().identity == owner.identity != OLD
    with pytest.raises(UserError):
        chosen.destroy()
    assert runs(owner) == ["reset", "bootstrap", "bootstrap"]
