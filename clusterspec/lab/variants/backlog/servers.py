"""Helpers with which the `backlog` lab variant configures the DNS servers and the proxy outside the cluster."""

import contextlib
import sqlite3
from collections.abc import Iterable, Mapping

from clusterspec.lab import supervisor
from clusterspec.lab.artifacts import system
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_01_infrastructure import parent_zone, vps_name_server, vps_proxy

Record = tuple[str, str, str]
"""Name, type and content; names have no final dot."""
DATABASE = "/var/lib/powerdns/pdns.sqlite3"


def ensure_zone(lab: Lab, host: str, name: str, records: Iterable[Record] = (), primary: str = "") -> None:
    """Add a zone and its missing records to a host's PowerDNS. With ``primary``, the zone is a secondary."""
    file = lab.root(host) / DATABASE.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    with contextlib.closing(sqlite3.connect(file, timeout=30)) as database, database:
        if not database.execute("SELECT 1 FROM sqlite_master").fetchone():
            schema = system.file(lab.artifacts.system, vps_name_server.SCHEMA).read_text()
            database.executescript(f"BEGIN; {schema}; COMMIT;")
        database.execute(
            "INSERT OR IGNORE INTO domains (name, type, master) VALUES (?, ?, ?)",
            (name, "SLAVE" if primary else "NATIVE", primary),
        )
        database.executemany(
            "INSERT INTO records (domain_id, name, type, content, ttl) SELECT id, ?3, ?4, ?5, ?2 FROM domains "
            "WHERE name = ?1 AND NOT EXISTS "
            "(SELECT 1 FROM records WHERE name = ?3 AND type = ?4 AND (content = ?5 OR type = 'SOA'))",
            [(name, parent_zone.TTL, *record) for record in records],
        )


def apex_records(name: str, servers: Iterable[str]) -> list[Record]:
    """Return the SOA and the NS records of a zone that is transferred to no other server."""
    records = [(name, "NS", server) for server in servers]
    return [(name, "SOA", f"{records[0][2]} hostmaster.{name} 1 3600 600 604800 5"), *records]


def open_api(lab: Lab, host: str, client: str, settings: Mapping[str, object]) -> None:
    """Enable the API of a host's PowerDNS, and store its key for external-dns in the Secret named ``client``."""
    key = credentials.ensure_secret(lab, client, "api-key", "external-dns")
    uncached = dict.fromkeys(("cache-ttl", "query-cache-ttl", "negquery-cache-ttl"), 0)
    all_settings = {"api": "yes", "api-key": key.reveal(), "webserver": "yes", **uncached, **settings}
    text = "".join(f"{name}={value}\n" for name, value in all_settings.items())
    _configure(lab, host, "pdns", "/etc/powerdns/pdns.d/api.conf", text, "-r")


def add_sni_route(lab: Lab, name: str, to: str) -> None:
    """Make the VPS proxy forward TLS for the hostname `name`. `to` is an address, or the nginx upstream `cluster`."""
    _configure(
        lab, vps_proxy.HOST, lab.front.proxy, f"/etc/nginx/names.d/{name}.conf", f"{name} {to};\n", "-h"
    )


def _configure(lab: Lab, host: str, program: str, path: str, text: str, reload_flag: str) -> None:
    """Write a configuration file if it changed, and reload the program with an s6-svc flag (-r restart, -h SIGHUP)."""
    file = lab.root(host) / path.lstrip("/")
    if not file.exists() or file.read_text() != text:
        lab.write(host, path, text, mode=0o600)
        supervisor.send_command(lab.root(host), program, reload_flag)
