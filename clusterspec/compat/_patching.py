"""Forwards an assignment to a former module attribute, as by `mock.patch`, to the code that uses the current name.

For example, patching ``changes.diff.difference`` must also replace its successor ``diff_object``, which the code calls.
"""

import importlib
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from types import ModuleType
from typing import Any

from clusterspec.compat.table import KEYWORDS, NAMES, PREFIX, SIGNATURES, SPLIT, WRAPPERS, current

_ABSENT = object()


@dataclass(frozen=True, slots=True)
class _Patch:
    """A patch in effect. `original` is the former name's value; `replaced` lists (globals, name, previous value)."""

    original: object
    replaced: tuple[tuple[dict[str, Any], str, object], ...]

    def apply(self, value: object) -> None:
        for namespace, key, _ in self.replaced:
            namespace[key] = value

    def undo(self) -> None:
        for namespace, key, value in self.replaced:
            if value is _ABSENT:
                namespace.pop(key, None)
            else:
                namespace[key] = value


_PATCHES: dict[tuple[ModuleType, str], _Patch] = {}


class ForwardingModule(ModuleType):
    """A module with former names. `mock` undoes a patch by deleting the name, and `monkeypatch` by assigning it."""

    def __setattr__(self, name: str, value: object) -> None:
        patch = _PATCHES.get((self, name))
        if patch and value is patch.original:  # `monkeypatch` is undoing the patch
            _PATCHES.pop((self, name)).undo()
        elif patch := patch or _prepare_patch(self, name, value):  # a former name is being patched
            _PATCHES[self, name] = patch
            patch.apply(value)
        else:
            super().__setattr__(name, value)

    def __delattr__(self, name: str) -> None:
        if patch := _PATCHES.pop((self, name), None):
            patch.undo()
        else:
            super().__delattr__(name)


def _prepare_patch(module: ModuleType, name: str, value: object) -> _Patch | None:
    """Find the module globals that must be patched along with a former name; None for a current or unknown name."""
    # The import system binds each submodule to its package by an assignment.
    if name.startswith("__") or (isinstance(value, ModuleType) and "__path__" in vars(module)):
        return None
    defining_module, present_name = _locate(module, name)
    if defining_module is module and present_name == name:
        return None  # not a former name
    present_value = vars(defining_module).get(present_name, _ABSENT)
    if present_value is _ABSENT:
        return None  # its successor is not a module global
    # These modules may have imported the name from the module that defines it.
    importers = dict.fromkeys((defining_module, module, *_list_loaded_successors(module)))
    replaced = [
        (vars(importer), present_name, present_value)
        for importer in importers
        if vars(importer).get(present_name) is present_value
    ]
    former_name_entry = (vars(module), name, vars(module).get(name, _ABSENT))
    return _Patch(getattr(module, name), (*replaced, former_name_entry))


def _locate(module: ModuleType, name: str) -> tuple[ModuleType, str]:
    """Follow the renames and moves of a name to the module that holds it, and to its name there."""
    unprefixed_name = module.__name__.removeprefix(PREFIX)
    is_wrapped = any(name in section.get(unprefixed_name, ()) for section in (KEYWORDS, SIGNATURES, WRAPPERS))
    if name in vars(module) and not is_wrapped:  # a wrapper may have been stored under a former name
        return module, name
    if target := NAMES.get(unprefixed_name, {}).get(name):  # the name was renamed or moved
        module_name, _, path = target.partition(":")
        is_global = path.isidentifier()
        return _locate(importlib.import_module(current(module_name)), path) if is_global else (module, name)
    if name not in vars(module):  # the module may have been split up
        for successor in map(importlib.import_module, map(current, SPLIT.get(unprefixed_name, ()))):
            if hasattr(successor, name):
                return _locate(successor, name)
    return module, name


def _list_loaded_successors(module: ModuleType) -> Iterator[ModuleType]:
    """Yield the loaded modules to which a part of this module's code has moved."""
    unprefixed_name = module.__name__.removeprefix(PREFIX)
    moved_to = (target.partition(":")[0] for target in NAMES.get(unprefixed_name, {}).values())
    for name in map(current, (*SPLIT.get(unprefixed_name, ()), *moved_to)):
        if name in sys.modules:
            yield sys.modules[name]
