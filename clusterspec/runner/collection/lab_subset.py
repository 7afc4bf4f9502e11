"""Limits a run on a reduced lab to the scenarios that this lab supports.

A variant such as ``--variant minimal`` builds only part of it and lists the scenarios that can still run.
"""

from collections.abc import Mapping, Sequence

import pytest

from clusterspec.journeys.features.loading import load_tags_by_name
from clusterspec.lab import variants
from clusterspec.reports.evaluation.pins import RUN
from clusterspec.reports.evaluation.run_evaluation import profiles_for_tags
from clusterspec.reports.record.model import Pin
from clusterspec.runner import options
from clusterspec.runner.collection import layout, scenarios
from clusterspec.target.inventory.problem import UserError


def find_subset(config: pytest.Config) -> variants.Subset | None:
    """Return the description of the run's smaller lab, or None for any other target."""
    try:
        return variants.find_subset(options.get_inventory(config).cluster.variants)
    except UserError as problem:
        raise pytest.UsageError(str(problem)) from None


def derive_pins(config: pytest.Config) -> dict[str, Pin]:
    """Return the expected results on a smaller lab by scenario id, or nothing for any other target.

    A listed scenario must run, so it cannot become unsupported unnoticed. A user's own scenario is always selected.
    """
    if (subset := find_subset(config)) is None:
        return {}
    return {
        str(name): Pin(next(iter(profiles_for_tags(tags)), ""), "" if suite.own else RUN)
        for suite in layout.get_suites(config)
        for name, tags in load_tags_by_name(suite.features, lambda: options.get_inventory(config)).items()
        if suite.own or any(map(name.matches, subset.scenarios))
    }


def deselect_unsupported(
    config: pytest.Config, items: list[pytest.Item], requested: Mapping[str, Sequence[pytest.Item]]
) -> None:
    """Deselect the scenarios that need the full lab.

    ``requested`` maps the value of each ``--scenario`` option to the scenarios that it selects. Raises
    ``pytest.UsageError`` if all scenarios of such an option need the full lab.
    """
    if not (supported := derive_pins(config)):
        return
    unsupported = {
        item for item in scenarios.filter_scenarios(items) if str(scenarios.get_name(item)) not in supported
    }
    for name, matches in requested.items():
        if unsupported.issuperset(matches):
            raise pytest.UsageError(f"{name} needs the full lab: run it without --variant")
    config.hook.pytest_deselected(items=[item for item in items if item in unsupported])
    items[:] = [item for item in items if item not in unsupported]


def list_notices(config: pytest.Config) -> tuple[str, ...]:
    """Return the text that tells a report's reader what the lab leaves out."""
    subset = find_subset(config)
    return (subset.notice,) if subset else ()
