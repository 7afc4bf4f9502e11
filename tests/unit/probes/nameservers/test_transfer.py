import socket
import struct
from collections.abc import Callable

import dns.message
import dns.rcode
import dns.rrset

from clusterspec.probes.nameservers import transfer
from clusterspec.probes.nameservers.transfer import CutAfterOpening, Stalled, Transferred
from clusterspec.probes.outcomes import Malformed, Refused, TimedOut, Truncated
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.name_servers import SOA, ZONE, transferring
from tests.unit.probes.servers import Talk

OPENING = dns.rrset.from_text(f"{ZONE}.", 300, "IN", "SOA", SOA)
QUIET = 0.5
"""Seconds of silence after which a transfer is stalled."""
WWW = dns.rrset.from_text(f"www.{ZONE}.", 300, "IN", "A", "192.0.2.1", "192.0.2.2")


def fetched(here: LocalVantage, port: int, quiet: float = 10.0) -> transfer.TransferOutcome:
    return transfer.fetch(here, "127.0.0.1", ZONE, timeout=quiet, idle=quiet, within=30.0, port=port)


def silent(connection: socket.socket) -> None:
    """Wait until the other side closes."""
    connection.recv(1)


def reset(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


def test_each_way_that_a_zone_transfer_fails_has_its_own_outcome(
    here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    assert transfer.fetch(here, "127.0.0.1", ZONE, port=1) == Refused()
    assert fetched(here, talking(silent_from_the_start), QUIET) == TimedOut()
    assert fetched(here, talking(transferring([OPENING]))) == CutAfterOpening("closed")
    assert fetched(here, talking(transferring([OPENING], then=silent)), QUIET) == CutAfterOpening("silent")
    assert fetched(here, talking(transferring([OPENING], then=reset))) == CutAfterOpening("reset")
    assert fetched(here, talking(transferring([OPENING], [WWW]))) == Stalled("closed")
    assert fetched(here, talking(transferring())) == Truncated(
        "the connection was closed before the opening SOA was complete"
    )


def silent_from_the_start(connection: socket.socket) -> None:
    connection.recv(500)
    silent(connection)


def test_a_stalled_transfer_reports_its_progress(here: LocalVantage, talking: Callable[[Talk], int]) -> None:
    found = fetched(here, talking(transferring([OPENING, WWW], then=silent)), QUIET)
    assert isinstance(found, Stalled)
    assert found.records == 3
    assert found.bytes > 100
    assert found.idle >= QUIET
    assert "cut after 3 records" in str(found)
    assert f"silent for {found.idle:.1f} s" in str(found)


def test_transfers_in_one_or_many_messages_are_equal(
    here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    one = fetched(here, talking(transferring([OPENING, WWW, OPENING])))
    many = fetched(here, talking(transferring([OPENING], [WWW], [OPENING])))
    assert isinstance(one, Transferred)
    assert isinstance(many, Transferred)
    assert one == many
    assert (one.messages, many.messages) == (1, 3)
    assert (one.first_message_records, many.first_message_records) == (3, 1)


def test_an_invalid_transfer_response_is_malformed(
    here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    other = dns.rrset.from_text(f"{ZONE}.", 300, "IN", "SOA", SOA.replace(" 41 ", " 42 "))
    assert isinstance(fetched(here, talking(transferring([WWW]))), Malformed)
    assert isinstance(fetched(here, talking(transferring([OPENING, WWW, other]))), Malformed)
    assert isinstance(fetched(here, talking(transferring([]))), Malformed)
    assert isinstance(fetched(here, talking(_nonsense)), Malformed)
    assert isinstance(fetched(here, talking(_another_question)), Malformed)


def _nonsense(connection: socket.socket) -> None:
    connection.recv(500)
    connection.sendall(b"\x00\x05hello")


def _another_question(connection: socket.socket) -> None:
    (length,) = struct.unpack("!H", connection.recv(2))
    answer = dns.message.make_response(dns.message.from_wire(connection.recv(length)))
    answer.id ^= 1
    wire = answer.to_wire()
    connection.sendall(struct.pack("!H", len(wire)) + wire)
