"""The fault catalogue, grouped by category. Run `clusterspec faults list` to see all faults.

Every `Fault` constant in a module of this package is discovered automatically.

No fault skews a node's clock, because lab nodes share the host's clock. Instead, every fault that makes a node
unreachable fails the clock comparison, libfaketime shifts the clock in the identity provider's pod, and the known
issue node-clock-off reads every node's clock.
"""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Iterator, Mapping

from clusterspec.diagnosis.scenario import Name
from clusterspec.faults.fault import Fault


def discover() -> Mapping[str, Fault]:
    """Return all faults in the catalogue, keyed and sorted by slug.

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
    """Map each root cause to the patterns of the scenarios that it can make fail."""
    found: dict[str, tuple[str, ...]] = {}
    for fault in discover().values():
        found[fault.cause] = (*found.get(fault.cause, ()), *fault.must_fail, *fault.may_fail)
    return found


def causes(scenario: Name) -> tuple[str, ...]:
    """Return the root causes of all faults that must make a scenario fail."""
    return tuple(dict.fromkeys(each.cause for each in discover().values() if each.turns(scenario)))


def _constants() -> Iterator[Fault]:
    for module in sorted(pkgutil.iter_modules(__path__), key=lambda each: each.name):
        held = vars(importlib.import_module(f"{__name__}.{module.name}"))
        yield from (value for value in held.values() if isinstance(value, Fault))
