"""Nights that have ended, and the services that hear of them."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from clusterspec.nightly import sending
from tests.unit.nightly.services import Services, services


@pytest.fixture
def watchers(monkeypatch: pytest.MonkeyPatch) -> Iterator[Services]:
    """The services, which are asked once only."""
    monkeypatch.setattr(sending, "AGAIN", 0)
    with services() as made:
        yield made
