"""The first lab, beside which others are built and killed."""

from collections.abc import Iterator

import pytest

from tests import shared_lab as labs
from tests.shared_lab import Kept


@pytest.fixture(scope="session")
def kept() -> Iterator[Kept]:
    """The lab that all these tests share."""
    with labs.kept() as lab:
        yield lab


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish() -> None:
    """Remove the lab after all tests, those of tests/proof too."""
    labs.remove()
