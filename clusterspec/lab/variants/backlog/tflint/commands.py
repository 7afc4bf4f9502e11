"""Configure the command that runs TFLint."""

from pathlib import Path

from clusterspec.lab.variants.backlog import checkout
from clusterspec.target.inventory import StrictInventory


def completed(inventory: StrictInventory, _workspace: Path) -> StrictInventory:
    """Return the inventory with `repository.tflint` set."""
    return checkout.with_repository_commands(inventory, tflint=("tflint",))
