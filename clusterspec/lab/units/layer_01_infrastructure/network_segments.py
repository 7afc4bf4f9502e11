"""The network segments LAN, tailnet and internet, and the hosts that are only network namespaces."""

from clusterspec.lab import network
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Create each segment, and connect the hosts without processes of their own."""
    present = network.list_netns(lab.name)
    for segment in lab.topology.networks:
        if network.netns_name(lab.name, segment.name) not in present:
            network.create_segment(lab.name, segment)
    for host in lab.topology.hosts:
        if host not in lab.machines and network.netns_name(lab.name, host.name) not in present:
            network.connect_host(lab.name, lab.topology, host)


UNIT: Unit[Lab] = Unit(
    name="network_segments",
    layer=Layer.INFRASTRUCTURE,
    needs=("sealing_key_pair", "operator_identity"),
    start=start,
    gate=Gate(
        observe=lambda lab: network.list_netns(lab.name),
        until=lambda namespaces: len(namespaces) > 0,
        expected="the network segments exist",
        timeouts="file",
    ),
)
