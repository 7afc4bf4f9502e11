"""Sets up queries to the tailnet, the Tailscale network that connects the VPS to the cluster.

Used by scenarios, fault injection and the lab's gates.
"""

from collections.abc import Callable
from functools import cache
from pathlib import Path

from clusterspec.core.kube.ports import API_PORT
from clusterspec.probes.tailnet.client import Client
from clusterspec.probes.tailnet.headscale import Headscale
from clusterspec.probes.tailnet.rules import Plan
from clusterspec.probes.tailnet.survey import Survey, TcpEndpoint
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory, ParsedInventory
from clusterspec.target.inventory.tailnet import HEADSCALE_API_CREDENTIAL, HEADSCALE_CA_CREDENTIAL
from clusterspec.target.secret import Secret


def create_tailnet_probe(
    inventory: ParsedInventory, vps: Vantage, credential: Callable[[str], Path]
) -> Survey:
    """Return the expected tailnet layout, with clients that query Headscale and Tailscale from the VPS.

    `credential` returns the file path of a credential, given its name in the inventory.

    Raises:
        LeftOut: The inventory omits a section or value that is needed.

    """
    planned = Inventory.of(inventory)
    tailnet = planned.tailnet
    plan = Plan(
        route=str(planned.routes.advertised),
        routers=tuple(node.name for node in planned.controlplanes),
        others=tuple(node.name for node in planned.workers) if tailnet.workers else (),
        vps=planned.address_of("vps", "tailnet_address"),
        days_left=tailnet.days_left,
    )

    # Read the key lazily, because queries to the VPS's Tailscale client do not need it.
    @cache
    def read_api_key() -> Secret:
        return Secret(HEADSCALE_API_CREDENTIAL, credential(HEADSCALE_API_CREDENTIAL).read_text().strip())

    ca_file = credential(HEADSCALE_CA_CREDENTIAL) if HEADSCALE_CA_CREDENTIAL in planned.credentials else None
    return Survey(
        plan,
        Headscale(vps, tailnet.control, lambda: read_api_key().reveal(), ca_file),
        Client(vps, tailnet.client),
    )


def list_vip_endpoints(inventory: ParsedInventory) -> tuple[TcpEndpoint, ...]:
    """Return the (address, port) pairs of the Kubernetes API, ingress and DNS VIPs. Raises LeftOut without VIPs."""
    planned = Inventory.of(inventory).vips
    return ((str(planned.api), API_PORT), (str(planned.ingress), 443), (str(planned.dns), 53))
