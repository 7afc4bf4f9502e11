"""Resolves the target cluster from the shared command-line options."""

import argparse
from pathlib import Path

from clusterspec.target.credentials import apply_kubeconfig_overrides
from clusterspec.target.inventory import ParsedInventory, load


def load_inventory(args: argparse.Namespace, file: Path) -> ParsedInventory:
    """Load the inventory and apply ``--kubeconfig`` and ``--context`` to it. Raises ``UserError``."""
    return apply_kubeconfig_overrides(
        load(file), getattr(args, "kubeconfig", None), getattr(args, "context", None)
    )
