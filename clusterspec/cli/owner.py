"""Loads the user's settings for ``clusterspec check`` from options and from a TOML file or inventory."""

from __future__ import annotations

import argparse
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec.cli import parsing
from clusterspec.cli.output import Failure
from clusterspec.findings import catalogue
from clusterspec.health.nodes import optional_nodes
from clusterspec.health.operators import descriptions
from clusterspec.health.settings.expectations import Expectations
from clusterspec.health.settings.reasons import is_known
from clusterspec.suites import INVENTORY

if TYPE_CHECKING:
    from clusterspec.inventory.cluster import Accepted


@dataclass(frozen=True, slots=True)
class Owner:
    """The user's accepted findings, rule settings and CA file."""

    accepted: tuple[Accepted, ...] = ()
    expectations: Expectations = Expectations()  # noqa: RUF009 - it is frozen
    ca_file: Path | None = None


def of(given: argparse.Namespace, inventory: Path = Path(INVENTORY)) -> Owner:
    """Load and validate the settings. ``inventory`` is read if it exists and ``--accepted`` is not set.

    Raises ``Failure``, or the file's validation errors.
    """
    from_file = _of_file(given.accepted, inventory)
    stated = from_file.expectations
    try:
        expectations = replace(
            stated,
            optional_nodes=(*stated.optional_nodes, *map(optional_nodes.validate, given.optional_node)),
            operator_files=(*stated.operator_files, *given.operators),
            disabled=stated.disabled | known_reasons(given.disable),
            strict=given.strict,
        )
        descriptions.load(expectations.operator_files)
    except ValueError as error:
        raise Failure(str(error)) from None
    return replace(from_file, expectations=expectations)


def known_reasons(options: Iterable[str]) -> frozenset[str]:
    """Parse the ``--disable`` values, each of which may list several rules. Raises ``Failure`` if unknown."""
    reasons = [reason for option in options for reason in option.replace(",", " ").split()]
    for reason in reasons:
        if not is_known(reason):
            similar = parsing.meant(reason, catalogue.reasons())
            raise Failure(
                f"no rule is called {reason}{similar or '; `clusterspec check --rules` lists them'}"
            )
    return frozenset(reasons)


def _of_file(named: Path | None, inventory_file: Path) -> Owner:
    file = named or inventory_file
    if named is None and not file.is_file():
        return Owner()
    from clusterspec.inventory.expectations import KEYS, expectations_of
    from clusterspec.inventory.load import for_check

    inventory = for_check(file)
    owner = Owner(inventory.accepted, expectations_of(inventory.cluster), inventory.cluster.ca_file)
    if named and owner == Owner():
        raise Failure(
            f"{named} has no table [[accepted]], and none of these keys of [cluster]: {', '.join(KEYS)}"
        )
    return owner
