"""The records of a zone: parsed, searched and compared."""

from collections.abc import Iterable
from dataclasses import dataclass
from ipaddress import ip_address, ip_network

import dns.exception
import dns.name
import dns.rdata

from clusterspec.probes.nameservers.transfer import Record

_MAX_LISTED = 20
"""The maximum number of missing, extra or different records to list."""
PRIVATE_NETWORKS = tuple(
    map(
        ip_network,
        (
            "0.0.0.0/8",
            "10.0.0.0/8",
            "100.64.0.0/10",  # RFC 6598: also what tailnets use
            "127.0.0.0/8",
            "169.254.0.0/16",
            "172.16.0.0/12",
            "192.168.0.0/16",
            "224.0.0.0/3",
            "::/127",
            "fc00::/7",
            "fe80::/10",
        ),
    )
)
"""Networks that the internet does not route. Documentation ranges are omitted: the test lab uses them as public IPs."""


@dataclass(frozen=True, slots=True)
class Difference:
    """The difference between the expected and the actual records of a zone. It is falsy if they match.

    Attributes:
        missing: Expected records that are absent and have no replacement of the same name and type.
        extra: Unexpected records that do not replace an expected record.
        different: ("NAME TYPE", expected values, actual values) for records whose data or TTL differs.

    """

    missing: tuple[Record, ...] = ()
    extra: tuple[Record, ...] = ()
    different: tuple[tuple[str, str, str], ...] = ()

    def __bool__(self) -> bool:
        return bool(self.missing or self.extra or self.different)

    def __str__(self) -> str:
        return self.format(_MAX_LISTED)

    def format(self, limit: int | None) -> str:
        """Return a diff with up to `limit` lines of each kind: `-` is missing, `+` extra, `~` has another value."""
        if not self:
            return "no difference"
        counts = (
            (len(self.missing), "missing"),
            (len(self.extra), "extra"),
            (len(self.different), "different"),
        )
        head = ", ".join(f"{count} {word}" for count, word in counts if count)
        lines = [
            *_format_diff_lines("-", map(str, self.missing), limit),
            *_format_diff_lines("+", map(str, self.extra), limit),
            *_format_diff_lines(
                "~",
                (f"{key}: expected {expected}; found {actual}" for key, expected, actual in self.different),
                limit,
            ),
        ]
        return "\n".join([head, *lines])


def compare(expected: Iterable[Record], actual: Iterable[Record]) -> Difference:
    """Compare the records of two zones, with their TTLs."""
    wanted, present = set(expected), set(actual)
    lost, added = _group_by_name_and_type(wanted - present), _group_by_name_and_type(present - wanted)
    common_keys = sorted(lost.keys() & added.keys())
    return Difference(
        missing=_flatten_records(lost, exclude=common_keys),
        extra=_flatten_records(added, exclude=common_keys),
        different=tuple(
            (f"{name} {kind}", _format_values(lost[name, kind]), _format_values(added[name, kind]))
            for name, kind in common_keys
        ),
    )


def parse(text: str) -> frozenset[Record]:
    """Read a zone with one record per line, "NAME TTL IN TYPE DATA"; comments and directives are skipped.

    Raises:
        ValueError: a line has another form; the message has the line.

    """
    return frozenset(
        _parse_record(line) for line in text.splitlines() if line.strip() and line[0] not in ";$"
    )


def get_record_values(records: Iterable[Record], name: str, rdtype: str) -> tuple[str, ...]:
    """Return the data of the records of one name (absolute or not) and type, sorted."""
    wanted = f"{name.rstrip('.')}.".lower()
    return tuple(
        sorted(record.data for record in records if record.name == wanted and record.rdtype == rdtype)
    )


def find_private_records(records: Iterable[Record]) -> tuple[Record, ...]:
    """Return the A and AAAA records with a private address (RFC 1918, RFC 6598, loopback ...), sorted."""
    addresses = (record for record in records if record.rdtype in {"A", "AAAA"})
    return tuple(sorted(record for record in addresses if is_private(record.data)))


def is_private(address: str) -> bool:
    """Tell whether the public internet does not route an address."""
    parsed = ip_address(address)
    return any(parsed in network for network in PRIVATE_NETWORKS if network.version == parsed.version)


def _parse_record(line: str) -> Record:
    try:
        name, ttl, rdclass, rdtype, data = line.split(None, 4)
        canonical = dns.rdata.from_text(rdclass, rdtype, data, dns.name.root, relativize=False).to_text()
        return Record(f"{name.rstrip('.')}.".lower(), rdtype, int(ttl), canonical)
    except (ValueError, dns.exception.DNSException) as error:
        raise ValueError(f"not a record: {line!r} ({error})") from error


def _group_by_name_and_type(records: Iterable[Record]) -> dict[tuple[str, str], list[Record]]:
    record_sets: dict[tuple[str, str], list[Record]] = {}
    for record in sorted(records):
        record_sets.setdefault((record.name, record.rdtype), []).append(record)
    return record_sets


def _flatten_records(
    sets: dict[tuple[str, str], list[Record]], *, exclude: list[tuple[str, str]]
) -> tuple[Record, ...]:
    return tuple(record for key, records in sorted(sets.items()) if key not in exclude for record in records)


def _format_values(records: list[Record]) -> str:
    return ", ".join(f"{record.data} (TTL {record.ttl})" for record in records)


def _format_diff_lines(sign: str, lines: Iterable[str], limit: int | None) -> list[str]:
    prefixed = [f"{sign} {line}" for line in lines]
    listed = prefixed[:limit]
    return listed if listed == prefixed else [*listed, f"{sign} ... {len(prefixed) - len(listed)} more"]
