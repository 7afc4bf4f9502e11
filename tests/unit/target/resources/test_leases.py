"""A Lease shows runs on other machines that this one lives."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from clusterspec.probes.outcomes import Refused
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.resources import leases, objects
from clusterspec.target.resources.leases import RunLease
from tests.unit.target.resources.notes import RUN, Notes

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
OWN = f"{LEASES}/clusterspec-abc123-gw1"


def lease(run: str, seconds: float) -> dict[str, Any]:
    renewed = datetime.now(UTC) - timedelta(seconds=seconds)
    metadata = {"name": f"clusterspec-{run}", "labels": {objects.RUN_ID_LABEL: f"20251210T210411Z-{run}"}}
    return {"metadata": metadata, "spec": {"renewTime": renewed.strftime("%Y-%m-%dT%H:%M:%S.%fZ")}}


def test_lease_is_renewed_during_the_run_and_deleted_at_its_end(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(leases, "RENEWAL_SECONDS", 0.01)
    api: Any = Notes(failure=Refused())
    own = RunLease(RUN, lambda: api)
    own.end()
    assert api.sent == []
    own.begin()
    own.begin()

    def renewed() -> int:
        api.failure = None
        return len(api.sent)

    eventually(renewed, lambda n: n > 3, expected="renewals", timeouts=Timeouts(within=20.0, every=0.01))
    own.end()
    assert set(api.asked[:-1]) == {("PATCH", OWN)}
    assert api.asked[-1] == ("DELETE", OWN)
    assert api.sent[0][2]["spec"]["holderIdentity"] == RUN.id


def test_run_is_alive_while_its_lease_is_renewed() -> None:
    api: Any = Notes(lists={LEASES: [lease("alive1", 70), lease("dead01", 700), lease("dead02", 4000)]})
    own = RunLease(RUN, lambda: api)
    assert [own.is_renewed(nonce) for nonce in ("alive1", "dead01", "dead02", "other1")] == [
        True,
        *[False] * 3,
    ]
    own.sweep()
    assert api.asked == [("DELETE", f"{LEASES}/clusterspec-dead02")]
