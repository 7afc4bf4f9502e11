"""One slow reading on a busy workstation is no failure of the cluster."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.journeys.shared.vault import active_servers
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import TimedOut
from clusterspec.probes.secret_stores import vault as probe
from clusterspec.probes.secret_stores.vault import Logins, Member, State, VaultRefused
from clusterspec.steps.bootstrap import second_run
from clusterspec.steps.secrets import vault

STARTED = datetime(2026, 1, 1, tzinfo=UTC)
LATE = TimedOut(5.0)
SERVERS: Any = SimpleNamespace(names=("vault-0",), client=lambda *_, **__: None)
SECRETS: Any = SimpleNamespace(mount="kv", path=str)


def record(_what: str, value: Any, _vantage: object = "") -> Any:
    return value


def answering(*answers: object) -> Any:
    left = iter(answers)
    return lambda *_: next(left)


def kubelet(later: float) -> tuple[NodeService, ...]:
    return (NodeService("kubelet", ServiceState.RUNNING, STARTED + timedelta(seconds=later)),)


@pytest.fixture
def read_slowly(monkeypatch: pytest.MonkeyPatch) -> second_run.Platform:
    """The platform, of which the init has answered 9 seconds after the request."""
    monkeypatch.setattr(second_run, "SYSTEM_CLOCK", SimpleNamespace(now=answering(100.0, 109.0)))
    monkeypatch.setattr(second_run.objects, "snapshot_objects", answering({}))
    given: Any = SimpleNamespace(nodes=[SimpleNamespace(name="worker0")], pair=None)
    return second_run.state_of_the_platform(
        given, given, answering(kubelet(-9)), given, list, lambda *_, **__: given, record
    )


def test_slow_first_reading_is_not_taken_for_a_restart(read_slowly: second_run.Platform) -> None:
    second_run.no_service_was_restarted(read_slowly, answering(kubelet(0)), record)


def test_a_restart_is_seen_after_a_slow_first_reading(read_slowly: second_run.Platform) -> None:
    with pytest.raises(AssertionError):
        second_run.no_service_was_restarted(read_slowly, answering(kubelet(10)), record)


def test_token_check_retries_after_a_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "read_secret", answering(LATE, VaultRefused(403)))
    vault.token_is_required(SERVERS, SECRETS, record, 403)


@pytest.mark.parametrize("first", [(LATE, LATE), (None,), (VaultRefused(503),)], ids=str)
def test_token_check_retries_only_one_timeout_and_no_other_failure(
    monkeypatch: pytest.MonkeyPatch, first: tuple[object, ...]
) -> None:
    monkeypatch.setattr(probe, "read_secret", answering(*first, VaultRefused(403)))
    with pytest.raises(AssertionError):
        vault.token_is_required(SERVERS, SECRETS, record, 403)


def test_auth_method_listing_is_retried_after_a_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "list_auth_methods", answering(LATE, Logins({"oidc/": "oidc"})))
    vault.auth_method_is_enabled(SERVERS, SERVERS, pytest.fail, record, "oidc")


def test_active_server_is_found_after_a_first_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    active = Member("vault-0", State.ACTIVE)
    monkeypatch.setattr(probe, "read_server_state", answering(LATE, active))
    assert active_servers(SERVERS) == (active,)
