"""Configure the command that runs TFLint."""

from pathlib import Path

from clusterspec.inventory import Strict
from clusterspec.provisioning.lab.variants.backlog import checkout


def completed(inventory: Strict, _workspace: Path) -> Strict:
    """Return the inventory with `repository.tflint` set."""
    return checkout.with_repository_commands(inventory, tflint=("tflint",))
