"""Imports a module of fixtures and shared steps only when a run needs it, because importing all takes seconds.

At start-up, a proxy takes the module's place among the plugins, with one fixture for each entry of
`runner.loading.plugin_table`. pytest's own rules therefore decide which definition overrides which, whether or not the
module is ever imported:

* The proxy of a fixture has the same name, scope and arguments, and imports the module when it is called.
* The proxy of a step is invisible to pytest-bdd until the module is loaded. Every module with a pattern that matches a
  step is loaded when that step is collected (`runner.loading.on_demand`).
"""

import importlib
import inspect
from collections.abc import Callable, Generator, Sequence
from types import ModuleType
from typing import Any

import pytest
from pytest_bdd.steps import StepFunctionContext, StepNamePrefix, step_function_context_registry

from clusterspec.runner.loading import plugin_table
from clusterspec.runner.loading.plugin_table import Entry, FixtureEntry, StepEntry

NAME = "clusterspec-deferred-plugins"


class _DeferredModule:
    """One module and its `proxy`, which is the registered plugin."""

    def __init__(self, name: str, entries: Sequence[Entry]) -> None:
        self.proxy = ModuleType(name)
        self.proxy.__file__ = None
        self.name, self._entries = name, list(entries)
        self._step_markers: dict[int, Callable[[], StepFunctionContext]] = {}
        self.is_loaded = False

    def add_originals(self) -> None:
        """Import the module, and let the proxy hold its real fixtures."""
        vars(self.proxy).update(plugin_table.collect_definitions(importlib.import_module(self.name)))
        self.is_loaded = True

    def add_proxies(self) -> None:
        """Give the proxy a fixture for each entry, without importing the module."""
        for index, entry in enumerate(self._entries):
            is_step = isinstance(entry, StepEntry)
            fixture = self._make_step(index, entry) if is_step else self._make_fixture(index, entry)
            # pytest registers the fixtures of a plugin in the order of their attribute names.
            setattr(self.proxy, f"fixture_{index:04}", fixture)

    def defines_step(self, sentence: str) -> bool:
        """Return whether a step of the module matches this text, under any keyword."""
        return plugin_table.defines_step(self._entries, sentence)

    def load(self) -> list[Any]:
        """Import the module, make its steps visible, and return its real fixtures in the order of the entries."""
        module = importlib.import_module(self.name)
        definitions = [*plugin_table.collect_definitions(module).values()]
        if not self.is_loaded:
            if plugin_table.describe_module(module) != self._entries:
                raise pytest.UsageError(
                    f"the fixtures and steps of {self.name} differ from {plugin_table.FILE}: run `make reference`"
                )
            for index, marker in self._step_markers.items():
                if step := plugin_table.find_step(definitions[index]):
                    step_function_context_registry[marker] = step
            self.is_loaded = True
        return definitions

    def _make_step(self, index: int, entry: StepEntry) -> object:
        def get_step() -> StepFunctionContext:
            return step_function_context_registry[get_step]

        self._step_markers[index] = get_step
        return pytest.fixture(
            get_step, name=f"{StepNamePrefix.step_def.value}_{entry.keyword}_{entry.pattern}"
        )

    def _make_fixture(self, index: int, entry: FixtureEntry) -> object:
        def call_fixture(**arguments: object) -> Generator[object]:
            function = self.load()[index].__wrapped__
            if inspect.isgeneratorfunction(function):
                yield from function(**arguments)
            else:
                yield function(**arguments)

        parameters = [inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY) for name in entry.arguments]
        vars(call_fixture)["__signature__"] = inspect.Signature(parameters)
        call_fixture.__module__, call_fixture.__name__ = self.name, entry.name
        scope: Any = entry.scope
        return pytest.fixture(call_fixture, name=entry.name, scope=scope)


class DeferredPlugins:
    """The modules that have a proxy in one pytest session."""

    def __init__(self, pluginmanager: pytest.PytestPluginManager) -> None:
        self._pluginmanager = pluginmanager
        self._modules: list[_DeferredModule] = []

    def defer(self, name: str, entries: Sequence[Entry]) -> None:
        """Register an empty proxy for a module, unless ``-p`` has registered the module itself."""
        if not self._pluginmanager.has_plugin(name):
            self._modules.append(_DeferredModule(name, entries))
            self._pluginmanager.register(self._modules[-1].proxy, name)

    def add_fixtures(self, *, import_all: bool) -> None:
        """Fill the proxies. Call this before pytest reads the fixtures of its plugins, at the start of the session."""
        for module in self._modules:
            if import_all:
                module.add_originals()
            else:
                module.add_proxies()

    @property
    def has_pending(self) -> bool:
        """Whether any module is not loaded yet."""
        return not all(module.is_loaded for module in self._modules)

    def load_all(self) -> None:
        """Load every remaining module."""
        for module in self._modules:
            module.load()

    def load_step(self, sentence: str) -> None:
        """Load every module that has a step with this text."""
        for module in self._modules:
            if not module.is_loaded and module.defines_step(sentence):
                module.load()
