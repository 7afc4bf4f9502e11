"""Pull the Flux manifests into the checkout. The pre-commit hook needs them to render the root Kustomization."""

from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.lab import Lab
from clusterspec.provisioning.lab.variants.backlog import checkout


def start(lab: Lab) -> None:
    """Fast-forward the checkout to the commit that the Flux installation pushed."""
    lab.run(["git", "-C", lab.workspace / checkout.FOLDER, "pull", "--ff-only"])


UNIT: Unit[Lab] = Unit(name="operator_pull", layer=Layer.CONFIGURATION, needs=("repository",), start=start)
