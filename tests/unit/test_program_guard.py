"""Unit tests cannot start programs."""

import contextlib
import os
import subprocess
from pathlib import Path

import pytest

from tests import warm
from tests.unit.program_guard import GUARD


@pytest.mark.parametrize(
    "start",
    [
        pytest.param(lambda: subprocess.run(["true"], check=True), id="subprocess"),
        pytest.param(lambda: os.system("true"), id="system"),
        pytest.param(lambda: os.fork() or os._exit(0), id="fork"),
        pytest.param(lambda: warm.run(["this"], cwd=Path()), id="warm"),
    ],
)
def test_starting_a_program_fails_even_if_the_failure_is_swallowed(start):
    failure = pytest.raises(pytest.fail.Exception, match="Move the test to tests/integration")
    with failure, GUARD.forbid_programs(), contextlib.suppress(RuntimeError):
        start()


@pytest.fixture
def violations_in_setup():
    return GUARD._violations


def test_the_guard_is_active_in_fixtures_and_tests(violations_in_setup):
    assert violations_in_setup == GUARD._violations == []
