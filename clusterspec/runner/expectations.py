"""Combines the inventory's expectations with ``--strict-findings`` and ``--disable-rule``."""

from dataclasses import replace

import pytest

from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.settings.inventory_keys import expectations_of
from clusterspec.runner import options


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options. The name ``--strict`` is not available, because pytest already uses it."""
    group = parser.getgroup("clusterspec")
    group.addoption("--strict-findings", action="store_true", help="fail a scenario if it reports a warning")
    group.addoption(
        "--disable-rule",
        action="append",
        default=[],
        metavar="REASON",
        help="suppress findings with this reason (repeatable)",
    )


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Reject an invalid operator description file before anything is built."""
    if options.is_specification_run(session.config):
        try:
            descriptions.load(get_expectations(session.config).operator_files)
        except descriptions.BadOperatorFile as error:
            raise pytest.UsageError(str(error)) from None


def get_expectations(config: pytest.Config) -> Expectations:
    """Return the inventory's expectations with the command-line options applied."""
    configured = expectations_of(options.get_inventory(config).cluster)
    return replace(
        configured,
        disabled=configured.disabled | {*(config.getoption("disable_rule", None) or ())},
        strict=bool(config.getoption("strict_findings", default=False)),
    )
