"""The pytest plugin: ``pytest_plugins = ["clusterspec.plugin"]`` or ``-p clusterspec.plugin``.

The plugin has no entry point, because it rejects some options and changes PATH, which would affect unrelated projects.

PYTEST_DONT_REWRITE: it has no assertion, and may be imported before pytest registers it.
"""

import importlib
import sys
from collections.abc import Iterable

import pytest

from clusterspec import _deferred_plugins, _plugin_table, paths
from clusterspec.compat import imports
from clusterspec.compat import table as former

__all__ = ["CORE_PLUGINS", "SHARED_STEPS", "list_modules", "pytest_addhooks", "register"]


def list_modules(*folders: str) -> tuple[str, ...]:
    """Return the importable names of the modules in these package folders, in registration order."""
    names = [
        f"clusterspec.{folder.replace('/', '.')}.{file.stem}"
        for folder in folders
        for file in (paths.PACKAGE / folder).glob("*.py")
        if file.stem != "__init__"
    ]
    # Sort by each module's original name, so that renaming a module does not change the order of hooks.
    return tuple(sorted(names, key=lambda name: former.stored(name).rpartition(".")[2]))


CORE_PLUGINS = list_modules("fixtures", "runner")
"""The modules of the core plugins: the fixtures and the scenario runner."""
SHARED_STEPS = list_modules("steps/vocabulary", "steps/vocabulary/library")
ALL_PLUGINS = (
    *CORE_PLUGINS,
    *SHARED_STEPS,
    "clusterspec.compat.fixtures",
    "clusterspec.compat.replaced_steps",
)


def register(pluginmanager: pytest.PytestPluginManager, names: Iterable[str]) -> None:
    """Register modules as pytest plugins, unless ``-p`` has already registered or blocked them.

    A renamed module can be blocked by its current name or by its original name (`former.stored`).
    """
    if sys.flags.optimize:  # check first, because under -O the imports would recompile every module
        raise pytest.UsageError("PYTHONOPTIMIZE and -O remove every assertion: unset them")
    for name in names:
        if not (pluginmanager.is_blocked(former.stored(name)) or pluginmanager.has_plugin(name)):
            module = importlib.import_module(name)
            if not pluginmanager.is_registered(module):
                pluginmanager.register(module, name)


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the plugins directly. With ``pytest_plugins``, pytest would rescan entry points for each."""
    # Shared steps import each other, so their assertions must be rewritten before the first import.
    pytest.register_assert_rewrite("clusterspec.steps")
    imports.install()
    table, deferred = _plugin_table.load_table(), _deferred_plugins.DeferredPlugins(pluginmanager)
    for name in ALL_PLUGINS:
        if name not in table:
            register(pluginmanager, [name])
        elif not pluginmanager.is_blocked(former.stored(name)):
            deferred.defer(name, table[name])
    pluginmanager.register(deferred, _deferred_plugins.NAME)
