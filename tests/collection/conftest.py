"""A small specification of its own, run by the real fixtures against a target that is none."""

import functools
import json
import os
import re
import shutil
import sys
import textwrap
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.redaction import shapes
from tests import warm
from tests.collection import isolation  # noqa: F401 - otherwise each in-process run would add another audit hook

ROOT = Path(__file__).parents[2]
INVENTORY = (Path(__file__).parent / "inventory.toml").read_text()
_REDACTED = functools.cache(shapes.redact_patterns)
"""Each run records the same thousand texts of the known issues."""

FEATURE = """\
@conformance
Feature: Water boils

  Scenario: It is hot
    Given a kettle
    Then it is hot
"""
STEPS = """\
from pytest_bdd import given, scenarios, then, when

scenarios("water/kettle.feature")


@given("a kettle", target_fixture="kettle")
def kettle(target):
    return {"degrees": 100}


@then("it is hot")
def hot(kettle):
    assert kettle["degrees"] > 90
"""


def with_ids(feature: str, name: str) -> str:
    """Give each scenario that has no id one, in the line before it, so that no line moves."""
    lines = feature.splitlines()
    for number, line in enumerate(lines):
        before = lines[number - 1].strip() if number else ""
        if re.match(r"\s*Scenario( Outline)?:", line) and "@id:" not in before and not before.startswith("#"):
            lines[number - 1] = f"  @id:{re.sub('[^a-z0-9]+', '-', name)}-{number} {before}".rstrip()
    return "\n".join([*lines, ""])


@dataclass
class Suite:
    """A checkout in a temporary folder."""

    pytester: pytest.Pytester

    @property
    def environment(self) -> dict[str, str]:
        """For processes of its own."""
        return {
            "PYTHONPATH": str(ROOT),
            "PYTHONDONTWRITEBYTECODE": "",  # to compile the modules is most of what a process does
            "XDG_STATE_HOME": str(self.root / "state"),
        }

    @property
    def root(self) -> Path:
        return self.pytester.path

    def write(self, name: str, text: str) -> None:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text))

    def add(self, name: str, feature: str = FEATURE, steps: str = STEPS) -> None:
        """One feature and its twin; ``name`` is their common stem."""
        self.write(f"features/{name}.feature", with_ids(feature, name))
        self.write(f"steps/{name}.py", steps.replace("water/kettle", name))

    def pin(self, *lines: str, profile: str = "conformance") -> None:
        """Write a pin file: "water-kettle-3: run"."""
        self.write("inventories/lab.pins", "\n".join([f"[{profile}]", *lines, ""]))

    @property
    def pins(self) -> list[str]:
        """The lines of the pin file that pin a scenario."""
        lines = (self.root / "inventories/lab.pins").read_text().splitlines()
        return [line for line in lines if ": " in line and not line.startswith("#")]

    def run(self, *arguments: str) -> pytest.RunResult:
        """In this process: quick, and good for all but workers and signals."""
        return self.pytester.runpytest_inprocess(*arguments)

    def run_alone(self, *arguments: str) -> pytest.RunResult:
        """In a process of its own."""
        done = warm.run(["pytest", *arguments], cwd=self.root, env=os.environ | self.environment)
        sys.stdout.write(done.stdout + done.stderr)  # pytest shows it if the test fails
        return pytest.RunResult(done.returncode, done.stdout.splitlines(), done.stderr.splitlines(), 0.0)

    def record(self) -> dict[str, Any]:
        """The record of the only run."""
        (file,) = (self.root / "reports" / "out" / "runs").glob("*/run.json")
        found: dict[str, Any] = json.loads(file.read_text())
        return found

    def verdicts(self) -> dict[str, str]:
        return {each["name"]: each["verdict"] for each in self.record()["scenarios"]}

    def results(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads((self.root / "reports" / "out" / "results.json").read_text())
        return found

    @property
    def built(self) -> int:
        """How often the target was built."""
        file = self.root / "builds"
        return len(file.read_text().splitlines()) if file.exists() else 0


def checkout(folder: Path, *plugins: str) -> None:
    """Write what a checkout has besides its specification and its inventory."""
    shutil.copy(ROOT / "pyproject.toml", folder)
    every = ["tests.collection.fake_target", *plugins]
    (folder / "conftest.py").write_text(
        "from clusterspec.runner.loading import modules\n"
        "def pytest_addhooks(pluginmanager):\n"
        "    modules.register(pluginmanager, modules.REQUIRED_MODULES)\n"
        f"    for name in {every!r}:\n"
        "        pluginmanager.import_plugin(name)\n"
    )


@pytest.fixture
def suite(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> Suite:
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(pytester.path / "cache"))
    monkeypatch.setattr(shapes, "redact_patterns", _REDACTED)
    checkout(pytester.path)
    made = Suite(pytester)
    made.write("inventories/lab.toml", INVENTORY)
    return made
