"""Finds the class of a recorded value by its name and its fields, so that a module can move without a migration."""

import dataclasses
import importlib
import re
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import cache

from clusterspec.core import paths
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.outcomes import CannotObserve

OTHER = "other"
"""The stored name of every class that is not decoded, such as a user's own."""
_PACKAGES = (
    *(
        "clusterspec.probes",
        "clusterspec.target.inventory",
        "clusterspec.core.findings",
        "clusterspec.core.kube",
    ),
    *("clusterspec.check.diagnosis", "clusterspec.check.health", "clusterspec.check.tracing"),
)
"""A record can only make clusterspec import classes from these packages."""
_CLASS = re.compile(rb"^class (\w+)", re.MULTILINE)
_PREFIXES_UNTIL_0_5 = ("probes.", "inventory.", "diagnosis.", "health.", "findings.", "kube.", "tracing.")
_NAMES_UNTIL_0_5 = {"Look": "Observations", "Unseen": "Unavailable"}


def get_stored_name(kind: type) -> str:
    """Return the name under which a record stores values of this class."""
    is_decodable = f"{kind.__module__}.".startswith(tuple(f"{package}." for package in _PACKAGES))
    return kind.__name__ if is_decodable else OTHER


def upgrade_name(name: str) -> str:
    """Return a stored name in its present form. Up to release 0.5.0, it began with a module."""
    module, _, class_name = name.rpartition(".")
    if not module:
        return name
    if module.startswith("diagnosis."):
        class_name = _NAMES_UNTIL_0_5.get(class_name, class_name)
    return class_name if name.startswith(_PREFIXES_UNTIL_0_5) else OTHER


@cache
def find_class(name: str, fields: frozenset[str]) -> type | None:
    """Return the class of a value with this stored name and these fields, or None if no class fits."""
    name = upgrade_name(name)
    if name == Finding.__name__ and "reason" in fields:
        return Finding
    others: list[type] = []
    for kind in _iter_classes(name):
        if list_stored_fields(kind) == fields:
            return kind
        others.append(kind)
    # A class may have gained or lost fields since the value was recorded.
    if len(others) > 1:
        others = [kind for kind in others if list_stored_fields(kind) > fields]
    return others[0] if len(others) == 1 else None


def list_stored_fields(kind: type[object]) -> frozenset[str]:
    """Return the fields that `facts.encode` stores for a class."""
    if issubclass(kind, Enum):
        return frozenset({"value"})
    if issubclass(kind, CannotObserve):
        return frozenset({"what", "vantage", "because"})
    if dataclasses.is_dataclass(kind):
        return frozenset(field.name for field in dataclasses.fields(kind) if field.repr or is_required(field))
    return frozenset(getattr(kind, "_fields", ()))


def is_required(field: dataclasses.Field[object]) -> bool:
    """Whether a field has no default."""
    return field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING


def _iter_classes(name: str) -> Iterator[type]:
    """Yield the decodable classes with this name, first those that need no import."""
    for module in sorted(_index_classes().get(name, ()), key=lambda module: module not in sys.modules):
        kind: type[object] = getattr(importlib.import_module(module), name)
        if dataclasses.is_dataclass(kind) or issubclass(kind, Enum | tuple | CannotObserve):
            yield kind


@cache
def _index_classes() -> Mapping[str, list[str]]:
    """Return the modules that define a class of each name. Reading their text is much faster than importing them."""
    modules = defaultdict[str, list[str]](list)
    for package in _PACKAGES:
        for file in sorted(paths.PACKAGE.parent.joinpath(*package.split(".")).rglob("*.py")):
            module = ".".join(file.relative_to(paths.PACKAGE.parent).with_suffix("").parts)
            for name in _CLASS.findall(file.read_bytes()):
                modules[name.decode()].append(module.removesuffix(".__init__"))
    return modules
