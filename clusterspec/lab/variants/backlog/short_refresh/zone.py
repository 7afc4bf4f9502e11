"""A second DNS zone with a short SOA refresh interval, which the VPS also serves as a secondary."""

from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.units.layer_01_infrastructure import vps_name_server
from clusterspec.lab.units.layer_02_services import powerdns_api, zone
from clusterspec.lab.variants.backlog import servers
from clusterspec.probes.nameservers import dns
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

REFRESH, RETRY = 300, 60


def start(lab: Lab) -> None:
    """Create the zone on both servers. They also serve the parent zone, so no delegation is needed."""
    name, server = require_section(lab.dns.short_refresh_zone, "dns"), powerdns_api.connect(lab)
    if server.get(f"zones/{name}.") is None:
        hosts = tuple(f"{nameserver}." for nameserver in lab.dns.nameservers)
        soa = f"{hosts[0]} hostmaster.{name}. 1 {REFRESH} {RETRY} {powerdns_api.SOA_EXPIRE} {powerdns_api.SOA_MINIMUM}"
        records = list(zone.record_changes(None, {(f"{name}.", "SOA"): (soa,), (f"{name}.", "NS"): hosts}))
        server.send(
            "POST", "zones", {"name": f"{name}.", "nameservers": [], "rrsets": records, **zone.SETTINGS}
        )
    servers.ensure_zone(lab, vps_name_server.HOST, name, primary=str(lab.inventory.vips.dns))


def query_secondary_soa(lab: Lab) -> tuple[str, ...]:
    """Return the zone's SOA at the VPS."""
    name, server = require_section(lab.dns.short_refresh_zone, "dns"), str(lab.inventory.lab.vps_public)
    answer = dns.query(lab.vantage("internet"), server, name, "SOA", recurse=False)
    return answer.data("SOA") if isinstance(answer, dns.Answer) else ()


UNIT: Unit[Lab] = Unit(
    name="short_refresh_zone",
    layer=Layer.CONFIGURATION,
    needs=("zone", "vps_name_server"),
    start=start,
    gate=Gate(
        observe=query_secondary_soa,
        until=bool,
        expected="the VPS serves the short-refresh DNS zone",
        timeouts="workload",
    ),
)
