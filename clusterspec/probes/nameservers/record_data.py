"""Normalize the data of DNS records, so that equal records have equal text."""

import dns.exception
import dns.name
import dns.rdata
import dns.rdatatype
from dns.rdtypes.txtbase import TXTBase

TEXT_TYPES = frozenset({"TXT", "SPF"})


def validate_type(record_type: str) -> None:
    """Raise ValueError unless records of this type can exist, unlike ANY or AXFR."""
    try:
        is_valid = not dns.rdatatype.is_metatype(dns.rdatatype.from_text(record_type))
    except dns.exception.DNSException:
        is_valid = False
    if not is_valid:
        raise ValueError(f"{record_type} is not a DNS record type")


def normalize(record_type: str, data: str) -> str:
    """Return zone file data with lowercase names without the final dot, or a TXT record's joined strings.

    Raises ValueError if the data is not valid for the type.
    """
    try:
        record = dns.rdata.from_text("IN", record_type, data, origin=dns.name.root, relativize=False)
    except dns.exception.DNSException:
        raise ValueError(
            f'"{data}" is not a whole {record_type} record; use `matches` for a part of one'
        ) from None
    if isinstance(record, TXTBase):
        return b"".join(record.strings).decode(errors="replace")
    wire = record.to_digestable()
    text = dns.rdata.from_wire("IN", record_type, wire, 0, len(wire)).to_text()
    return " ".join(word.removesuffix(".") or word for word in text.split(" "))
