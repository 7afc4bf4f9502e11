"""What the sentences about Vault accept, and what they do not."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from clusterspec.probes.outcomes import NetworkFailure, TimedOut
from clusterspec.probes.secret_stores.vault import Member, State
from clusterspec.steps.secrets.vault_resilience import is_only_leader_sealed

SINCE = datetime(2026, 1, 1, tzinfo=UTC)
LEADER = Member("vault-0", State.ACTIVE, "1.17.2", SINCE)
OTHER = Member("vault-1", State.STANDBY, "1.17.2")


@pytest.mark.parametrize(
    ("now", "other", "good"),
    [
        (replace(LEADER, state=State.SEALED, since=None), OTHER, True),
        # A side-car has unsealed it.
        (replace(LEADER, state=State.STANDBY, since=None), OTHER, True),
        (replace(LEADER, since=SINCE + timedelta(seconds=9)), OTHER, True),
        (LEADER, OTHER, False),
        (TimedOut(), OTHER, False),
        (replace(LEADER, state=State.SEALED, since=None), replace(OTHER, state=State.SEALED), False),
        (replace(LEADER, state=State.STANDBY, since=None), TimedOut(), False),
    ],
)
def test_sealed_leader_check_allows_automatic_unsealing(
    now: Member | NetworkFailure,
    other: Member | NetworkFailure,
    good: bool,  # noqa: FBT001
) -> None:
    assert is_only_leader_sealed({"vault-0": now, "vault-1": other}, LEADER) is good
