"""The production and staging ACME servers (Pebble), each with its own root CA.

The servers validate hostnames through the public resolver. They generate new roots at each start, which the lab
stores for the clients that must trust them.
"""

from http import HTTPStatus
from urllib.parse import urlsplit
lazy from collections.abc import Mapping
lazy from pathlib import Path

from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target import certificates
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.target.inventory import AcmeEnvironment

HOST = "internet"
_DNS_PORT = 53


def environments(lab: Lab) -> Mapping[str, AcmeEnvironment]:
    """Return the settings of both ACME servers, by environment name."""
    return {"production": lab.acme.production, "staging": lab.acme.staging}


def https_ca_file(lab: Lab) -> Path:
    """Return the certificate (PEM) that clients of the ACME directories must trust."""
    return lab.pki / "acme-https.crt"


def root_ca_file(lab: Lab, name: str) -> Path:
    """Return the path of the root certificate (PEM) of an environment."""
    return lab.state / "acme" / f"{name}-roots.pem"


def start(lab: Lab) -> None:
    """Start both ACME servers under the supervisor."""
    names = sorted({_host(environment) for environment in environments(lab).values()})
    certificates.create_ca(lab.pki / "acme-https", "the lab's authority for ACME servers")
    if not (lab.pki / "acme-server.crt").exists():
        certificates.issue_certificate(
            lab.pki / "acme-https", lab.pki / "acme-server", names[0], serves=(*names, "127.0.0.1")
        )
    shared = {
        f"/etc/pebble/https.{extension}": (lab.pki / f"acme-server.{extension}").read_text()
        for extension in ("crt", "key")
    }
    for name, environment in environments(lab).items():
        file = f"/etc/pebble/{name}.json"
        port = urlsplit(environment.directory).port or 443
        lab.serve(
            HOST,
            f"pebble-{name}",
            "pebble",
            "-config",
            file,
            "-dnsserver",
            f"{lab.inventory.lab.resolver}:{_DNS_PORT}",
            files={
                **shared,
                file: lab.render("public/pebble.json", port=port, management=_management_port(environment)),
            },
            # By default Pebble waits up to 15 s before it validates, and rejects valid nonces to test clients.
            PEBBLE_VA_NOSLEEP="1",
            PEBBLE_WFE_NONCEREJECT="0",
            # Reuse 100% of authorizations, so that a renewal needs no new validation, as with Let's Encrypt.
            PEBBLE_AUTHZREUSE="100",
        )


def _host(environment: AcmeEnvironment) -> str:
    return urlsplit(environment.directory).hostname or ""


def _management_port(environment: AcmeEnvironment) -> int:
    """Return the loopback port on which Pebble serves its root certificate."""
    return (urlsplit(environment.directory).port or 443) + 1


def ready_environments(lab: Lab) -> tuple[str, ...]:
    """Return the environments whose root is stored and whose directory a node reaches by name."""
    node = lab.vantage(lab.nodes[-1].name)
    return tuple(
        name
        for name, environment in environments(lab).items()
        if _save_root(lab, name, environment) and _fetch_body(lab, node, environment.directory)
    )


def _save_root(lab: Lab, name: str, environment: AcmeEnvironment) -> bool:
    root = _fetch_body(lab, lab.vantage(HOST), f"https://127.0.0.1:{_management_port(environment)}/roots/0")
    file = root_ca_file(lab, name)
    if root and not (file.exists() and file.read_bytes() == root):
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(root)
    return bool(root)


def _fetch_body(lab: Lab, vantage: Vantage, url: str) -> bytes:
    """Return the response body; empty if there is none."""
    reply = http.get(vantage, url, verify=https_ca_file(lab), timeout=5.0)
    return reply.body if isinstance(reply, Response) and reply.status == HTTPStatus.OK else b""


UNIT: Unit[Lab] = Unit(
    name="acme",
    layer=Layer.INFRASTRUCTURE,
    needs=("pki", "public_resolver"),
    start=start,
    gate=Gate(
        observe=ready_environments,
        until=lambda names: names == ("production", "staging"),
        expected="both ACME directories are reachable from a node",
        timeouts="acme",
    ),
)
