"""Decides what ``-m bootstrap`` selects, and leaves out the scenarios that are meant for another kind of target.

Besides the ``@bootstrap`` scenarios, a run that builds its cluster selects the ``@acceptance`` scenarios and the
canaries. These keep their phase, and so run on the new cluster.
"""

from collections.abc import Collection
from contextlib import suppress

import pytest
from _pytest.mark.expression import Expression

from clusterspec.runner import options
from clusterspec.runner.collection import layout, scenarios

ACCEPTANCE, BOOTSTRAP, DESTROYS = "acceptance", "bootstrap", "destroys"
JOINED = pytest.StashKey[bool]()
"""Whether a scenario is selected only as a check of the new cluster."""
_JOINING_TAGS = frozenset({ACCEPTANCE, "canary"})
_SELECTION_MARK = pytest.Mark(BOOTSTRAP, (), {}, _ispytest=True)


def join(item: pytest.Item) -> None:
    """Let ``-m`` treat a scenario of another profile as ``@bootstrap``."""
    item.own_markers.append(_SELECTION_MARK)


def needs_new_cluster(item: pytest.Item) -> bool:
    """Return whether a scenario says nothing unless this run has built the cluster."""
    return item.stash.get(JOINED, False) or scenarios.get_phase(item) == BOOTSTRAP


def is_for_another_target(config: pytest.Config, tags: Collection[str]) -> bool:
    """Return whether a scenario only makes sense on the lab or on a throwaway cluster, and the target is not one."""
    if options.get_settings(config).provider == "throwaway":
        return False  # `runner.throwaway` decides
    return "requires:throwaway" in tags or ("requires:units" in tags and not _is_lab(config))


def has_nothing_to_destroy(config: pytest.Config, tags: Collection[str]) -> bool:
    """Return whether a scenario would destroy a cluster that is already gone."""
    return DESTROYS in tags and not options.has_old_cluster(config)


def _is_lab(config: pytest.Config) -> bool:
    return options.get_inventory(config).cluster.provider == "lab"


@pytest.hookimpl(tryfirst=True, specname="pytest_collection_modifyitems")
def pytest_before_selection(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Let the scenarios that check a new cluster join ``-m bootstrap``, if this run can build one."""
    candidates = scenarios.filter_scenarios(items) if BOOTSTRAP in config.option.markexpr else ()
    if not candidates or not (options.get_settings(config).rebuild or _is_lab(config)):
        return
    with suppress(SyntaxError):  # pytest reports it
        expression = Expression.compile(config.option.markexpr)
        for item in candidates:
            names = {mark.name for mark in item.iter_markers()}
            is_check = scenarios.get_phase(item) == "conformance" and not _JOINING_TAGS.isdisjoint(names)
            if is_check and not _matches(expression, names) and _matches(expression, {*names, BOOTSTRAP}):
                item.stash[JOINED] = True
                join(item)


def _matches(expression: Expression, markers: Collection[str]) -> bool:
    return expression.evaluate(lambda name, /, **_: name in markers)


@pytest.hookimpl(trylast=True, specname="pytest_collection_modifyitems")
def pytest_after_selection(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Restore the profiles, deselect what cannot apply to the target, and put the user's checks after the rebuild."""
    for item in items:
        item.own_markers[:] = [mark for mark in item.own_markers if mark is not _SELECTION_MARK]
    tags = {item: scenarios.get_tags(item) for item in scenarios.filter_scenarios(items)}
    if not tags or config.getoption("needs"):
        return
    unsuitable = {item for item in tags if is_for_another_target(config, tags[item])}
    # A scenario that the user has asked for explains why it is unsupported.
    if config.getoption("scenario") or len(unsuitable) == len(tags):
        unsuitable.clear()
    unsuitable |= {item for item in tags if has_nothing_to_destroy(config, tags[item])}
    config.hook.pytest_deselected(items=[item for item in items if item in unsuitable])
    items[:] = sorted((item for item in items if item not in unsuitable), key=_is_custom_check)


def _is_custom_check(item: pytest.Item) -> bool:
    if not item.get_closest_marker(BOOTSTRAP) or item.get_closest_marker(DESTROYS):
        return False
    suite = layout.find_suite(item.config, item.path)
    return suite is not None and suite.own
