"""The private kubeconfig of a user-supplied command."""

import os
import stat
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.probes import memory
from clusterspec.target.guard import contexts, isolation
from clusterspec.target.guard.contexts import Command
from clusterspec.target.inventory.problem import UserError
from tests.unit.target.guard.files import CA, HOME, WORK, cluster, document, entries, load, read, user, write

REBUILT = entries("home", user_entry=user("rebuilt"))
RUNNING, EXITED, FOREIGN = 101, 102, 103


@pytest.fixture(autouse=True)
def temporary(tmp_path, monkeypatch):
    """The temporary directory. A stub replaces the check whether a process exists."""

    def check_process(pid, signal):
        assert signal == 0
        if error := {RUNNING: None, EXITED: ProcessLookupError, FOREIGN: PermissionError}.get(
            pid, OverflowError
        ):
            raise error

    (folder := tmp_path / "tmp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    monkeypatch.setattr(os, "kill", check_process)
    return folder


@pytest.fixture
def file(tmp_path):
    return write(tmp_path / "config", HOME, WORK, current="home")


@pytest.fixture
def state(tmp_path):
    (folder := tmp_path / "state").mkdir()
    return folder


def isolate(file, names=("home",), environment=None, **options):
    command = Command(["deploy"], {"HOME": str(file.parent), **(environment or {})}, file.parent)
    allowed = [contexts.read_context([file], name) for name in names]
    return isolation.isolate(command, [file], allowed, **options)


def summarize(path):
    """Return the current context of a kubeconfig, and the server and token of each context."""
    found = contexts.read_contexts([Path(path)])
    current = read(Path(path))["current-context"]
    return current, {context.context: (context.server, context.user.get("token")) for context in found}


def test_the_command_sees_only_the_confirmed_context(file):
    with isolate(file, ["work"]) as environment:
        private = read(Path(environment["KUBECONFIG"]))
    assert private["contexts"][0]["context"].pop("namespace") == ""
    assert private == document(WORK, current="work")
    assert read(file) == document(HOME, WORK, current="home")


def test_without_an_allowed_context_the_command_sees_no_cluster(file):
    with isolate(file, []) as environment:
        assert read(Path(environment["KUBECONFIG"])) == document()


def test_the_first_allowed_context_becomes_current_and_wins_name_conflicts(tmp_path):
    allowed = [
        *load(tmp_path / "a", entries("a", cluster_name="default", user_name="default")),
        *load(tmp_path / "b", entries("b", cluster_name="default", user_name="default")),
        *load(tmp_path / "c", entries("c", user_name="")),
    ]
    with isolation.isolate(Command([], {}, tmp_path), [], allowed) as environment:
        first = ("https://a.invalid", "guard-token-a")
        expected = {"a": first, "b": first, "c": ("https://c.invalid", None)}
        assert summarize(environment["KUBECONFIG"]) == ("a", expected)
        assert [entry["name"] for entry in read(Path(environment["KUBECONFIG"]))["users"]] == ["default"]


@pytest.mark.parametrize("variable", contexts.FILE_VARIABLES)
@pytest.mark.parametrize(
    ("value", "is_redirected"), [("config", True), ("other", False), ("config:other", False), ("", False)]
)
def test_a_variable_is_redirected_only_if_it_points_to_the_users_kubeconfig(
    variable, value, is_redirected, file
):
    given = {variable: value, "KUBECONFIG": str(file), "EDITOR": "vi"}
    with isolate(file, environment=given) as environment:
        private = environment["KUBECONFIG"]
    assert private != str(file)
    expected = {variable: private if is_redirected else value, "KUBECONFIG": private}
    assert environment == {"HOME": str(file.parent), "EDITOR": "vi", **expected}


@pytest.mark.parametrize("has_memory_files", [False, memory.has_memory_files()])
@pytest.mark.parametrize("has_state", [False, True])
def test_credentials_are_on_disk_only_if_necessary_and_are_removed(
    has_memory_files, has_state, file, state, temporary, monkeypatch
):
    monkeypatch.setattr(memory, "has_memory_files", lambda: has_memory_files)
    with isolate(file, state_directory=state if has_state else None) as environment:
        private = Path(environment["KUBECONFIG"])
        assert private.parent.parent == (state if has_state else temporary)
        assert private.parent.name.startswith(f"clusterspec-kubeconfig-{os.getpid()}-")
        assert private.is_symlink() == (has_memory_files and not has_state)
        assert stat.S_IMODE(private.stat().st_mode) == 0o600
        assert "guard-token" not in (private.parent / "origin.json").read_text()
    assert not private.parent.exists()


def test_the_commands_changes_are_merged_on_exit(file):
    with isolate(file) as environment:
        write(Path(environment["KUBECONFIG"]), REBUILT, entries("new"), current="new")
    assert read(file) == document(REBUILT, WORK, entries("new"), current="new")


def test_an_unchanged_private_kubeconfig_does_not_undo_the_users_edit(file):
    with isolate(file):
        write(file, REBUILT, current="home")
    assert read(file) == document(REBUILT, current="home")


def test_recover_merges_the_private_kubeconfig_left_by_a_command_that_kept_running(file, state):
    (state / "other").mkdir()
    (state / "clusterspec-kubeconfig-1-unwritten").mkdir()
    with isolate(file, state_directory=state, is_running=lambda: True) as environment:
        write(Path(environment["KUBECONFIG"]), REBUILT, current="home")
    assert read(file) == document(HOME, WORK, current="home")
    isolation.recover(state)
    assert read(file) == document(REBUILT, WORK, current="home")
    assert [path.name for path in state.iterdir()] == ["other"]


def test_a_kubeconfig_that_cannot_be_merged_is_kept(file, state):
    with isolate(file, state_directory=state, is_running=lambda: True) as environment:
        private = write(Path(environment["KUBECONFIG"]), REBUILT, current="home")
    file.write_text("[]")
    with pytest.raises(UserError) as raised:
        isolation.recover(state)
    message, _, advice = str(raised.value).partition("\n  to do: ")
    assert message.startswith(f"the command changed its kubeconfig {private}, which cannot be merged: {file}")
    assert advice.endswith(f"repair {file}, or merge the two files yourself and remove {private.parent}")
    assert read(private) == document(REBUILT, current="home")


def test_only_the_directories_of_exited_processes_are_removed(file, temporary):
    kept = [f"clusterspec-kubeconfig-{owner}-x" for owner in (RUNNING, FOREIGN, "name", 10**30)]
    kept.append(f"other-{EXITED}-x")
    for name in (*kept, *(f"clusterspec-kubeconfig-{EXITED}-{suffix}" for suffix in ("a", "b-c", "z"))):
        (temporary / name).mkdir()
    with isolate(file):
        pass
    assert sorted(path.name for path in temporary.iterdir()) == sorted(kept)


class ScriptedThreading:
    """Replaces the module threading: `run` executes the thread's loop, with one action in each wait."""

    def __init__(self):
        self.calls, self.actions, self.target = [], [], None

    def Event(self):  # noqa: N802 - the name in threading
        return SimpleNamespace(wait=self._wait, set=lambda: self.calls.append("stop"))

    def Thread(self, *, target, daemon, name):  # noqa: N802 - the name in threading
        assert daemon
        assert name
        self.target = target
        return SimpleNamespace(
            start=lambda: self.calls.append("start"), join=lambda: self.calls.append("join")
        )

    def run(self, *actions):
        self.actions = list(actions)
        self.target()

    def _wait(self, seconds):
        assert 0 < seconds < 0.05  # kubectl starts in about 50 ms
        if not self.actions:
            return True
        self.actions.pop(0)()
        return False


@pytest.fixture
def follower(monkeypatch):
    monkeypatch.setattr(isolation, "threading", stub := ScriptedThreading())
    return stub


NEW_CA = cluster("home", **{CA: "bmV3"})
UNCHANGED = ("home", {"home": ("https://home.invalid", "guard-token-home")})
# The allowed contexts, what the command writes to the user's file, and the private kubeconfig afterwards.
FOLLOWED = {
    "a context switch": (["home"], ([HOME, WORK, {"user": {"unused": {}}}], "work"), UNCHANGED),
    "another cluster is added": (["home"], ([HOME, entries("new")], "new"), UNCHANGED),
    "another cluster with its own CA is added": (
        ["home"],
        ([HOME, entries("new", cluster_entry=cluster("new", **{CA: "bmV3"}))], "new"),
        UNCHANGED,
    ),
    "another user of the same server": (
        ["home"],
        ([HOME, entries("new", cluster_entry=cluster("home"))], "new"),
        UNCHANGED,
    ),
    "the context is pointed to another known cluster": (
        ["home"],
        ([{**WORK, "context": {"home": WORK["context"]["work"]}}], "home"),
        UNCHANGED,
    ),
    "the context has new credentials": (
        ["home"],
        ([WORK, REBUILT], "work"),
        ("home", {"home": ("https://home.invalid", "guard-token-rebuilt")}),
    ),
    "the same server has a new CA": (
        ["home"],
        ([HOME, entries("new", cluster_entry=NEW_CA)], "home"),
        ("new", {"new": ("https://home.invalid", "guard-token-new")}),
    ),
    "a new current context after the cluster was destroyed": (
        [],
        ([WORK, entries("new")], "new"),
        ("new", {"new": ("https://new.invalid", "guard-token-new")}),
    ),
    "a context switch after the cluster was destroyed": ([], ([WORK, entries("new")], "work"), ("", {})),
}


@pytest.mark.parametrize(("allowed", "written", "expected"), FOLLOWED.values(), ids=FOLLOWED)
def test_follow_mode_copies_only_the_rebuilt_cluster_into_the_private_kubeconfig(
    allowed, written, expected, file, follower
):
    with isolate(file, allowed, follow=True) as environment:
        follower.run(lambda: write(file, *written[0], current=written[1]))
        assert summarize(environment["KUBECONFIG"]) == expected
    assert follower.calls == ["start", "stop", "join"]


def test_follow_mode_ignores_another_context_with_the_same_ca(file, follower):
    home = entries("home", cluster_entry=NEW_CA)
    with isolate(write(file, home), follow=True) as environment:
        follower.run(lambda: write(file, home, entries("new", cluster_entry=NEW_CA)))
        assert summarize(environment["KUBECONFIG"]) == UNCHANGED


def test_follow_mode_continues_after_the_file_is_deleted_and_rewritten(file, follower):
    again = entries("home", user_entry=user("rebuilt-again"))
    with isolate(file, follow=True) as environment:
        follower.run(file.unlink, lambda: write(file, REBUILT), lambda: None, lambda: write(file, again))
        assert summarize(environment["KUBECONFIG"])[1]["home"][1] == "guard-token-rebuilt-again"


def test_follow_mode_stops_when_the_command_writes_its_private_kubeconfig(file, follower):
    with isolate(file, follow=True) as environment:
        private = Path(environment["KUBECONFIG"])
        follower.run(lambda: write(private, entries("new"), current="new"), lambda: write(file, REBUILT))
        assert summarize(private)[0] == "new"


def test_follow_mode_is_disabled_by_default(file, follower):
    with isolate(file):
        assert follower.calls == []
