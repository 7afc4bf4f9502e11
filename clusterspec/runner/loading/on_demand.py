"""Decides whether a run loads all shared steps, or only those that its features use."""

import copy
import re

import pytest
from pytest_bdd.parser import Step
from pytest_bdd.scenario import find_fixturedefs_for_step

from clusterspec.journeys.features.gherkin import ASTERISK
from clusterspec.journeys.steps.declaration import AFTERWARDS, LIBRARY
from clusterspec.runner import options
from clusterspec.runner.collection import definitions, layout, scenarios
from clusterspec.runner.loading import builtin_steps
from clusterspec.runner.loading.deferred_plugins import NAME, DeferredPlugins

_LISTING_OPTIONS = ("collectonly", "needs", "showfixtures", "show_fixtures_per_test", "generate_missing")


def _get_deferred(config: pytest.Config) -> DeferredPlugins:
    plugin = config.pluginmanager.getplugin(NAME)
    return plugin if isinstance(plugin, DeferredPlugins) else DeferredPlugins(config.pluginmanager)


def pytest_sessionstart(session: pytest.Session) -> None:
    """Provide the shared fixtures and steps. pytest's own implementation of this hook reads them afterwards."""
    _get_deferred(session.config).add_fixtures(import_all=_needs_all_modules(session.config))


def _needs_all_modules(config: pytest.Config) -> bool:
    """Return False if this process runs only scenarios selected by name, only the user's own suite, or none."""
    is_listing = any(config.getoption(name, default=False) for name in _LISTING_OPTIONS)
    # Forked workers share what the first worker has imported.
    if is_listing or options.get_settings(config).worker:
        return True
    user_suite = layout.get_suites(config)[-1]
    is_user_suite_only = user_suite.own and all(
        path.is_relative_to(user_suite.root) for path in options.list_requested_paths(config)
    )
    is_selected_by_name = config.getoption("scenario") and not options.is_full_collection(config)
    is_xdist_controller = config.pluginmanager.hasplugin("dsession")
    return not (is_user_suite_only or is_selected_by_name or is_xdist_controller)


@pytest.hookimpl(tryfirst=True)
def pytest_itemcollected(item: pytest.Item) -> None:
    """Load the definitions of a scenario's steps, before other plugins inspect them."""
    deferred, suite = _get_deferred(item.config), layout.find_suite(item.config, item.path)
    is_own = suite is not None and suite.own
    if scenarios.template(item) is None or not (deferred.has_pending or is_own):
        return
    for step in scenarios.render_scenario(item).steps:
        inner = unwrap_deferred(step)
        deferred.load_step(step.name)
        deferred.load_step(inner.name)
        if any(parser.is_matching(inner.name) for parser in LIBRARY):
            continue
        if is_own and not _has_definition(item, step):
            builtin_steps.lend(item, step.name)
        if deferred.has_pending and (inner.name != step.name or not _has_definition(item, step)):
            deferred.load_all()  # The error message suggests the most similar of all steps.


def unwrap_deferred(step: Step) -> Step:
    """Return the step that follows `afterwards`, or else a copy of the step itself."""
    unwrapped = copy.copy(step)
    unwrapped.name = re.sub(f"^{AFTERWARDS}", "", step.name)
    return unwrapped


def is_defined(config: pytest.Config, sentence: str) -> bool:
    """Return whether a line in a feature's description matches a step definition."""
    _get_deferred(config).load_step(re.sub(f"^(?:{AFTERWARDS})+", "", sentence))
    return definitions.is_defined(sentence)


def _has_definition(item: pytest.Item, step: Step) -> bool:
    """Return whether a step has a definition. The type of a `*` step, and of those after it, is not decided yet."""
    has_asterisk = any(other.keyword == ASTERISK for other in scenarios.render_scenario(item).steps)
    types = ("given", "when", "then") if has_asterisk else (step.type,)
    forms = (Step(step.name, step_type, step.indent, step.line_number, step.keyword) for step_type in types)
    return any(any(find_fixturedefs_for_step(form, item.session._fixturemanager, item)) for form in forms)  # noqa: SLF001
