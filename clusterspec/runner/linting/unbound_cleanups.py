"""Warns of `afterwards` steps that could change data which the scenario did not create."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

import pytest
from pytest_bdd.parser import Step

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.steps.declaration import AFTERWARDS, Effect
from clusterspec.journeys.steps.journey import get_item
from clusterspec.runner.collection import scenarios
from clusterspec.runner.linting import library_steps
from clusterspec.runner.linting.library_steps import LibraryCall

_CLEANUP_NOT_BOUND = Rule(
    "CleanupNotBound",
    summary="A group of `afterwards` steps writes, but uses neither `{unique}` nor a saved value. After a failure, it "
    "may change data that the scenario did not create.",
    remediation='Name the scenario\'s own data, as in `afterwards, she clicks "Delete" next to "Test {unique}"`.',
)


def find_unbound_cleanups(calls: Sequence[LibraryCall]) -> Iterator[Step]:
    """Yield the first click or request that writes in each `afterwards` group that names no data of the scenario."""

    def names_own_data(call: LibraryCall) -> bool:
        return any("." not in name for name in call.placeholders)

    has_own_base_url = False
    for is_deferred, grouped in groupby(calls, lambda call: call.is_deferred):
        group = list(grouped)
        has_own_base_url |= any(names_own_data(call) for call in group if "the base URL" in call.step.name)
        if is_deferred and not (has_own_base_url or any(map(names_own_data, group))):
            writing = [call for call in group if call.effect > Effect.READS]
            yield from [call.step for call in writing if call.declaration.area in {"Browser", "HTTP"}][:1]


def pytest_bdd_before_scenario(request: pytest.FixtureRequest) -> None:
    """Warn of a clean-up that is not bound to the scenario's own data."""
    item = get_item(request)
    steps = scenarios.render_scenario(item).steps
    if any(re.match(AFTERWARDS, step.name) for step in steps):
        for step in find_unbound_cleanups(list(library_steps.find_calls(steps))):
            message = f"“{step.name}” (line {step.line_number}) does not refer to the scenario's own data"
            subject = Ref("Scenario", "", str(scenarios.get_name(item)))
            no_findings([Finding.of(_CLEANUP_NOT_BOUND, subject, message, level="warning")])
