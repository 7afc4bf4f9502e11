"""Send DNS queries to a specific name server and parse its responses.

Network failures are returned as values. CannotObserve is raised only if the vantage point itself is unusable.
"""

import secrets
import time
from collections import deque
from contextlib import suppress
from dataclasses import dataclass, field
lazy import socket
lazy from collections.abc import Iterable

import dns.exception
import dns.flags
import dns.message
import dns.opcode
import dns.query
import dns.rcode
import dns.update
lazy from dns.rrset import RRset

from clusterspec.probes import contacts, deadlines
from clusterspec.probes.outcomes import Malformed, NetworkFailure, classify, record_timeout
from clusterspec.probes.vantage import DatagramVantage
lazy from clusterspec.probes.vantage import Vantage

PORT = 53


@dataclass(frozen=True, slots=True)
class Answer:
    """A name server's response, with its answer (`records`), `authority` and `additional` sections.

    Records are sorted and have the form "NAME TYPE DATA", without a TTL. `transport` is "udp" or "tcp", and `opcode` is
    "QUERY" or "UPDATE".

    Attributes:
        rcode: The response code, such as "NOERROR", "NXDOMAIN" or "REFUSED".
        authoritative: The AA flag.
        truncated: The TC flag. A truncated response is not retried over TCP.
        size: The message size in bytes.
        ttl: The smallest TTL in the answer section, in seconds.

    """

    rcode: str
    records: tuple[str, ...] = ()
    authority: tuple[str, ...] = ()
    authoritative: bool = False
    truncated: bool = False
    transport: str = "udp"
    opcode: str = "QUERY"
    additional: tuple[str, ...] = field(default=(), compare=False)
    size: int = field(default=0, compare=False)
    ttl: int | None = field(default=None, compare=False)
    seconds: float = field(default=0.0, compare=False)

    def data(self, rdtype: str) -> tuple[str, ...]:
        """Return the data of the answer's records of one type, sorted."""
        return _extract_data(self.records, rdtype)

    def referred_to(self, zone: str) -> tuple[str, ...]:
        """Return the name servers of a zone that the authority section names, sorted; without the last dot."""
        zone_records = (
            record for record in self.authority if record.split(" ", 1)[0] == f"{zone.rstrip('.')}."
        )
        return tuple(name.rstrip(".").lower() for name in _extract_data(zone_records, "NS"))

    def glue(self, name: str) -> tuple[str, ...]:
        """Return the IPv4 addresses of a name in the additional section, sorted."""
        return _extract_data(
            (record for record in self.additional if record.split(" ", 1)[0].rstrip(".").lower() == name), "A"
        )

    def __str__(self) -> str:
        flags = (", authoritative" if self.authoritative else "") + (", truncated" if self.truncated else "")
        records = "; ".join(self.records) or "no records"
        return f"{self.rcode} over {self.transport}{flags}: {records}"


def query(
    vantage: Vantage,
    server: str,
    name: str,
    rdtype: str,
    *,
    tcp: bool = False,
    timeout: float = 5.0,
    port: int = PORT,
    recurse: bool = True,
    takes: int | None = None,
) -> Answer | NetworkFailure:
    """Send one query to a name server, and wait at most about `timeout` seconds.

    The query uses UDP unless `tcp` is set or the vantage point supports only TCP. `takes` is the EDNS buffer size in
    bytes. If it is None, EDNS is not used, which limits a UDP response to 512 bytes.
    """
    contacts.record_request(server)
    edns = -1 if takes is None else 0
    question = dns.message.make_query(name, rdtype, use_edns=edns, payload=takes or 0)
    if not recurse:
        question.flags &= ~dns.flags.RD
    return exchange(vantage, server, question, tcp=tcp, timeout=timeout, port=port)


def queries(
    vantage: Vantage,
    server: str,
    questions: Iterable[tuple[str, str]],
    *,
    timeout: float = 5.0,
    port: int = PORT,
    recurse: bool = False,
) -> dict[tuple[str, str], Answer | NetworkFailure]:
    """Send a `query` for each pair of name and type, each in about twice `timeout` seconds at most.

    If the vantage point supports only TCP, the queries share a connection (RFC 7766) to avoid an SSH login for each.
    """
    pending, answers = deque(questions), dict[tuple[str, str], Answer | NetworkFailure]()
    while pending:
        if not isinstance(vantage, DatagramVantage):
            # After a failure, the query is repeated on its own connection to classify the error.
            with (
                suppress(dns.exception.DNSException, OSError, EOFError),
                vantage.dial(server, port, timeout=timeout) as sock,
            ):
                while pending:
                    answers[pending[0]] = _query_on_connection(sock, *pending[0], timeout, recurse=recurse)
                    pending.popleft()
        if pending:
            name, rdtype = pending.popleft()
            answers[name, rdtype] = query(
                vantage, server, name, rdtype, timeout=timeout, port=port, recurse=recurse
            )
    return answers


def _query_on_connection(
    sock: socket.socket, name: str, rdtype: str, timeout: float, *, recurse: bool
) -> Answer:
    question = dns.message.make_query(name, rdtype, flags=dns.flags.RD if recurse else 0)
    started_at = time.monotonic()
    return _parse_answer(_query_over_tcp(question, sock, timeout), "tcp", started_at)


def transports(vantage: Vantage) -> frozenset[str]:
    """Return the transports of a vantage point: "TCP", and "UDP" if it can send datagrams."""
    return frozenset({"TCP", "UDP"} if isinstance(vantage, DatagramVantage) else {"TCP"})


def unsigned_update(
    vantage: Vantage, server: str, zone: str, *, timeout: float = 5.0, port: int = PORT
) -> Answer | NetworkFailure:
    """Send a dynamic update (RFC 2136) without a TSIG key; it never changes the zone.

    Its prerequisite is a name that does not exist: a server that accepts unsigned updates answers NXDOMAIN, one that
    does not answers REFUSED first.
    """
    update = dns.update.UpdateMessage(zone)
    update.present(f"{secrets.token_hex(8)}-absent")
    update.add("clusterspec-never", 60, "TXT", '"never"')
    return exchange(vantage, server, update, tcp=False, timeout=timeout, port=port)


def exchange(
    vantage: Vantage, server: str, question: dns.message.Message, *, tcp: bool, timeout: float, port: int
) -> Answer | NetworkFailure:
    """Send any DNS message and return the response."""
    started_at = time.monotonic()
    try:
        if tcp or not isinstance(vantage, DatagramVantage):
            with vantage.dial(server, port, timeout=timeout) as sock:
                return _parse_answer(_query_over_tcp(question, sock, timeout), "tcp", started_at)
        with vantage.dial_udp(server, port, timeout=timeout) as sock:
            reply = dns.query.udp(
                question,
                sock.getpeername()[0],
                timeout=deadlines.scale_timeout(timeout),
                port=port,
                sock=sock,
            )
            return _parse_answer(reply, "udp", started_at)
    except dns.exception.Timeout:
        return record_timeout(timeout)
    except dns.exception.DNSException as error:
        return Malformed(f"{type(error).__name__}: {error}")
    except (OSError, EOFError) as error:
        failure = classify(error, after=timeout)
        if failure is None:
            raise
        return failure


def _query_over_tcp(
    question: dns.message.Message, sock: socket.socket, timeout: float
) -> dns.message.Message:
    sock.settimeout(0.0)  # dnspython waits itself, for `timeout` seconds in total
    return dns.query.tcp(question, "", timeout=deadlines.scale_timeout(timeout), sock=sock)


def _parse_answer(reply: dns.message.Message, transport: str, started_at: float) -> Answer:
    return Answer(
        rcode=dns.rcode.to_text(reply.rcode()),
        records=_format_records(reply.answer),
        authority=_format_records(reply.authority),
        authoritative=bool(reply.flags & dns.flags.AA),
        truncated=bool(reply.flags & dns.flags.TC),
        transport=transport,
        opcode=dns.opcode.to_text(reply.opcode()),
        additional=_format_records(reply.additional),
        size=len(reply.wire or b""),
        ttl=min((rrset.ttl for rrset in reply.answer), default=None),
        seconds=time.monotonic() - started_at,
    )


def _extract_data(records: Iterable[str], rdtype: str) -> tuple[str, ...]:
    parts = (record.split(" ", 2) for record in records)
    return tuple(data for _name, kind, data in parts if kind == rdtype.upper())


def _format_records(section: Iterable[RRset]) -> tuple[str, ...]:
    # to_text() has one record per line: "NAME TTL CLASS TYPE DATA"
    lines = (line.split(" ", 4) for rrset in section for line in rrset.to_text().splitlines())
    return tuple(sorted(f"{name} {rdtype} {data}" for name, _ttl, _class, rdtype, data in lines))
