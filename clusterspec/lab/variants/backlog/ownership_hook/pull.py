"""Pull the Flux manifests into the checkout. The pre-commit hook needs them to render the root Kustomization."""

from clusterspec.lab.lab import Lab
from clusterspec.lab.variants.backlog import checkout
from clusterspec.target.graph import Layer, Unit


def start(lab: Lab) -> None:
    """Fast-forward the checkout to the commit that the Flux installation pushed."""
    lab.run(["git", "-C", lab.workspace / checkout.FOLDER, "pull", "--ff-only"])


UNIT: Unit[Lab] = Unit(name="operator_pull", layer=Layer.CONFIGURATION, needs=("repository",), start=start)
