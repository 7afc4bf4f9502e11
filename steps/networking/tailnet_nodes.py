"""Steps that check that nodes reach the cluster's VIPs over the LAN instead of through Tailscale."""

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.wiring import GetNodeVantage
from clusterspec.probes.network import routes
from clusterspec.probes.tailnet import rules
from clusterspec.probes.tailnet.survey import TcpEndpoint
from clusterspec.target.inventory import Inventory

scenarios("networking/tailnet_nodes.feature")


@then("no node's route to a VIP uses Tailscale's interface")
def vips_are_near(
    at_node: GetNodeVantage, inventory: Inventory, vip_ports: tuple[TcpEndpoint, ...], record: Recorder
) -> None:
    node_routes = {
        node.name: routes.get_first_hops(at_node(node.name), dict(vip_ports)) for node in inventory.nodes
    }
    record("the routes of the nodes to the VIPs", node_routes)
    no_findings(
        finding for name, hops in node_routes.items() for finding in rules.check_local_routes(name, hops)
    )
