"""The lab under proof, which these tests share with those of tests/lab."""

import os

import pytest

from tests.lab.conftest import kept, pytest_sessionfinish
from tests.proof.batches import VARIABLE
from tests.proof.entry_counts import ENTRY_LOG

__all__ = ["kept", "pytest_sessionfinish"]

_FIRST = ("test_fault_fails_its_bootstrap_scenarios", "test_harmless_faults_leave_all_other_scenarios_green")
_LAST = (
    "test_fault_fails_its_conformance_scenarios",
    "test_fault_fails_its_disruptive_scenarios",
    "test_lab_is_green_after_all_faults_are_reverted",
)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Start with the test that builds the lab anew, which saves the build before it, and end with the widest faults.

    The whole conformance and the profile next-node follow the build: after a fault of a node, replicas stay together
    on another one, which is a true finding. Then come the shared runs, since a new one fails most often.
    """
    order = (*_FIRST, "test_next_node", "shared", "other", *_LAST)

    def rank(item: pytest.Item) -> int:
        name, _, faults = item.name.partition("[")
        shared = name == _LAST[0] and "+" in faults
        kinds = ("shared" if shared else name, item.path.stem, "other")
        return order.index(next(each for each in kinds if each in order))

    if os.environ.get(VARIABLE):
        items.sort(key=rank)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    for line in ENTRY_LOG.format_summary():
        terminalreporter.write_line(line)
