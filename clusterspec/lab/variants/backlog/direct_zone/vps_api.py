"""Give the DNS server on the VPS its own zone, and an API that is reachable only from the tailnet."""

from clusterspec.lab import network
from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.units import outputs
from clusterspec.lab.units.layer_01_infrastructure import vps_name_server
from clusterspec.lab.variants.backlog import servers
from clusterspec.lab.variants.backlog.hosted_zone import provider
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit


def start(lab: Lab) -> None:
    """Create the zone and its delegation, and open the API."""
    name, host = require_section(lab.dns.direct_zone, "dns"), vps_name_server.HOST
    servers.ensure_zone(lab, host, name, servers.apex_records(name, lab.dns.nameservers))
    provider.add(lab, ((name, "NS", server) for server in lab.dns.nameservers))
    port = f"-p tcp --dport {lab.front.metrics_port}"
    _ensure_iptables_rule(lab, host, "filter", f"INPUT -d {lab.inventory.lab.vps_public} {port} -j REJECT")
    if not lab.inventory.tailnet:
        # With Tailscale, too, a pod's packets arrive from an address of the tailnet.
        _ensure_iptables_rule(lab, "gateway", "nat", f"POSTROUTING -o tailnet0 {port} -j MASQUERADE")
    # PowerDNS binds its web server to a single address, and the metrics are read on loopback, so bind to all.
    settings = {"webserver-address": "0.0.0.0", "webserver-allow-from": "127.0.0.0/8,100.64.0.0/10"}  # noqa: S104
    servers.open_api(lab, host, "external-dns-vps", settings)
    url = f"http://{lab.inventory.lab.vps_tailnet}:{lab.front.metrics_port}"
    outputs.publish(lab, "vps-api", {"direct_zone": name, "vps_api": url})


def _ensure_iptables_rule(lab: Lab, host: str, table: str, rule: str) -> None:
    netns = network.netns_name(lab.name, host)
    try:
        network.run_in_namespace(netns, ["iptables", "-t", table, "-C", *rule.split()])
    except OSError:
        network.run_in_namespace(netns, ["iptables", "-t", table, "-A", *rule.split()])


UNIT: Unit[Lab] = Unit(
    name="vps_api",
    layer=Layer.SERVICES,
    needs=("vps_name_server", "parent_zone_api"),
    on=vps_name_server.HOST,
    start=start,
    gate=Gate(
        observe=vps_name_server.answers,
        until=bool,
        expected="the DNS server on the VPS responds again",
        timeouts="name_server",
    ),
)
