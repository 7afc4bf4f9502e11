"""The scenarios of Talos, run by `clusterspec run` as a user does."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core import paths
from clusterspec.target.inventory import Node
from tests import warm
from tests.apiserver.server import ApiServer
from tests.products import built

REBOOT = "talos-worker-reboots"
OBSERVING = (
    *("talos-answers", "talos-booted", "talos-conditions-met", "talos-extensions", "talos-health"),
    *("talos-needs-certificate", "talos-no-diagnostics", "talos-version"),
)


@dataclass(frozen=True)
class Results:
    """The JSON answer of a run."""

    answer: Mapping[str, Any]

    @property
    def verdicts(self) -> dict[str, str]:
        return {each["id"]: each["verdict"] for each in self.answer["scenarios"]}

    def of(self, scenario: str) -> Mapping[str, Any]:
        (found,) = (each for each in self.answer["scenarios"] if each["id"] == scenario)
        return found

    def causes(self, scenario: str) -> dict[tuple[str, str], str]:
        """The message of each cause in the report, by its object and its reason."""
        return {(each["object"], each["reason"]): each["message"] for each in self.of(scenario)["diagnosis"]}


def run(
    folder: Path, server: ApiServer, nodes: tuple[Node, ...], talosconfig: Path, more: str, *words: str
) -> Results:
    """Run scenarios against these nodes. more: further tables of the inventory."""
    identity = server.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
    tables = "".join(
        f'[[nodes]]\nname = "{n.name}"\nrole = "{n.role}"\naddress = "{n.address}"\n' for n in nodes
    )
    (folder / "inventory.toml").write_text(
        f'schema = 1\n[cluster]\nname = "talos"\nkubeconfig = "kubeconfig"\nidentity = "{identity}"\n'
        f'[credentials]\nkubeconfig.file = "{server.kubeconfig}"\ntalosconfig.file = "{talosconfig}"\n'
        f'[node]\nservices = "talos"\n{tables}{more}'
    )
    path = f"{built.programs('talosctl')}{os.pathsep}{os.environ['PATH']}"
    environment = {
        **os.environ,
        "PATH": path,
        "HOME": str(folder),
        "CLUSTERSPEC_CACHE": str(folder / "cache"),
    }
    environment["PYTHONPATH"] = str(paths.ROOT)
    done = warm.run(("clusterspec", "--output=json", "run", *words), cwd=folder, env=environment)
    answer = json.loads(done.stdout or "{}")
    assert answer.get("scenarios"), done.stdout + done.stderr
    return Results(answer)
