"""Find the lab's units: the `UNIT`, or the `UNITS`, of every module in a layer's folder or in a variant's."""

from __future__ import annotations

import importlib
import inspect
import pkgutil
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from clusterspec.provisioning.lab import units, variants
from clusterspec.provisioning.lab.units import kustomization
from clusterspec.provisioning.lab.variants import composition

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from clusterspec.provisioning.graph import Unit
    from clusterspec.provisioning.lab.lab import Lab


def discover(chosen: Sequence[str] = ()) -> tuple[Unit[Lab], ...]:
    """Return all units of a lab with these variants."""
    found = (*declared("UNIT"), *(unit for units in declared("UNITS") for unit in units))
    if variants.standalone(chosen):
        found = ()
    if not chosen:
        return found
    of_flux = {unit.name for unit in kustomization.units({}, {})}
    more = _joined("MORE", chosen)
    timeouts, after = _joined("TIMEOUTS", chosen), _joined("AFTER", chosen)
    anew = kustomization.units(more, timeouts, composition.repository(chosen), after)
    named = {unit.name: unit for unit in (*(one for one in found if one.name not in of_flux), *anew)}
    if subset := variants.find_subset(chosen):
        named = {name: named[name] for name in subset.units}
    for variant in variants.load(chosen):
        several = (unit for units in _of(variant, "UNITS") for unit in units)
        named = {name: unit for name, unit in named.items() if name not in variant.without_units}
        named |= {unit.name: unit for unit in (*_of(variant, "UNIT"), *several)}
    optional = _of_items(chosen) - {unit.name for unit in found}
    return tuple(replace(unit, optional=True) if name in optional else unit for name, unit in named.items())


def _of_items(chosen: Sequence[str]) -> set[str]:
    """Return the names of the units that backlog items add, including the units for their Kustomizations."""
    return {
        unit.name
        for item in variants.load(chosen)
        if item.is_item
        for units in (
            _of(item, "UNIT"),
            *_of(item, "UNITS"),
            kustomization.units({}, {}, item.folder / "platform"),
        )
        for unit in units
    }


def declared(name: str) -> Iterator[Any]:
    """Yield the named constant from every layer module that defines it, sorted by layer and module."""
    for layer in sorted(pkgutil.iter_modules(units.__path__), key=lambda found: found.name):
        if layer.ispkg and layer.name.startswith("layer_"):
            yield from _below(f"{units.__name__}.{layer.name}", name)


def of_variants(name: str, chosen: Sequence[str]) -> Iterator[Any]:
    """Yield the named attribute from every module of these variants that defines it."""
    for variant in variants.load(chosen):
        yield from _of(variant, name)


def _of(variant: variants.Variant, name: str) -> Iterator[Any]:
    return _below(f"{variants.__name__}.{variant.name.replace('/', '.')}", name)


def _joined(name: str, chosen: Sequence[str]) -> dict[str, Any]:
    tables = (*_below(f"{units.__name__}.layer_02_services", name), *of_variants(name, chosen))
    return {key: value for table in tables for key, value in table.items()}


def _below(package: str, name: str) -> Iterator[Any]:
    folders = importlib.import_module(package).__path__
    for found in sorted(pkgutil.iter_modules(folders), key=lambda one: one.name):
        module = importlib.import_module(f"{package}.{found.name}")
        if hasattr(module, name) and not inspect.ismodule(getattr(module, name)):  # skip imported modules
            yield getattr(module, name)
