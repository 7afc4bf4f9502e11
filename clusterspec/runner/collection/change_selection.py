"""Selects the scenarios that ``clusterspec verify`` runs: those that depend on a changed object.

``verify`` passes these hidden pytest options. ``--touched`` is given twice and names the fingerprint files from before
and after the change. ``--with-websites`` also selects the scenarios that check all websites. ``--slow-from`` deselects
scenarios expected to take longer than this many seconds, and ``--slow-ones`` names a file that receives their ids.
``--also-select`` adds a scenario by its id. ``--also-touched`` adds an object that an earlier change edited, and
``--journeys-of`` selects only its journeys.
"""

import argparse
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from clusterspec.check.websites.promises import CERTIFICATES, HOSTS_RESOLVE, HOSTS_RESPOND, LOGINS
from clusterspec.core.findings.ref import Ref
from clusterspec.core.scenario_ids import POD_DRY_RUN
from clusterspec.core.state import atomic
from clusterspec.reports.record.model import Scenario
from clusterspec.runner import options
from clusterspec.runner.collection import scenarios
from clusterspec.runner.evidence.scenario_links import make_linked_record, recall_contacts
from clusterspec.runner.scheduling import durations
from clusterspec.target.inventory.write import flatten_inventory
from clusterspec.target.progress import reference
from clusterspec.verify import changes
lazy from clusterspec.verify.changes.admission import affects_admission
lazy from clusterspec.verify.scenario_dependencies import ScenarioDependencies, is_journey, is_restore_test

_WEBSITE_SCENARIOS = (HOSTS_RESOLVE, HOSTS_RESPOND, CERTIFICATES, LOGINS, "logins-reach-provider")
"""Scenarios that check all websites. A website can break through a dependency that cannot be inferred."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options."""
    declare = partial(parser.getgroup("clusterspec").addoption, help=argparse.SUPPRESS)
    declare("--touched", action="append", type=Path)
    declare("--with-websites", action="store_true")
    declare("--also-select", action="append", default=[])
    declare("--also-touched", action="append", default=[], type=Ref.read)
    declare("--journeys-of", action="append", default=[], type=Ref.read)
    declare("--quick-first", action="store_true")
    declare("--slow-from", type=float)
    declare("--slow-ones", type=Path)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect scenarios that are unaffected by the change or too slow."""
    files, seconds = config.getoption("touched"), config.getoption("slow_from")
    if not (files or seconds):
        return
    records = {item: make_linked_record(item) for item in scenarios.filter_scenarios(items)}
    selected = _select_affected(config, records, files) if files else list(items)
    if seconds:
        shipped_seconds = reference.load().scenarios
        slow = [
            item
            for item, scenario in records.items()
            if item in selected and _is_slow(config, scenario, shipped_seconds.get(scenario.id, 0), seconds)
        ]
        selected = [item for item in selected if item not in slow]
        if file := config.getoption("slow_ones"):
            atomic.save(file, "".join(f"{scenarios.get_name(item)}\n" for item in slow).encode())
    if len(selected) < len(items):
        config.hook.pytest_deselected(items=[item for item in items if item not in selected])
        items[:] = selected


def _is_slow(config: pytest.Config, scenario: Scenario, shipped_seconds: float, limit_seconds: float) -> bool:
    """Return whether a scenario is too slow to run. Journeys and smoke scenarios are exempt.

    The shipped duration must exceed the limit too, so that one run on a busy machine removes no scenario.
    """
    if is_journey(scenario) or "smoke" in scenario.tags:
        return False
    if is_restore_test(scenario):
        return True  # It may also start the backup's CronJob, which needs the caller's consent.
    if scenario.chapter == "platform" or scenarios.BROWSER in scenario.tags:
        return False  # These are the built-in journeys, such as a login or a Git push.
    return min(shipped_seconds, durations.estimate_seconds(config, scenario.id)) > limit_seconds


def _select_affected(
    config: pytest.Config, records: dict[pytest.Item, Scenario], files: list[Path]
) -> list[pytest.Item]:
    if len(files) != len(("before", "after")):
        raise pytest.UsageError(
            "give --touched twice: first the fingerprint from before the change, then the fingerprint from after it"
        )
    try:
        before, after = map(changes.load, files)
    except changes.Unreadable as error:
        raise pytest.UsageError(str(error)) from None
    inventory = options.get_inventory(config)
    custom_ids = {scenario.id for scenario in records.values() if scenario.is_custom}
    contacts = recall_contacts(options.get_settings(config).out, inventory.cluster.name, custom_ids)
    linked = [replace(scenario, contacted=contacts.get(scenario.id, ())) for scenario in records.values()]
    dependencies = ScenarioDependencies(after, flatten_inventory(inventory), before)
    differences = changes.list_differences(before, after)
    earlier_changed: list[Ref] = config.getoption("also_touched") or []
    affected = dependencies.touched(
        linked, (*(difference.object for difference in differences), *earlier_changed)
    )
    if journey_objects := config.getoption("journeys_of"):
        affected += dependencies.touched(filter(is_journey, linked), journey_objects)
    affected_node_ids = {scenario.node for scenario in affected}
    # The fields of an earlier change are not known here, so assume that they include a Namespace's labels.
    label_changes = (changes.FieldChange("metadata.labels", "changed"),)
    differences += tuple(changes.Difference(ref, "changed", label_changes) for ref in earlier_changed)
    always_selected_ids = {
        *(_WEBSITE_SCENARIOS if config.getoption("with_websites") else ()),
        *((POD_DRY_RUN,) if any(map(affects_admission, differences)) else ()),
        *(config.getoption("also_select") or ()),
    }
    return [
        item
        for item, scenario in records.items()
        if scenario.node in affected_node_ids or scenario.id in always_selected_ids
    ]
