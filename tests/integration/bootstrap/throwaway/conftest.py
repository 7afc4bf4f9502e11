import itertools

import pytest

from clusterspec.bootstrap.throwaway.planning.plan import make_plan
from clusterspec.target.inventory.throwaway import Throwaway
from tests.integration.bootstrap.throwaway.repositories import URL, write_files


@pytest.fixture
def plan_files(tmp_path):
    """Return a function that writes a repository and plans its copy."""
    numbers = itertools.count()

    def plan(files, **settings):
        checkout = write_files(tmp_path / "checkout", files)
        return make_plan(checkout, tmp_path / f"run-{next(numbers)}", Throwaway(**settings), URL)

    return plan
