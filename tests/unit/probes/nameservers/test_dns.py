import socket
import socketserver
import struct
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import dns.flags
import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset
import pytest

from clusterspec.probes.nameservers import dns as probe
from clusterspec.probes.outcomes import Malformed, Refused, TimedOut, Truncated
from clusterspec.probes.vantage import Completed, ExecVantage, LocalVantage
from tests.unit.probes.servers import Talk, serving

ZONE = {
    ("example.", "SOA"): ["ns1.example. hostmaster.example. 2025112401 10800 3600 604800 60"],
    ("www.example.", "A"): ["192.0.2.2", "192.0.2.1"],
}


def reply(wire: bytes) -> bytes:
    """Answer like a small authoritative server."""
    question = dns.message.from_wire(wire)
    answer = dns.message.make_response(question)
    answer.flags |= dns.flags.AA
    asked = question.question[0]
    data = ZONE.get((str(asked.name), dns.rdatatype.to_text(asked.rdtype)))
    if data:
        answer.answer.append(dns.rrset.from_text(asked.name, 300, "IN", asked.rdtype, *data))
    else:
        answer.set_rcode(dns.rcode.NXDOMAIN)
        answer.authority.append(dns.rrset.from_text("example.", 60, "IN", "SOA", *ZONE["example.", "SOA"]))
    if str(asked.name).startswith("big"):
        answer.flags |= dns.flags.TC
    return answer.to_wire()


@pytest.fixture
def udp() -> Iterator[int]:
    """A name server on UDP; the port."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            wire, sock = self.request
            sock.sendto(b"nonsense" if b"nonsense" in wire else reply(wire), self.client_address)

    with serving(socketserver.UDPServer(("127.0.0.1", 0), Handler)) as port:
        yield port


@pytest.fixture
def tcp(talking: Callable[[Talk], int]) -> int:
    """A name server on TCP; the port."""

    def talk(connection: socket.socket) -> None:
        (length,) = struct.unpack("!H", connection.recv(2))
        answer = reply(connection.recv(length))
        connection.sendall(struct.pack("!H", len(answer)) + answer)

    return talking(talk)


@dataclass(frozen=True)
class TcpOnly:
    """A vantage point without UDP, as a pod."""

    name: str = "a pod"

    def run(self, argv: object, **_options: object) -> Completed:
        raise NotImplementedError(argv)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        return socket.create_connection((host, port), timeout)


ANSWER = probe.Answer(
    "NOERROR", ("www.example. A 192.0.2.1", "www.example. A 192.0.2.2"), authoritative=True, transport="udp"
)


def test_a_udp_query_returns_the_records(here: LocalVantage, udp: int) -> None:
    found = probe.query(here, "127.0.0.1", "www.example", "A", port=udp)
    assert found == ANSWER
    assert isinstance(found, probe.Answer)
    assert found.data("a") == ("192.0.2.1", "192.0.2.2")
    assert found.ttl == 300
    assert str(found) == "NOERROR over udp, authoritative: www.example. A 192.0.2.1; www.example. A 192.0.2.2"


def test_a_tcp_query_returns_the_records(here: LocalVantage, tcp: int) -> None:
    found = probe.query(here, "127.0.0.1", "example", "SOA", tcp=True, port=tcp)
    assert isinstance(found, probe.Answer)
    assert found.transport == "tcp"
    assert found.data("SOA") == tuple(ZONE["example.", "SOA"])


def test_a_query_uses_tcp_if_the_vantage_point_has_no_udp(tcp: int) -> None:
    found = probe.query(TcpOnly(), "127.0.0.1", "www.example", "A", port=tcp)
    assert isinstance(found, probe.Answer)
    assert (found.records, found.transport) == (ANSWER.records, "tcp")


def test_udp_is_listed_as_a_transport_only_for_vantage_points_that_support_it(here: LocalVantage) -> None:
    assert probe.transports(here) == {"TCP", "UDP"}
    assert probe.transports(TcpOnly()) == {"TCP"}
    assert probe.transports(ExecVantage("the VPS", ("ssh", "vps"), joined=True)) == {"TCP"}


def test_nxdomain_is_returned_as_an_answer(here: LocalVantage, udp: int) -> None:
    found = probe.query(here, "127.0.0.1", "nothing.example", "A", port=udp)
    assert isinstance(found, probe.Answer)
    assert (found.rcode, found.records) == ("NXDOMAIN", ())
    assert found.authority == (f"example. SOA {ZONE['example.', 'SOA'][0]}",)


def test_a_truncated_reply_is_returned_with_its_truncation_flag(here: LocalVantage, udp: int) -> None:
    found = probe.query(here, "127.0.0.1", "big.example", "TXT", port=udp)
    assert isinstance(found, probe.Answer)
    assert found.truncated


def test_refused_timed_out_truncated_and_malformed_replies_are_distinguished(
    here: LocalVantage, udp: int, talking: Callable[[Talk], int]
) -> None:
    def ask(port: int, name: str = "www.example", *, tcp: bool = False) -> object:
        return probe.query(here, "127.0.0.1", name, "A", tcp=tcp, timeout=0.3, port=port)

    assert ask(1, tcp=True) == Refused()
    assert ask(1) == Refused()  # ICMP port unreachable
    assert ask(talking(lambda connection: connection.recv(99) and connection.recv(1)), tcp=True) == TimedOut()
    assert ask(talking(lambda connection: connection.recv(99)), tcp=True) == Truncated()
    assert isinstance(ask(udp, "nonsense.example"), Malformed)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as mute:
        mute.bind(("127.0.0.1", 0))
        assert ask(mute.getsockname()[1]) == TimedOut()


@pytest.mark.parametrize(("most", "connections"), [(9, 1), (2, 3)])
def test_many_queries_share_a_connection_until_the_server_closes_it(
    talking: Callable[[Talk], int], most: int, connections: int
) -> None:
    accepted: list[socket.socket] = []

    def talk(connection: socket.socket) -> None:
        accepted.append(connection)
        for _ in range(most):
            if length := int.from_bytes(connection.recv(2)):
                answer = reply(connection.recv(length))
                connection.sendall(struct.pack("!H", len(answer)) + answer)

    questions = [(f"{name}.example.", "A") for name in ("a", "b", "www", "c")]
    found = probe.queries(TcpOnly(), "127.0.0.1", questions, port=talking(talk))
    assert [getattr(found[each], "rcode", "") for each in questions] == [
        "NXDOMAIN",
        "NXDOMAIN",
        "NOERROR",
        "NXDOMAIN",
    ]
    assert len(accepted) == connections
