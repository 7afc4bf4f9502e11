"""Finds the one missing inventory key or program that would enable the most scenarios.

This module reads the `@needs:` tags directly from the feature files, without starting pytest, and checks them against
the inventory.
"""

from collections import Counter
from collections.abc import Iterator
from functools import cache, partial

from pytest_bdd.parser import FeatureParser, ScenarioTemplate

from clusterspec.core import paths, suites
from clusterspec.journeys.features import rows
from clusterspec.reports.evaluation.run_evaluation import PLANNED
from clusterspec.target.inventory import ParsedInventory, needs
from clusterspec.target.inventory.errors import MISSING_KEY_PREFIX

_MISSING_PROGRAM_SUFFIX = "(out_of_reach.programs)"


def find_best_addition(inventory: ParsedInventory) -> tuple[str, int] | None:
    """Find the prerequisite that is the only obstacle for the most conformance scenarios.

    Return a message that names the prerequisite and the number of those scenarios, or None if there is none. Only
    inventory keys and programs are considered. The number is an upper bound, because a new table may lack a key that
    some scenarios need.
    """
    explain_unmet = cache(partial(needs.explain_all_unmet, inventory))
    sole_blockers = Counter(
        reasons[0]
        for requirements in _iter_requirements(inventory)
        if len(reasons := explain_unmet(requirements)) == 1
    )
    for reason, scenario_count in sole_blockers.most_common():
        if reason.startswith(MISSING_KEY_PREFIX) or reason.endswith(_MISSING_PROGRAM_SUFFIX):
            return reason.removesuffix("."), scenario_count
    return None


def _iter_requirements(inventory: ParsedInventory) -> Iterator[tuple[str, ...]]:
    for file in sorted(suites.Suite(paths.ROOT).features.rglob("*.feature")):
        feature = FeatureParser(str(file.parent), file.name).parse()
        for scenario in feature.scenarios.values():
            for tags, row in _iter_rows(scenario, inventory):
                if "conformance" in tags and PLANNED not in tags:
                    yield needs.parse_needs(tags, row)


def _iter_rows(
    scenario: ScenarioTemplate, inventory: ParsedInventory
) -> Iterator[tuple[set[str], dict[str, str]]]:
    """Yield the tags and values of each example row. A plain scenario has one row without values."""
    tags = scenario.tags | scenario.feature.tags | (scenario.rule.tags if scenario.rule else set[str]())
    if not scenario.examples:
        yield tags, {}
    for table in scenario.examples:
        for values in rows.expand(table.tags, table.examples, lambda: inventory):
            yield tags | table.tags, dict(zip(table.example_params, values, strict=True))
