"""The pytest plugin: ``pytest_plugins = ["clusterspec.plugin"]`` or ``-p clusterspec.plugin``.

The plugin has no entry point, because it rejects some options and changes PATH, which would affect unrelated projects.

PYTEST_DONT_REWRITE: it has no assertion, and may be imported before pytest registers it.
"""

import importlib
import sys
from collections.abc import Iterable

import pytest

from clusterspec import _deferred_plugins, _plugin_table, paths

HOOK_MODULES = (
    "clusterspec.runner._asterisk_steps",
    "clusterspec.fixtures._broken_features",
    "clusterspec.runner._default_profile",
    "clusterspec.runner._on_demand",
    "clusterspec.fixtures._throwaway",
    "clusterspec.fixtures._unbound_cleanups",
    "clusterspec.fixtures.acceptance",
    "clusterspec.runner.assertion_values",
    "clusterspec.fixtures.attempt",
    "clusterspec.fixtures.building",
    "clusterspec.fixtures.canaries",
    "clusterspec.fixtures.canary_collection",
    "clusterspec.fixtures.canary_rebuilds",
    "clusterspec.runner.check_mode",
    "clusterspec.fixtures.cleanup_journal",
    "clusterspec.fixtures.collection",
    "clusterspec.runner.scheduler",
    "clusterspec.fixtures.drills",
    "clusterspec.runner.durations",
    "clusterspec.fixtures.events",
    "clusterspec.runner.expectations",
    "clusterspec.runner.forks",
    "clusterspec.fixtures.journey",
    "clusterspec.runner.layout",
    "clusterspec.runner.library_lint",
    "clusterspec.runner.markers",
    "clusterspec.fixtures.needs",
    "clusterspec.fixtures.optional_nodes",
    "clusterspec.runner.options",
    "clusterspec.fixtures.controller",
    "clusterspec.fixtures.pins",
    "clusterspec.runner.concurrency",
    "clusterspec.fixtures.pytest_page",
    "clusterspec.fixtures.recording",
    "clusterspec.fixtures.redaction",
    "clusterspec.runner.refresh",
    "clusterspec.fixtures.refusals",
    "clusterspec.fixtures.repository",
    "clusterspec.fixtures.scratch",
    "clusterspec.fixtures.target",
    "clusterspec.runner.change_selection",
    "clusterspec.runner.tracebacks",
    "clusterspec.fixtures.ordering",
    "clusterspec.runner.unsupported",
    "clusterspec.fixtures.user_windows",
    "clusterspec.runner.verdicts",
    "clusterspec.steps.vocabulary.library.cleanup",
)
"""The modules with hooks, in the order of their registration. pytest calls the last one first."""


def list_modules(*folders: str) -> tuple[str, ...]:
    """Return the importable names of the modules in these package folders, in registration order."""
    names = [
        f"clusterspec.{folder.replace('/', '.')}.{file.stem}"
        for folder in folders
        for file in (paths.PACKAGE / folder).glob("*.py")
        if file.stem != "__init__"
    ]
    return tuple(sorted(names))


CORE_PLUGINS = list_modules("fixtures", "runner")
"""The modules of the core plugins: the fixtures and the scenario runner."""
SHARED_STEPS = list_modules("steps/vocabulary", "steps/vocabulary/library")
ALL_PLUGINS = tuple(dict.fromkeys((*HOOK_MODULES, *CORE_PLUGINS, *SHARED_STEPS)))


def register(pluginmanager: pytest.PytestPluginManager, names: Iterable[str]) -> None:
    """Register modules as pytest plugins, unless ``-p`` has already registered or blocked them.

    A renamed module can be blocked by its current name or by its original name (`former.stored`).
    """
    if sys.flags.optimize:  # check first, because under -O the imports would recompile every module
        raise pytest.UsageError("PYTHONOPTIMIZE and -O remove every assertion: unset them")
    for name in names:
        if not (pluginmanager.is_blocked(name) or pluginmanager.has_plugin(name)):
            module = importlib.import_module(name)
            if not pluginmanager.is_registered(module):
                pluginmanager.register(module, name)


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the plugins directly. With ``pytest_plugins``, pytest would rescan entry points for each."""
    # Shared steps import each other, so their assertions must be rewritten before the first import.
    pytest.register_assert_rewrite("clusterspec.steps")
    table, deferred = _plugin_table.load_table(), _deferred_plugins.DeferredPlugins(pluginmanager)
    for name in ALL_PLUGINS:
        if name not in table:
            register(pluginmanager, [name])
        elif not pluginmanager.is_blocked(name):
            deferred.defer(name, table[name])
    pluginmanager.register(deferred, _deferred_plugins.NAME)
