"""The cluster's DNS zone on the primary server: SOA, NS records, and the key for dynamic updates.

Correct records are not written again, so that another build does not raise the serial. Records of other owners are
ignored. The zone is Native: PowerDNS sends no NOTIFY, and the VPS retrieves the zone by AXFR.
"""

import datetime as dt
from typing import Any
lazy from collections.abc import Iterable, Iterator

from clusterspec.lab.units import credentials, outputs
from clusterspec.lab.units.layer_02_services import powerdns_api
from clusterspec.lab.units.layer_02_services.powerdns_api import NAMESPACE, SOA_EXPIRE, SOA_MINIMUM
from clusterspec.probes.nameservers import dns
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.lab.units.layer_02_services.powerdns_api import PowerDns
lazy from clusterspec.target.inventory import StrictInventory
lazy from clusterspec.target.secret import Secret

TTL = 3600
"""The TTL in seconds of the records that this unit writes, as on the real platform."""
TSIG_KEY_NAME = "cert-manager"
"""The name of the TSIG key with which cert-manager writes DNS-01 challenges."""
OUTPUTS = {"tsig_key_name": TSIG_KEY_NAME}
SETTINGS = {"kind": "Native", "soa_edit_api": "INCREASE"}
METADATA = {"SOA-EDIT-DNSUPDATE": "INCREASE", "TSIG-ALLOW-DNSUPDATE": TSIG_KEY_NAME}
_SERIAL_INDEX = 2
"""The index of the serial in a SOA record."""


def desired_records(inventory: StrictInventory) -> dict[tuple[str, str], tuple[str, ...]]:
    """Return the records that the zone must have, by name and type; all names end with a dot.

    The serial is that of a new zone: today's date, so that the secondary considers a rebuilt zone newer.
    """
    dns_settings = inventory.dns
    if dns_settings is None:
        msg = "this inventory does not describe a lab: [dns] is missing"
        raise ValueError(msg)
    zone, names = f"{inventory.cluster.domain}.", [f"{name}." for name in dns_settings.nameservers]
    times = (int(dns_settings.refresh), int(dns_settings.retry), SOA_EXPIRE, SOA_MINIMUM)
    serial = f"{dt.datetime.now(dt.UTC):%Y%m%d}00"
    return {
        (zone, "SOA"): (f"{names[0]} hostmaster.{zone} {serial} {' '.join(map(str, times))}",),
        (zone, "NS"): tuple(sorted(names)),
        # Every name server hostname in the zone points to the VPS.
        **{(name, "A"): (str(inventory.lab.vps_public),) for name in names if name.endswith(f".{zone}")},
    }


def record_changes(
    zone: dict[str, Any] | None, records: dict[tuple[str, str], tuple[str, ...]]
) -> Iterator[dict[str, Any]]:
    """Yield the PowerDNS RRset changes that add or correct `records` in `zone`, which is None for a new zone."""
    present = {
        (rrset["name"], rrset["type"]): tuple(sorted(record["content"] for record in rrset["records"]))
        for rrset in (zone or {}).get("rrsets", ())
    }
    for (name, kind), contents in records.items():
        if _without_serial(kind, present.get((name, kind), ())) != _without_serial(kind, contents):
            yield {
                "name": name,
                "type": kind,
                "ttl": TTL,
                "changetype": "REPLACE",
                "records": [
                    {"content": text, "disabled": False}
                    for text in _with_serial(kind, contents, (zone or {}).get("serial"))
                ],
            }


def _without_serial(kind: str, contents: Iterable[str]) -> list[list[str]]:
    records = [content.split() for content in contents]
    if kind != "SOA":
        return records
    return [[*fields[:_SERIAL_INDEX], *fields[_SERIAL_INDEX + 1 :]] for fields in records]


def _with_serial(kind: str, contents: Iterable[str], serial: int | None) -> Iterator[str]:
    for content in contents:
        fields = content.split()
        if kind == "SOA" and serial is not None:
            fields[_SERIAL_INDEX] = str(serial)
        yield " ".join(fields)


def reconcile_zone(lab: Lab) -> None:
    """Create the zone or correct its records. Raises CannotObserve or OSError if a PowerDNS request fails."""
    server, name = powerdns_api.connect(lab), f"{lab.inventory.cluster.domain}."
    zone, path = server.get(f"zones/{name}"), f"zones/{name}"
    records = list(record_changes(zone, desired_records(lab.inventory)))
    if zone is None:
        server.send("POST", "zones", {"name": name, "nameservers": [], "rrsets": records, **SETTINGS})
    elif records:
        server.send("PATCH", path, {"rrsets": records})
    if zone is not None and any(zone.get(key) != value for key, value in SETTINGS.items()):
        server.send("PUT", path, SETTINGS)
    _allow_dynamic_updates(lab, server, path)


def ensure_tsig_key(lab: Lab) -> Secret:
    """Return the TSIG key for dynamic updates of the zone, creating it if it is missing."""
    clients = () if lab.is_subset else ("cert-manager",)
    return credentials.ensure_secret(
        lab, "powerdns-tsig", "TSIG_KEY", NAMESPACE, *clients, make=credentials.generate_symmetric_key
    )


def _allow_dynamic_updates(lab: Lab, server: PowerDns, path: str) -> None:
    key = ensure_tsig_key(lab).reveal()
    body = {"name": TSIG_KEY_NAME, "algorithm": "hmac-sha256", "key": key}
    existing_key = server.get(f"tsigkeys/{TSIG_KEY_NAME}.")
    if existing_key is None:
        server.send("POST", "tsigkeys", body)
    elif existing_key.get("key") != key:
        server.send("PUT", f"tsigkeys/{TSIG_KEY_NAME}.", body)
    for kind, value in METADATA.items():
        metadata = server.get(f"{path}/metadata/{kind}")
        if metadata is None or metadata.get("metadata") != [value]:
            server.send("PUT", f"{path}/metadata/{kind}", {"kind": kind, "metadata": [value]})


def reconcile_and_check(lab: Lab) -> tuple[str, ...]:
    """Update the zone, query its SOA at the DNS VIP from the workstation, and return any problems.

    The node that holds the VIP, or the one that calls the API, may not have a route to the new pod yet, so this unit
    retries until the DNS VIP answers for the zone.
    """
    try:
        reconcile_zone(lab)
    except OSError as error:
        return (str(error),)
    soa_checks = {"udp": _check_soa(lab, tcp=False), "tcp": _check_soa(lab, tcp=True)}
    problems = tuple(
        f"{transport}: {answer}"
        for transport, (is_authoritative, answer) in soa_checks.items()
        if not is_authoritative
    )
    if not problems:
        outputs.publish(lab, "zone", OUTPUTS)
    return problems


def _check_soa(lab: Lab, *, tcp: bool) -> tuple[bool, str]:
    vip, zone = str(lab.inventory.vips.dns), lab.inventory.cluster.domain
    answer = dns.query(lab.vantage("workstation"), vip, zone, "SOA", tcp=tcp, timeout=2)
    is_authoritative = isinstance(answer, dns.Answer) and answer.authoritative and bool(answer.data("SOA"))
    return is_authoritative, str(answer)


UNIT: Unit[Lab] = Unit(
    name="zone",
    layer=Layer.SERVICES,
    needs=("powerdns",),
    gate=Gate(
        observe=reconcile_and_check,
        expected="the DNS VIP answers authoritatively for the zone, by UDP and by TCP",
        timeouts="name_server",
    ),
)
