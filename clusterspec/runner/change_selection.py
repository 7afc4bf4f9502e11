"""Selects the scenarios that ``clusterspec verify`` runs: fast scenarios that depend on a changed object.

``verify`` passes these hidden pytest options. ``--touched`` is given twice and names the fingerprint files (summaries
of the cluster's desired state) from before and after the change. ``--with-websites`` also selects the scenarios that
check all websites. ``--slow-from`` deselects scenarios expected to take longer than this many seconds, and
``--slow-ones`` names a file that receives their ids.
"""

from __future__ import annotations

import argparse
from functools import partial
from pathlib import Path

import pytest

from clusterspec import changes, paths
from clusterspec.inventory.write import flatten_inventory
from clusterspec.runner import durations, log, options, scenarios
from clusterspec.runner.scenario_dependencies import ScenarioDependencies
from clusterspec.state import atomic
from clusterspec.websites.promises import ANSWER, CERTIFICATES, LOGINS, RESOLVE

_WEBSITE_SCENARIOS = (RESOLVE, ANSWER, CERTIFICATES, LOGINS, "logins-reach-provider")
"""Scenarios that check all websites. A website can break through a dependency that cannot be inferred."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options."""
    declare = partial(parser.getgroup("clusterspec").addoption, help=argparse.SUPPRESS)
    declare("--touched", action="append", type=Path)
    declare("--with-websites", action="store_true")
    declare("--quick-first", action="store_true")
    declare("--slow-from", type=float)
    declare("--slow-ones", type=Path)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect scenarios that are unaffected by the change or too slow."""
    selected = list(items)
    if files := config.getoption("touched"):
        selected = _select_affected(config, selected, files)
    if seconds := config.getoption("slow_from"):
        slow = [item for item in scenarios.filter_scenarios(selected) if _is_slow(item, seconds)]
        selected = [item for item in selected if item not in slow]
        if file := config.getoption("slow_ones"):
            atomic.write(file, "".join(f"{scenarios.name(item)}\n" for item in slow).encode())
    if len(selected) < len(items):
        config.hook.pytest_deselected(items=[item for item in items if item not in selected])
        items[:] = selected


def _is_slow(item: pytest.Item, limit_seconds: float) -> bool:
    """Return whether a scenario is too slow to run. Smoke scenarios and the user's own are exempt."""
    is_built_in = (
        Path(scenarios.render_scenario(item).feature.filename)
        .resolve()
        .is_relative_to(paths.FEATURES.resolve())
    )
    is_long = durations.estimate_seconds(item.config, str(scenarios.name(item))) > limit_seconds
    return is_built_in and is_long and "smoke" not in scenarios.tags(item)


def _select_affected(config: pytest.Config, items: list[pytest.Item], files: list[Path]) -> list[pytest.Item]:
    if len(files) != len(("before", "after")):
        raise pytest.UsageError(
            "give --touched twice: first the fingerprint from before the change, then the fingerprint from after it"
        )
    try:
        before, after = map(changes.load, files)
    except changes.Unreadable as error:
        raise pytest.UsageError(str(error)) from None
    records = {item: log.make_initial_record(item) for item in scenarios.filter_scenarios(items)}
    dependencies = ScenarioDependencies(after, flatten_inventory(options.inventory(config)), before)
    changed = (difference.object for difference in changes.differences(before, after))
    affected_node_ids = {scenario.node for scenario in dependencies.touched(records.values(), changed)}
    always_selected_ids = _WEBSITE_SCENARIOS if config.getoption("with_websites") else ()
    return [
        item
        for item, scenario in records.items()
        if scenario.node in affected_node_ids or scenario.id in always_selected_ids
    ]
