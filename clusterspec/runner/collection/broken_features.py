"""Lets a run continue without the user's feature files that have errors. Each error still fails the run."""

import re
from pathlib import Path

import pytest

from clusterspec.runner.collection import layout, scenarios
from clusterspec.runner.scheduling.ordering import get_shared_state

_TOPIC = "continues"
_NAME = "clusterspec-collection-errors"


class _CollectionErrors:
    def __init__(self) -> None:
        self.locations: list[str] = []

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self.locations.append(str(report.nodeid))


def pytest_configure(config: pytest.Config) -> None:
    """Record the location of each collection error."""
    config.pluginmanager.register(_CollectionErrors(), _NAME)


def drop_broken_scenarios(config: pytest.Config, items: list[pytest.Item]) -> bool:
    """Remove the scenarios of the files with errors, and return True, if all errors are in the user's own files."""
    errors, suite = config.pluginmanager.getplugin(_NAME), layout.get_suites(config)[-1]
    if not isinstance(errors, _CollectionErrors) or not errors.locations or not suite.own:
        return False
    files = {suite.root / re.sub(r":\d+$|::.*", "", location) for location in errors.locations}
    if config.option.collectonly or not all(suite.has(file) and file.is_file() for file in files):
        return False
    items[:] = [item for item in items if files.isdisjoint(_list_files(item))]
    return True


def _list_files(item: pytest.Item) -> list[Path]:
    template = scenarios.template(item)
    return [item.path, *([Path(template.feature.filename)] if template else [])]


def allow_run(config: pytest.Config) -> None:
    """Run the remaining scenarios despite the errors, also if this process is a worker."""
    config.option.continue_on_collection_errors = True
    get_shared_state(config).add_record(_TOPIC, {})


def is_run_allowed(config: pytest.Config) -> bool:
    """Return whether scenarios may run despite collection errors."""
    return bool(config.option.continue_on_collection_errors or get_shared_state(config).records(_TOPIC))
