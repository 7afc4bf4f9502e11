"""Find the lab's bootstrap units by importing the modules that define `UNIT` or `UNITS`.

The default units are in the `layer_*` packages; variants add, replace or remove units. Each Flux Kustomization has a
generated unit, to which the tables `MORE`, `TIMEOUTS` and `AFTER` add readiness checks, a timeout and dependencies. A
backlog item is a nested variant, such as `backlog/website`. The bootstrap continues if one of its units fails.
"""

import importlib
import inspect
import pkgutil
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from clusterspec.lab import units, variants
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import kustomization
from clusterspec.lab.variants import composition
from clusterspec.target.graph import Unit


def discover(variant_names: Sequence[str] = ()) -> tuple[Unit[Lab], ...]:
    """Return the default units, changed by the variants in this order: Flux units, subset, removals, additions."""
    default_units = (
        *collect_from_layers("UNIT"),
        *(unit for units in collect_from_layers("UNITS") for unit in units),
    )
    if variants.find_standalone(variant_names):
        default_units = ()
    if not variant_names:
        return default_units
    units_by_name = {unit.name: unit for unit in _recreate_flux_units(default_units, variant_names)}
    if subset := variants.find_subset(variant_names):
        units_by_name = {name: units_by_name[name] for name in subset.units}
    for variant in variants.load(variant_names):
        units_by_name = {
            name: unit for name, unit in units_by_name.items() if name not in variant.without_units
        }
        units_by_name |= {unit.name: unit for unit in _list_variant_units(variant)}
    optional = _backlog_unit_names(variant_names) - {unit.name for unit in default_units}
    return tuple(
        replace(unit, optional=True) if name in optional else unit for name, unit in units_by_name.items()
    )


def _recreate_flux_units(default_units: Sequence[Unit[Lab]], variant_names: Sequence[str]) -> list[Unit[Lab]]:
    """Replace the units of the Flux Kustomizations, because the variants change the repository."""
    default_flux_names = {unit.name for unit in kustomization.create_units({}, {})}
    extra_checks = _merge_tables("MORE", variant_names)
    timeouts = _merge_tables("TIMEOUTS", variant_names)
    extra_dependencies = _merge_tables("AFTER", variant_names)
    repository = composition.compose_repository(variant_names)
    flux_units = kustomization.create_units(extra_checks, timeouts, repository, extra_dependencies)
    return [*(unit for unit in default_units if unit.name not in default_flux_names), *flux_units]


def _list_variant_units(variant: variants.Variant) -> Iterator[Unit[Lab]]:
    yield from _collect_from_variant(variant, "UNIT")
    for listed_units in _collect_from_variant(variant, "UNITS"):
        yield from listed_units


def _backlog_unit_names(variant_names: Sequence[str]) -> set[str]:
    """Return the names of the units that backlog items add, including the units for their Kustomizations."""
    added_units: list[Unit[Lab]] = []
    for variant in variants.load(variant_names):
        if variant.is_item:
            added_units += _list_variant_units(variant)
            added_units += kustomization.create_units({}, {}, variant.folder / "platform")
    return {unit.name for unit in added_units}


def collect_from_layers(name: str) -> Iterator[Any]:
    """Yield the named constant from every layer module that defines it, sorted by layer and module."""
    for layer in sorted(pkgutil.iter_modules(units.__path__), key=lambda module_info: module_info.name):
        if layer.ispkg and layer.name.startswith("layer_"):
            yield from _collect_from_package(f"{units.__name__}.{layer.name}", name)


def collect_from_variants(name: str, variant_names: Sequence[str]) -> Iterator[Any]:
    """Yield the named attribute from every module of these variants that defines it."""
    for variant in variants.load(variant_names):
        yield from _collect_from_variant(variant, name)


def _collect_from_variant(variant: variants.Variant, name: str) -> Iterator[Any]:
    return _collect_from_package(f"{variants.__name__}.{variant.name.replace('/', '.')}", name)


def _merge_tables(name: str, variant_names: Sequence[str]) -> dict[str, Any]:
    """Merge the dictionaries called `name` from the services layer and the variants; variants take precedence."""
    tables = (
        *_collect_from_package(f"{units.__name__}.layer_02_services", name),
        *collect_from_variants(name, variant_names),
    )
    return {key: value for table in tables for key, value in table.items()}


def _collect_from_package(package: str, name: str) -> Iterator[Any]:
    folders = importlib.import_module(package).__path__
    for module_info in sorted(pkgutil.iter_modules(folders), key=lambda module_info: module_info.name):
        module = importlib.import_module(f"{package}.{module_info.name}")
        if hasattr(module, name) and not inspect.ismodule(getattr(module, name)):  # skip imported modules
            yield getattr(module, name)
