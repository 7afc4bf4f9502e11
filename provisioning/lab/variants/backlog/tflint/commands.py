"""Configure the command that runs TFLint.

The lab calls the `completed` hook to add this variant's settings to the inventory, the description of the cluster
under test.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.provisioning.lab.variants.backlog import checkout

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.inventory import Strict


def completed(inventory: Strict, _workspace: Path) -> Strict:
    """Return the inventory with `repository.tflint` set."""
    return checkout.with_repository_commands(inventory, tflint=("tflint",))
