"""The secondary DNS server on the VPS. It starts before the primary, with an empty zone."""

import contextlib
import sqlite3

from clusterspec.lab.artifacts import system
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOST = "vps"
SCHEMA = SystemPath("/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql")


def start(lab: Lab) -> None:
    """Create the database with the zone, and start the server."""
    _make_database(lab)
    lab.serve(
        HOST,
        lab.front.name_server,
        "/bin/sh",
        "-c",
        "mkdir -p /run/pdns /etc/powerdns/pdns.d && exec pdns_server --guardian=no --daemon=no",
        files={"/etc/powerdns/pdns.conf": lab.render("public/vps_pdns.conf")},
    )


def _make_database(lab: Lab) -> None:
    file = lab.root(HOST) / "var/lib/powerdns/pdns.sqlite3"
    if file.exists():
        return
    file.parent.mkdir(parents=True, exist_ok=True)
    unfinished = file.with_suffix(".unfinished")
    unfinished.unlink(missing_ok=True)
    with contextlib.closing(sqlite3.connect(unfinished)) as database, database:
        database.executescript(system.file(lab.artifacts.system, SCHEMA).read_text())
        # The VPS reaches the primary only at the DNS VIP.
        zone = (lab.inventory.cluster.domain, str(lab.inventory.vips.dns))
        database.execute("INSERT INTO domains (name, type, master) VALUES (?, 'SLAVE', ?)", zone)
    unfinished.rename(file)


def answers(lab: Lab) -> str:
    """Return the response code that an internet client gets (SERVFAIL for an empty zone), or "" for no response."""
    server = str(lab.inventory.lab.vps_public)
    answer = dns.query(lab.vantage("internet"), server, lab.inventory.cluster.domain, "SOA", timeout=2)
    return answer.rcode if isinstance(answer, Answer) else ""


UNIT: Unit[Lab] = Unit(
    name="vps_name_server",
    layer=Layer.INFRASTRUCTURE,
    needs=("sshd",),
    start=start,
    gate=Gate(
        observe=answers,
        until=bool,
        expected="the DNS server on the VPS responds to queries from the internet",
        timeouts="name_server",
    ),
)
