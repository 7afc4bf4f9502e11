"""The nginx proxy on the VPS, which passes TLS for the cluster's hostnames through by SNI and serves the rest."""

from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.target import certificates
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOST = "vps"
_UNKNOWN_HOSTNAME = "unknown.invalid"


def start(lab: Lab) -> None:
    """Start the proxy, with a certificate for the VPS' own sites."""
    certificates.create_ca(lab.pki / "own-sites-ca", "the lab's authority for the VPS' own sites")
    sites = lab.front.own_sites or (HOST,)
    if not (lab.pki / "own-sites.crt").exists():
        certificates.issue_certificate(
            lab.pki / "own-sites-ca", lab.pki / "own-sites", sites[0], serves=sites
        )
    lab.serve(
        HOST,
        lab.front.proxy,
        "/bin/sh",
        "-c",
        "mkdir -p /var/log/nginx /var/lib/nginx && exec nginx -c /etc/nginx/nginx.conf",
        files={
            "/etc/nginx/nginx.conf": lab.render("public/nginx.conf"),
            **{
                f"/etc/nginx/own_sites.{extension}": (lab.pki / f"own-sites.{extension}").read_text()
                for extension in ("crt", "key")
            },
        },
    )


def default_certificate_subject(lab: Lab) -> str:
    """Return the subject of the certificate that the VPS presents for an unknown hostname, or "" on failure."""
    address = str(lab.inventory.lab.vps_public)
    handshake = tls.handshake(lab.vantage("internet"), address, 443, _UNKNOWN_HOSTNAME, timeout=2)
    return handshake.subject if isinstance(handshake, Handshake) else ""


UNIT: Unit[Lab] = Unit(
    name="vps_proxy",
    layer=Layer.INFRASTRUCTURE,
    needs=("sshd", "pki"),
    start=start,
    gate=Gate(
        observe=default_certificate_subject,
        until=bool,
        expected="the VPS presents its own certificate for an unknown hostname",
        timeouts="proxy",
    ),
)
