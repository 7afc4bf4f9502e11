"""Patches a loaded module so that code written for an earlier release can still use it.

``former.toml`` lists the old class members, keyword arguments and parameter lists of each module, and the
decorators (wrappers) that convert old calls. This module applies those entries to functions and classes.
"""

import importlib
from collections import defaultdict
from collections.abc import Callable
from functools import partial, reduce
from types import ModuleType
from typing import Any

from clusterspec.compat import keywords, members, signatures
from clusterspec.compat.table import KEYWORDS, NAMES, PREFIX, SIGNATURES, WRAPPERS, current


class Amendments:
    """The ``former.toml`` entries of one loaded module.

    Both the key and the value of an entry may contain names that have since been renamed again. `name` is the module's
    current name without "clusterspec."; it is passed separately because pytest collects a step module under a different
    ``__name__``.
    """

    def __init__(self, module: ModuleType, name: str) -> None:
        self._module = module
        self._importable = PREFIX + name
        self._names = NAMES.get(name, {})
        self._keywords = KEYWORDS.get(name, {})
        self._signatures = SIGNATURES.get(name, {})
        self._wrappers = WRAPPERS.get(name, {})

    def apply(self) -> None:
        """Add the former members of classes, the former keywords and signatures, and the wrappers."""
        self._add_members()
        renames = defaultdict[tuple[Any, str], dict[str, str]](dict)
        for path, names in self._keywords.items():
            renames[self._locate(path)].update(names)
        for (owner, name), names in renames.items():
            if isinstance(owner, type):
                keywords.adapt_method(owner, name, names)
            else:
                setattr(owner, name, keywords.formerly(**names)(getattr(owner, name)))
        for path, entries in self._signatures.items():
            owner, name = self._locate(path)
            setattr(
                owner, name, signatures.accept_signatures(getattr(owner, name), entries, self.load_target)
            )
        for path, wrapper in self._wrappers.items():
            owner, name = self._locate(path)
            setattr(owner, name, self.load_target(wrapper)(getattr(owner, name)))

    def load_target(self, target: str) -> Any:
        """Return the object at "module:name" or "module:Class.name", or the module of "module"."""
        module_name, _, path = target.partition(":")
        importable = current(module_name)
        module = self._module if importable == self._importable else importlib.import_module(importable)
        return reduce(getattr, filter(None, path.split(".")), module)

    def _locate(self, path: str) -> tuple[Any, str]:
        """Resolve "function" or "Class.member" to the containing module or class and the current name."""
        *owners, name = path.split(".")
        if owners:
            owner: Any = reduce(getattr, owners, self._module)
            return owner, members.resolve_name(owner, name)
        if name not in vars(self._module) and name in self._names:
            module_name, _, later_path = self._names[name].partition(":")
            if current(module_name) == self._importable:
                return self._locate(later_path)
        return self._module, name

    def _add_members(self) -> None:
        """Add each old class member as an alias if it was renamed, or as a lazy import if it was moved."""
        renames = defaultdict[type, dict[str, str]](dict)
        for path, target in self._names.items():
            *owners, name = path.split(".")
            if not owners:
                continue
            owner: Any = reduce(getattr, owners, self._module)
            if members.defines(owner, name):
                continue
            if self._is_member(target, owner):
                renames[owner][name] = target.rpartition(".")[2]
            else:
                setattr(owner, name, _LazyMember(partial(self.load_target, target)))
        for owner, names in renames.items():
            members.add_former_names(owner, names)

    def _is_member(self, target: str, cls: type) -> bool:
        """Tell whether a target is in this class or one of its bases, without importing another module."""
        module_name, _, path = target.partition(":")
        loaded = {self._importable, *(base.__module__ for base in cls.__mro__)}
        return (
            "." in path
            and current(module_name) in loaded
            and self.load_target(target.rpartition(".")[0]) in cls.__mro__
        )


class _LazyMember:
    """A method, property or constant that has left its class. Its code is imported when it is first used."""

    def __init__(self, load: Callable[[], Any]) -> None:
        self._load = load

    def __get__(self, instance: object, owner: type) -> Any:
        return members.bind(self._load(), instance, owner)
