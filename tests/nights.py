"""`clusterspec nightly` with the specification and the fake target of a test: python -m tests.nights ROOT ARGUMENTS."""

import importlib
import os
import subprocess
import sys
from pathlib import Path

from clusterspec import cli
from clusterspec.cli.commands import nightly as nightly_command
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.target import provider
from tests import warm
from tests.collection.conftest import FEATURE, INVENTORY, ROOT, STEPS, checkout, with_ids

KETTLE = STEPS.replace(
    '"degrees": 100', '"degrees": 20 if __import__("pathlib").Path("cold").exists() else 100'
)
"""Steps that notice the fault."""
PINS = "[conformance]\nwater-kettle-3: run\nwater-pot-3: run\n"


def written(root: Path, cluster: str, nightly: str = "", steps: str = KETTLE) -> Path:
    """Write a checkout with two scenarios, both pinned; return the path of its inventory."""
    root.mkdir(parents=True, exist_ok=True)
    checkout(root, "tests.collection.fake_fault")
    for name, text in (("water/kettle", steps), ("water/pot", STEPS.replace("water/kettle", "water/pot"))):
        for file, content in (
            (f"features/{name}.feature", with_ids(FEATURE, name)),
            (f"steps/{name}.py", text),
        ):
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            (root / file).write_text(content)
    inventory = root / "inventories/lab.toml"
    inventory.parent.mkdir(exist_ok=True)
    inventory.write_text(INVENTORY.replace('"fake"', f'"{cluster}"') + f"\n{nightly}")
    inventory.with_suffix(".pins").write_text(PINS)
    return inventory


def night(root: Path, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run a night of such a checkout, in a process of its own."""
    inventory = f"--inventory={root / 'inventories/lab.toml'}"
    command = ["tests.nights", str(root), inventory, *arguments]
    surroundings = {
        **os.environ,
        "CLUSTERSPEC_CACHE": str(root / "cache"),
        "PYTHONDONTWRITEBYTECODE": "",  # to compile the modules is most of what a process does
        "PYTHONPATH": str(ROOT),
        "XDG_STATE_HOME": str(root / "state"),
        **environment,
    }
    return warm.run(command, env=surroundings, cwd=root)


if __name__ == "__main__":
    # Not imported above: the second one replaces the catalogue of faults.
    fake = importlib.import_module("tests.collection.fake_target")
    importlib.import_module("tests.collection.fake_fault")
    here = Path(sys.argv[1])
    nightly_command.NightlyConfig = lambda **fields: NightlyConfig(**fields | {"root": here})
    provider.provider_for = lambda inventory, options: fake.FakeProvider(here, inventory, options, "")
    sys.exit(cli.main(["nightly", *sys.argv[2:]]))
