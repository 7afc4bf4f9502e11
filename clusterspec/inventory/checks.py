"""Runs the consistency checks between the sections of an inventory.

A check runs if the sections that it compares could be parsed, even if other sections are invalid. The sections in
`Check.whole` must also be free of errors. Every check reports all errors that it finds.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from clusterspec.inventory import (
    _throwaway,
    checks_access,
    checks_extra,
    checks_identity,
    checks_network,
    checks_observability,
    checks_public,
    checks_rebuild,
    checks_roadmap,
    users,
)
from clusterspec.inventory.mistake import Mistake

CHECKS = (
    *checks_access.CHECKS,
    *checks_network.CHECKS,
    *checks_public.CHECKS,
    *checks_identity.CHECKS,
    *checks_observability.CHECKS,
    *checks_rebuild.CHECKS,
    *checks_extra.CHECKS,
    *checks_roadmap.CHECKS,
    *users.CHECKS,
    *_throwaway.CHECKS,
)


def run(sections: Mapping[str, Any], known: Collection[Mistake]) -> Iterator[Mistake]:
    """Run every check whose sections could be read. `known` holds the errors already found in them."""
    valid_sections = sections.keys() - {mistake.section for mistake in known}
    for check in CHECKS:
        if valid_sections.issuperset(check.whole) and all(name in sections for name in check.sections):
            yield from check.compare(*(sections[name] for name in check.sections))
