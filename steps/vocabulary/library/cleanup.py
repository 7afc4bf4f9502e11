"""Runs a scenario's clean-up after its last step, while its fixtures, such as the browser, still exist."""

from __future__ import annotations

import pytest

from clusterspec.steps.vocabulary.library.journey import JOURNEY, get_item


def pytest_bdd_after_scenario(request: pytest.FixtureRequest) -> None:
    """Run the registered clean-up actions."""
    journey = get_item(request).stash.get(JOURNEY, None)
    while journey and journey.cleanups:
        journey.cleanups.pop()[1]()
