"""A user's suite for one application, which runs on loopback. A test module imports the three fixtures."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.core import paths
from tests import warm
from tests.apiserver.notes_app import NotesApp, serve_notes

REQUEST = 'When the client sends GET to "{extra.app.url}"; Then the response status is 200'


@dataclass
class Suite:
    folder: Path
    app: NotesApp
    environment: dict[str, str]
    installed_python: Path | None

    def start(self, *words: str, start=warm.run):
        """Run a module, from the checkout or from the installed wheel."""
        if self.installed_python is None:
            return start(words, cwd=self.folder, env=self.environment)
        command = [self.installed_python, "-m", *words]
        return subprocess.run(
            command, cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False
        )

    def run(self, *words: str) -> tuple[int, str]:
        process = self.start("clusterspec", *words)
        return process.returncode, process.stdout + process.stderr

    def write_feature(self, name: str, steps: str, tags: str = "") -> None:
        lines = ["@conformance", f"Feature: {name}", "  When this fails, nobody finds the notes.", ""]
        lines += [
            f"  @id:{name} {tags}",
            f"  Scenario: {name}",
            *(f"    {step}" for step in steps.split("; ")),
        ]
        (self.folder / f"features/{name}.feature").write_text("\n".join(lines) + "\n")

    def read_verdicts(self) -> dict[str, str]:
        results = json.loads((self.folder / "reports/out/results.json").read_text())
        return {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}


@pytest.fixture
def installed_python():
    """None runs the commands from the checkout."""


@pytest.fixture
def empty(tmp_path, installed_python):
    (tmp_path / "suite").mkdir()
    environment = os.environ | {
        "KUBECONFIG": str(tmp_path / "absent"),
        "XDG_STATE_HOME": str(tmp_path / "state"),
        "CLUSTERSPEC_CACHE": str(tmp_path / "cache"),
        "PYTHONPATH": "" if installed_python else str(paths.ROOT),
        "PYTHONDONTWRITEBYTECODE": "",
        "TESTER_PASSWORD": "a-long-test-password",
    }
    with serve_notes() as app:
        yield Suite(tmp_path / "suite", app, environment, installed_python)


@pytest.fixture
def suite(empty):
    assert empty.run("init", empty.app.urls["app"])[0] == 0
    (empty.folder / "features/app.feature").unlink()
    return empty
