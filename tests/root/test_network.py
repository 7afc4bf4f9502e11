"""Probes of interfaces and packets, in a network of two namespaces."""

import contextlib

import dns.message
import dns.opcode

from clusterspec.probes.nameservers import notify
from clusterspec.probes.nameservers.notify import Notification
from clusterspec.probes.nodes import hosts, node
from clusterspec.probes.waiting import Timeouts, eventually
from tests.unit.probes.servers import Network


def test_interfaces_are_parsed_from_real_iproute2_output(network: Network) -> None:
    found = {one.name: one for one in node.list_interfaces(hosts.shell_host(network.client))}
    assert found["eth0"].ipv4 == ("10.99.0.1",)
    assert found["eth0"].up
    assert node.read_ipv4_addresses(hosts.shell_host(network.client), "eth0") == ("10.99.0.1",)


def test_packet_capture_distinguishes_dns_notify_messages_on_a_real_network(network: Network) -> None:
    question = dns.message.make_query("example.com", "SOA")
    notification = dns.message.make_query("example.com", "SOA")
    notification.set_opcode(dns.opcode.NOTIFY)
    with network.server.dial_udp("127.0.0.1", 9, timeout=1):  # the namespace is there
        capture = notify.start_capture(network.server, 60)
    sent = list[None]()

    def send() -> int:
        sent.append(None)
        with network.client.dial_udp(network.address, 53, timeout=1) as sock:
            for message in (question, notification):
                with contextlib.suppress(ConnectionRefusedError):  # the port is closed
                    sock.send(message.to_wire())
        return len(sent)

    eventually(send, lambda n: n > 10, expected="ten packets", timeouts=Timeouts(within=15.0, every=0.3))
    assert not capture.is_over
    found = capture.traffic()
    assert capture.is_over
    assert set(found.notifications) == {Notification("10.99.0.1", network.address)}
    assert found.others > 0
