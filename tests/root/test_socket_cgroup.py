"""A vantage point with a cgroup makes its sockets there, where Cilium translates Services."""

import secrets
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.lab import machine
from clusterspec.probes.outcomes import CannotObserve
from tests.unit.probes.servers import Network


@pytest.fixture
def group() -> Iterator[Path]:
    (top,) = (one for one in machine.list_cgroup_hierarchies() if (one / "cgroup.controllers").exists())
    made = top / f"clusterspec-test-{secrets.token_hex(4)}"
    made.mkdir()
    yield made
    made.rmdir()


def test_a_socket_is_created_in_the_given_network_namespace_and_cgroup(network: Network, group: Path) -> None:
    with replace(network.client, cgroup=group).dial_udp(network.address, 9, timeout=1) as made:
        assert not made.get_inheritable()
        listed = network.client.run(["ss", "--udp", "--numeric", "--cgroup"]).stdout
    assert f"{network.address}:9" in listed
    assert f"cgroup:/{group.name}" in listed


def test_dialing_from_a_missing_cgroup_cannot_be_observed(network: Network, group: Path) -> None:
    with pytest.raises(CannotObserve, match="absent"):
        replace(network.client, cgroup=group / "absent").dial(network.address, 9)
