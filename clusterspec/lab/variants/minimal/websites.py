"""The websites' DNS records and TLS certificate, which external-dns and cert-manager provide in the full lab."""

from clusterspec.lab import machine
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.lab.units.layer_02_services import powerdns_api, zone
from clusterspec.lab.units.layer_02_services.platform_secrets import read_base64
from clusterspec.probes.nameservers import dns
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_LEGO_FOLDER = "var/lib/lego"


def _list_hosts(lab: Lab) -> list[str]:
    return [service.host for service in lab.inventory.services.values() if service.host]


def create_records(lab: Lab) -> None:
    """Point the A record of every website to the VPS."""
    server, path = powerdns_api.connect(lab), f"zones/{lab.inventory.cluster.domain}."
    addresses: tuple[str, ...] = (str(lab.inventory.lab.vps_public),)
    if changes := list(
        zone.record_changes(server.get(path), {(f"{host}.", "A"): addresses for host in _list_hosts(lab)})
    ):
        server.send("PATCH", path, {"rrsets": changes})


def find_unpublished_hosts(lab: Lab) -> list[str]:
    """Return each website that the VPS does not resolve yet, with the response."""
    vps = str(lab.inventory.lab.vps_public)
    responses = {
        host: dns.query(lab.vantage("internet"), vps, host, "A", timeout=2) for host in _list_hosts(lab)
    }
    return [
        f"{host}: {response}"
        for host, response in responses.items()
        if not (isinstance(response, dns.Answer) and response.data("A"))
    ]


def install_certificate(lab: Lab) -> None:
    """Obtain a wildcard certificate if there is none, and store it in the TLS Secret of every website."""
    folder = lab.root(lab.nodes[0].name) / _LEGO_FOLDER / "certificates"
    certificate, key = (folder / f"_.{lab.inventory.cluster.domain}.{suffix}" for suffix in ("crt", "key"))
    if not key.exists():
        _order_certificate(lab)
    pair = {"certificate": read_base64(certificate), "key": read_base64(key)}
    for name, service in lab.inventory.services.items():
        if service.host:
            lab.apply(lab.render("tls_secret.yaml", name=f"{name}-tls", namespace=service.namespace, **pair))


def _order_certificate(lab: Lab) -> None:
    """Run lego on the node. It solves a DNS-01 challenge by a dynamic update, as cert-manager does."""
    node, domain, ca_file = lab.nodes[0].name, lab.inventory.cluster.domain, f"/{_LEGO_FOLDER}/acme-ca.crt"
    lab.write(node, ca_file, acme.https_ca_file(lab).read_text())
    pids = {running.host: running.pid for running in machine.list_running(lab.name)}
    lab.run(
        [
            *("nsenter", f"--target={pids[node]}", "--all", "lego", "--accept-tos", "--dns=rfc2136"),
            # The CA uses the public resolver, which would cache the NXDOMAIN of lego's first lookups.
            f"--dns.resolvers={lab.inventory.vips.dns}",
            f"--path=/{_LEGO_FOLDER}",
            f"--server={lab.acme.chosen.directory}",
            f"--email=hostmaster@{domain}",
            f"--domains=*.{domain}",
            "run",
        ],
        environment={
            "LEGO_CA_CERTIFICATES": ca_file,
            "RFC2136_NAMESERVER": str(lab.inventory.vips.dns),
            "RFC2136_POLLING_INTERVAL": "1",
            "RFC2136_PROPAGATION_TIMEOUT": str(int(lab.inventory.timeouts["certificate_issued"].within)),
            "RFC2136_TSIG_ALGORITHM": "hmac-sha256.",
            "RFC2136_TSIG_KEY": zone.TSIG_KEY_NAME,
            "RFC2136_TSIG_SECRET": zone.ensure_tsig_key(lab).reveal(),
        },
    )


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="dns_records",
        layer=Layer.SERVICES,
        needs=("zone", "vps_name_server"),
        start=create_records,
        gate=Gate(
            observe=find_unpublished_hosts,
            expected="the VPS serves the A record of every website",
            timeouts="name_server",
        ),
    ),
    Unit(name="certificates", layer=Layer.SERVICES, needs=("acme", "dns_records"), start=install_certificate),
)
