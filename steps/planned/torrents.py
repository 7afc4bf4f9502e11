"""Steps that check that qBittorrent reaches the internet only through a VPN.

qBittorrent downloads a private test torrent. The tracker and the seed must never see the "home address", the public
IP address of ordinary pods. When the VPN interface is down, no request or DNS query may leave the pod.
"""

from collections.abc import Callable
from typing import Protocol

import pytest
from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import DATA_NOT_STORED, TUNNEL_BYPASSED
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER
from clusterspec.journeys.shared.products import host_of
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage, Wait
from clusterspec.probes.network.egress import Egress, probe_egress
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.workloads.products import Running
from clusterspec.target.inventory import Inventory

scenarios("planned/torrents.feature")

_PRODUCT, _VPS = "qBittorrent", "the VPS"
ProbeEgress = Callable[[str], Egress]


class Swarm(Protocol):
    """A test torrent with a tracker and a seed. Both run at `address`, and `url` is the tracker's announce URL."""

    @property
    def address(self) -> str: ...
    @property
    def url(self) -> str: ...
    def progress(self) -> float:
        """Return the fraction of the torrent that qBittorrent has downloaded."""
        ...

    def speed_up(self) -> None:
        """Remove the seed's initial upload limit, which keeps peers connected long enough to be observed."""
        ...

    def at_seed(self) -> frozenset[str]:
        """Return the IP addresses of the peers connected to the seed."""
        ...

    def at_tracker(self) -> frozenset[str]:
        """Return the IP addresses that announced the torrent to the tracker."""
        ...

    def address_of(self, place: Vantage) -> frozenset[str]:
        """Return the source IP address that the tracker sees for a request from this machine or pod."""
        ...


class VpnOutages(Protocol):
    """Simulates a VPN outage."""

    def make(self, pod: Running, address: str) -> str:
        """Take down the interface through which the pod reaches the address, and return the interface's name."""
        ...


def _get_pod_ref(running: tuple[Running, ...]) -> Ref:
    return Ref("Pod", running[0].namespace, running[0].name)


def _get_container(in_pod: GetPodVantage, pod: Running) -> Vantage:
    return in_pod(pod.namespace, pod.name, pod.container(_PRODUCT).name)


@when("qBittorrent is given a torrent whose tracker and seed are on the internet", target_fixture="swarm")
def gets_torrent(new_torrent: Callable[[], Swarm]) -> Swarm:
    return new_torrent()


@then("a peer connects to the seed in time", target_fixture="seen_by_seed")
def peer_connects(eventually: Wait, running: tuple[Running, ...], swarm: Swarm) -> frozenset[str]:
    with blaming(DATA_NOT_STORED, _get_pod_ref(running), "Check that the pod's VPN tunnel is up."):
        return eventually(
            swarm.at_seed,
            bool,
            expected="a peer has connected to the test torrent's seeder",
            timeouts="pod_ready",
        )


@then("the download completes in time")
def download_completes(eventually: Wait, running: tuple[Running, ...], swarm: Swarm) -> None:
    swarm.speed_up()
    with blaming(DATA_NOT_STORED, _get_pod_ref(running)):
        eventually(
            swarm.progress,
            lambda fraction: fraction == 1,
            expected="the download is complete",
            timeouts="pod_ready",
        )


@then("neither the tracker nor the seed has seen the public IP address that other pods use")
def home_is_hidden(
    inventory: Inventory,
    pod_on: GetNodeVantage,
    record: Recorder,
    running: tuple[Running, ...],
    swarm: Swarm,
    seen_by_seed: frozenset[str],
) -> None:
    home_addresses = record(
        "the public address of another pod", swarm.address_of(pod_on(inventory.workers[0].name)), _VPS
    )
    peer_addresses = record("the peers that the tracker knows", swarm.at_tracker(), _VPS) | seen_by_seed
    with blaming(TUNNEL_BYPASSED, _get_pod_ref(running)):
        assert not home_addresses & peer_addresses, (
            f"the home IP address {', '.join(sorted(home_addresses))} was exposed to the torrent tracker or seeder"
        )


@pytest.fixture
def leaving(
    inventory: Inventory, in_pod: GetPodVantage, record: Recorder, running: tuple[Running, ...], swarm: Swarm
) -> ProbeEgress:
    """Return a function that tests qBittorrent's egress. Its argument names the interface that is down, if any."""
    container, name = _get_container(in_pod, running[0]), host_of(inventory, _PRODUCT)
    return lambda down: record(
        f"{'without' if down else 'with'} the tunnel {down}".strip(),
        probe_egress(container, swarm.url, name, without=down),
        container,
    )


@then("qBittorrent's container reaches the tracker, and resolves a public name")
def all_leaves(running: tuple[Running, ...], leaving: ProbeEgress) -> None:
    traffic = leaving("")
    with blaming(UNEXPECTED_ANSWER, _get_pod_ref(running)):
        assert traffic == Egress(request=True, lookup=True), f"with the tunnel, {traffic}"


@when("its VPN tunnel is interrupted", target_fixture="tunnel")
def tunnel_is_cut(cuts: VpnOutages, running: tuple[Running, ...], swarm: Swarm) -> str:
    return cuts.make(running[0], swarm.address)


@then("qBittorrent's container can neither reach the tracker nor look up a public name")
def nothing_leaves(running: tuple[Running, ...], leaving: ProbeEgress, tunnel: str) -> None:
    traffic = leaving(tunnel)
    with blaming(TUNNEL_BYPASSED, _get_pod_ref(running)):
        assert traffic == Egress(request=False, lookup=False), f"without the tunnel, {traffic}"
