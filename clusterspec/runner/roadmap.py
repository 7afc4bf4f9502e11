"""Resolves the scenario selectors in the inventory's roadmap to scenario ids."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cache

import pytest

from clusterspec import suites
from clusterspec.compat.scenarios import successors
from clusterspec.diagnosis.scenario import Name
from clusterspec.inventory import roadmap
from clusterspec.reports.judge import is_planned
from clusterspec.reports.model import Roadmap, RoadmapLine, Roles
from clusterspec.runner import layout, options, scenarios


def recorded(config: pytest.Config) -> Roadmap | None:
    """The roadmap for the record of a run; None if the inventory names none."""
    inventory = options.inventory(config)
    if inventory.cluster.roadmap is None:
        return None
    found = resolved(_read(config), _named(config), inventory.cluster.planned, inventory.cluster.built)
    return replace(found, conventions=inventory.conventions)


def resolved(
    written: Roadmap,
    named: Mapping[Name, frozenset[str]],
    planned: tuple[str, ...] = (),
    built: tuple[str, ...] = (),
) -> Roadmap:
    """Replace each roadmap line's selectors with scenario ids.

    A selector that matches nothing is kept, so that its line cannot pass. ``named`` has the tags of every scenario.
    ``planned`` and ``built`` are the selectors in ``cluster.planned`` and ``cluster.built``.
    """
    open_ones = {str(name) for name, tags in named.items() if is_planned(tags)}
    open_ones -= {each for word in built for each in _ids(word, named)}
    open_ones |= {each for word in planned for each in _ids(word, named)}

    @cache
    def ids(words: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(dict.fromkeys(each for word in words for each in _ids(word, named) or [word]))

    def line(one: RoadmapLine) -> RoadmapLine:
        roles = one.roles and Roles(
            required=ids(one.roles.required),
            either=tuple(map(ids, one.roles.either)),
            where_supported=ids(one.roles.where_supported),
            conventions=ids(one.roles.conventions),
            supporting=ids(one.roles.supporting),
        )
        every = roles.scenarios if roles else ids(one.scenarios)
        return replace(
            one,
            scenarios=every,
            planned=tuple(each for each in every if each in open_ones),
            roles=roles,
            products=tuple(replace(product, scenarios=ids(product.scenarios)) for product in one.products),
        )

    lines = tuple(map(line, written.lines))
    assigned = {name for resolved_line in lines for name in resolved_line.scenarios}
    return replace(
        written, lines=lines, beyond=tuple(name for name in ids(written.beyond) if name not in assigned)
    )


def unknown(config: pytest.Config) -> Iterator[tuple[RoadmapLine, str]]:
    """Yield the selectors in a user's roadmap that match no scenario.

    The shipped roadmap is exempt: a line that names an example row missing from this inventory is reported as not
    covered.
    """
    if options.inventory(config).cluster.roadmap in {None, roadmap.SHIPPED}:
        return
    named = _named(config)
    written = _read(config)
    for line in (*written.lines, RoadmapLine("", "beyond", written.beyond)):
        words = (*line.scenarios, *(word for product in line.products for word in product.scenarios))
        yield from ((line, word) for word in words if not (_ids(word, named) or successors(word)))


def _read(config: pytest.Config) -> Roadmap:
    try:
        return roadmap.read(options.inventory(config).cluster.roadmap or roadmap.SHIPPED)
    except roadmap.Invalid as error:
        raise pytest.UsageError(str(error)) from None


def _named(config: pytest.Config) -> dict[Name, frozenset[str]]:
    found: dict[Name, frozenset[str]] = {}
    for suite in layout.of(config):
        found |= scenarios.named(suite.features, lambda: options.inventory(config))
    return found


def _ids(word: str, named: Mapping[Name, frozenset[str]]) -> list[str]:
    # Matching every word against every scenario would add a second to each run.
    prefixes = tuple(re.split(r"[\[*]", pattern)[0].strip("/") for pattern in (word, *successors(word)))
    candidates = (name for name in named if name.id in prefixes or name.feature.startswith(prefixes))
    return [str(name) for name in candidates if suites.selects(word, name)]
