import contextlib

import pytest

from clusterspec.check.websites import visits
from tests.unit.check.websites.world import World
from tests.unit.probes.servers import Authority


@pytest.fixture
def world(tmp_path, monkeypatch):
    monkeypatch.setattr(visits, "_RETRY_SECONDS", 0)
    with contextlib.ExitStack() as stack:
        yield World(Authority.made(tmp_path, "public"), stack)
