"""The operator pulls Flux' own manifests. Without them the root does not render, and the hook can judge no commit."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.variants.backlog import checkout

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.lab import Lab


def start(lab: Lab) -> None:
    """Bring the checkout to the commit of layer 02."""
    lab.run(["git", "-C", lab.workspace / checkout.FOLDER, "pull", "--ff-only"])


UNIT: Unit[Lab] = Unit(name="operator_pull", layer=Layer.CONFIGURATION, needs=("repository",), start=start)
