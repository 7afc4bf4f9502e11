"""Steps that check the Tailscale subnet route through which the VPS reaches the cluster's VIPs.

The control server registers machines and approves routes. The control-plane nodes are subnet routers, and one of
them serves the route at a time.
"""

from pytest_bdd import given, scenarios, then

from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.probes.tailnet.survey import Survey, TcpEndpoint, filter_reachable
from clusterspec.probes.vantage import Vantage

scenarios("networking/tailnet.feature")


@then("the control server knows each machine exactly once")
def one_node_per_machine(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the nodes", tailnet.membership(), vps))


@then("the control server lists each machine as online")
def machines_are_online(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the connections", tailnet.connections(), vps))


@then("the control-plane nodes, and no others, advertise the route and have it approved")
def route_is_approved(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the routers", tailnet.routers(), vps))


@then("the node that serves the route is online, and its key is valid")
def route_is_served(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the serving router", tailnet.holder(), vps))


@then("Tailscale's client on the VPS runs, accepts routes, and has a peer for the route")
def route_is_accepted(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the client", tailnet.acceptance(), vps))


@given("the VIPs that accept a connection from the operator's workstation", target_fixture="open_vips")
def vips_at_home(
    workstation: Vantage, vip_ports: tuple[TcpEndpoint, ...], record: Recorder
) -> tuple[TcpEndpoint, ...]:
    return record("the VIPs that answer", filter_reachable(workstation, vip_ports))


@then("each of them accepts a connection from the VPS")
def router_forwards(
    tailnet: Survey, open_vips: tuple[TcpEndpoint, ...], vps: Vantage, record: Recorder
) -> None:
    no_findings(record("why connections fail", tailnet.forwarding(open_vips), vps))


@then("every control-plane node answers a ping from the VPS without a relay")
def paths_are_direct(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the paths", tailnet.paths(), vps))


@then("the node keys and the API key are valid for the number of days in the inventory")
def keys_are_valid(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("the keys that expire soon", tailnet.keys(), vps))


@then(
    "the VPS trusts the certificate of the control server, which is valid for the number of days in the inventory"
)
def certificate_is_valid(tailnet: Survey, vps: Vantage, record: Recorder) -> None:
    no_findings(record("problems with the certificate", tailnet.certificate(), vps))
