"""The parent DNS zones: the root, the top-level domain and the owner's domain, which delegates to the VPS."""

from collections.abc import Mapping
from urllib.parse import urlsplit

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure import (
    alert_receiver,
    backup_store,
    chart_repository,
    git_server,
)
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

SERVER = "ns.parent.example."
"""The DNS server of all these zones."""
TTL = 60
HOST = "parent"
COMMAND = "mkdir -p /run/pdns /etc/powerdns/pdns.d && exec pdns_server --guardian=no --daemon=no"


def start(lab: Lab) -> None:
    """Write the zones and start the server."""
    serve(lab, build_zones(lab))


def build_zones(lab: Lab) -> dict[str, list[str]]:
    """Return the records of each zone, by its name."""
    return {name: build_zone_records(lab, name) for name in ("", *_ancestor_zones(lab), "example")}


def serve(lab: Lab, zones: Mapping[str, list[str]]) -> None:
    """Start the server with these zones."""
    files = {
        _zone_file(name): lab.render(
            "public/parent_zone.txt", zone=name, ttl=TTL, server=SERVER, records=records
        )
        for name, records in zones.items()
    }
    entries = (f'zone "{name or "."}" {{ type master; file "{_zone_file(name)}"; }};\n' for name in zones)
    files["/etc/powerdns/named.conf"] = "".join(entries)
    files["/etc/powerdns/pdns.conf"] = lab.render("public/parent_pdns.conf")
    lab.serve(HOST, "pdns", "/bin/sh", "-c", COMMAND, files=files)


def build_zone_records(lab: Lab, name: str) -> list[str]:
    """The records of one zone, except SOA and NS, in zone file format."""
    servers = lab.dns.nameservers
    if name == "example":
        hosts = {
            urlsplit(environment.directory).hostname
            for environment in (lab.acme.production, lab.acme.staging)
        }
        hosts.add(alert_receiver.NAME)
        hosts.update(lab.inventory.registry.mirrored if lab.inventory.registry else ())
        return [
            f"{SERVER} IN A {lab.inventory.lab.parent}",
            f"{backup_store.NAME}. IN A {lab.inventory.lab.parent}",
            f"{chart_repository.NAME}. IN A {lab.inventory.lab.parent}",
            f"{git_server.get_hostname()}. IN A {lab.inventory.lab.parent}",
            *(f"{host}. IN A {lab.inventory.lab.internet}" for host in sorted(filter(None, hosts))),
        ]
    if name == lab.dns.parent:
        return [
            *(f"{lab.inventory.cluster.domain}. IN NS {server}." for server in servers),
            # Glue: the name servers are inside the zone that they serve.
            *(f"{server}. IN A {lab.inventory.lab.vps_public}" for server in servers),
            *(f"{site}. IN A {lab.inventory.lab.vps_public}" for site in lab.front.own_sites),
        ]
    child_zones = [child for child in (*_ancestor_zones(lab), "example") if child.partition(".")[2] == name]
    return [f"{child}. IN NS {SERVER}" for child in child_zones]


def _ancestor_zones(lab: Lab) -> tuple[str, ...]:
    """Return the zones between the root and the cluster's, from the top: `com`, `agentydragon.com`."""
    labels = lab.dns.parent.split(".")
    return tuple(".".join(labels[index:]) for index in reversed(range(len(labels))))


def _zone_file(name: str) -> str:
    return f"/etc/powerdns/{name or 'root'}.zone"


def query_delegation(lab: Lab) -> tuple[str, ...]:
    """Return the name servers in the parent zone's delegation; none if it does not answer."""
    server, zone = str(lab.inventory.lab.parent), lab.inventory.cluster.domain
    answer = dns.query(lab.vantage("internet"), server, zone, "NS", recurse=False)
    return answer.referred_to(zone) if isinstance(answer, Answer) else ()


UNIT: Unit[Lab] = Unit(
    name="parent_zone",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines",),
    start=start,
    gate=Gate(
        observe=query_delegation,
        until=bool,
        expected="the parent zone delegates to the cluster's name servers",
        timeouts="name_server",
    ),
)
