"""Loads the user's settings for ``clusterspec check`` from options and from a TOML file or inventory."""

from __future__ import annotations

import argparse
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.settings.reasons import is_known
from clusterspec.cli import parsing
from clusterspec.cli.output import Failure
from clusterspec.core.findings import catalogue
from clusterspec.core.kube import node_selectors
from clusterspec.core.suites import INVENTORY
lazy from clusterspec.check.health.settings.inventory_keys import expectations_of
lazy from clusterspec.target.inventory.cluster import HEALTH_SETTING_KEYS, Accepted
lazy from clusterspec.target.inventory.load import load_for_check


@dataclass(frozen=True, slots=True)
class UserSettings:
    """The user's settings for a health check.

    Attributes:
        accepted: The findings that the user has chosen to ignore.
        expectations: The rule settings, such as disabled rules, nodes that may be offline, and files that describe
            the health fields of operators.
        ca_file: A PEM file of additional CA certificates to trust.

    """

    accepted: tuple[Accepted, ...] = ()
    expectations: Expectations = Expectations()  # noqa: RUF009 - it is frozen
    ca_file: Path | None = None


def load_settings(args: argparse.Namespace, inventory: Path = Path(INVENTORY)) -> UserSettings:
    """Load and validate the settings. ``inventory`` is read if it exists and ``--accepted`` is not set.

    Raises ``Failure``, or the file's validation errors.
    """
    from_file = _load_file(args.accepted, inventory)
    file_expectations = from_file.expectations
    try:
        expectations = replace(
            file_expectations,
            optional_nodes=(
                *file_expectations.optional_nodes,
                *map(node_selectors.validate, args.optional_node),
            ),
            operator_files=(*file_expectations.operator_files, *args.operators),
            disabled=file_expectations.disabled | parse_disabled_rules(args.disable),
            strict=args.strict,
        )
        descriptions.load(expectations.operator_files)
    except ValueError as error:
        raise Failure(str(error)) from None
    return replace(from_file, expectations=expectations)


def parse_disabled_rules(options: Iterable[str]) -> frozenset[str]:
    """Parse the ``--disable`` values, each of which may list several rules. Raises ``Failure`` if unknown."""
    reasons = [reason for option in options for reason in option.replace(",", " ").split()]
    for reason in reasons:
        if not is_known(reason):
            suggestion = parsing.suggest_similar(reason, catalogue.list_reasons())
            raise Failure(
                f"no rule is called {reason}{suggestion or '; `clusterspec check --rules` lists them'}"
            )
    return frozenset(reasons)


def _load_file(explicit_file: Path | None, inventory_file: Path) -> UserSettings:
    file = explicit_file or inventory_file
    if explicit_file is None and not file.is_file():
        return UserSettings()
    inventory = load_for_check(file)
    settings = UserSettings(inventory.accepted, expectations_of(inventory.cluster), inventory.cluster.ca_file)
    if explicit_file and settings == UserSettings():
        raise Failure(
            f"{explicit_file} has no table [[accepted]], and none of these keys of [cluster]: "
            f"{', '.join(HEALTH_SETTING_KEYS)}"
        )
    return settings
