"""A suite without a cluster, made from an example as examples/README.md describes."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core import paths
from tests.products.applications.servers import API_KEY, PASSWORD, PORTS
from tests.products.sso.sandbox import Sandbox

_SHORT_TIMEOUTS = '\n[timeouts]\nwebsite_answers = "25s"\n'


@dataclass(frozen=True)
class Suite:
    sandbox: Sandbox
    application: str

    @property
    def folder(self) -> Path:
        return self.sandbox.folder / "suite"

    def create(self) -> None:
        example = paths.ROOT / "examples" / self.application
        settings = (example / "settings.toml").read_text().replace("https://", "http://")
        for host, port in PORTS.items():
            settings = settings.replace(f"{host}.example.org", f"127.0.0.1:{port}")
        self.folder.mkdir()
        output = self.run_command("init", tomllib.loads(settings)["extra"][self.application]["url"])
        assert output["exit_status"] == 0, output["log"]
        with (self.folder / "inventory.toml").open("a") as inventory:
            inventory.write(f"\n{settings}")
        shutil.copytree(example / "features", self.folder / "features/examples")

    def run_scenarios(self, verdict: str, *arguments: str) -> dict[str, str]:
        """Run scenarios that must all have a verdict, and return their reasons by id."""
        inventory = self.folder / "inventory.toml"
        settings = inventory.read_text()
        inventory.write_text(settings + (_SHORT_TIMEOUTS if verdict == "fail" else ""))
        output = self.run_command("run", *arguments)
        inventory.write_text(settings)
        print(output["log"])  # noqa: T201 - pytest shows it after a failure
        scenarios = output.get("scenarios", ())
        assert {scenario["verdict"] for scenario in scenarios} == {verdict}, output["log"]
        return {scenario["id"]: scenario["reason"] for scenario in scenarios}

    def read_step_verdicts(self, scenario_id: str) -> dict[str, str]:
        """Return the verdicts of a scenario's steps in the latest run, by their text."""
        record = json.loads(max(self.folder.glob("reports/out/runs/*/run.json")).read_text())
        (scenario,) = (scenario for scenario in record["scenarios"] if scenario["id"] == scenario_id)
        return {step["text"]: step["verdict"] for step in scenario["steps"]}

    def run_command(self, *arguments: object) -> dict[str, Any]:
        """Run a subcommand, and return its JSON output with its terminal output under "log"."""
        argv = [
            "env",
            f"--chdir={self.folder}",
            sys.executable,
            "-m",
            "clusterspec",
            "--output=json",
            *arguments,
        ]
        environment = {
            "PYTHONPATH": paths.ROOT,
            f"{self.application.upper()}_PASSWORD": PASSWORD,
            "CHANGEDETECTION_API_KEY": API_KEY,
        }
        command = self.sandbox.build_command(argv, environment)
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        assert process.stdout, process.stderr
        for file in filter(Path.is_file, self.folder.rglob("*")):
            assert not [secret for secret in (PASSWORD, API_KEY) if secret.encode() in file.read_bytes()], (
                file
            )
        return json.loads(process.stdout) | {"log": process.stderr}
