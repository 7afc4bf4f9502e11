"""Tests that start programs; the related unit tests are in tests/unit/cli/discovery/test_sources.py."""

import json
from ipaddress import IPv4Network
from pathlib import Path

import pytest

from clusterspec.cli.discovery import checkout
from tests.unit.cli.discovery.test_sources import values


@pytest.mark.parametrize(("within", "route"), [("10.0.3.2/32", "10.0.3.0/27"), ("192.168.1.1/32", None)])
def test_mirrors_and_the_advertised_route_are_discovered_from_the_repository(
    tmp_path: Path, within: str, route: str | None
) -> None:
    machine = {
        "registries": {"mirrors": {"ghcr.io": {"endpoints": ["https://registry.example.org/ghcr"]}}},
        "network": {"nameservers": ["1.1.1.1"]},
        "env": {"TS_ROUTES": "10.0.3.0/27"},
    }
    (tmp_path / "talos.yaml").write_text(json.dumps({"machine": machine}))
    found = values(list(checkout.discover_repository(tmp_path, IPv4Network(within))))
    wanted = {
        "repository.path": str(tmp_path),
        "registry.mirrored": ["ghcr.io"],
        "node.resolvers": ["1.1.1.1"],
    }
    assert found == (wanted | {"routes.advertised": route} if route else wanted)
