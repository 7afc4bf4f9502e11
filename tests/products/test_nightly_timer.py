"""The timer starts a confined night on a machine with systemd as PID 1."""

from __future__ import annotations

import subprocess
import sysconfig
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import pytest
import tomli_w

from clusterspec.probes.waiting import Patience, eventually
from tests.house.code import ROOT

BOOT = Path(__file__).with_name("boot.sh")
UNIT = "clusterspec-nightly@core"
NAMESPACES = ("--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child")
KUBECONFIG = """
apiVersion: v1
kind: Config
clusters: [{name: a, cluster: {server: "https://127.0.0.1:1"}}]
users: [{name: a, user: {token: made-up-for-this-test}}]
contexts: [{name: a, context: {cluster: a, user: a}}]
current-context: a
"""
FILES = {
    "clusterspec/core.credentials/KUBECONFIG": KUBECONFIG,
    "clusterspec/core.credentials/HEARTBEAT": "5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278",
    f"systemd/system/{UNIT}.timer.d/soon.conf": "[Timer]\nOnActiveSec=1s\nAccuracySec=1s\nRandomizedDelaySec=0\n",
    f"systemd/system/{UNIT}.service.d/output.conf": "[Service]\nStandardOutput=file:/var/log/night\n",
}


@dataclass(frozen=True)
class Machine:
    """A machine that runs systemd, which is this process here."""

    pid: int

    def run(self, *argv: str, given: str = "") -> str:
        """Run a command there; return its output."""
        command = ["nsenter", f"--target={self.pid}", "--all", *argv]
        done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def write(self, name: str, text: str) -> None:
        """Write a file below /etc."""
        self.run("install", "-D", "-m", "600", "/dev/stdin", f"/etc/{name}", given=text)


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    mounted = subprocess.run(
        ["findmnt", "-nfo", "TARGET", "-t", "cgroup2"], capture_output=True, text=True, check=True
    )
    group = Path(mounted.stdout.strip()) / "clusterspec-timer"
    group.mkdir()
    (tmp_path / "memory").mkdir()
    arguments = (str(tmp_path / "memory"), str(ROOT), sysconfig.get_path("purelib"))
    join = f'echo $$ >{group}/cgroup.procs && exec unshare {" ".join(NAMESPACES)} sh "$0" "$@"'
    with (tmp_path / "output").open("wb") as output:
        process = subprocess.Popen(["sh", "-c", join, BOOT, *arguments], stdout=output, stderr=output)
    try:
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
        eventually(
            lambda: (
                children.read_text().split()
                if process.poll() is None
                else [(tmp_path / "output").read_text()]
            ),
            lambda pids: len(pids) == 1 and _is_systemd(pids[0]),
            expected="systemd runs",
            patience=Patience(within=60.0, every=0.2),
        )
        yield Machine(int(children.read_text()))
    finally:
        process.kill()
        process.wait()
        eventually(
            lambda: _removed(group), bool, expected="no process is left", patience=Patience(within=30.0)
        )


def _is_systemd(pid: str) -> bool:
    with suppress(OSError):
        return Path(f"/proc/{pid}/comm").read_text() == "systemd\n"
    return False


def _removed(group: Path) -> bool:
    """Remove the control groups from the innermost on; fails while they contain a process."""
    with suppress(OSError):
        for each in sorted((*group.rglob("*/"), group), reverse=True):
            each.rmdir()
    return not group.exists()


def inventory() -> str:
    """The lab as an existing cluster that does not answer."""
    document = tomllib.loads((ROOT / "inventories/lab.toml").read_text())
    identity = "11111111-2222-4333-8444-555555555555"
    document["cluster"] |= {"provider": "existing", "kubeconfig": "kubeconfig", "identity": identity}
    document["vantages"] = {"workstation": {"kind": "local"}}
    document["capabilities"] = {}
    named = {"kubeconfig": "KUBECONFIG", "heartbeat": "HEARTBEAT"}
    document["credentials"] = {name: {"environment": variable} for name, variable in named.items()}
    beat = {"kind": "healthchecks", "url": "https://127.0.0.1:1", "credential": "heartbeat"}
    document["nightly"] = {"heartbeat": beat, "metrics": "/var/lib/clusterspec-nightly/node-exporter"}
    return tomli_w.dumps(document)


def test_the_timer_starts_a_night_that_reports(machine: Machine) -> None:
    # Readable for the service, as an inventory contains no secret.
    machine.run("install", "-D", "-m", "644", "/dev/stdin", "/etc/clusterspec/core.toml", given=inventory())
    pins = (ROOT / "inventories/lab.pins").read_text()
    machine.run("install", "-m", "644", "/dev/stdin", "/etc/clusterspec/core.pins", given=pins)
    for name, text in FILES.items():
        machine.write(name, text)
    assert f"{UNIT}.timer" in machine.run("/opt/clusterspec/deploy/systemd/install", "core")
    ended = eventually(
        lambda: machine.run("systemctl", "show", f"{UNIT}.service", "--property=ExecMainStatus,ActiveState"),
        lambda state: "ActiveState=failed" in state,
        expected="the night has ended",
        patience=Patience(within=300.0, every=1.0),
    )
    said = machine.run("cat", "/var/log/night")
    assert "ExecMainStatus=2" in ended, said
    assert "lab is unknown: cannot observe the identity of the cluster" in said
    assert "problem: The heartbeat failed: no answer (ConnectionError)." in said
    figures = machine.run("sh", "-c", "stat -c %U /var/lib/clusterspec-nightly/node-exporter/*.prom")
    assert figures == "clusterspec\n"
