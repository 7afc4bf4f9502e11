"""Configure the command that runs TFLint."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.provisioning.lab.variants.backlog import checkout

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.inventory import Strict


def completed(inventory: Strict, _workspace: Path) -> Strict:
    """Return the inventory with `repository.tflint` set."""
    return checkout.with_repository_commands(inventory, tflint=("tflint",))
