"""A run deletes only a cluster that it has created, and its commands get and reveal only what they must."""

import fcntl
import json
import os
import shlex
import subprocess
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from clusterspec.bootstrap.throwaway.cluster.engines import Engine
from clusterspec.bootstrap.throwaway.provider import Session, ThrowawayProvider
from clusterspec.bootstrap.throwaway.workspace import (
    ENGINE_VARIABLES,
    Journal,
    Workspace,
    get_state_folder,
    remove_abandoned_clusters,
)
from clusterspec.core.state.locks import lock_exclusively
from clusterspec.probes import sent
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.inventory.throwaway import Throwaway

COMMANDS = {"create": ("up", "{name}"), "delete": ("down", "--name={name}")}
TOKEN = "mAple-ab12cd34ef56"


@pytest.fixture(autouse=True)
def environment(tmp_path, monkeypatch):
    """No real engine is within reach."""
    for name in (*ENGINE_VARIABLES, "LANG", "TMPDIR", "XDG_DATA_HOME"):
        monkeypatch.delenv(name, raising=False)
    for name, folder in (("XDG_STATE_HOME", "state"), ("HOME", "home"), ("PATH", "bin")):
        (tmp_path / folder).mkdir()
        monkeypatch.setenv(name, str(tmp_path / folder))
    monkeypatch.setattr(subprocess, "run", Mock(side_effect=FileNotFoundError))
    # One process plays all runs, so waiting for a lock would never end.
    flock = fcntl.flock
    monkeypatch.setattr(fcntl, "flock", lambda file, operation: flock(file, operation | fcntl.LOCK_NB))


@pytest.fixture
def install(tmp_path):
    def write_programs(*names):
        for name in names:
            (tmp_path / "bin" / name).touch()
            (tmp_path / "bin" / name).chmod(0o755)

    return write_programs


@pytest.fixture
def commands(monkeypatch):
    """Record the commands instead of running them. `outputs` has results by the first words."""
    recorded = SimpleNamespace(lines=[], outputs={}, environments=[])

    def run(_workspace, argv, environment, timeout):
        assert timeout > 0
        line = shlex.join(argv)
        recorded.lines.append(line)
        recorded.environments.append(environment)
        output = next((output for start, output in recorded.outputs.items() if line.startswith(start)), "")
        if isinstance(output, Exception):
            raise output
        return output

    monkeypatch.setattr(Workspace, "run", run)
    return recorded


def make_workspace(name="clusterspec-1", *, has_cluster=True):
    workspace = Workspace(get_state_folder() / name)
    workspace.folder.mkdir(parents=True)
    if has_cluster:
        workspace.write_journal(Journal(["down", name], engine={"DOCKER_HOST": "unix:///own"}))
    return workspace


def make_provider(workspace, **settings):
    inventory = SimpleNamespace(throwaway=Throwaway(**settings))
    return ThrowawayProvider(inventory, Mock(), Session(workspace, workspace.folder, ExitStack()))


def identify(provider, created):
    namespaces = {"/api/v1/namespaces/kube-system": {"metadata": {"creationTimestamp": created, "uid": "1"}}}
    return provider._identify_new_cluster(Mock(get=lambda _, path: namespaces[path]))


def format_age(seconds):
    return f"{datetime.now(UTC) - timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


@pytest.mark.parametrize("age", [200, None])
def test_cluster_that_is_older_than_the_run_is_refused_and_not_deleted(commands, age):
    provider, created = make_provider(make_workspace(), **COMMANDS), format_age(age) if age else "unknown"
    with pytest.raises(Refusal) as refusal:
        identify(provider, created)
    provider.destroy()
    assert commands.lines == []
    assert refusal.value.args == (
        f"the new kubeconfig leads to a cluster from {created}, before this run; it was neither changed nor deleted",
        "let throwaway.create write the kubeconfig of the cluster that it creates",
    )
    assert provider.keep() == "no throwaway cluster was created"


def test_new_cluster_is_deleted_once_although_its_clock_is_behind(commands):
    created = format_age(30)
    provider = make_provider(make_workspace(), **COMMANDS)
    assert identify(provider, created) == "1"
    provider.destroy()
    provider.destroy()
    assert commands.lines == ["down clusterspec-1"]
    assert commands.environments[0]["DOCKER_HOST"] == "unix:///own"


def test_only_the_clusters_of_killed_runs_are_deleted(commands):
    kept, foreign = make_workspace("clusterspec-0"), make_workspace("other")
    make_provider(kept).keep()
    (get_state_folder() / "clusterspec-1").write_text("a file")
    running = Workspace(get_state_folder() / "clusterspec-2")
    empty, killed = make_workspace("clusterspec-3", has_cluster=False), make_workspace("clusterspec-4")
    with running.claim():
        running.write_journal(Journal(["down", "running"]))
        assert list(remove_abandoned_clusters()) == [
            "deleted the throwaway cluster clusterspec-4 of a killed run"
        ]
    assert commands.lines == ["down clusterspec-4"]
    remaining = [workspace.folder.exists() for workspace in (kept, foreign, running, empty, killed)]
    assert remaining == [True, True, True, False, False]


def test_clean_up_waits_for_a_run_that_is_creating_its_folder(commands):
    make_workspace()
    with lock_exclusively(get_state_folder() / "lock"), pytest.raises(BlockingIOError):
        list(remove_abandoned_clusters())
    assert commands.lines == []


def test_failed_deletion_and_unreadable_journal_are_reported_and_keep_their_folders(commands):
    failing, unreadable = make_workspace(), make_workspace("clusterspec-2")
    (unreadable.folder / "journal.json").write_text("{")
    commands.outputs["down"] = UserError("it is stuck", "")
    first, second = remove_abandoned_clusters()
    assert first == (
        "the throwaway cluster clusterspec-1 of an earlier run was not deleted: it is stuck; "
        f"delete it yourself, and remove {failing.folder}"
    )
    assert second.endswith(f"remove {unreadable.folder}")
    assert failing.read_journal() is not None


def test_workspace_is_private_and_removed_unless_it_has_a_cluster(tmp_path):
    workspace = Workspace(get_state_folder() / "clusterspec-1")
    assert workspace.folder == tmp_path / "state/clusterspec/throwaway/clusterspec-1"
    with workspace.claim():
        assert workspace.folder.stat().st_mode & 0o777 == 0o700
        assert {path.name for path in workspace.folder.iterdir()} == {"home", "lock"}
        workspace.disown_cluster()
        with pytest.raises(FileExistsError), workspace.claim():
            pass
        assert workspace.folder.exists()
    assert [path.name for path in get_state_folder().iterdir()] == ["lock"]


def test_state_folder_is_below_the_home_by_default(tmp_path, monkeypatch):
    monkeypatch.delenv("XDG_STATE_HOME")
    assert get_state_folder() == tmp_path / "home/.local/state/clusterspec/throwaway"


@pytest.mark.parametrize(
    ("settings", "command"),
    [
        ({}, "KUBECONFIG={0}/kubeconfig kind delete cluster"),
        (COMMANDS, "HOME={0}/home KUBECONFIG={0}/kubeconfig down"),
    ],
)
def test_kept_cluster_comes_with_the_command_that_deletes_only_it(settings, command):
    workspace = make_workspace()
    assert make_provider(workspace, **settings).keep().splitlines() == [
        f"the throwaway cluster is kept: export KUBECONFIG={workspace.folder}/kubeconfig",
        f"to delete it: env {command.format(workspace.folder)} --name=clusterspec-1 && rm -r {workspace.folder}",
    ]
    assert (workspace.folder / "kept").exists()


def test_existing_kind_cluster_of_the_same_name_is_refused(commands, install):
    install("git", "kubectl", "kind", "podman")
    engine = Engine(make_workspace(has_cluster=False), Throwaway())
    commands.outputs["kind get clusters"] = "clusterspec-10\n"
    engine.check()
    commands.outputs["kind get clusters"] = "kind\nclusterspec-1\n"
    with pytest.raises(Refusal, match=r"^a kind cluster called clusterspec-1 already exists"):
        engine.check()


def test_journal_is_written_before_a_creation_that_fails(commands):
    workspace, commands.outputs["up"] = make_workspace(has_cluster=False), UserError("no space", "")
    with pytest.raises(UserError, match="no space"):
        Engine(workspace, Throwaway(**COMMANDS)).create()
    assert workspace.delete_cluster()
    assert commands.lines == ["up clusterspec-1", "down --name=clusterspec-1"]


@pytest.mark.parametrize(
    ("version", "engine"),
    [("Docker version 26", "docker"), ("podman version 5.4.2", "podman"), (None, "podman")],
)
def test_nodes_lose_their_search_domains_under_the_engine_that_docker_really_is(
    commands, monkeypatch, version, engine
):
    if version:
        monkeypatch.setattr(subprocess, "run", Mock(return_value=Mock(stdout=version.encode())))
    workspace = make_workspace(has_cluster=False)
    workspace.kubeconfig.touch()
    commands.outputs = {"kind get nodes --name=clusterspec-1": "a-external-load-balancer\na\nb\n"}
    Engine(workspace, Throwaway(image="node:1")).create()
    create, _, *rest = commands.lines
    assert (
        create
        == f"kind create cluster --name=clusterspec-1 --kubeconfig={workspace.kubeconfig} --image=node:1"
    )
    assert [line.partition(" '")[0] for line in rest] == [
        f"{engine} exec a sh -ec",
        f"{engine} exec b sh -ec",
        *["docker update --restart=no a-external-load-balancer a b"] * (engine == "docker"),
    ]
    assert "/^search/d" in rest[0]
    assert commands.environments[0]["KIND_EXPERIMENTAL_PROVIDER"] == engine


def test_addresses_of_the_cluster_include_its_load_balancer(commands):
    commands.outputs = {
        "kind": "a-external-load-balancer a",
        "podman container inspect": "10.89.0.3 invalid IP\n10.89.0.2 fc00::2",
    }
    assert Engine(make_workspace(), Throwaway()).list_addresses() == ["10.89.0.3", "10.89.0.2", "fc00::2"]
    assert commands.lines[-1].endswith("' a-external-load-balancer a")


def test_command_gets_only_the_listed_variables(monkeypatch):
    for name in ("CLOUD_TOKEN", "PRODUCTION_TOKEN", "LANG", "TMPDIR", "KUBECONFIG"):
        monkeypatch.setenv(name, "value")
    workspace = make_workspace()
    base = {
        "HOME": f"{workspace.folder}/home",
        "KUBECONFIG": str(workspace.kubeconfig),
        "PATH": os.environ["PATH"],
    }
    base |= {"LANG": "value", "TMPDIR": "value"}
    assert workspace.build_environment() == base
    journal = Engine(workspace, Throwaway(**COMMANDS, environment=("CLOUD_TOKEN",))).journal
    assert workspace.build_environment(journal) == base | {"CLOUD_TOKEN": "value"}


def test_password_of_the_engine_is_passed_on_but_not_stored(monkeypatch):
    monkeypatch.setenv("CONTAINER_HOST", f"ssh://core:{TOKEN}@vm/podman.sock")
    workspace = make_workspace()
    workspace.write_journal(Engine(workspace, Throwaway(**COMMANDS)).journal)
    assert TOKEN not in json.dumps(json.loads((workspace.folder / "journal.json").read_text()))
    journal = workspace.read_journal()
    assert workspace.build_environment(journal)["CONTAINER_HOST"] == os.environ["CONTAINER_HOST"]
    monkeypatch.setenv("CONTAINER_HOST", "ssh://core:other@production/podman.sock")
    assert workspace.build_environment(journal)["CONTAINER_HOST"] == "ssh://core@vm/podman.sock"


def test_variables_are_secrets_in_all_output_unless_they_are_ordinary_words(monkeypatch, install):
    install("git", "kubectl", "up", "down")
    variables, announced = (
        {"CLOUD_TOKEN": TOKEN, "LANG": "de_DE.UTF-8", "PROFILE": "production", "DEBUG": "1", "EMPTY": ""},
        {},
    )
    for name, value in {**variables, "DOCKER_HOST": "tcp://a:Pass-word-1@b"}.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setattr(sent, "LISTENERS", [announced.__setitem__])
    Engine(make_workspace(), Throwaway(**COMMANDS, environment=tuple(variables))).check()
    assert announced == {"CLOUD_TOKEN": TOKEN, "DOCKER_HOST": "Pass-word-1"}
