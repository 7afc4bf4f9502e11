"""Run Headscale on loopback behind the SNI proxy on the VPS, or reuse the `tailnet` variant's Headscale."""

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure.vps_proxy import HOST
from clusterspec.lab.variants.backlog import programs, servers
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

ADDRESS = "127.0.0.1:8443"


def start(lab: Lab) -> None:
    """Route Headscale's hostname through the proxy, and start the server if necessary."""
    name = lab.front.own_sites[-1]
    servers.add_sni_route(lab, name, ADDRESS)
    if not lab.inventory.tailnet:
        program = programs.path_on_machine(lab, lab.artifacts.bin / "headscale")
        files = {"/etc/headscale/config.yaml": lab.render("sni/headscale.yaml", name=name, address=ADDRESS)}
        command = f"mkdir -p /var/lib/headscale && exec {program} serve"
        lab.serve(HOST, "headscale", "/bin/sh", "-c", command, files=files)


UNIT: Unit[Lab] = Unit(
    name="headscale_by_sni",
    layer=Layer.INFRASTRUCTURE,
    needs=("vps_proxy", "public_resolver"),
    on=HOST,
    start=start,
    gate=Gate(
        observe=lambda lab: http.get(
            lab.vantage("internet"), f"https://{lab.front.own_sites[-1]}/health", verify=False, timeout=3.0
        ),
        until=lambda response: isinstance(response, http.Response) and "pass" in response.text,
        expected="Headscale is reachable from the internet on port 443",
        timeouts="name_server",
    ),
)
