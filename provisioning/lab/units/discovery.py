"""Find the lab's units: the `UNIT`, or the `UNITS`, of every module in a layer's folder."""

from __future__ import annotations

import importlib
import pkgutil
from typing import TYPE_CHECKING, Any

from clusterspec.provisioning.lab import units

if TYPE_CHECKING:
    from collections.abc import Iterator

    from clusterspec.provisioning.graph import Unit
    from clusterspec.provisioning.lab.lab import Lab


def discover() -> tuple[Unit[Lab], ...]:
    """Return all units."""
    return (*declared("UNIT"), *(unit for units in declared("UNITS") for unit in units))


def declared(name: str) -> Iterator[Any]:
    """Yield the value of a constant of each module that has it, in the same order."""
    for layer in sorted(pkgutil.iter_modules(units.__path__), key=lambda found: found.name):
        if layer.ispkg and layer.name.startswith("layer_"):
            package = importlib.import_module(f"{units.__name__}.{layer.name}")
            for found in sorted(pkgutil.iter_modules(package.__path__), key=lambda one: one.name):
                module = importlib.import_module(f"{package.__name__}.{found.name}")
                if hasattr(module, name):
                    yield getattr(module, name)
