"""Links a collected scenario to the hosts and objects that it names, or that it contacted in an earlier run."""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core import paths
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Scenario, Verdict
from clusterspec.runner import options
from clusterspec.runner.collection import scenarios
from clusterspec.runner.evidence import log
from clusterspec.runner.linting import library_steps

_MAX_RUNS_SEARCHED = 30


def make_linked_record(item: pytest.Item) -> Scenario:
    """Return a scenario's initial record, with its origin and the subjects of its library steps."""
    feature_file = Path(scenarios.render_scenario(item).feature.filename).resolve()
    subjects = library_steps.list_subjects(item, options.get_inventory(item.config))
    return replace(
        log.make_initial_record(item),
        subjects=tuple(sorted(map(str, subjects))),
        is_custom=not feature_file.is_relative_to(paths.FEATURES.resolve()),
    )


def recall_contacts(run_dir: Path, cluster: str, scenario_ids: Collection[str]) -> dict[str, tuple[str, ...]]:
    """Return what these scenarios contacted when they last passed.

    This finds the hosts that no step names: those of Python steps, and the identity provider behind a login.
    """
    contacts: dict[str, tuple[str, ...]] = {}
    for folder in store.list_run_folders(run_dir)[:_MAX_RUNS_SEARCHED]:
        if len(contacts) == len(scenario_ids):
            break
        with suppress(store.UnreadableRun):
            run = store.load(folder)
            for result in run.scenarios if run.finished and run.cluster == cluster else ():
                if result.id in scenario_ids and result.verdict is Verdict.PASS:
                    contacts.setdefault(result.id, result.contacted)
    return contacts
