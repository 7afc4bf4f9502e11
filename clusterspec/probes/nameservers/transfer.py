"""Request a zone transfer (AXFR) and classify its outcome.

Refusal, timeout, and interruption after the opening SOA or later are separate outcomes, as their causes differ.
A complete transfer of an old zone is recognised by its serial (`probes.nameservers.serials`).
"""

import time
from dataclasses import dataclass, field
from typing import Literal, NamedTuple, cast
lazy import socket
lazy from collections.abc import Iterator

import dns.exception
import dns.message
import dns.name
import dns.rcode
import dns.rdata
import dns.rdataclass
import dns.rdatatype
import dns.wire

from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import Malformed, NetworkFailure, TimedOut, Truncated, classify
lazy from clusterspec.probes.vantage import Vantage

PORT = 53
IDLE_TIMEOUT_SECONDS = 12.0
"""Seconds of silence after which a transfer counts as stalled. This exceeds the 10 s timeout of Cilium's DNS proxy."""
_HEADER_BYTES, _LENGTH_PREFIX_BYTES = 12, 2
_CHUNK = 1 << 16


def _format_type(kind: int) -> str:
    return dns.rdatatype.to_text(dns.rdatatype.RdataType.make(kind))


InterruptionKind = Literal["closed", "reset", "silent"]
"""How a transfer was interrupted: the peer closed the connection, reset it, or stopped sending."""


class Record(NamedTuple):
    """A DNS record with a fully qualified lower-case name, a TTL in seconds, and data in zone file format."""

    name: str
    rdtype: str
    ttl: int
    data: str

    def __str__(self) -> str:
        return f"{self.name} {self.ttl} {self.rdtype} {self.data}"


@dataclass(frozen=True, slots=True)
class Transferred:
    """A complete zone transfer.

    Attributes:
        records: The zone's records, without the closing SOA.
        messages: The number of DNS messages.
        bytes: The total size of the messages, including their length prefixes.
        first_message_records: The number of records in the first message. PowerDNS sends the opening SOA alone,
            whereas other servers fill the message.

    """

    records: frozenset[Record]
    serial: int
    messages: int = field(default=0, compare=False)
    bytes: int = field(default=0, compare=False)
    seconds: float = field(default=0.0, compare=False)
    first_message_records: int = field(default=0, compare=False)

    def __str__(self) -> str:
        size = f"{self.messages} messages, {self.bytes} bytes, {self.seconds * 1000:.0f} ms"
        return f"complete: {len(self.records)} records of serial {self.serial} ({size})"


@dataclass(frozen=True, slots=True)
class RefusedTransfer:
    """The server refused the transfer: REFUSED or NOTAUTH by its access list, or another code."""

    rcode: str

    def __str__(self) -> str:
        return f"refused by the server: {self.rcode}"


@dataclass(frozen=True, slots=True)
class CutAfterOpening:
    """The transfer was interrupted after the opening SOA record, following `idle` seconds of silence."""

    how: InterruptionKind
    idle: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return f"the transfer was cut after the opening SOA: {_describe_end(self.how, self.idle)}"


@dataclass(frozen=True, slots=True)
class Stalled:
    """The transfer was interrupted after `records` records and `bytes` bytes, following `idle` seconds of silence."""

    how: InterruptionKind
    records: int = field(default=0, compare=False)
    bytes: int = field(default=0, compare=False)
    idle: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return (
            f"the transfer was cut after {self.records} records, {self.bytes} bytes: "
            f"{_describe_end(self.how, self.idle)}"
        )


TransferOutcome = Transferred | RefusedTransfer | CutAfterOpening | Stalled | NetworkFailure


class _Interrupted(Exception):
    """The connection ended before the closing SOA."""

    def __init__(self, how: InterruptionKind, idle: float) -> None:
        super().__init__(how)
        self.how: InterruptionKind = how
        self.idle = idle


class _Refused(Exception):
    """The server responded with an error code."""


class _TimeLimits(NamedTuple):
    """The seconds to wait for the first and for each later chunk, and the monotonic `deadline` of the transfer."""

    first: float
    idle: float
    deadline: float


@dataclass(slots=True)
class _Received:
    """The progress of a running transfer, which begins and ends with the zone's SOA record."""

    records: list[Record] = field(default_factory=list[Record])
    opening_soa: dns.rdata.Rdata | None = None
    has_closing_soa: bool = False
    messages: int = 0
    bytes: int = 0
    first_message_records: int = 0


def fetch(
    vantage: Vantage,
    server: str,
    zone: str,
    *,
    timeout: float = 5.0,
    idle: float = IDLE_TIMEOUT_SECONDS,
    within: float = 60.0,
    port: int = PORT,
) -> TransferOutcome:
    """Request a zone transfer and return its outcome. Raises CannotObserve if the vantage point is unusable.

    `timeout` limits the connection and the first message, `idle` the silence after which the transfer counts as
    stalled, and `within` the whole transfer. All are in seconds.
    """
    question = dns.message.make_query(zone, "AXFR")
    question.flags = 0
    wire = question.to_wire()
    received, started_at = _Received(), time.monotonic()
    try:
        with vantage.dial(server, port, timeout=timeout) as sock:
            sock.sendall(len(wire).to_bytes(_LENGTH_PREFIX_BYTES, "big") + wire)
            first_timeout, idle_timeout, total_timeout = map(deadlines.scale_timeout, (timeout, idle, within))
            limits = _TimeLimits(first_timeout, idle_timeout, started_at + total_timeout)
            _receive(sock, question, received, limits)
    except _Refused as refused:
        return RefusedTransfer(str(refused))
    except _Interrupted as interruption:
        return _classify_interruption(received, interruption, timeout)
    except dns.exception.DNSException as error:
        return Malformed(f"{type(error).__name__}: {error}")
    except OSError as error:
        failure = classify(error, after=timeout)
        if failure is None:
            raise
        return failure
    serial = int(received.records[0].data.split()[2])
    elapsed = time.monotonic() - started_at
    records = frozenset(received.records)
    return Transferred(
        records, serial, received.messages, received.bytes, elapsed, received.first_message_records
    )


def _classify_interruption(
    received: _Received, interruption: _Interrupted, timeout: float
) -> TransferOutcome:
    if not received.bytes and interruption.how == "silent":
        return TimedOut(timeout)
    if not received.records:
        return Truncated(f"the connection was {interruption.how} before the opening SOA was complete")
    if len(received.records) == 1:
        return CutAfterOpening(interruption.how, interruption.idle)
    return Stalled(interruption.how, len(received.records), received.bytes, interruption.idle)


def _receive(
    sock: socket.socket, question: dns.message.Message, received: _Received, limits: _TimeLimits
) -> None:
    """Read messages until the closing SOA."""
    for message in _read_messages(sock, received, limits):
        parser = dns.wire.Parser(message)
        message_id, flags, questions, answers = _unpack_fields(parser, "!HHHH")
        parser.seek(_HEADER_BYTES)
        code = dns.rcode.from_flags(flags, 0)
        if message_id != question.id:
            raise dns.exception.FormError(f"the response has an unexpected ID: {message_id}")
        if code != dns.rcode.NOERROR:
            raise _Refused(dns.rcode.to_text(code))
        for _ in range(questions):
            parser.get_name(decompress=True)
            _unpack_fields(parser, "!HH")
        for _ in range(answers):
            _read_record(parser, question.question[0].name, received)
        received.messages += 1
        if received.messages == 1:
            if received.opening_soa is None:
                raise dns.exception.FormError("the first message has no SOA")
            received.first_message_records = len(received.records)
        if received.has_closing_soa:
            return


def _read_record(parser: dns.wire.Parser, zone: dns.name.Name, received: _Received) -> None:
    name = parser.get_name(decompress=True)
    kind, rdclass, ttl, length = _unpack_fields(parser, "!HHIH")
    with parser.restrict_to(length):
        data = dns.rdata.from_wire_parser(
            dns.rdataclass.RdataClass.make(rdclass), dns.rdatatype.RdataType.make(kind), parser
        )
    is_zone_soa = kind == dns.rdatatype.SOA and name == zone
    if received.opening_soa is None:
        if not is_zone_soa:
            raise dns.exception.FormError(
                f"the first record is {name} {_format_type(kind)} instead of the SOA"
            )
        received.opening_soa = data
    elif is_zone_soa:
        if data != received.opening_soa:
            raise dns.exception.FormError("the closing SOA differs from the opening SOA")
        received.has_closing_soa = True
        return
    received.records.append(Record(str(name).lower(), _format_type(kind), ttl, data.to_text()))


def _unpack_fields(parser: dns.wire.Parser, layout: str) -> tuple[int, ...]:
    return cast("tuple[int, ...]", parser.get_struct(layout))  # pyright: ignore[reportUnknownMemberType]


def _read_messages(sock: socket.socket, received: _Received, limits: _TimeLimits) -> Iterator[bytes]:
    """Yield the messages without their length prefix. Raises _Interrupted when the connection ends or is silent."""
    buffer, read_timeout = bytearray(), limits.first
    while True:
        message_end = _LENGTH_PREFIX_BYTES + int.from_bytes(buffer[:_LENGTH_PREFIX_BYTES], "big")
        if len(buffer) >= message_end:
            yield bytes(buffer[_LENGTH_PREFIX_BYTES:message_end])
            del buffer[:message_end]
        else:
            seconds_left = max(limits.deadline - time.monotonic(), 0.001)
            buffer += _receive_chunk(sock, min(read_timeout, seconds_left), received)
            read_timeout = limits.idle


def _receive_chunk(sock: socket.socket, read_timeout: float, received: _Received) -> bytes:
    started_at = time.monotonic()
    sock.settimeout(read_timeout)
    try:
        chunk = sock.recv(_CHUNK)
    except TimeoutError:
        deadlines.record_expiry(read_timeout)
        raise _Interrupted("silent", time.monotonic() - started_at) from None
    except ConnectionResetError:
        raise _Interrupted("reset", time.monotonic() - started_at) from None
    if not chunk:
        raise _Interrupted("closed", time.monotonic() - started_at)
    received.bytes += len(chunk)
    return chunk


def _describe_end(how: InterruptionKind, idle: float) -> str:
    return f"silent for {idle:.1f} s" if how == "silent" else f"{how} after {idle:.1f} s of silence"
