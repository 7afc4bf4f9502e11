"""The lab under proof, which these tests share with those of tests/lab."""

import pytest

from tests.lab.conftest import kept, pytest_sessionfinish

__all__ = ["kept", "pytest_sessionfinish"]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Start with the test that builds the lab anew, which saves the build before it."""
    items.sort(key=lambda item: item.name != "test_the_bootstrap_notices")
