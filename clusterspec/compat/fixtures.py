"""A pytest plugin that keeps users' step definitions from earlier releases working.

The plugin provides a fixture that built-in steps no longer use, restores old names in the built-in step modules,
and lets calls with an old parameter list obtain their missing arguments from fixtures.
"""

import importlib
from collections.abc import Generator
from typing import Any, cast

import pytest

from clusterspec import paths
from clusterspec.compat import imports, signatures
from clusterspec.probes.cluster.kubeapi import Api


@pytest.fixture
def listing(api: Api) -> Any:
    """Return a `Listing`, which fetches each kind of Kubernetes object at most once per scenario."""
    return importlib.import_module("clusterspec.compat.listings").Listing(api)


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Add the old names to a built-in step module after pytest has collected it.

    pytest loads the module by file path, which bypasses the import hook that normally adds these names.
    """
    report = yield
    if report.passed and isinstance(collector, pytest.Module):
        file, steps = collector.path.resolve(), (paths.PACKAGE / "steps").resolve()
        if file.is_relative_to(steps):
            name = ".".join(("clusterspec.steps", *file.relative_to(steps).with_suffix("").parts))
            module = cast("Any", collector).obj
            if "__getattr__" not in vars(module):
                imports.amend(module, name)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Expose the running test's fixtures to step functions that are called with an old parameter list."""
    request = getattr(item, "_request", None)
    if not request:
        return (yield)
    signatures.active_requests.append(request)
    try:
        return (yield)
    finally:
        signatures.active_requests.pop()
