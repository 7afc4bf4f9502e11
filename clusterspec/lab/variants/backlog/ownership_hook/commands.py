"""Configure the command that installs the repository's Git hooks."""

from pathlib import Path

from clusterspec.lab.variants.backlog import checkout
from clusterspec.target.inventory import StrictInventory


def completed(inventory: StrictInventory, _workspace: Path) -> StrictInventory:
    """Return the inventory with `repository.install_hooks` set."""
    return checkout.with_repository_commands(
        inventory, install_hooks=("git", "config", "core.hooksPath", ".githooks")
    )
