"""Branches of a repository behind a real ssh server on loopback."""

import os
import pwd
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

import pytest

from clusterspec.probes.gitops import flux_history, git
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import git_repository
from clusterspec.target.inventory import Credential, Gitops, LeftOut, load, needs
from clusterspec.target.resources.branches import Branches
from clusterspec.target.resources.run import RunIdentity
from tests.ports import free_port
from tests.unit.lab.faults.made import GOOD

HERE = LocalVantage("here")
USER = pwd.getpwuid(os.geteuid()).pw_name


def _key(file: Path) -> Path:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file], check=True)
    return file


@pytest.fixture(scope="module")
def remote(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Remote]:
    """A bare repository, and the ssh server in front of it."""
    place = tmp_path_factory.mktemp("git")
    subprocess.run(["git", "init", "--quiet", "--bare", place / "cluster.git"], check=True)
    host, login = _key(place / "host"), _key(place / "login")
    port = free_port()
    public, _, kind = host.with_suffix(".pub").read_text().partition(" ")
    (place / "known_hosts").write_text(f"[127.0.0.1]:{port} {public} {kind}")
    settings = {
        "AuthorizedKeysFile": login.with_suffix(".pub"),
        "HostKey": host,
        "KexAlgorithms": "curve25519-sha256",  # the post-quantum default takes most of a connection's time
        "ListenAddress": "127.0.0.1",
        "PasswordAuthentication": "no",
        "PidFile": "none",
        "Port": port,
        "SetEnv": f"HOME={place}",  # or each connection would run the user's .bashrc
        "StrictModes": "no",
    }
    (place / "sshd_config").write_text("".join(f'{key} "{value}"\n' for key, value in settings.items()))
    if os.geteuid() == 0:
        Path("/run/sshd").mkdir(exist_ok=True)  # only root's sshd separates privileges
    server = subprocess.Popen(
        [shutil.which("sshd"), "-D", "-e", "-f", place / "sshd_config"], stderr=subprocess.DEVNULL
    )
    try:
        found = Remote(
            f"ssh://{USER}@127.0.0.1:{port}{quote(str(place))}/cluster.git",
            login,
            place / "known_hosts",
        )
        eventually(
            lambda: git.read_branch_heads(HERE, found),
            lambda _: True,
            expected="it answers",
            timeouts=Timeouts(60.0),
        )
        yield found
    finally:
        server.terminate()
        server.wait()


def test_a_branch_is_pushed_replaced_and_removed(remote: Remote, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("/")  # which is no repository
    first = git_repository.push(HERE, remote, "test", {"a/map.yaml": "one"})
    assert git.read_branch_heads(HERE, remote, "tes*") == {"test": first}
    second = git_repository.push(HERE, remote, "test", {})
    assert git.read_branch_heads(HERE, remote) == {"test": second}
    applied = flux_history.look_up_commits(HERE, remote, [f"test@sha1:{first}", f"test@sha1:{second}"])
    assert {one.commit: one.kept for one in applied} == {first: False, second: True}
    for _ in range(2):
        git_repository.remove(HERE, remote, "test")
    assert git.read_branch_heads(HERE, remote) == {}


def test_a_scenario_removes_its_branches_and_those_of_ended_runs(remote: Remote) -> None:
    ended = Branches(HERE, remote, RunIdentity("20261222-aaaa"))
    ended.make().push({"a": "b"})
    now = Branches(HERE, remote, RunIdentity("20261222-bbbb", is_over=lambda _nonce: True))
    now.make().push({})
    assert len(git.read_branch_heads(HERE, remote)) == 2
    assert [*now.sweep()] == ended.made
    now.remove()
    assert git.read_branch_heads(HERE, remote) == {}


def test_an_unknown_key_and_an_unknown_host_are_errors(remote: Remote, tmp_path: Path) -> None:
    (tmp_path / "key").write_text(git.generate_ssh_key())
    (tmp_path / "key").chmod(0o600)
    (tmp_path / "hosts").write_text(git.generate_wrong_known_hosts())
    with pytest.raises(CannotObserve, match="Permission denied"):
        git.read_branch_heads(HERE, replace(remote, key=tmp_path / "key"))
    with pytest.raises(CannotObserve, match="Host key verification failed"):
        git.read_branch_heads(HERE, replace(remote, known_hosts=tmp_path / "hosts"))


def test_a_token_is_read_by_git_and_is_not_an_argument(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("t0ken")
    command = Remote("https://git.example.org/cluster", token=tmp_path / "token").command(
        "credential", "fill"
    )
    done = HERE.run(command, stdin=b"protocol=https\nhost=git.example.org\n\n")
    assert "password=t0ken" in done.stdout.splitlines()
    assert "t0ken" not in " ".join(command)


def test_a_public_repository_needs_no_credential() -> None:
    url = "https://git.example.org/cluster.git"
    inventory = replace(load(GOOD), gitops=Gitops("main", url=url), credentials={})
    assert needs.explain_first_unmet(inventory, ["git-login"]) == ""
    with ExitStack() as stack:
        assert git_repository.prepare_remote(inventory, None, stack) == Remote(url)


def test_git_remote_uses_the_credentials_from_the_inventory(remote: Remote) -> None:
    api: object = None
    files = {"git-key": Credential(file=remote.key), "git-known-hosts": Credential(file=remote.known_hosts)}
    inventory = replace(load(GOOD), gitops=Gitops("main", url=remote.url), credentials=files)
    with ExitStack() as stack:
        assert git_repository.prepare_remote(inventory, api, stack) == remote  # pyright: ignore[reportArgumentType]
        pushing = replace(inventory, credentials={**files, "git-push": Credential(file=remote.known_hosts)})
        found = git_repository.prepare_remote(pushing, api, stack, pushes=True)  # pyright: ignore[reportArgumentType]
        assert found.key == remote.known_hosts
        with pytest.raises(LeftOut, match="gitops"):
            git_repository.prepare_remote(replace(inventory, gitops=None), api, stack)  # pyright: ignore[reportArgumentType]
