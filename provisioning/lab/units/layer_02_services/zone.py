"""The cluster's DNS zone on the primary server: SOA, NS records, and the key for dynamic updates.

Correct records are not written again, so that another build does not raise the serial. Records of other owners are
ignored. The zone is Native: PowerDNS sends no NOTIFY, and the VPS retrieves the zone by AXFR.
"""

from __future__ import annotations

import datetime as dt
from typing import TYPE_CHECKING, Any

from clusterspec.probes.nameservers import dns
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.graph import Layer, Unit
from clusterspec.provisioning.lab.units import credentials, outputs
from clusterspec.provisioning.lab.units.layer_02_services import powerdns_api
from clusterspec.provisioning.lab.units.layer_02_services.powerdns_api import EXPIRE, MINIMUM, NAMESPACE

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from clusterspec.inventory import Strict
    from clusterspec.provisioning.lab.lab import Lab
    from clusterspec.provisioning.lab.units.layer_02_services.powerdns_api import PowerDns
    from clusterspec.provisioning.secret import Secret

TTL = 3600
"""The TTL in seconds of the records that this unit writes, as on the real platform."""
UPDATER = "cert-manager"
"""The name of the TSIG key with which cert-manager writes DNS-01 challenges."""
OUTPUTS = {"tsig_key_name": UPDATER}
SETTINGS = {"kind": "Native", "soa_edit_api": "INCREASE"}
METADATA = {"SOA-EDIT-DNSUPDATE": "INCREASE", "TSIG-ALLOW-DNSUPDATE": UPDATER}
_SERIAL = 2
"""The index of the serial in a SOA record."""


def wanted(inventory: Strict) -> dict[tuple[str, str], tuple[str, ...]]:
    """Return the records that the zone must have, by name and type; all names end with a dot.

    The serial is that of a new zone: today's date, so that the secondary considers a rebuilt zone newer.
    """
    plan = inventory.dns
    if plan is None:
        msg = "this inventory does not describe a lab: [dns] is missing"
        raise ValueError(msg)
    zone, names = f"{inventory.cluster.domain}.", [f"{name}." for name in plan.nameservers]
    times = (int(plan.refresh), int(plan.retry), EXPIRE, MINIMUM)
    serial = f"{dt.datetime.now(dt.UTC):%Y%m%d}00"
    return {
        (zone, "SOA"): (f"{names[0]} hostmaster.{zone} {serial} {' '.join(map(str, times))}",),
        (zone, "NS"): tuple(sorted(names)),
        # The name servers are the VPS, under all names of the delegation.
        **{(name, "A"): (str(inventory.lab.vps_public),) for name in names if name.endswith(f".{zone}")},
    }


def differing(
    zone: dict[str, Any] | None, records: dict[tuple[str, str], tuple[str, ...]]
) -> Iterator[dict[str, Any]]:
    """Yield the PowerDNS RRset changes that add or correct `records` in `zone`, which is None for a new zone."""
    present = {
        (one["name"], one["type"]): tuple(sorted(record["content"] for record in one["records"]))
        for one in (zone or {}).get("rrsets", ())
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
    fields = [content.split() for content in contents]
    return [[*one[:_SERIAL], *one[_SERIAL + 1 :]] if kind == "SOA" else one for one in fields]


def _with_serial(kind: str, contents: Iterable[str], serial: int | None) -> Iterator[str]:
    for content in contents:
        fields = content.split()
        if kind == "SOA" and serial is not None:
            fields[_SERIAL] = str(serial)
        yield " ".join(fields)


def correct(lab: Lab) -> None:
    """Create the zone or correct its records. Raises CannotObserve or OSError if a PowerDNS request fails."""
    server, name = powerdns_api.connect(lab), f"{lab.inventory.cluster.domain}."
    zone, path = server.get(f"zones/{name}"), f"zones/{name}"
    records = list(differing(zone, wanted(lab.inventory)))
    if zone is None:
        server.send("POST", "zones", {"name": name, "nameservers": [], "rrsets": records, **SETTINGS})
    elif records:
        server.send("PATCH", path, {"rrsets": records})
    if zone is not None and any(zone.get(key) != value for key, value in SETTINGS.items()):
        server.send("PUT", path, SETTINGS)
    _let_updates_in(lab, server, path)


def ensure_tsig_key(lab: Lab) -> Secret:
    """Return the TSIG key for dynamic updates of the zone, creating it if it is missing."""
    clients = () if lab.is_subset else ("cert-manager",)
    return credentials.keep(
        lab, "powerdns-tsig", "TSIG_KEY", NAMESPACE, *clients, make=credentials.symmetric_key
    )


def _let_updates_in(lab: Lab, server: PowerDns, path: str) -> None:
    key = ensure_tsig_key(lab).reveal()
    body = {"name": UPDATER, "algorithm": "hmac-sha256", "key": key}
    known = server.get(f"tsigkeys/{UPDATER}.")
    if known is None:
        server.send("POST", "tsigkeys", body)
    elif known.get("key") != key:
        server.send("PUT", f"tsigkeys/{UPDATER}.", body)
    for kind, value in METADATA.items():
        found = server.get(f"{path}/metadata/{kind}")
        if found is None or found.get("metadata") != [value]:
            server.send("PUT", f"{path}/metadata/{kind}", {"kind": kind, "metadata": [value]})


def silent(lab: Lab) -> tuple[str, ...]:
    """Correct the zone, and return the wrong answers at the DNS VIP, as the workstation sees them.

    The node that holds the VIP, or the one that calls the API, may not have a route to the new pod yet, so this unit
    retries until the DNS VIP answers for the zone.
    """
    try:
        correct(lab)
    except OSError as error:
        return (str(error),)
    found = {"udp": _soa(lab, tcp=False), "tcp": _soa(lab, tcp=True)}
    wrong = tuple(f"{transport}: {answer}" for transport, (right, answer) in found.items() if not right)
    if not wrong:
        outputs.publish(lab, "zone", OUTPUTS)
    return wrong


def _soa(lab: Lab, *, tcp: bool) -> tuple[bool, str]:
    vip, zone = str(lab.inventory.vips.dns), lab.inventory.cluster.domain
    answer = dns.query(lab.vantage("workstation"), vip, zone, "SOA", tcp=tcp, timeout=2)
    right = isinstance(answer, dns.Answer) and answer.authoritative and bool(answer.data("SOA"))
    return right, str(answer)


UNIT: Unit[Lab] = Unit(
    name="zone",
    layer=Layer.SERVICES,
    needs=("powerdns",),
    gate=Gate(
        observe=silent,
        expected="the DNS VIP answers authoritatively for the zone, by UDP and by TCP",
        timeouts="name_server",
    ),
)
