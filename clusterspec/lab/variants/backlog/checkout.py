"""Use the lab's platform checkout as the inventory's `[repository]`, where scenarios run the lab's programs."""

import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

from clusterspec.lab.lab import Lab, require_section
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory import StrictInventory
from clusterspec.target.inventory.services import Repository

FOLDER = "platform"
_PROGRAMS = "programs"


def completed(inventory: StrictInventory, workspace: Path) -> StrictInventory:
    """Return the inventory with `[repository]` set to the checkout, with the lab's programs and clusterspec on PATH."""
    search_path = f"{workspace / _PROGRAMS}:{Path(sys.executable).parent}"
    environment = ("sh", "-c", 'PATH="$0:$PATH" exec ./enter "$@"', search_path)
    return replace(inventory, repository=Repository(workspace / FOLDER, environment=environment))


def with_repository_commands(inventory: StrictInventory, **commands: Any) -> StrictInventory:
    """Return the inventory with further keys of `[repository]`."""
    return replace(
        inventory, repository=replace(require_section(inventory.repository, "repository"), **commands)
    )


def start(lab: Lab) -> None:
    """Symlink the lab's programs to a fixed path, so that the inventory can refer to them before they are built."""
    link = lab.workspace / _PROGRAMS
    if link.resolve() != lab.artifacts.bin.resolve():
        link.unlink(missing_ok=True)
        link.symlink_to(lab.artifacts.bin)


UNIT: Unit[Lab] = Unit(name="operator_programs", layer=Layer.INFRASTRUCTURE, start=start)
