"""Capture a host's DNS packets with tcpdump, and find the NOTIFY messages (RFC 1996) among them."""

import re
import secrets
import threading
from dataclasses import dataclass, field
from ipaddress import IPv4Address
lazy from collections.abc import Iterator

import dns.exception
import dns.flags
import dns.message
import dns.opcode

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Completed, Vantage

_HEX_DUMP_LINE = re.compile(r"^\s+0x[0-9a-f]{4}:\s+((?:[0-9a-f]{2,4} ?)+)", re.MULTILINE)
_PACKET_START = re.compile(r"^(?=\d+\.\d+ )", re.MULTILINE)
_UDP, _TCP, _IPV4 = 17, 6, 4
_UDP_HEADER, _DNS_HEADER = 8, 12
_DNS_PORT = (53).to_bytes(2)
_GRACE_SECONDS = 10.0
_TIMED_OUT = 124
"""The exit status of `timeout` when the time limit is reached."""
_CAPTURE_SCRIPT = """
trap 'rm -f "$1" "$1.log"' EXIT
timeout -s TERM "$2" tcpdump -Z root -i any -n -x -tt -l --immediate-mode -s 600 'port 53' 2>"$1.log" &
echo $! >"$1"
wait $!
"""
_IS_LISTENING_SCRIPT = 'test -s "$1" && grep -q "listening on" "$1.log"'
_STOP_SCRIPT = 'kill "$(cat "$1")"'


@dataclass(frozen=True, slots=True)
class Notification:
    """A NOTIFY message with its source and destination IPv4 addresses."""

    source: str
    destination: str

    def __str__(self) -> str:
        return f"NOTIFY from {self.source} to {self.destination}"


@dataclass(frozen=True, slots=True)
class Traffic:
    """The captured DNS packets: the NOTIFY messages, and the number of other packets (`others`)."""

    notifications: tuple[Notification, ...] = ()
    others: int = field(default=0, compare=False)

    def __str__(self) -> str:
        notifications = ", ".join(map(str, self.notifications)) or "no NOTIFY"
        return f"{notifications}, and {self.others} other packets"


class Capture:
    """A running packet capture, which stops after `seconds` or when its packets are read."""

    def __init__(self, vantage: Vantage, seconds: float) -> None:
        self._vantage, self._seconds = vantage, seconds
        self._file = f"/tmp/clusterspec-capture-{secrets.token_hex(4)}"  # noqa: S108 - only a PID file
        self._result: Completed | None = None
        self._error: BaseException | None = None
        self._thread = threading.Thread(target=self._run, daemon=True, name="capture of DNS packets")
        self._thread.start()

    @property
    def is_over(self) -> bool:
        """Whether the capture has stopped."""
        return not self._thread.is_alive()

    @property
    def listens(self) -> bool:
        """Whether tcpdump has opened the interfaces: it does not see a packet that passes earlier."""
        return self._vantage.run(("sh", "-c", _IS_LISTENING_SCRIPT, "sh", self._file)).returncode == 0

    def traffic(self) -> Traffic:
        """Stop the capture and return the packets.

        Raises:
            CannotObserve: tcpdump did not run.

        """
        if not self.is_over:
            self._vantage.run(("sh", "-c", _STOP_SCRIPT, "sh", self._file))
        self._thread.join(2 * _GRACE_SECONDS)
        what = "DNS packets"
        if self._error is not None:
            raise self._error
        if self._result is None or self._result.returncode not in {0, _TIMED_OUT}:
            raise CannotObserve(what, self._vantage.name, str(self._result or "tcpdump did not end"))
        return parse(self._result.stdout)

    def _run(self) -> None:
        argv = ("sh", "-c", _CAPTURE_SCRIPT, "sh", self._file, f"{self._seconds:g}")
        try:
            self._result = self._vantage.run(argv, timeout=self._seconds + _GRACE_SECONDS)
        except BaseException as error:  # noqa: BLE001 - traffic() raises it
            self._error = error


def start_capture(vantage: Vantage, seconds: float) -> Capture:
    """Start capturing a host's DNS packets in the background, for at most `seconds`."""
    return Capture(vantage, seconds)


def parse(text: str) -> Traffic:
    """Decode the output of `tcpdump -x -tt`, in which each packet starts with its IPv4 header."""
    notifications: list[Notification] = []
    others = 0
    for packet in _parse_packets(text):
        port, payload = _split_packet(packet)
        if len(payload) < _DNS_HEADER:
            continue
        # Over TCP the length comes first, in this segment or in one of its own.
        messages = (payload,) if packet[9] == _UDP else (payload[2:], payload)
        if port == _DNS_PORT and any(map(_is_notify, messages)):
            source, destination = (str(IPv4Address(packet[offset : offset + 4])) for offset in (12, 16))
            notifications.append(Notification(source, destination))
        else:
            others += 1
    return Traffic(tuple(notifications), others)


def _split_packet(packet: bytes) -> tuple[bytes, bytes]:
    """Return the destination port of an IPv4 packet and what UDP or TCP carries; empty for other protocols."""
    if packet[0] >> 4 != _IPV4 or packet[9] not in {_UDP, _TCP}:
        return b"", b""
    segment = packet[(packet[0] & 0x0F) * 4 :]
    header = _UDP_HEADER if packet[9] == _UDP else (segment[12] >> 4) * 4
    return segment[2:4], segment[header:]


def _is_notify(wire: bytes) -> bool:
    """Return whether the bytes start a NOTIFY. The opcode is not enough: they may continue a longer message."""
    try:
        message = dns.message.from_wire(wire, question_only=True)
    except dns.exception.DNSException, ValueError:
        return False
    is_request = not message.flags & dns.flags.QR
    return is_request and message.opcode() == dns.opcode.NOTIFY and len(message.question) == 1


def _parse_packets(text: str) -> Iterator[bytes]:
    for part in _PACKET_START.split(text):
        data = bytes.fromhex("".join(line.replace(" ", "") for line in _HEX_DUMP_LINE.findall(part)))
        if len(data) >= 20 + _UDP_HEADER:
            yield data
