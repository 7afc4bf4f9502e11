"""Configure the command that lists the volumes on the hypervisor."""

from dataclasses import replace
from pathlib import Path

from clusterspec.lab.lab import require_section
from clusterspec.lab.variants.backlog import checkout
from clusterspec.target.inventory import StrictInventory


def completed(inventory: StrictInventory, workspace: Path) -> StrictInventory:
    """Return the inventory with `storage.list_volumes` set."""
    command = (str(workspace / checkout.FOLDER / "scripts/cluster-volumes"), "list")
    return replace(
        inventory, storage=replace(require_section(inventory.storage, "storage"), list_volumes=command)
    )
