import pytest

from clusterspec.verify.regressions import signals
from tests.unit.check.websites.conftest import world

__all__ = ["world"]


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(signals, "pause", lambda _seconds: None)
