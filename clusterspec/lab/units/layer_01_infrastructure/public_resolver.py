"""The resolver of the public internet, which resolves names from the root zone."""

from urllib.parse import urlsplit

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure import parent_zone
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

HOST = "internet"


def start(lab: Lab) -> None:
    """Start the resolver; nodes, the VPS and the ACME servers use it."""
    lab.serve(
        HOST,
        "pdns-recursor",
        "/bin/sh",
        "-c",
        "mkdir -p /run/pdns-recursor && exec pdns_recursor --config-dir=/etc/powerdns",
        files={
            "/etc/powerdns/recursor.conf": lab.render("public/recursor.conf"),
            "/etc/powerdns/root.hints": lab.render("public/root.hints", server=parent_zone.SERVER),
        },
    )


def resolve_acme_host(lab: Lab) -> tuple[str, ...]:
    """Resolve the ACME server's hostname through the public resolver, and return its addresses."""
    name = urlsplit(lab.acme.chosen.directory).hostname or ""
    answer = dns.query(lab.vantage("workstation"), str(lab.inventory.lab.resolver), name, "A")
    return answer.data("A") if isinstance(answer, Answer) else ()


UNIT: Unit[Lab] = Unit(
    name="public_resolver",
    layer=Layer.INFRASTRUCTURE,
    needs=("parent_zone",),
    start=start,
    gate=Gate(
        observe=resolve_acme_host,
        until=bool,
        expected="the workstation resolves a public hostname",
        timeouts="name_server",
    ),
)
