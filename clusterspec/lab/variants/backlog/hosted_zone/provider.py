"""Move the parent zone into a database and enable the PowerDNS API, as a substitute for Route 53."""

from collections.abc import Iterable

from clusterspec.lab import topology
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import outputs
from clusterspec.lab.units.layer_01_infrastructure import parent_zone
from clusterspec.lab.variants.backlog import servers
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

_OTHER_ZONES = "/etc/powerdns/other_zones.conf"


def add(lab: Lab, records: Iterable[servers.Record]) -> None:
    """Give the parent zone these records."""
    servers.ensure_zone(lab, parent_zone.HOST, lab.dns.parent, records)


def start(lab: Lab) -> None:
    """Copy the parent zone into the database and enable the API. The other zones stay in zone files."""
    name, host = lab.dns.parent, parent_zone.HOST
    record_fields = (line.split() for line in parent_zone.build_zone_records(lab, name))
    records = ((owner.rstrip("."), kind, content.rstrip(".")) for owner, _, kind, content in record_fields)
    add(lab, (*servers.apex_records(name, [parent_zone.SERVER.rstrip(".")]), *records))
    zones = (lab.root(host) / "etc/powerdns/named.conf").read_text().splitlines(keepends=True)
    lab.write(host, _OTHER_ZONES, "".join(line for line in zones if f'"{name}"' not in line))
    settings = {
        "launch": "gsqlite3,bind",
        "bind-config": _OTHER_ZONES,
        "gsqlite3-database": servers.DATABASE,
        "gsqlite3-pragma-synchronous": 0,
        # Disable the zone cache, because the zone ids of the two backends collide.
        "zone-cache-refresh-interval": 0,
        "webserver-address": lab.inventory.lab.parent,
        "webserver-allow-from": topology.GATEWAY_PUBLIC_IP,
    }
    servers.open_api(lab, host, "external-dns-parent", settings)
    outputs.publish(
        lab, "parent-zone-api", {"parent_domain": name, "parent_server": str(lab.inventory.lab.parent)}
    )


UNIT: Unit[Lab] = Unit(
    name="parent_zone_api",
    layer=Layer.SERVICES,
    needs=("parent_zone", "flux"),
    on=parent_zone.HOST,
    start=start,
    gate=Gate(
        observe=parent_zone.query_delegation,
        until=bool,
        expected="the parent zone still delegates to the cluster's name servers",
        timeouts="name_server",
    ),
)
