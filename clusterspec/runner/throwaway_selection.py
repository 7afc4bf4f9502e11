"""The selection of applications in a throwaway run: its options, the scenarios that it keeps, and its messages."""

from collections.abc import Iterator
from typing import Any

import pytest

from clusterspec.core.text import join_with_and, pluralize
from clusterspec.runner import options
from clusterspec.runner.collection import layout, scenarios
lazy from clusterspec.bootstrap.throwaway.planning import journeys
lazy from clusterspec.bootstrap.throwaway.planning.applications import Application
lazy from clusterspec.bootstrap.throwaway.planning.selection import Request, Selection


def has_selection(config: pytest.Config) -> bool:
    """Return whether the command line or the inventory selects applications."""
    settings = options.get_inventory(config).throwaway
    is_default = bool(settings and settings.applications)
    has_revision = any(config.getoption(name) is not None for name in ("changed_since", "upgrade_from"))
    return bool(config.getoption("applications")) or has_revision or is_default


def build_request(config: pytest.Config) -> Request:
    """Return the applications that the user asks for, and the sign-ins of the user's features."""
    inventory = options.get_inventory(config)
    has_default = config.getoption("upgrade_from") is None
    default = inventory.throwaway.applications if inventory.throwaway and has_default else ()
    folders = (suite.features for suite in layout.list_active_suites(config) if suite.own)
    files = sorted(file for folder in folders for file in folder.rglob("*.feature") if file.is_file())
    return Request(
        names=tuple(config.getoption("applications") or default),
        journeys=tuple(journeys.list_sign_ins(files, inventory)),
        changed_since=config.getoption("changed_since"),
    )


def export_selection(selection: Selection) -> dict[str, Any]:
    """Return what `is_tested` needs, in a form that can be sent to a worker."""
    return {
        "applications": [
            [app.name, sorted(app.workloads), sorted(app.hosts)] for app in selection.applications
        ],
        "requested": [*selection.requested],
        "deployed": [*selection.deployed],
    }


def list_websites(selection: dict[str, Any] | None) -> dict[str, list[str]]:
    """Return the hostnames of the selected applications that have any."""
    if selection is None:
        return {}
    return {
        name: hosts
        for name, _, hosts in selection["applications"]
        if hosts and name in selection["requested"]
    }


def is_tested(item: pytest.Item, selection: dict[str, Any]) -> bool:
    """Return whether a scenario refers to a selected application, and to none that is not deployed."""
    names = find_tested(item, selection)
    return not names.isdisjoint(selection["requested"]) and names <= {*selection["deployed"]}


def find_tested(item: pytest.Item, selection: dict[str, Any]) -> set[str]:
    """Return the applications that a scenario refers to."""
    applications = [
        Application(name, "", "", "", frozenset(workloads), frozenset(hosts))
        for name, workloads, hosts in selection["applications"]
    ]
    steps = (step.name for step in scenarios.render_scenario(item).steps)
    return journeys.find_applications(journeys.describe_scenario(item.path, steps), applications)


def describe_selection(selection: Selection, *, is_verbose: bool) -> Iterator[str]:
    """Yield the lines that say what is deployed, and what will probably stop it."""
    if selection.requested:
        yield f"  selected: {join_with_and(selection.requested, limit=12)}"
        prerequisites = [name for name in selection.deployed if name not in selection.requested]
        if is_verbose:
            yield from (f"  prerequisite {name}: {why}" for name, why in selection.reasons.items())
            yield from (
                f"  {name} is deployed empty, for the order alone" for name in sorted(selection.empty)
            )
        elif prerequisites:
            yield f"  prerequisites: {join_with_and(prerequisites, limit=12)} (-v says why)"
    yield from (f"  changed, but cannot run: {name}: {why.what}" for name, why in selection.refused.items())
    if selection.obstacles:
        yield f"the plan has {pluralize(len(selection.obstacles), 'obstacle')}; the bootstrap will probably fail:"
        for obstacle in selection.obstacles:
            yield from (f"  {obstacle.what}", f"    to do: {obstacle.advice}")
