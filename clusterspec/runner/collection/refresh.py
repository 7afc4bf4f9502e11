"""Announces scenarios that wait for a DNS zone refresh on the VPS, and implements ``--without-refresh``.

The secondary DNS server on the VPS copies the zone at its refresh interval, so scenarios that wait for a record to
appear there are slow.
"""

from collections.abc import Sequence

import pytest

from clusterspec.core.text import format_duration, pluralize
from clusterspec.runner import options
from clusterspec.runner.display.progress import print_progress
from clusterspec.runner.scheduling.shared import SelectedScenario

FIXTURE = "within_refresh"
"""The fixture that provides the timeout for a zone refresh. Using it marks a scenario as waiting for a refresh."""
WAITS_FOR_REFRESH = pytest.StashKey[bool]()
"""Whether a scenario waits; set at collection."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the option."""
    parser.getgroup("clusterspec").addoption(
        "--without-refresh",
        action="store_true",
        help="skip scenarios that wait for the DNS zone's refresh interval",
    )


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """With ``--without-refresh``, deselect the scenarios that wait for a zone refresh."""
    if config.getoption("without_refresh"):
        waiting = [item for item in items if item.stash.get(WAITS_FOR_REFRESH, False)]
        items[:] = [item for item in items if item not in waiting]
        config.hook.pytest_deselected(items=waiting)


def announce_refresh_waits(config: pytest.Config, selected: Sequence[SelectedScenario]) -> None:
    """Print how many scenarios wait, and how long, before the first one starts."""
    dns, waiting = options.get_inventory(config).dns, sum(entry.refresh for entry in selected)
    if dns is not None and waiting:
        number, pronoun = pluralize(waiting, "scenario"), "it" if waiting == 1 else "them"
        wait = f"{format_duration(dns.refresh)} or more for a refresh of the zone"
        print_progress(
            config, f"{number} may wait {wait}; `clusterspec run --without-refresh` omits {pronoun}"
        )
