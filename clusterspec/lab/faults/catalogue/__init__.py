"""The fault catalogue, grouped by category. Run `clusterspec faults list` to see all faults.

Every `Fault` constant in a module of this package is discovered automatically. `faults.fault.Fault` describes the
fields, and each class in `faults.kinds` describes its own arguments. Names in braces are placeholders (see
`faults.placeholders`).

No fault skews a node's clock, because the lab's nodes share the host's clock. Clock checks are covered in other ways:

* Every fault that makes a node unreachable fails the scenario that compares the clocks.
* One fault shifts the clock in the identity provider's pod with libfaketime.
* The diagnostic check `node-clock-off` reads every node's clock.
"""

import importlib
import pkgutil
from collections.abc import Iterator, Mapping

from clusterspec.lab.faults.fault import Fault


def discover() -> Mapping[str, Fault]:
    """Return all faults in the catalogue, keyed and sorted by slug.

    Raises:
        ValueError: two faults have the same slug.

    """
    faults: dict[str, Fault] = {}
    for fault in _iter_faults():
        if fault.slug in faults:
            raise ValueError(f"two faults are called {fault.slug!r}")
        faults[fault.slug] = fault
    return dict(sorted(faults.items()))


def map_causes_to_scenarios() -> Mapping[str, tuple[str, ...]]:
    """Map each root cause to the patterns of the scenarios that it can make fail."""
    patterns_by_cause: dict[str, tuple[str, ...]] = {}
    for fault in discover().values():
        patterns_by_cause[fault.cause] = (
            *patterns_by_cause.get(fault.cause, ()),
            *fault.must_fail,
            *fault.may_fail,
        )
    return patterns_by_cause


def _iter_faults() -> Iterator[Fault]:
    for module in sorted(pkgutil.iter_modules(__path__), key=lambda module_info: module_info.name):
        module_globals = vars(importlib.import_module(f"{__name__}.{module.name}"))
        yield from (value for value in module_globals.values() if isinstance(value, Fault))
