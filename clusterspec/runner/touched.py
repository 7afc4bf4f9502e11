"""``--touched``: only the scenarios whose path differs between two fingerprints, for ``clusterspec verify``."""

from __future__ import annotations

import argparse
from pathlib import Path

import pytest

from clusterspec import changes
from clusterspec.inventory.write import flattened
from clusterspec.runner import log, options, scenarios
from clusterspec.runner.promises import Promises


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the option."""
    parser.getgroup("clusterspec").addoption("--touched", action="append", type=Path, help=argparse.SUPPRESS)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the other scenarios."""
    files: list[Path] = config.getoption("touched") or []
    if not files:
        return
    if len(files) != len(("before", "after")):
        raise pytest.UsageError(
            "give --touched twice: the fingerprint before a change, then the one after it"
        )
    try:
        before, after = map(changes.load, files)
    except changes.Unreadable as error:
        raise pytest.UsageError(str(error)) from None
    written = {item: log.skeleton(item) for item in scenarios.among(items)}
    promises = Promises(after, flattened(options.inventory(config)), before)
    changed = (difference.object for difference in changes.differences(before, after))
    touched = {scenario.node for scenario in promises.touched(written.values(), changed)}
    kept = [item for item, scenario in written.items() if scenario.node in touched]
    config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = kept
