"""The faults, by the chapter that they break; `clusterspec faults list` lists them.

Every constant of type Fault in a module of this package is found.

The lab cannot have a node with a wrong clock: its hosts share the clock of their machine. Every fault that makes a node
unreachable turns the comparison of the clocks red, libfaketime shifts the clock of the identity provider's pod, and the
incident node-clock-off reads every node's clock.
"""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Iterator, Mapping

from clusterspec.diagnosis.scenario import Name
from clusterspec.faults.fault import Fault


def discover() -> Mapping[str, Fault]:
    """Return all faults of the catalogue by their slugs, sorted.

    Raises:
        ValueError: two faults have the same slug.

    """
    found: dict[str, Fault] = {}
    for fault in _constants():
        if fault.slug in found:
            raise ValueError(f"two faults are called {fault.slug!r}")
        found[fault.slug] = fault
    return dict(sorted(found.items()))


def relation() -> Mapping[str, tuple[str, ...]]:
    """Return the patterns of scenarios that may fail, by the slug of the cause."""
    found: dict[str, tuple[str, ...]] = {}
    for fault in discover().values():
        found[fault.cause] = (*found.get(fault.cause, ()), *fault.must_fail, *fault.may_fail)
    return found


def causes(scenario: Name) -> tuple[str, ...]:
    """Return the causes of the faults with which a scenario must fail."""
    return tuple(dict.fromkeys(each.cause for each in discover().values() if each.turns(scenario)))


def _constants() -> Iterator[Fault]:
    for module in sorted(pkgutil.iter_modules(__path__), key=lambda each: each.name):
        held = vars(importlib.import_module(f"{__name__}.{module.name}"))
        yield from (value for value in held.values() if isinstance(value, Fault))
