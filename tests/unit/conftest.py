"""Fails a unit test that starts a program. This keeps `make test` fast, and independent of the host's packages."""

import sys
from pathlib import Path

import pytest

from clusterspec.core import paths
from tests.unit.program_guard import GUARD

# Every report names the version. It is cached, so `git describe` runs here and not in whichever test comes first.
paths.version()
sys.addaudithook(GUARD.check_event)

UNIT = Path(__file__).parent
SLOW = tuple(UNIT / name for name in ("blinding/test_probes.py", "websites", "throwaway/test_watching.py"))


def pytest_collection_modifyitems(items):
    """Start the slow files before the other unit tests. Otherwise they run last, while other workers are idle."""
    late = {
        path
        for path in {item.path for item in items}
        if path.is_relative_to(UNIT) and not any(map(path.is_relative_to, SLOW))
    }
    items.sort(key=lambda item: item.path in late)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup():
    with GUARD.forbid_programs():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call():
    with GUARD.forbid_programs():
        return (yield)
