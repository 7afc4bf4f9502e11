"""The owner's guide, typed into a shell line by line, with the lab as the owner's destroyed cluster.

The lab's inventory replaces the one from `init`, as if the owner had corrected every address. The commands differ from
the page in the cluster's name, the plan's hash and the notification URL. `sudo` adds `--write-to`, so that no timer is
installed on this machine. The output of each command is in reports/out/proof/guide.
"""

import json
import os
import re
import shutil
import sys
import tomllib
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest
import tomli_w

from clusterspec.cli.output import Status
from clusterspec.lab import network
from clusterspec.lab.provider import NAME_VARIABLE, LabProvider
from clusterspec.target.inventory import load
from clusterspec.target.inventory.write import as_existing_cluster, write
from clusterspec.target.provider import ProviderOptions
from tests import owners_guide
from tests import shared_lab as labs

REPORTS = labs.REPORTS / "guide"
SUDO = '#!/bin/sh\nexec "$@" --write-to="$HOME/units"\n'
ACCEPTED = ("axfr-complete[the VPS]", "sso-user[Gitea]", "sso-user[Vault]", "sso-admin[Gitea]")


class Phone(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.end_headers()


@pytest.fixture
def phone():
    with ThreadingHTTPServer(("127.0.0.1", 0), Phone) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"json://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def destroyed(monkeypatch):
    """The shell of a lab of which only the persistent layer exists."""
    monkeypatch.setenv(NAME_VARIABLE, f"guide-{labs.CHECKOUT}")
    provider = LabProvider(load(labs.INVENTORY), ProviderOptions())
    provider.check()
    provider.destroy()
    network.NETNS.mkdir(exist_ok=True)  # `rebuild.residue` searches it
    try:
        with provider.open_rehearsal() as rehearsal:
            shell = rehearsal.shell
            for words in (("init",), ("apply", "-auto-approve")):
                command = ("tofu", "-chdir=terraform/00-persistent-auth", *words, "-input=false")
                shell.require("layer-00", shell.script("layer-00", command))
            shutil.rmtree(provider.state)
            yield shell
    finally:
        provider.destroy()
        shutil.rmtree(provider.persistent, ignore_errors=True)


def describe(shell):
    """Return the lab as an owner's inventory, which has no identity while there is no cluster."""
    lab = shell.operations.lab
    namespaces = {name: network.netns_name(lab.name, name) for name in lab.inventory.vantages}
    inventory = as_existing_cluster(
        lab.inventory, kubeconfig=lab.kubeconfig, identity="", namespaces=namespaces
    )
    inventory = replace(inventory, cluster=replace(inventory.cluster, identity=None))
    document = tomllib.loads(write(inventory) + lab.render("rebuild.toml"))
    document["rebuild"]["root"] = str(shell.folder)
    return document


class Terminal:
    """Runs the page's commands in their order, and keeps the working directory between them."""

    def __init__(self, shell, home, placeholders):
        (home / "cluster").symlink_to(shell.folder)
        (home / ".cache").symlink_to(Path.home() / ".cache")
        (home / "pwd").write_text(str(home))
        (home / "bin").mkdir()
        (home / "bin/sudo").write_text(SUDO)
        (home / "bin/sudo").chmod(0o700)
        path = os.pathsep.join(
            map(str, (home / "bin", Path(sys.executable).parent, shell.environment["PATH"]))
        )
        environment = {
            name: value for name, value in shell.environment.items() if not name.startswith("PYTEST_")
        }
        environment |= {
            "HOME": str(home),
            "PATH": path,
            "PYTHONPATH": str(labs.ROOT),
            "KUBECONFIG": str(shell.operations.lab.kubeconfig),
        }
        self.shell, self.home = replace(shell, folder=home, environment=environment), home
        self.placeholders, self.pending = placeholders, list(owners_guide.COMMANDS)

    def type(self, start, status=0):
        """Run the next command, which must begin with `start` and exit with `status`. Return its output."""
        line = self.pending.pop(0)
        assert line.startswith(start)
        for placeholder, value in self.placeholders.items():
            line = line.replace(placeholder, value)
        assert "ntfy" not in line
        log = REPORTS / f"{len(owners_guide.COMMANDS) - len(self.pending)}.txt"
        with log.open("wb") as output:
            found = self.shell.run(("bash", "-ec", f'{line}\npwd > "$HOME/pwd"'), output)
        self.shell = replace(self.shell, folder=Path((self.home / "pwd").read_text().strip()))
        assert found == status, f"{line}\n{log.read_text()}"
        return log.read_text()

    @property
    def verdicts(self):
        results = json.loads((self.shell.folder / "reports/out/results.json").read_text())
        return {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}


def test_the_guide_leads_from_a_destroyed_cluster_to_nightly_runs(destroyed, phone, tmp_path):
    REPORTS.mkdir(parents=True, exist_ok=True)
    lab, inventory = destroyed.operations.lab, tmp_path / "cluster-tests/inventory.toml"
    placeholders = {"talos-cluster": lab.inventory.cluster.name, "ntfys://ntfy.sh/TOPIC": phone}
    terminal = Terminal(destroyed, tmp_path, placeholders)

    terminal.type("clusterspec init")
    inventory.write_text(tomli_w.dumps(describe(destroyed)))
    terminal.type("cd")
    # Unlike the owner's repository, that of a lab that was never built lacks the files that Flux commits.
    findings = terminal.type("clusterspec decisions", Status.UNKNOWN)
    assert ("k8s/flux-system does not exist" in findings, "\n0 violations" in findings) == (True, True)

    plan = terminal.type("pytest", pytest.ExitCode.USAGE_ERROR)
    assert ("nothing is deleted" in plan, network.list_netns(lab.name)) == (True, ()), plan
    placeholders["HASH"] = re.findall(r"--confirm-plan=([0-9a-f]{64})", plan)[-1]
    terminal.type("pytest")
    assert {name: terminal.verdicts.get(name) for name in ACCEPTED} == dict.fromkeys(ACCEPTED, "pass")
    assert load(inventory).cluster.identity == (lab.state / "identity").read_text()

    terminal.type("clusterspec run")
    assert {terminal.verdicts[f"sso-{name}[Gitea]"] for name in ("admin", "promoted", "demoted")} == {"pass"}

    inventory.write_text(tomli_w.dumps(owners_guide.add_settings(tomllib.loads(inventory.read_text()))))
    terminal.type("echo")
    assert "is green" in terminal.type("clusterspec nightly")
    terminal.type("sudo")
    assert f"--inventory={inventory}" in (tmp_path / "units/clusterspec-nightly@lab.service").read_text()
    assert terminal.pending == []
