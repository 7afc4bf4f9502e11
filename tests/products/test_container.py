"""The lab in a container of Debian's Docker and Podman, started by a user who is not root.

`pytest tests/products/test_container.py -k as_fast -s` is the benchmark, which needs an idle machine.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from clusterspec.core import paths
from tests.products.container.workstation import USER, VOLUME, Workstation, start_workstation

ONE_SCENARIO = "OPTIONS=--scenario=axfr-complete"
MAX_RATIO = 1.15


@pytest.fixture(scope="module", params=["docker", "podman"])
def workstation(request: pytest.FixtureRequest) -> Iterator[Workstation]:
    with start_workstation(request.param) as workstation:
        yield workstation


@pytest.fixture
def user(workstation: Workstation) -> Iterator[Workstation]:
    """The workstation; the test must leave nothing in the engine, and no file of root in the checkout."""
    before = workstation.count_resources()
    yield workstation
    left, foreign_files = workstation.count_resources(), workstation.list_foreign_files()
    workstation.run("make", "lab-down")
    assert (left, foreign_files) == (before, [])


@contextmanager
def start_build(user: Workstation) -> Iterator[subprocess.Popen[str]]:
    """Start the quick start in its own process group, and yield when the lab's machines run."""
    with subprocess.Popen(
        user.build_command("env", "--default-signal=INT", "make", "quickstart", ONE_SCENARIO),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    ) as process:
        lines = []
        for line in process.stdout:
            lines.append(line)
            if "/containerd" in line:
                break
        else:
            pytest.fail("".join(lines))
        yield process


def read_verdicts(user: Workstation) -> set[str]:
    newest = max(user.checkout.glob("reports/out/runs/*/results.json"))
    return {scenario["verdict"] for scenario in json.loads(newest.read_text())["scenarios"]}


def test_ctrl_c_removes_the_lab_and_the_container(user: Workstation) -> None:
    with start_build(user) as process:
        os.killpg(process.pid, signal.SIGINT)
        output = process.stdout.read()
    assert (process.returncode != 0, "removing the lab" in output) == (True, True), output


def test_the_run_after_a_killed_one_passes_and_leaves_nothing(user: Workstation) -> None:
    with start_build(user) as process:
        os.killpg(process.pid, signal.SIGKILL)
    assert user.count_resources()["containers"] == 1
    output = user.run("make", "quickstart")
    assert read_verdicts(user) == {"pass"}
    assert (user.checkout / "reports/out/index.html").stat().st_uid == USER
    assert ("/keycloak " in output, "/traefik " in output) == (True, True)


def test_a_kept_lab_has_a_shell_until_it_is_removed(user: Workstation) -> None:
    user.run("make", "quickstart", "KEEP=1", ONE_SCENARIO)
    assert " Ready " in user.run("make", "lab-shell", "COMMAND=kubectl get nodes")
    assert user.run("make", "lab-shell", "HOST=vps", "COMMAND=hostname") == "vps\n"
    user.run("make", "lab-down")


@pytest.mark.parametrize("workstation", ["docker"], indirect=True)
def test_make_bootstrap_rebuilds_the_lab_after_the_container_was_killed(user: Workstation) -> None:
    with start_build(user) as process:
        user.run(user.client, "kill", user.run(user.client, "ps", "--quiet").strip())
        process.stdout.read()
    assert process.returncode != 0
    user.run("make", "bootstrap", "OPTIONS=-n 2 --variant=minimal -m bootstrap")
    assert read_verdicts(user) == {"pass"}


@pytest.mark.parametrize("workstation", ["docker"], indirect=True)
def test_make_run_passes_with_the_full_lab(user: Workstation) -> None:
    user.seed_volume(variants=())
    user.run("make", "run")


def test_the_devcontainer_runs_the_quick_start(user: Workstation) -> None:
    """Translates devcontainer.json as its specification describes; no editor takes part."""
    text = (user.checkout / ".devcontainer/devcontainer.json").read_text()
    # The seeded volume, because nothing can be downloaded.
    text = text.replace("clusterspec-${devcontainerId}", VOLUME).replace("${devcontainerId}", "test")
    settings = json.loads(text.replace("${containerWorkspaceFolder}", "/workspaces/clusterspec"))
    dockerfile, context = (f".devcontainer/{settings['build'][key]}" for key in ("dockerfile", "context"))
    user.run(user.client, "build", "--tag=devcontainer", f"--file={dockerfile}", context)
    container = user.run(
        *(user.client, "run", "--detach", f"--privileged={settings['privileged']}", *settings["runArgs"]),
        *(f"--mount={mount}" for mount in settings["mounts"]),
        *(
            f"--volume={user.checkout}:/workspaces/clusterspec",
            "--workdir=/workspaces/clusterspec",
            "devcontainer",
        ),
    ).strip()
    try:
        user.run(user.client, "exec", container, "make", "quickstart", ONE_SCENARIO)
    finally:
        user.run(user.client, "rm", "--force", container)
        user.run(user.client, "volume", "rm", "clusterspec-venv-test")
        user.run(user.client, "rmi", "devcontainer")
        user.take_ownership()
    assert read_verdicts(user) == {"pass"}


@pytest.mark.parametrize("workstation", ["docker"], indirect=True)
def test_a_warm_quick_start_is_about_as_fast_as_on_the_host(user: Workstation) -> None:
    def measure(command: list[str]) -> float:
        start = time.monotonic()
        subprocess.run(command, cwd=paths.ROOT, check=True)
        return time.monotonic() - start

    commands = (user.build_command("make", "quickstart"), ["make", "quickstart", "CONTAINER=0"])
    # The first pair warms both caches, and records the durations by which scenarios are ordered.
    _, (container, host) = ([measure(command) for command in commands] for _ in range(2))
    sys.stdout.write(f"container {container:.0f} s, host {host:.0f} s, ratio {container / host:.2f}\n")
    assert container / host <= MAX_RATIO


def test_purge_removes_the_volume_and_the_image(user: Workstation) -> None:
    user.prepare_environment()
    user.run("make", "lab-purge")
    assert user.run(user.client, "volume", "ls", "--quiet") == ""
    assert "clusterspec-lab" not in user.run(user.client, "images")
    user.seed_volume()
