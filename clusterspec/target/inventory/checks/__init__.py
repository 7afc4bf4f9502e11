"""Runs the consistency checks between the sections of an inventory.

A check runs if the sections that it compares could be parsed, even if other sections are invalid. The sections in
`Check.whole` must also be free of errors. Every check reports all errors that it finds.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from clusterspec.target.inventory import throwaway, users
from clusterspec.target.inventory.checks import (
    access,
    extra,
    identity,
    network,
    observability,
    public,
    rebuild,
    roadmap,
)
from clusterspec.target.inventory.mistake import Mistake

CHECKS = (
    *access.CHECKS,
    *network.CHECKS,
    *public.CHECKS,
    *identity.CHECKS,
    *observability.CHECKS,
    *rebuild.CHECKS,
    *extra.CHECKS,
    *roadmap.CHECKS,
    *users.CHECKS,
    *throwaway.CHECKS,
)


def run(sections: Mapping[str, Any], known: Collection[Mistake]) -> Iterator[Mistake]:
    """Run every check whose sections could be read. `known` holds the errors already found in them."""
    valid_sections = sections.keys() - {mistake.section for mistake in known}
    for check in CHECKS:
        if valid_sections.issuperset(check.whole) and all(name in sections for name in check.sections):
            yield from check.compare(*(sections[name] for name in check.sections))
