"""A plugin for the runs under proof: selects scenarios by ID, and ends their waits early if there are faults."""

import json
import os
from pathlib import Path

import pytest

LONGEST = 45.0
"""Seconds. The longest wait of a conformance scenario in a healthy lab is that for Flux' shortest timeout, 30 s."""
VARIABLE = "CLUSTERSPEC_PROOF_LONGEST"
"""Has other seconds."""
_PRIORITY, _PREFERRED = os.getpriority(os.PRIO_PROCESS, 0), -5


def pytest_addoption() -> None:
    """Prefer the owner, for whose look all red scenarios wait, and the collection, for which the injection waits."""
    os.setpriority(os.PRIO_PROCESS, 0, _PREFERRED)


def pytest_collection_finish() -> None:
    """Restore the priority; that needs root, as the lab does."""
    os.setpriority(os.PRIO_PROCESS, 0, _PRIORITY)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect every scenario that matches none of the patterns."""
    file = os.environ.get("CLUSTERSPEC_PROOF_ONLY")
    if file is None:
        return
    patterns: list[str] = json.loads(Path(file).read_text())
    # Not above: this plugin is loaded before pytest rewrites the assertions of the fixtures.
    from clusterspec.runner import options  # noqa: PLC0415
    from clusterspec.runner.collection import scenarios  # noqa: PLC0415
    from clusterspec.runner.fixtures import timeouts  # noqa: PLC0415

    if options.get_settings(config).faults:
        config.stash[timeouts.MAX_WAIT_SECONDS] = float(os.environ.get(VARIABLE, LONGEST))
    left_out = [item for item in items if not any(map(scenarios.get_name(item).matches, patterns))]
    config.hook.pytest_deselected(items=left_out)
    items[:] = [item for item in items if item not in left_out]
