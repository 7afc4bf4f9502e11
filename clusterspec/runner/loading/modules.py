"""Lists the modules of the plugin, and registers them with pytest."""

import importlib
import sys
from collections.abc import Iterable
from importlib.machinery import ModuleSpec
from importlib.util import module_from_spec
from pathlib import Path
from types import ModuleType

import pytest

from clusterspec.core import paths
from clusterspec.runner.loading import deferred_plugins, plugin_table


def _mount(folder: str) -> None:
    """Make a top-level folder importable as `clusterspec.FOLDER`. Its own name belongs to the user's modules."""
    spec = ModuleSpec(f"clusterspec.{folder}", None, is_package=True)
    spec.submodule_search_locations = [str(paths.ROOT / folder)]
    package = sys.modules[spec.name] = module_from_spec(spec)
    package.__doc__ = "PYTEST_DONT_REWRITE: it has no code of its own."
    setattr(sys.modules["clusterspec"], folder, package)


def _list_modules(package: str, folder: Path) -> list[str]:
    return [f"clusterspec.{package}.{file.stem}" for file in sorted(folder.glob("[a-z]*.py"))]


_mount("fixtures")
_mount("steps")

HOOK_MODULES = (
    "clusterspec.runner.collection.asterisk_steps",
    "clusterspec.runner.collection.bootstrap_profile",
    "clusterspec.runner.collection.broken_features",
    "clusterspec.runner.collection.default_profile",
    "clusterspec.runner.loading.on_demand",
    "clusterspec.runner.throwaway",
    "clusterspec.runner.linting.unbound_cleanups",
    "clusterspec.runner.evidence.acceptance",
    "clusterspec.runner.evidence.assertion_values",
    "clusterspec.runner.evidence.attempt",
    "clusterspec.runner.building",
    "clusterspec.runner.fixtures.canaries",
    "clusterspec.runner.linting.canary_collection",
    "clusterspec.runner.fixtures.canary_rebuilds",
    "clusterspec.runner.check_mode",
    "clusterspec.runner.fixtures.cleanup_journal",
    "clusterspec.runner.collection.selection",
    "clusterspec.runner.scheduling.scheduler",
    "clusterspec.runner.fixtures.drills",
    "clusterspec.runner.scheduling.durations",
    "clusterspec.runner.evidence.events",
    "clusterspec.runner.expectations",
    "clusterspec.runner.scheduling.forks",
    "clusterspec.runner.fixtures.journey",
    "clusterspec.runner.collection.layout",
    "clusterspec.runner.linting.library_lint",
    "clusterspec.runner.collection.markers",
    "clusterspec.runner.collection.needs",
    "clusterspec.runner.collection.optional_nodes",
    "clusterspec.runner.options",
    "clusterspec.runner.controller",
    "clusterspec.runner.collection.pins",
    "clusterspec.runner.scheduling.concurrency",
    "clusterspec.runner.evidence.pytest_page",
    "clusterspec.runner.evidence.recording",
    "clusterspec.runner.evidence.redaction",
    "clusterspec.runner.collection.refresh",
    "clusterspec.runner.fixtures.refusals",
    "clusterspec.runner.fixtures.repository",
    "clusterspec.runner.fixtures.scratch",
    "clusterspec.runner.target",
    "clusterspec.runner.rebuilding",
    "clusterspec.runner.collection.change_selection",
    "clusterspec.runner.display.tracebacks",
    "clusterspec.runner.scheduling.ordering",
    "clusterspec.runner.display.unsupported",
    "clusterspec.runner.fixtures.user_windows",
    "clusterspec.runner.verdicts",
)
"""The modules with hooks, in the order of their registration. pytest calls the last one first."""
FIXTURE_MODULES = (
    *_list_modules("runner.fixtures", paths.PACKAGE / "runner/fixtures"),
    *_list_modules("fixtures", paths.ROOT / "fixtures"),
)
SHARED_STEPS = (
    *_list_modules("journeys.shared", paths.PACKAGE / "journeys/shared"),
    *_list_modules("journeys.steps", paths.PACKAGE / "journeys/steps"),
)
REQUIRED_MODULES = tuple(dict.fromkeys((*HOOK_MODULES, *FIXTURE_MODULES)))
ALL_MODULES = (*REQUIRED_MODULES, *SHARED_STEPS)


def register_all(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the modules with hooks, and a proxy for each of the others. A second call does nothing."""
    if pluginmanager.has_plugin(deferred_plugins.NAME):
        return
    table, deferred = plugin_table.load_table(), deferred_plugins.DeferredPlugins(pluginmanager)
    pluginmanager.register(deferred, deferred_plugins.NAME)
    for name in ALL_MODULES:
        if name not in table:
            register(pluginmanager, [name])
        elif not pluginmanager.is_blocked(name):
            deferred.defer(name, table[name])


def register(pluginmanager: pytest.PytestPluginManager, names: Iterable[str]) -> None:
    """Import modules and register them, unless ``-p`` has already registered or blocked them."""
    if sys.flags.optimize:  # check first, because under -O the imports would recompile every module
        raise pytest.UsageError("PYTHONOPTIMIZE and -O remove every assertion: unset them")
    # Steps import each other, so their assertions must be rewritten before the first import.
    rewrite_assertions()
    for name in names:
        if not (pluginmanager.is_blocked(name) or pluginmanager.has_plugin(name)):
            pluginmanager.register(_select_hooks_and_fixtures(importlib.import_module(name)), name)


def rewrite_assertions() -> None:
    """Have pytest add the compared values to the failures of built-in and shared steps."""
    pytest.register_assert_rewrite(
        "clusterspec.steps",
        "clusterspec.journeys.shared",
        "clusterspec.journeys.steps",
        "clusterspec.runner.fixtures.repository_steps",
    )


def _select_hooks_and_fixtures(module: ModuleType) -> ModuleType:
    """Return a plugin without the module's other names. pytest reads every name, which would run its lazy imports."""
    plugin = ModuleType(module.__name__)
    plugin.__file__ = module.__file__
    vars(plugin).update({name: value for name, value in vars(module).items() if name.startswith("pytest_")})
    vars(plugin).update(plugin_table.collect_definitions(module))
    return plugin
