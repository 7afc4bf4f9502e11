"""Resolves the scenario selectors in the inventory's roadmap to scenario ids."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cache

import pytest

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core import suites
from clusterspec.core.former_scenarios import successors
from clusterspec.journeys.features.loading import load_tags_by_name
from clusterspec.reports.evaluation.run_evaluation import is_planned
from clusterspec.reports.record.model import Roadmap, RoadmapLine, Roles
from clusterspec.runner import options
from clusterspec.runner.collection import layout
from clusterspec.target.inventory import roadmap


def build_record(config: pytest.Config) -> Roadmap | None:
    """The roadmap for the record of a run; None if the inventory names none."""
    inventory = options.get_inventory(config)
    if inventory.cluster.roadmap is None:
        return None
    resolved_roadmap = resolve_selectors(
        _read_roadmap(config), _load_scenario_tags(config), inventory.cluster.planned, inventory.cluster.built
    )
    return replace(resolved_roadmap, conventions=inventory.conventions)


def resolve_selectors(
    written: Roadmap,
    named: Mapping[Name, frozenset[str]],
    planned: tuple[str, ...] = (),
    built: tuple[str, ...] = (),
) -> Roadmap:
    """Replace each roadmap line's selectors with scenario ids.

    A selector that matches nothing is kept, so that its line cannot pass. `named` holds the tags of every scenario.
    The `planned` selectors mark additional scenarios as planned, and the `built` selectors override ``@planned``.
    """
    planned_ids = {str(name) for name, tags in named.items() if is_planned(tags)}
    planned_ids -= {scenario_id for selector in built for scenario_id in _match_ids(selector, named)}
    planned_ids |= {scenario_id for selector in planned for scenario_id in _match_ids(selector, named)}

    @cache
    def resolve_ids(selectors: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(
            dict.fromkeys(
                scenario_id
                for selector in selectors
                for scenario_id in _match_ids(selector, named) or [selector]
            )
        )

    def resolve_line(entry: RoadmapLine) -> RoadmapLine:
        roles = entry.roles and Roles(
            required=resolve_ids(entry.roles.required),
            either=tuple(map(resolve_ids, entry.roles.either)),
            where_supported=resolve_ids(entry.roles.where_supported),
            conventions=resolve_ids(entry.roles.conventions),
            supporting=resolve_ids(entry.roles.supporting),
        )
        scenario_ids = roles.scenarios if roles else resolve_ids(entry.scenarios)
        return replace(
            entry,
            scenarios=scenario_ids,
            planned=tuple(scenario_id for scenario_id in scenario_ids if scenario_id in planned_ids),
            roles=roles,
            products=tuple(
                replace(product, scenarios=resolve_ids(product.scenarios)) for product in entry.products
            ),
        )

    lines = tuple(map(resolve_line, written.lines))
    assigned = {name for resolved_line in lines for name in resolved_line.scenarios}
    return replace(
        written,
        lines=lines,
        beyond=tuple(name for name in resolve_ids(written.beyond) if name not in assigned),
    )


def find_unknown_selectors(config: pytest.Config) -> Iterator[tuple[RoadmapLine, str]]:
    """Yield the selectors in a user's roadmap that match no scenario.

    The shipped roadmap is exempt: a line that names an example row missing from this inventory is reported as not
    covered.
    """
    if options.get_inventory(config).cluster.roadmap in {None, roadmap.BUILTIN_ROADMAP}:
        return
    tags_by_scenario = _load_scenario_tags(config)
    declared = _read_roadmap(config)
    for line in (*declared.lines, RoadmapLine("", "beyond", declared.beyond)):
        selectors = (
            *line.scenarios,
            *(selector for product in line.products for selector in product.scenarios),
        )
        yield from (
            (line, selector)
            for selector in selectors
            if not (_match_ids(selector, tags_by_scenario) or successors(selector))
        )


def _read_roadmap(config: pytest.Config) -> Roadmap:
    try:
        return roadmap.read(options.get_inventory(config).cluster.roadmap or roadmap.BUILTIN_ROADMAP)
    except roadmap.Invalid as error:
        raise pytest.UsageError(str(error)) from None


def _load_scenario_tags(config: pytest.Config) -> dict[Name, frozenset[str]]:
    tags_by_name: dict[Name, frozenset[str]] = {}
    for suite in layout.get_suites(config):
        tags_by_name |= load_tags_by_name(suite.features, lambda: options.get_inventory(config))
    return tags_by_name


def _match_ids(selector: str, tags_by_scenario: Mapping[Name, frozenset[str]]) -> list[str]:
    # Matching every selector against every scenario would add a second to each run.
    prefixes = tuple(
        re.split(r"[\[*]", pattern)[0].strip("/") for pattern in (selector, *successors(selector))
    )
    candidates = (
        name for name in tags_by_scenario if name.id in prefixes or name.feature.startswith(prefixes)
    )
    return [str(name) for name in candidates if suites.matches_selector(selector, name)]
