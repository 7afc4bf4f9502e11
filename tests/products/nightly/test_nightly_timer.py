"""The timer starts a confined night on a machine with systemd as PID 1."""

import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
import tomli_w

from clusterspec.probes.waiting import Timeouts, eventually
from tests.architecture.code import ROOT
from tests.products.machine import PYTHON, Machine, booted

UNIT = "clusterspec-nightly@core"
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


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    with booted(tmp_path) as made:
        yield made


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


def test_systemd_timer_starts_a_nightly_run_that_reports_its_result(machine: Machine) -> None:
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
        timeouts=Timeouts(within=300.0, every=1.0),
    )
    said = machine.run("cat", "/var/log/night")
    assert "ExecMainStatus=2" in ended, said
    assert "lab is unknown: cannot observe the identity of the cluster" in said
    assert "problem: The heartbeat failed: no response (ConnectionError)." in said
    figures = machine.run("sh", "-c", "stat -c %U /var/lib/clusterspec-nightly/node-exporter/*.prom")
    assert figures == "clusterspec\n"

    machine.run("systemctl", "disable", "--now", f"{UNIT}.timer")
    install = ("-m", "clusterspec", "nightly", "install", "--inventory=/etc/clusterspec/core.toml")
    done = machine.completed(PYTHON, *install)
    assert "as the user clusterspec" in done.stdout, done.stderr
    assert (done.returncode, "connection refused (https://127.0.0.1:1" in done.stderr) == (1, True), (
        done.stderr
    )
    assert machine.run("systemctl", "is-active", f"{UNIT}.timer") == "inactive\n"
