"""How make chooses where the lab runs, and what it asks of an engine. The engine and the user's id are stubs."""

import json
import os
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.core import paths
from clusterspec.lab import host_check

REAL_PROGRAMS = "bash cat cksum cut dirname grep mkfifo rm sed sleep tail timeout touch"
ENGINE = """
printf '%s|' "${0##*/}" "$@" >>"$TOP/calls"; echo >>"$TOP/calls"
case $* in
--version) echo "${VERSION:-${0##*/} version 1}" ;;
context*) echo "${CONTEXT:-unix:///nowhere}" ;;
info*) echo "${INFO:-linux x86_64 [name=seccomp]}"; exit "${INFO_STATUS:-0}" ;;
"image inspect"*) [ -e "$TOP/image" ] ;;
build*) echo "no such package"; [ -z "${BUILD_FAILS:-}" ] && touch "$TOP/image" ;;
"run --detach"*) touch "$TOP/container" "$TOP/volume" ;;
*launcher*}}*clusterspec-lab-*) [ -e "$TOP/container" ] && cat "$TOP/container" ;;
"container inspect"*) [ -e "$TOP/container" ] && echo true ;;
"volume inspect"*) [ -e "$TOP/volume" ] ;;
"volume rm"*) rm "$TOP/volume" ;;
ps*) [ ! -e "$TOP/container" ] || echo clusterspec-lab-1 ;;
images*) printf 'clusterspec-lab:1\\nvsc-devcontainer:latest\\n' ;;
rm*) rm -f "$TOP/container" "$TOP/lab" ;;
*has-lab) [ -e "$TOP/lab" ] ;;
*interrupt) echo >"$TOP/signal" ;;
*OPTIONS=wait) mkfifo "$TOP/signal"; echo started; read -r _ <"$TOP/signal"; echo cleaned up; exit 2 ;;
*KEEP=1*) touch "$TOP/lab" ;;
exec*) exit "${MAKE_STATUS:-0}" ;;
esac"""
STUBS = {
    "docker": ENGINE,
    "podman": ENGINE,
    "id": 'echo "${USER_ID:-1000}"',
    "uname": 'echo "${MACHINE:-x86_64}"',
}


@dataclass(frozen=True)
class Workstation:
    top: Path

    @property
    def checkout(self) -> Path:
        return self.top / "it's a, checkout"

    def start(self, *arguments: str, **environment: str) -> subprocess.Popen[str]:
        (self.top / "calls").write_text("")
        return subprocess.Popen(
            [shutil.which("make") or "", *arguments],
            env={"PATH": str(self.top / "bin"), "TOP": str(self.top), **environment},
            cwd=self.checkout,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
            # A test run in the background ignores SIGINT, and a shell cannot trap an ignored signal.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # noqa: PLW1509
        )

    def make(self, *arguments: str, **environment: str) -> tuple[int, str]:
        process = self.start(*arguments, **environment)
        output, _ = process.communicate()
        return process.returncode, output

    def list_calls(self, *prefix: str) -> list[list[str]]:
        calls = [line.split("|")[:-1] for line in (self.top / "calls").read_text().splitlines()]
        return [call for call in calls if tuple(call[: len(prefix)]) == prefix]

    def has(self, name: str) -> bool:
        return (self.top / name).exists()


@pytest.fixture
def user(tmp_path: Path) -> Workstation:
    user = Workstation(tmp_path.resolve())
    shutil.copytree(paths.ROOT / ".devcontainer", user.checkout / ".devcontainer")
    for name in ("Makefile", "setup.sh", "debian-packages.txt"):
        shutil.copy(paths.ROOT / name, user.checkout)
    (tmp_path / "bin").mkdir()
    for name in REAL_PROGRAMS.split():
        (tmp_path / "bin" / name).symlink_to(shutil.which(name) or "")
    for name, body in STUBS.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    return user


@pytest.mark.parametrize("target", ["quickstart", "run", "bootstrap", "lab-up"])
def test_a_non_root_user_is_warned_and_the_make_target_runs_in_a_container(
    user: Workstation, target: str
) -> None:
    status, output = user.make(target, "OPTIONS=-k 'a or b'")
    assert status == 0, output
    assert "privileged docker container. Such a container is root on this machine" in output.splitlines()[0]
    (run,) = user.list_calls("docker", "run")
    assert {"--privileged", f'--mount=type=bind,"source={user.checkout}","target={user.checkout}"'} <= set(
        run
    )
    (make,) = (call for call in user.list_calls("docker", "exec") if "make" in call)
    assert (make[-4], make[-1]) == (target, "OPTIONS=-k 'a or b'")
    assert not user.has("container")


@pytest.mark.parametrize(
    ("arguments", "environment", "in_container"),
    [
        ((), {"USER_ID": "0"}, False),
        ((), {"USER_ID": "0", "CONTAINER": "my-app"}, False),
        (("CONTAINER=0",), {}, False),
        (("CONTAINER=1",), {"USER_ID": "0"}, True),
    ],
)
def test_make_as_root_uses_a_container_only_on_request(
    user: Workstation, arguments: tuple[str, ...], environment: dict[str, str], *, in_container: bool
) -> None:
    _, output = user.make("--dry-run", "quickstart", *arguments, **environment)
    assert ("lab.sh" in output, "setup.sh" in output) == (in_container, not in_container)


def test_podman_is_used_on_request_or_without_docker(user: Workstation) -> None:
    assert user.make("quickstart", "CONTAINER=podman")[0] == 0
    assert (len(user.list_calls("podman", "run")), user.list_calls("docker")) == (1, [])
    (user.top / "bin/docker").unlink()
    assert user.make("quickstart")[0] == 0
    assert user.list_calls("podman", "run")


@pytest.mark.parametrize(
    ("environment", "reason"),
    [
        ({"MACHINE": "aarch64"}, "for x86-64, and this is aarch64"),
        ({"INFO": "linux aarch64 []"}, "docker runs linux aarch64"),
        ({"INFO": "linux x86_64 [name=seccomp name=rootless]"}, "docker is rootless"),
        ({"INFO": "linux amd64 name=rootless", "VERSION": "podman version 5"}, "podman is rootless"),
        (
            {"INFO": "permission denied", "INFO_STATUS": "1"},
            "docker cannot reach its engine: permission denied",
        ),
        ({"INFO": " []\nCannot connect"}, "docker cannot reach its engine: Cannot connect"),
        ({"INFO_STATUS": "124"}, "docker did not respond within 10 s"),
        ({"CONTEXT": "ssh://server", "CONTAINER_HOST": "ssh://server"}, "docker may use another machine"),
        ({}, "podman is not installed"),
    ],
)
def test_an_unusable_machine_is_refused_with_the_alternatives(
    user: Workstation, environment: dict[str, str], reason: str
) -> None:
    for name in () if environment else ("docker", "podman"):
        (user.top / "bin" / name).unlink()
    status, output = user.make("quickstart", **environment)
    assert (status, reason in output) == (2, True), output
    assert host_check.report([]).partition("\n")[2] in output
    assert {call[1] for call in user.list_calls()} <= {"--version", "context", "info"}


def test_an_unknown_engine_is_refused(user: Workstation) -> None:
    assert "CONTAINER=lxc is not valid" in user.make("quickstart", "CONTAINER=lxc")[1]


def test_a_failure_fails_make_and_leaves_no_container(user: Workstation) -> None:
    status, output = user.make("quickstart", BUILD_FAILS="1")
    assert (status, "no such package" in output) == (2, True)
    assert (user.make("quickstart", MAKE_STATUS="2")[0], user.has("container")) == (2, False)


def test_a_proxy_password_is_on_no_command_line(user: Workstation) -> None:
    user.make("quickstart", https_proxy="http://me:hunter2@localhost")
    calls = (user.top / "calls").read_text()
    assert ("--env=https_proxy|" in calls, "--build-arg=https_proxy|" in calls) == (True, True)
    assert "hunter2" not in calls


def test_lab_shell_works_in_a_kept_lab_until_lab_down_removes_it(user: Workstation) -> None:
    assert "make lab-down CONTAINER=docker" in user.make("quickstart", "KEEP=1", "CONTAINER=docker")[1]
    assert user.make("lab-shell", "HOST=vps", "COMMAND=echo '$a'")[0] == 0
    assert user.list_calls("docker", "exec")[0][-4:] == ["vps", "sh", "-c", "echo '$a'"]
    assert user.make("lab-down")[0] == 0
    assert (user.has("container"), user.has("volume")) == (False, True)
    assert "no lab is running in a container" in user.make("lab-shell")[1]


def test_purge_removes_the_volume_and_only_our_images(user: Workstation) -> None:
    user.make("quickstart", "KEEP=1")
    assert user.make("lab-purge")[0] == 0
    assert (user.has("container"), user.has("volume")) == (False, False)
    assert user.list_calls("docker", "rmi") == [["docker", "rmi", "clusterspec-lab:1"]]


def test_a_running_launcher_blocks_others_and_ctrl_c_waits_for_its_cleanup(user: Workstation) -> None:
    with user.start("quickstart", "OPTIONS=wait") as first:
        assert first.stdout
        assert "started\n" in iter(first.stdout.readline, "")
        try:
            (label,) = (word for word in user.list_calls("docker", "run")[0] if "launcher=" in word)
            (user.top / "container").write_text(label.rpartition("=")[2])
            for target in ("quickstart", "lab-down", "lab-purge"):
                assert "is using the lab's container" in user.make(target)[1]
        finally:
            os.killpg(first.pid, signal.SIGINT)
        assert "cleaned up" in first.stdout.read()
    assert (first.returncode != 0, user.has("container")) == (True, False)


def test_the_container_of_a_killed_run_is_replaced(user: Workstation) -> None:
    # The PID now belongs to another program.
    (user.top / "container").write_text(str(os.getpid()))
    assert user.make("quickstart")[0] == 0
    assert [call[1] for call in user.list_calls() if call[1] in {"rm", "run"}] == ["rm", "run", "rm"]


def test_the_devcontainer_uses_the_same_run_options_as_the_launcher(user: Workstation) -> None:
    user.make("quickstart")
    settings = json.loads((user.checkout / ".devcontainer/devcontainer.json").read_text())
    options = {word for word in settings["runArgs"] if not word.startswith("--volume")}
    assert settings["privileged"]
    assert options <= set(user.list_calls("docker", "run")[0])
