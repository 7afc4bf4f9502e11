"""An import hook that keeps the module and attribute names of earlier releases importable.

``former.toml`` lists the old names. Importing a moved module by its old name returns the same module object as the
new name, so no class is defined twice. Names without the "clusterspec." prefix, such as ``probes.dns``, work only
in a Git checkout, because in an installed package they would shadow the user's own modules.
"""

import importlib
import runpy
import sys
from collections.abc import Iterable, Sequence
from functools import partial
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec
from types import CodeType, ModuleType
from typing import Any, cast

from clusterspec.compat._patching import ForwardingModule
from clusterspec.compat.amendments import Amendments
from clusterspec.compat.table import (
    KEYWORDS,
    MOVED,
    NAMES,
    PREFIX,
    SIGNATURES,
    SPLIT,
    WRAPPERS,
    current,
    stored,
)

_FORMER_MODULES = frozenset({*MOVED, *SPLIT})
_FORMER_PARENTS = frozenset(
    current(name.rpartition(".")[0]).removeprefix(PREFIX) for name in _FORMER_MODULES if "." in name
)
# The modules that must be patched with old names after they are loaded.
_AMENDED = frozenset({*SPLIT, *NAMES, *KEYWORDS, *SIGNATURES, *WRAPPERS, *_FORMER_PARENTS})
_ABSENT = object()


def install() -> None:
    """Put the import hook first in `sys.meta_path`.

    Otherwise pytest's hook would load a second copy of a moved module in order to rewrite its assertions.
    """
    sys.meta_path[:] = [_FINDER, *(finder for finder in sys.meta_path if finder is not _FINDER)]


def serve(name: str, package: str) -> None:
    """Redirect an old top-level package of the checkout, such as "probes", to its current location.

    `name` is the caller's ``__name__``. For "__main__", the current package is run instead of imported.
    """
    if name == "__main__":
        runpy.run_module(current(package), run_name=name, alter_sys=True)
    elif name == package:
        _FINDER.packages.add(package)
        install()
        sys.modules[name] = importlib.import_module(current(package))


class _Finder:
    """Chooses the loader for a name in ``former.toml``.

    A module that still exists gets its former names added after loading. A moved module (`MOVED`) becomes an alias of
    the new one. A module that was split up and removed (`SPLIT`) becomes a placeholder that forwards attribute access.
    """

    def __init__(self) -> None:
        self.packages: set[str] = set()

    def find_spec(
        self, fullname: str, path: Sequence[str] | None = None, target: ModuleType | None = None, /
    ) -> ModuleSpec | None:
        unprefixed_name = fullname.removeprefix(PREFIX)
        if unprefixed_name == fullname:  # such as "probes.dns"; see `serve`
            is_served = "." in unprefixed_name and unprefixed_name.partition(".")[0] in self.packages
            return _build_alias_spec(fullname, current(unprefixed_name)) if is_served else None
        if unprefixed_name not in MOVED and unprefixed_name not in _AMENDED:
            return None
        other_finders = (finder for finder in sys.meta_path if finder is not self)
        spec = next(
            filter(None, (finder.find_spec(fullname, path, target) for finder in other_finders)), None
        )
        # Ignore a spec without a loader: it is a removed package's directory, which only holds __pycache__.
        if spec and spec.loader:
            spec.loader = cast("Any", _AmendingLoader(spec.loader))
            return spec
        if unprefixed_name in MOVED:
            return _build_alias_spec(fullname, current(unprefixed_name))
        return ModuleSpec(
            fullname, cast("Any", _PlaceholderLoader()), is_package=unprefixed_name in _FORMER_PARENTS
        )


def _build_alias_spec(former: str, present: str) -> ModuleSpec | None:
    """Return a spec that imports module `present` under the name `former`, or None if it does not exist."""
    try:
        real = find_spec(present)
    except ModuleNotFoundError:
        return None
    if real is None:
        return None
    alias = ModuleSpec(former, cast("Any", _AliasLoader(real)), origin=real.origin)
    alias.submodule_search_locations = real.submodule_search_locations
    return alias


class _AliasLoader:
    """A loader that registers the current module in `sys.modules` under its old name."""

    def __init__(self, real: ModuleSpec) -> None:
        self._real = real

    def create_module(self, _spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(self._real.name)

    def get_code(self, _name: str) -> CodeType:
        """Return the real module's code for ``python -m``."""
        return cast("Any", self._real.loader).get_code(self._real.name)


class _PlaceholderLoader:
    """Creates a placeholder for a removed module whose names have all moved to other modules."""

    def create_module(self, _spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        amend(module, module.__name__)


class _AmendingLoader:
    """Loads a current module with its own loader, then adds its former names."""

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        module.__loader__ = cast("Any", module.__spec__).loader = self._loader
        self._loader.exec_module(module)
        amend(module, module.__name__)


def amend(module: ModuleType, name: str) -> None:
    """Add the old names from ``former.toml`` to a loaded module whose full import name is `name`."""
    unprefixed_name = name.removeprefix(PREFIX)
    if unprefixed_name not in _AMENDED:
        return
    own_getattr = vars(module).get("__getattr__")
    vars(module)["__getattr__"] = partial(_get_former_attribute, module, unprefixed_name, own_getattr)
    if exported_names := vars(module).get("__all__"):
        former_names = _list_public(NAMES.get(unprefixed_name, ()))
        vars(module)["__all__"] = list(dict.fromkeys((*exported_names, *former_names)))
    Amendments(module, unprefixed_name).apply()
    if unprefixed_name in NAMES or unprefixed_name in SPLIT:
        module.__class__ = ForwardingModule


def _list_public(names: Iterable[str]) -> list[str]:
    return sorted({name for name in names if not name.startswith("_") and "." not in name})


def _get_former_attribute(module: ModuleType, unprefixed_name: str, own_getattr: Any, name: str) -> Any:
    """Resolve an old attribute name. This function replaces the module's own ``__getattr__``, if it has one."""
    if name in NAMES.get(unprefixed_name, ()):
        return Amendments(module, unprefixed_name).load_target(NAMES[unprefixed_name][name])
    if name == "__all__":  # "from module import *"
        successors = (
            importlib.import_module(current(successor)) for successor in SPLIT.get(unprefixed_name, ())
        )
        return _list_public(
            key
            for holder in (module, *successors)
            for key in (*vars(holder), *NAMES.get(holder.__name__.removeprefix(PREFIX), ()))
        )
    # "from package import module" tries this function first. For a real submodule it must fail, so Python imports it.
    former_modules = (f"{unprefixed_name}.{name}", f"{stored(module.__name__)}.{name}")
    may_be_former = unprefixed_name in SPLIT or not _FORMER_MODULES.isdisjoint(former_modules)
    search_path = vars(module).get("__path__", [])
    if may_be_former and not name.startswith("__") and not PathFinder.find_spec(name, search_path):
        for former in former_modules:
            if former in _FORMER_MODULES:
                return importlib.import_module(current(former))
        for successor in SPLIT.get(unprefixed_name, ()):
            attribute = getattr(importlib.import_module(current(successor)), name, _ABSENT)
            if attribute is not _ABSENT:
                return attribute
    if own_getattr:
        return own_getattr(name)
    raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")


_FINDER = _Finder()
