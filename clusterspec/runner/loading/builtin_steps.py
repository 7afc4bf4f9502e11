"""Lends the steps of the built-in features to a user's scenario.

A built-in step is visible only in its own module. If nothing defines a step of a user's scenario, the module that
`runner.loading.plugin_table` lists for it is imported, and the definition is registered for that one scenario. It can
therefore never shadow one of the user's.
"""

import importlib
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from types import ModuleType

import pytest
from pytest_bdd.compat import getfixturedefs
from pytest_bdd.feature import get_feature
from pytest_bdd.parser import PARAM_RE, ScenarioTemplate
from pytest_bdd.parsers import StepParser

from clusterspec.core import paths
from clusterspec.core.suites import Suite
from clusterspec.journeys.features.gherkin import FeatureParser
from clusterspec.journeys.features.loading import prepare_feature
from clusterspec.runner import options
from clusterspec.runner.loading import plugin_table
from clusterspec.runner.loading.plugin_table import BUILTIN_PREFIX

_LENT = pytest.StashKey[set[object]]()


def lend(item: pytest.Item, sentence: str) -> None:
    """Give a scenario every built-in definition of this text, and the fixtures of the definition's module."""
    manager = item.session._fixturemanager  # noqa: SLF001 - pytest has no public list of fixtures
    for name, entries in _load_builtin_table().items():
        if not plugin_table.defines_step(entries, sentence):
            continue
        lent, holder = item.stash.setdefault(_LENT, set()), ModuleType(name)
        for attribute, definition in plugin_table.collect_definitions(_import(item.config, name)).items():
            if step := plugin_table.find_step(definition):
                is_needed = step.parser.is_matching(sentence)
            else:
                existing = getfixturedefs(manager, definition.name, item) or ()
                is_needed = all(fixture.func.__module__.startswith("clusterspec.") for fixture in existing)
            if is_needed and definition not in lent:
                lent.add(definition)
                setattr(holder, attribute, definition)
        manager.parsefactories(holder=holder, node=item)


def has_borrowed(item: pytest.Item) -> bool:
    """Return whether a scenario sees definitions that the others of its module do not."""
    return _LENT in item.stash


def list_tags_of_uses(module: str, parser: StepParser) -> list[set[str]]:
    """Return the tags of each built-in scenario that uses a step of this module."""
    file = _locate_feature(module)
    bound = get_feature(str(file.parent), file.name).scenarios.values()
    return [
        scenario.tags | scenario.feature.tags | (scenario.rule.tags if scenario.rule else set[str]())
        for scenario in (*bound, *_parse_scenarios(module))
        if any(map(parser.is_matching, _list_sentences(scenario)))
    ]


@cache
def _load_builtin_table() -> dict[str, list[plugin_table.Entry]]:
    table = plugin_table.load_table()
    return {name: entries for name, entries in table.items() if name.startswith(BUILTIN_PREFIX)}


def _locate_feature(module: str) -> Path:
    return Suite(paths.ROOT).features / f"{module.removeprefix(BUILTIN_PREFIX).replace('.', '/')}.feature"


def _import(config: pytest.Config, module: str) -> ModuleType:
    """Import a step module as its collector would, since the import binds the feature for the whole session."""
    if module not in sys.modules:
        prepare_feature(_locate_feature(module), lambda: options.get_inventory(config))
    with pytest.MonkeyPatch.context() as patch:
        settings = config._inicache  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]
        patch.setitem(settings, "bdd_features_base_dir", str(Suite(paths.ROOT).features))
        return importlib.import_module(module)


@cache
def _parse_scenarios(module: str) -> list[ScenarioTemplate]:
    """Parse a module's feature without an inventory, for which some outlines would have no rows."""
    file = _locate_feature(module)
    return [*FeatureParser(str(file.parent), file.name, "utf-8").parse().scenarios.values()]


def _list_sentences(scenario: ScenarioTemplate) -> Iterator[str]:
    rows = [row for table in scenario.examples for row in table.as_contexts()]
    for row in rows or [{}]:
        # A placeholder that is left stands for a name from the inventory.
        yield from (PARAM_RE.sub("name", step.name) for step in scenario.render(row).steps)
