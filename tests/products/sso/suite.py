"""A user's suite from `clusterspec init`, which runs inside the sandbox against an empty API server."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core import paths
from clusterspec.target.programs import conda
from tests.apiserver import server
from tests.products.sso.directory import CLIENT_SECRET, PASSWORD, TOTP_SEED
from tests.products.sso.sandbox import Sandbox

_CREDENTIALS = {"PASSWORD": PASSWORD, "TOTP_SEED": TOTP_SEED, "CLIENT_SECRET": CLIENT_SECRET}


@dataclass(frozen=True)
class Suite:
    """`entry_module` is the module that provides the `clusterspec` command."""

    sandbox: Sandbox
    kubeconfig: Path
    entry_module: str

    @property
    def folder(self) -> Path:
        return self.sandbox.folder / "suite"

    def run_command(self, *arguments: object, **credentials: str) -> dict[str, Any]:
        """Run a subcommand, and return its JSON output with its terminal output under "log"."""
        argv = [
            "env",
            f"--chdir={self.folder}",
            sys.executable,
            "-m",
            self.entry_module,
            "--output=json",
            *arguments,
        ]
        environment = {"PYTHONPATH": paths.ROOT, "KUBECONFIG": self.kubeconfig, **_CREDENTIALS, **credentials}
        command = self.sandbox.build_command(argv, environment)
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        assert process.stdout, process.stderr
        return json.loads(process.stdout) | {"log": process.stderr}

    def expect_passes(self, *scenario_ids: str) -> Path:
        """Run scenarios that must all pass, and return the folder of the run."""
        return self.folder / "reports/out/runs" / self._run_scenarios("pass", *scenario_ids)["run_id"]

    def expect_failures(self, reasons_by_id: Mapping[str, str], **credentials: str) -> None:
        """Run scenarios that must all fail, each with the given text in its reason."""
        for scenario in self._run_scenarios("fail", *reasons_by_id, **credentials)["scenarios"]:
            assert reasons_by_id[scenario["id"]] in scenario["reason"]

    def _run_scenarios(self, verdict: str, *scenario_ids: str, **credentials: str) -> dict[str, Any]:
        output = self.run_command("run", *scenario_ids, **credentials)
        verdicts = {scenario["id"]: scenario["verdict"] for scenario in output.get("scenarios", ())}
        assert verdicts == dict.fromkeys(scenario_ids, verdict), output["log"]
        for file in filter(Path.is_file, self.folder.rglob("*")):
            content = file.read_bytes()
            assert not [
                name for name, secret in (_CREDENTIALS | credentials).items() if secret.encode() in content
            ], file
        return output


@contextmanager
def create_suite(
    sandbox: Sandbox, *inventory_parts: str, entry_module: str = "clusterspec"
) -> Iterator[Suite]:
    """Create a suite with the features of this package. `inventory_parts` are templates in config/."""
    for artifact in ("kubernetes", "etcd-for-tests"):  # the sandbox cannot download them
        conda.programs(artifact)
    with ExitStack() as stack:
        api_server = sandbox.call(lambda: stack.enter_context(server.started(sandbox.folder)))
        suite = Suite(sandbox, api_server.kubeconfig, entry_module)
        suite.folder.mkdir()
        output = suite.run_command("init", suite.folder)
        assert output["exit_status"] == 0, output["log"]
        with (suite.folder / "inventory.toml").open("a") as inventory:
            inventory.writelines(f"\n{sandbox.render_config(name).read_text()}" for name in inventory_parts)
        shutil.copytree(Path(__file__).with_name("features"), suite.folder / "features", dirs_exist_ok=True)
        yield suite
