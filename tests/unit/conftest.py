"""Fails a unit test that starts a program. This keeps `make test` fast, and independent of the host's packages."""

import sys

import pytest

from clusterspec import paths
from tests.unit.program_guard import GUARD

# Every report names the version. It is cached, so `git describe` runs here and not in whichever test comes first.
paths.version()
sys.addaudithook(GUARD.check_event)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup():
    with GUARD.forbid_programs():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call():
    with GUARD.forbid_programs():
        return (yield)
