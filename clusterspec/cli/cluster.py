"""The cluster that the shared options of a command line mean."""

from __future__ import annotations

import argparse
from pathlib import Path

from clusterspec.inventory import Inventory, load
from clusterspec.provisioning.credentials import directed


def described(given: argparse.Namespace, file: Path) -> Inventory:
    """The inventory, directed to the cluster of ``--kubeconfig`` and ``--context``. Raises ``Problem``."""
    return directed(load(file), getattr(given, "kubeconfig", None), getattr(given, "context", None))
