"""A pytest plugin: the fixtures that only users' steps still request, and the former names in step modules."""

from __future__ import annotations

import importlib
from collections.abc import Generator
from typing import Any, cast

import pytest

from clusterspec import paths
from clusterspec.compat import imports, signatures
from clusterspec.probes.cluster.kubeapi import Api


@pytest.fixture
def listing(api: Api) -> Any:
    """The platform's objects; each kind is listed once in a scenario."""
    return importlib.import_module("clusterspec.compat.listings").Listing(api)


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Add the former names to a built-in step module that pytest has loaded by its path, past our import hook."""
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
    """Give former calls of step functions access to the fixtures of the running test."""
    request = getattr(item, "_request", None)
    if not request:
        return (yield)
    signatures.active_requests.append(request)
    try:
        return (yield)
    finally:
        signatures.active_requests.pop()
