"""Decides whether a run loads all shared steps, or only those that its features use."""

from __future__ import annotations

import copy
import re
from collections.abc import Generator
from functools import partial

import pytest
from pytest_bdd.parser import Step
from pytest_bdd.scenario import find_fixturedefs_for_step

from clusterspec._deferred_plugins import NAME, DeferredPlugins
from clusterspec.runner import definitions, layout, options, scenarios
from clusterspec.runner._gherkin import ASTERISK
from clusterspec.steps.vocabulary.library.declaration import AFTERWARDS, LIBRARY

_LISTING_OPTIONS = ("collectonly", "showfixtures", "show_fixtures_per_test", "generate_missing")
_MIN_SCORE_OF_DESCRIPTION = 0.5


def _get_deferred(config: pytest.Config) -> DeferredPlugins:
    plugin = config.pluginmanager.getplugin(NAME)
    return plugin if isinstance(plugin, DeferredPlugins) else DeferredPlugins({}, lambda _names: None)


@pytest.hookimpl(wrapper=True)
def pytest_sessionstart(session: pytest.Session) -> Generator[None]:
    """Load all steps for a listing option. This is done here because ``--fixtures`` skips `pytest_collection`."""
    yield
    if any(session.config.getoption(name, default=False) for name in _LISTING_OPTIONS):
        _get_deferred(session.config).load_all()


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Load all steps, unless this process runs only scenarios selected by name, or only the user's own suite."""
    config = session.config
    if config.pluginmanager.hasplugin("dsession"):
        return  # The controller of xdist collects nothing.
    user_suite = layout.get_suites(config)[-1]
    is_user_suite_only = user_suite.own and all(
        path.is_relative_to(user_suite.root) for path in options.list_requested_paths(config)
    )
    is_selected_by_name = config.getoption("scenario") and not options.is_full_collection(config)
    # Forked workers share what the first worker has imported.
    if options.get_settings(config).worker or not (is_user_suite_only or is_selected_by_name):
        _get_deferred(config).load_all()


@pytest.hookimpl(tryfirst=True)
def pytest_itemcollected(item: pytest.Item) -> None:
    """Load the definitions of a scenario's steps, before other plugins inspect them."""
    deferred = _get_deferred(item.config)
    if not deferred.has_pending or scenarios.template(item) is None:
        return
    for step in scenarios.render_scenario(item).steps:
        if step.keyword == ASTERISK:  # Its type depends on all definitions.
            deferred.load_all()
        deferred.load_step(step.name, partial(_has_definition, item, step))
        if (inner := unwrap_deferred(step)).name != step.name:
            deferred.load_step(inner.name, partial(_is_library_step, item, inner))


def unwrap_deferred(step: Step) -> Step:
    """Return the step that follows `afterwards`, or else a copy of the step itself."""
    unwrapped = copy.copy(step)
    unwrapped.name = re.sub(f"^{AFTERWARDS}", "", step.name)
    return unwrapped


def is_defined(config: pytest.Config, sentence: str) -> bool:
    """Return whether a line in a feature's description matches a step definition."""
    has_definition = partial(definitions.is_defined, sentence)
    _get_deferred(config).load_step(sentence, has_definition, _MIN_SCORE_OF_DESCRIPTION)
    return has_definition()


def _has_definition(item: pytest.Item, step: Step) -> bool:
    return any(find_fixturedefs_for_step(step, item.session._fixturemanager, item))  # noqa: SLF001


def _is_library_step(item: pytest.Item, step: Step) -> bool:
    # An import adds a step to the library, but does not register its definition and fixtures.
    return any(parser.is_matching(step.name) for parser in LIBRARY) and _has_definition(item, step)
