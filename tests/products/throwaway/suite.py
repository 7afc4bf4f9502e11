"""A user's suite from `clusterspec init`, inside the checkout of a sample repository."""

from __future__ import annotations

import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run, Scenario
from tests.products.throwaway.engine import HERE, NODE_IMAGE, Engine

SHORT_WATCH = 'min_uptime = "20s"\n'
_KIND_SETTINGS = (
    f'[throwaway]\nimage = "{NODE_IMAGE}"\nkind_config = "{HERE / "node/kind.yaml"}"\n{SHORT_WATCH}'
    'ingress_image = "clusterspec.lab/traefik:3.7.1"\n'
)
_SSO_SETTINGS = """
[throwaway.credentials.alice]
kubernetes_secret = { namespace = "keycloak", name = "users", key = "ALICE_PASSWORD" }

[credentials.alice]
environment = "PRODUCTION_PASSWORD"

[users.alice]
password_credential = "alice"
hosts = ["auth.home.example"]
"""


@dataclass(frozen=True)
class Result:
    """The exit status, the terminal output and the record of a run."""

    exit_status: int
    log: str
    run: Run

    @property
    def verdicts(self) -> dict[str, str]:
        return {scenario.id: scenario.verdict.value for scenario in self.run.scenarios}

    def get_scenario(self, scenario_id: str) -> Scenario:
        return next(scenario for scenario in self.run.scenarios if scenario.id == scenario_id)


@dataclass(frozen=True)
class Suite:
    engine: Engine
    checkout: Path

    @property
    def log_file(self) -> Path:
        return self.checkout.with_suffix(".log")

    def start_bootstrap(self, *options: str) -> subprocess.Popen[bytes]:
        """Start `pytest -m bootstrap --target=throwaway`."""
        argv = [sys.executable, "-m", "pytest", "-m", "bootstrap", "--target=throwaway", *options]
        with self.log_file.open("wb") as log:
            return subprocess.Popen(
                self.engine.build_command(*argv), cwd=self.checkout, stdout=log, stderr=log
            )

    def run_bootstrap(self, *options: str) -> Result:
        """Like `start_bootstrap`, but wait for the result."""
        exit_status, log = self.start_bootstrap(*options).wait(), self.log_file.read_text()
        folders = store.list_saved_runs(self.checkout / "reports/out")
        assert folders, log
        return Result(exit_status, log, store.load(max(folders)))


def create_suite(engine: Engine, checkout: Path, *features: str) -> Suite:
    """Run `init`, select the node image, and add these files of features/."""
    engine.run("env", f"--chdir={checkout}", sys.executable, "-m", "clusterspec", "init", "--repository=.")
    inventory = checkout / "inventory.toml"
    settings = inventory.read_text().replace("[throwaway]\n", _KIND_SETTINGS)
    inventory.write_text(settings + (_SSO_SETTINGS if "sso" in features else ""))
    for name in features:
        shutil.copy(HERE / f"features/{name}.feature", checkout / "features")
    return Suite(engine, checkout)
