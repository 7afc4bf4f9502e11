"""Decides which findings fail a scenario, in both built-in and user-defined scenarios.

A finding does not fail its scenario if it is only a warning, its rule is disabled, or an ``[[accepted]]`` entry
of the inventory matches it. The remaining findings are called open.
"""

from collections.abc import Generator, Iterable
from datetime import UTC, datetime

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.record import FINDINGS_FILTER
from clusterspec.reports.record.model import Scenario
from clusterspec.runner import expectations, options
from clusterspec.runner.evidence.log import LOG
lazy from clusterspec.check.health.scenarios import results
lazy from clusterspec.check.health.settings.suppression import suppress_causes


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    """Install the filter that decides which findings fail `no_findings` and the scenario's waits.

    Assertions and polling helpers read the filter from the context variable `FINDINGS_FILTER`.
    """
    if LOG not in item.stash:
        return (yield)

    def filter_findings(findings: Iterable[Finding]) -> Iterable[Finding]:
        accepted_entries, today = options.get_inventory(item.config).accepted, datetime.now(UTC).date()
        classified = results.classify_findings(
            findings, expectations.get_expectations(item.config), accepted_entries, today
        )
        item.stash[LOG].record_non_failing(classified)
        return classified.open

    token = FINDINGS_FILTER.set(filter_findings)
    try:
        return (yield)
    finally:
        FINDINGS_FILTER.reset(token)


def with_accepted_causes(config: pytest.Config, scenario: Scenario) -> Scenario:
    """Apply ``--disable`` and ``[[accepted]]`` to the root causes of a failed scenario."""
    accepted_entries, today = options.get_inventory(config).accepted, datetime.now(UTC).date()
    return suppress_causes(scenario, expectations.get_expectations(config), accepted_entries, today)
