"""The zone at a DNS provider, which the cluster changes only for ACME DNS-01 challenges."""

import contextlib
import sqlite3
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.lab.artifacts import system
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_01_infrastructure import parent_zone
from clusterspec.lab.units.layer_01_infrastructure.vps_name_server import SCHEMA
from clusterspec.lab.variants.gateway import layout
from clusterspec.probes.nameservers import dns
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.secret import Secret

SITES = {"public": ("www", "id", "auth", "notes", "photos", "status"), "internal": ("metrics", "nas")}
"""The subdomains of the websites, by their Gateway. The repository has their routes."""
_DATABASE = "var/lib/powerdns/pdns.sqlite3"
KEY_NAME, KEY_NAMESPACE, KEY_SECRET = "acme-challenges", "certificates", "dns-provider"
"""The TSIG key for updates, and its Secret."""
TTL_SECONDS = 60


def delegate(lab: Lab) -> None:
    """Start the server of the parent zones, with a delegation to the DNS provider."""
    (server,) = lab.dns.nameservers
    zones = parent_zone.build_zones(lab)
    zones["example"].append(f"{server}. IN A {layout.DNS_PROVIDER_ADDRESS}")
    zones[lab.dns.parent] = [f"{lab.inventory.cluster.domain}. IN NS {server}."]
    parent_zone.serve(lab, zones)


def records(lab: Lab) -> Iterator[tuple[str, str, str]]:
    """Yield name, type and content. A website is an alias of its Gateway, whose name has the addresses."""
    domain, (server,) = lab.inventory.cluster.domain, lab.dns.nameservers
    yield domain, "SOA", f"{server} hostmaster.{domain} 1 3600 600 604800 5"
    yield domain, "NS", server
    yield f"public.{domain}", "A", layout.PUBLIC_IPV4
    yield f"public.{domain}", "AAAA", layout.PUBLIC_IPV6
    yield f"internal.{domain}", "A", layout.GATEWAYS["internal"]
    for gateway, sites in SITES.items():
        for site in sites:
            yield f"{site}.{domain}", "CNAME", f"{gateway}.{domain}"


def start(lab: Lab) -> None:
    """Create the zone and its TSIG key, share the key with cert-manager, and start the provider's DNS server."""
    key = credentials.ensure_secret(
        lab, KEY_SECRET, "key", KEY_NAMESPACE, make=credentials.generate_symmetric_key
    )
    _make_database(lab, key)
    files = {"/etc/powerdns/pdns.conf": lab.render("hoster.conf", address=layout.DNS_PROVIDER_ADDRESS)}
    lab.serve(layout.DNS_PROVIDER, "pdns", "/bin/sh", "-c", parent_zone.COMMAND, files=files)


def _make_database(lab: Lab, key: Secret) -> None:
    file = lab.root(layout.DNS_PROVIDER) / _DATABASE
    if file.exists():
        return
    file.parent.mkdir(parents=True, exist_ok=True)
    unfinished = file.with_suffix(".unfinished")
    unfinished.unlink(missing_ok=True)
    with contextlib.closing(sqlite3.connect(unfinished)) as database, database:
        database.executescript(system.file(lab.artifacts.system, SCHEMA).read_text())
        database.execute(
            "INSERT INTO domains (id, name, type) VALUES (1, ?, 'NATIVE')", (lab.inventory.cluster.domain,)
        )
        database.executemany(
            "INSERT INTO records (domain_id, name, type, content, ttl) VALUES (1, ?, ?, ?, ?)",
            ((*record, TTL_SECONDS) for record in records(lab)),
        )
        database.execute(
            "INSERT INTO tsigkeys (name, algorithm, secret) VALUES (?, 'hmac-sha256', ?)",
            (KEY_NAME, key.reveal()),
        )
        database.execute(
            "INSERT INTO domainmetadata (domain_id, kind, content) VALUES (1, 'TSIG-ALLOW-DNSUPDATE', ?)",
            (KEY_NAME,),
        )
    unfinished.rename(file)


def resolve_public_gateway(lab: Lab) -> tuple[str, ...]:
    """Query the DNS provider directly for the addresses of the public Gateway.

    The public resolver is not used, because it avoids a server for a minute after a refused query during startup.
    """
    name = f"public.{lab.inventory.cluster.domain}"
    answer = dns.query(lab.vantage("workstation"), layout.DNS_PROVIDER_ADDRESS, name, "A")
    return answer.data("A") if isinstance(answer, dns.Answer) else ()


UNITS: tuple[Unit[Lab], ...] = (
    replace(parent_zone.UNIT, start=delegate),
    Unit(
        name="hosted_zone",
        layer=Layer.INFRASTRUCTURE,
        needs=("public_resolver", "operator_access"),
        on=layout.DNS_PROVIDER,
        start=start,
        gate=Gate(
            observe=resolve_public_gateway,
            until=bool,
            expected="the DNS provider serves the zone",
            timeouts="name_server",
        ),
    ),
)
