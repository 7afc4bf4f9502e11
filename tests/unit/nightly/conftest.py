"""The services that hear of nights."""

from collections.abc import Iterator

import apprise
import pytest

from clusterspec.nightly import bucket, delivery
from tests.unit.nightly.services import Services, services


@pytest.fixture(autouse=True)
def without_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    """Further attempts follow at once."""
    for module in (delivery, bucket):
        monkeypatch.setattr(module, "RETRY_POLICY", delivery.RETRY_POLICY.new(backoff_factor=0))
    monkeypatch.setattr(apprise.NotifyBase, "throttle", lambda *_, **__: None)


@pytest.fixture
def watchers() -> Iterator[Services]:
    with services() as made:
        yield made
