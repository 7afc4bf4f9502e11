import socket
from collections.abc import Sequence

import dns.message
import dns.opcode
import dns.rrset
import pytest

from clusterspec.probes.nameservers import notify
from clusterspec.probes.nameservers.notify import Notification, Traffic
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed

SEEN = """\
1795543210.111111 IP 10.0.2.1.40000 > 10.99.0.2.53: 9999 notify [b2&3=0x2400] SOA? example.com. (29)
\t0x0000:  4500 0039 0000 4000 4011 0000 0a00 0201
\t0x0010:  0a63 0002 9c40 0035 0025 0000 270f 2400
\t0x0020:  0001 0000 0000 0000 0765 7861 6d70 6c65
\t0x0030:  0363 6f6d 0000 0600 01
1795543211.222222 IP 10.99.0.2.53 > 10.0.2.1.40000: 9999 notify*- 0/0/0 (29)
\t0x0000:  4500 0039 0000 4000 4011 0000 0a63 0002
\t0x0010:  0a00 0201 0035 9c40 0025 0000 270f a400
\t0x0020:  0001 0000 0000 0000 0765 7861 6d70 6c65
\t0x0030:  0363 6f6d 0000 0600 01
1795543212.333333 IP 10.0.2.1.40000 > 10.99.0.2.53: 9999+ SOA? example.com. (29)
\t0x0000:  4500 0039 0000 4000 4011 0000 0a00 0201
\t0x0010:  0a63 0002 9c40 0035 0025 0000 270f 0100
\t0x0020:  0001 0000 0000 0000 0765 7861 6d70 6c65
\t0x0030:  0363 6f6d 0000 0600 01
"""


def test_a_notify_is_distinguished_from_its_response_and_from_a_query() -> None:
    found = notify.parse(SEEN)
    assert found == Traffic((Notification("10.0.2.1", "10.99.0.2"),))
    assert found.others == 2
    assert str(found) == "NOTIFY from 10.0.2.1 to 10.99.0.2, and 2 other packets"


def test_notify_and_query_packets_over_tcp_are_counted() -> None:
    message = "001d 270f 2400 0001 0000 0000 0000 0765 7861 6d70 6c65 0363 6f6d 0000 0600 01"
    header = (
        "4500 0047 0000 4000 4006 0000 0a00 0201 0a63 0002 9c40 0035 0000 0001 0000 0001 5018 0200 0000 0000"
    )
    notification = f"1.1 IP a > b\n\t0x0000:  {header} {message}\n"
    query = notification.replace("2400", "0100")
    found = notify.parse(notification + query)
    assert (found.notifications, found.others) == ((Notification("10.0.2.1", "10.99.0.2"),), 1)


def segment(ports: str, payload: bytes) -> str:
    header = (
        f"4500 0047 0000 4000 4006 0000 0a00 0201 0a63 0002 {ports} 0000 0001 0000 0001 5018 0200 0000 0000"
    )
    return f"1.1 IP a > b\n\t0x0000:  {header} {payload.hex(' ', -2)}\n"


@pytest.mark.parametrize("ports", ["0035 9c40", "9c40 0035"], ids=["a transfer", "an update"])
def test_a_segment_from_the_middle_of_a_long_message_is_never_a_notify(ports: str) -> None:
    message = dns.message.make_query("example.com", "AXFR")
    message.answer += [
        dns.rrset.from_text(
            f"host-{n}.example.com.", 300, "IN", "TXT", '"owner=default resource=ingress/shop"'
        )
        for n in range(20)
    ]
    wire = message.to_wire()
    cuts = range(12, len(wire) - 100)
    found = notify.parse("".join(segment(ports, wire[cut:]) for cut in cuts))
    assert (found.notifications, found.others) == ((), len(cuts))


def test_a_notify_is_found_when_its_length_prefix_is_in_a_separate_segment() -> None:
    message = dns.message.make_query("example.com", "SOA")
    message.set_opcode(dns.opcode.NOTIFY)
    found = notify.parse(segment("9c40 0035", b"\0\x1d") + segment("9c40 0035", message.to_wire()))
    assert found.notifications == (Notification("10.0.2.1", "10.99.0.2"),)


def test_an_empty_capture_has_no_notifications() -> None:
    found = notify.parse("")
    assert (found.notifications, found.others) == ((), 0)
    assert str(found) == "no NOTIFY, and 0 other packets"


class NoTcpdump:
    """A vantage point without tcpdump."""

    name = "somewhere"

    def run(self, argv: Sequence[str], **_options: object) -> Completed:
        return Completed(tuple(argv), 127, "", "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        raise NotImplementedError


def test_a_capture_without_tcpdump_raises_cannot_observe() -> None:
    with pytest.raises(CannotObserve, match="DNS packets"):
        notify.start_capture(NoTcpdump(), 0.1).traffic()
