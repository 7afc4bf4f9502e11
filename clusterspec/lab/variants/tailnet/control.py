"""Run Headscale, the Tailscale control server, on the VPS with a relay, one user and an API key."""

import json
from ipaddress import IPv4Network
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.lab import network
from clusterspec.lab.lab import Lab, require_section
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.tailnet.survey import Survey
from clusterspec.probes.vantage import NamespaceVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from clusterspec.target import certificates, tailnet
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory.tailnet import HEADSCALE_API_CREDENTIAL, HEADSCALE_CA_CREDENTIAL, Tailnet

HOST, PROGRAM = "vps", "headscale"
USER, TAG = "owner", "tag:cluster-router"
ADDRESSES = IPv4Network("100.64.0.0/10")
STARTUP_TIMEOUTS = Timeouts(within=60.0, every=0.5)


def credential_paths(state: Path) -> dict[str, Path]:
    """Return the paths of the Headscale API key and CA certificate in a lab's state folder."""
    return {
        HEADSCALE_API_CREDENTIAL: state / "tailnet/api.key",
        HEADSCALE_CA_CREDENTIAL: state / "tailnet/ca.crt",
    }


def settings(lab: Lab) -> Tailnet:
    """Return the section `[tailnet]`."""
    return require_section(lab.inventory.tailnet, "tailnet")


def machine_vantage(lab: Lab, host: str) -> NamespaceVantage:
    """Return an object that runs commands and sends requests from inside a lab machine."""
    resolvers = (str(lab.inventory.lab.resolver),)
    return NamespaceVantage(host, network.netns_name(lab.name, host), resolvers, whole=True)


def create_tailnet_probe(lab: Lab) -> Survey:
    """Return a probe that inspects the lab's tailnet."""
    return tailnet.create_tailnet_probe(
        lab.inventory, machine_vantage(lab, HOST), credential_paths(lab.state).__getitem__
    )


def run_headscale(lab: Lab, *arguments: str) -> str:
    """Run the Headscale CLI on the VPS and return its JSON output.

    Raises OSError on failure, without the standard output, which may contain a key.
    """
    process = machine_vantage(lab, HOST).run(
        [f"/opt/clusterspec/bin/{PROGRAM}", *arguments, "--output=json"], timeout=60
    )
    if process.returncode:
        raise OSError(
            f"`{PROGRAM} {' '.join(arguments)}` exited with status {process.returncode}: {process.stderr.strip()}"
        )
    return process.stdout


def start(lab: Lab) -> None:
    """Start the server; create the user and the API key unless they exist."""
    url, (api_key_file, ca_file) = urlsplit(settings(lab).control), credential_paths(lab.state).values()
    server_certificate, name = ca_file.with_name("control.crt"), url.hostname or ""
    certificates.create_ca(ca_file, "the lab's authority for the tailnet")
    if not server_certificate.exists():
        certificates.issue_certificate(ca_file, server_certificate, name, serves=(name,))
    values = {"url": url.geturl(), "port": url.port, "addresses": ADDRESSES, "user": USER, "tag": TAG}
    lab.serve(
        HOST,
        PROGRAM,
        "/bin/sh",
        "-c",
        f"mkdir -p /var/lib/headscale && exec {PROGRAM} serve",
        files={
            "/etc/headscale/config.yaml": lab.render("tailnet/headscale.yaml", **values),
            "/etc/headscale/policy.json": lab.render("tailnet/policy.json", **values),
            **{
                f"/etc/headscale/tls{extension}": server_certificate.with_suffix(extension).read_text()
                for extension in (".crt", ".key")
            },
        },
    )
    eventually(
        lambda: http.get(lab.vantage(HOST), f"{url.geturl()}/health", verify=ca_file, timeout=3.0),
        lambda response: isinstance(response, http.Response),
        expected="Headscale listens",
        timeouts=STARTUP_TIMEOUTS,
    )
    if not json.loads(run_headscale(lab, "users", "list")):
        run_headscale(lab, "users", "create", USER)
        api_key_file.unlink(missing_ok=True)  # a new database knows no key
    if not api_key_file.exists():
        unfinished = api_key_file.with_suffix(".unfinished")
        unfinished.touch(mode=0o600)
        unfinished.write_text(json.loads(run_headscale(lab, "apikeys", "create", "--expiration=365d")))
        unfinished.rename(api_key_file)


UNIT: Unit[Lab] = Unit(
    name="headscale",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines", "parent_zone", "public_resolver"),
    start=start,
    gate=Gate(
        observe=lambda lab: create_tailnet_probe(lab).control.own_key(),
        until=lambda response: not isinstance(response, NetworkFailure),
        expected="Headscale accepts the API key",
        timeouts="tailnet",
    ),
)
