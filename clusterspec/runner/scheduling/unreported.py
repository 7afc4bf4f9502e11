"""Runs a scenario ahead of its turn, before a rebuild or an upgrade, without reporting the result."""

import pytest
from _pytest.runner import runtestprotocol

from clusterspec.probes.refusals import use_ledger
from clusterspec.runner.evidence import redaction
from clusterspec.runner.fixtures import refusals

unsent_secrets: list[object] = []
"""The secrets that these executions have read, until a report passes them on."""


def run_unreported(
    item: pytest.Item, next_item: pytest.Item | None
) -> tuple[pytest.Stash, pytest.TestReport]:
    """Run a scenario with a copy of its stash, so that the next execution is not a retry.

    Return that copy and the last report.
    """
    original_stash, item.stash = item.stash, pytest.Stash()
    item.stash._storage.update(original_stash._storage)  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]
    # pytest has kept the collectors of `next_item` set up, and requires their teardown before another test.
    item.session._setupstate.teardown_exact(item)  # noqa: SLF001 # pyright: ignore[reportPrivateUsage]
    # The scenario needs its own ledger, because a bootstrap scenario may retry a rejected password.
    with use_ledger(refusals.open_ledger(item)):
        reports = runtestprotocol(item, log=False, nextitem=next_item)
    for report in reports:
        unsent_secrets.extend(vars(report).get(redaction.NEW_SECRETS_ATTRIBUTE, ()))
    results, item.stash = item.stash, original_stash
    return results, reports[-1]
