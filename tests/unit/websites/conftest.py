import contextlib

import pytest

from clusterspec.websites import visits
from tests.unit.probes.servers import Authority
from tests.unit.websites.world import World


@pytest.fixture
def world(tmp_path, monkeypatch):
    monkeypatch.setattr(visits, "_RETRY_SECONDS", 0)
    with contextlib.ExitStack() as stack:
        yield World(Authority.made(tmp_path, "public"), stack)
