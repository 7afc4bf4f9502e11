"""Evaluate tailnet observations and report findings. This module makes no network requests."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from ipaddress import ip_network

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.network.routes import Hop, NoRoute
from clusterspec.probes.outcomes import NetworkFailure, Untrusted
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.tailnet.client import RUNNING, Pong, Status
from clusterspec.probes.tailnet.headscale import ApiKey, Member

CERTIFICATE_NOT_TRUSTED = Rule(
    "CertificateNotTrusted",
    summary="The certificate of the tailnet's control server is not trusted.",
    remediation="Renew the certificate. Until then, clients reject the server's relay and cannot find new paths.",
    failing="The certificate expired a day ago.",
    harmless="The certificate is signed by a CA listed in the inventory.",
)
CERTIFICATE_EXPIRES_SOON = Rule(
    "CertificateExpiresSoon",
    summary="The certificate of the tailnet's control server expires soon.",
    remediation="Renew the certificate and restart Headscale.",
    failing="The certificate expires next week.",
    harmless="The certificate expires in two months.",
)
CONTROL_UNREACHABLE = Rule(
    "ControlUnreachable",
    summary="The tailnet's control server does not respond.",
    remediation=(
        "Check that Headscale is running and reachable. Without it, no "
        "route fails over, and no client can join."
    ),
    failing="Headscale is stopped.",
    harmless="Headscale responds, but no node is connected.",
)
NOT_JOINED = Rule(
    "NotJoined",
    summary="A machine has not joined the tailnet.",
    remediation="Join the machine with a new pre-auth key; the one in its configuration may have expired.",
    failing="A rebuilt machine had an expired pre-auth key.",
    harmless="The machine is registered in the tailnet but is offline.",
)
DUPLICATE_NODE = Rule(
    "DuplicateNode",
    summary="Several tailnet nodes are registered with the same machine's hostname.",
    remediation="Remove the stale node: `headscale nodes delete`.",
    failing="A rebuilt machine joined the tailnet again, and its old node is still registered.",
    harmless="Two personal devices share a hostname.",
)
NO_NODE_CONNECTED = Rule(
    "NoNodeConnected",
    summary="The tailnet's control server responds, but no node is connected to it.",
    remediation="Check a machine's tailscaled log. If Headscale's noise_private.key changed, restart tailscaled on "
    "every machine.",
    failing="Headscale's noise_private.key was replaced.",
    harmless="One node is offline.",
)
OFFLINE = Rule(
    "Offline",
    summary="A machine is registered in the tailnet but not connected to the control server.",
    remediation="Read the machine's tailscaled log: the daemon is stopped or cannot reach the control server.",
    failing="The machine's tailscaled is stopped.",
    harmless="A personal device, such as a laptop, is offline.",
)
ROUTE_NOT_ADVERTISED = Rule(
    "RouteNotAdvertised",
    summary="A tailnet subnet router does not advertise the route to the cluster.",
    remediation="Set --advertise-routes on the router.",
    failing="The client was started without `--advertise-routes`.",
    harmless="A worker advertises nothing.",
)
ROUTE_NOT_APPROVED = Rule(
    "RouteNotApproved",
    summary="A subnet router advertises the route to the cluster, but the control server has not approved the route.",
    remediation="Run `headscale nodes approve-routes`.",
    failing="The router's pre-auth key had no tag listed in the policy's autoApprovers.",
    harmless="The route is approved, and another router serves it.",
)
FOREIGN_ROUTER = Rule(
    "ForeignRouter",
    summary="A tailnet node other than the intended subnet routers is approved for all or part of the cluster's route.",
    remediation="Revoke this node's route approval in Headscale.",
    failing="A laptop has an approved route to one address of the cluster.",
    harmless="An exit node has the route `0.0.0.0/0`.",
)
ROUTE_NOT_SERVED = Rule(
    "RouteNotServed",
    summary="No node of the tailnet serves the route to the cluster.",
    remediation="Start tailscaled on the control-plane nodes; approve their route.",
    failing="All routers are offline.",
    harmless="One router is offline, and another serves the route.",
)
KEY_EXPIRED = Rule(
    "KeyExpired",
    summary="A node key or clusterspec's Headscale API key has expired.",
    remediation="Reauthenticate the node, or create a new Headscale API key.",
    failing="The router's key expired a day ago.",
    harmless="A node that joined with a pre-auth key never expires.",
)
KEY_EXPIRES_SOON = Rule(
    "KeyExpiresSoon",
    summary="A node key or clusterspec's Headscale API key expires soon.",
    remediation="Reauthenticate the node, or create a new Headscale API key.",
    failing="The API key expires next week.",
    harmless="The node key of a personal device expires next week.",
)
LOSS_UNNOTICED = Rule(
    "LossUnnoticed",
    summary="The cluster's tailnet route does not fail over when its subnet router goes down.",
    remediation=(
        "Run Headscale 0.29 or newer, with node.routes.ha.probe_interval above 0: it then probes the "
        "routers. Otherwise failover waits for a TCP timeout of about 15 minutes."
    ),
    failing="The router lost power, but Headscale still lists it as online.",
    harmless="Another router serves the route after some seconds.",
)
RELAYED = Rule(
    "Relayed",
    summary="The VPS reaches a tailnet subnet router only through a relay, not directly.",
    remediation=(
        "Run `tailscale netcheck` on both machines: a direct path needs UDP to the VPS' port "
        "41641. A relay is slow, and may stop with the control server."
    ),
    failing="A firewall drops UDP to the VPS' port 41641.",
    harmless="The first pings are relayed, and later ones are direct.",
)
CLIENT_NOT_RUNNING = Rule(
    "ClientNotRunning",
    summary="The Tailscale client on the VPS is not running.",
    remediation="Start tailscaled, and run `tailscale up`.",
    failing="The client's state is `NeedsLogin`.",
    harmless="The Tailscale client is running but is disconnected from the control server.",
)
ROUTES_NOT_ACCEPTED = Rule(
    "RoutesNotAccepted",
    summary="The VPS does not accept subnet routes from the tailnet.",
    remediation="Run `tailscale set --accept-routes` on the VPS.",
    failing="The client was started without `--accept-routes`.",
    harmless="The VPS accepts subnet routes, but no peer advertises any.",
)
ROUTE_NOT_RECEIVED = Rule(
    "RouteNotReceived",
    summary="The VPS does not receive the route to the cluster from any tailnet peer.",
    remediation="Check that a node serves the route, and that the tailnet's policy lets the VPS reach it.",
    failing="No tailnet policy rule allows traffic from the VPS to the cluster's subnet.",
    harmless="A different router now offers the route.",
)
ROUTE_OUTDATED = Rule(
    "RouteOutdated",
    summary="The VPS still sends traffic to a subnet router that is down.",
    remediation="Check the VPS' connection to the control server.",
    failing="The client has no connection to the control server.",
    harmless="The VPS has switched to the next router.",
)
ROUTER_SILENT = Rule(
    "RouterSilent",
    summary="A router does not answer pings from the VPS.",
    remediation="Check that tailscaled is running on the router.",
    failing="The router is off.",
    harmless="The router responds to pings through a relay.",
)
ROUTER_NOT_FORWARDING = Rule(
    "RouterNotForwarding",
    summary="A subnet router responds to pings, but the VPS cannot reach the cluster through it.",
    remediation=(
        "Check the router's FORWARD chain (ts-forward must come before any DROP or REJECT rule), net.ipv4.ip_forward, "
        "--snat-subnet-routes, and the ports in the tailnet's policy."
    ),
    failing="The router's firewall refuses forwarded packets.",
    harmless="The address is also unreachable from the nodes' LAN.",
    shallow=True,
    former_reasons=("NotForwarded",),
)
OWN_NETWORK_THROUGH_TUNNEL = Rule(
    "OwnNetworkThroughTunnel",
    summary="A node routes traffic for its own LAN through the tailnet.",
    remediation="Remove --accept-routes from the node's Tailscale client: Tailscale's routes override the main "
    "routing table.",
    failing="A router has `--accept-routes`.",
    harmless="The node only uses the tunnel for traffic to tailnet addresses.",
)


VPS, CONTROL_SERVER = "vps", Ref("Tailnet", "", "control server")
Members = Sequence[Member]


@dataclass(frozen=True, slots=True)
class Plan:
    """The expected state of the tailnet.

    Attributes:
        route: The subnet route to the cluster, in CIDR notation.
        routers: The hostnames of the machines that must advertise `route`.
        others: The hostnames of the other cluster machines.
        vps: The tailnet IP address of the VPS.
        days_left: The minimum remaining validity of keys and certificates, in days.

    """

    route: str
    routers: tuple[str, ...]
    others: tuple[str, ...]
    vps: str
    days_left: int = 30

    def entries(self, members: Members) -> dict[str, list[Member]]:
        """Return each machine's tailnet nodes, with the active node last."""
        # A machine that joined again has several nodes. Only one node of the VPS has its address, so the others are
        # found by hostname.
        vps_names = {member.name for member in members if self.vps in member.addresses}
        names = {**{name: {name} for name in (*self.routers, *self.others)}, VPS: vps_names}
        return {
            machine: sorted(
                (member for member in members if member.name in hostnames), key=lambda member: member.online
            )
            for machine, hostnames in names.items()
        }

    def current(self, members: Members) -> dict[str, Member]:
        """Return the active node of each machine that has joined."""
        return {machine: nodes[-1] for machine, nodes in self.entries(members).items() if nodes}

    def holder(self, members: Members) -> Member | None:
        """Return the node that serves the route."""
        return next((member for member in members if self.route in member.served), None)


def node_ref(name: str) -> Ref:
    """Return the reference by which findings identify a machine's tailnet node."""
    return Ref("Tailnet", "", f"node {name}")


def report_unreachable(failure: NetworkFailure) -> Finding:
    """Return the finding for a control server that does not respond."""
    if isinstance(failure, Untrusted):
        return Finding.of(CERTIFICATE_NOT_TRUSTED, CONTROL_SERVER, failure.reason)
    return Finding.of(CONTROL_UNREACHABLE, CONTROL_SERVER, str(failure))


def _report_not_joined(plan: Plan, machine: str) -> Finding:
    what = f"the address {plan.vps}" if machine == VPS else "this name"
    return Finding.of(NOT_JOINED, node_ref(machine), f"no node of the tailnet has {what}")


def check_membership(plan: Plan, members: Members) -> Iterator[Finding]:
    """Yield the machines without exactly one node. The owner's other devices do not count."""
    for machine, nodes in plan.entries(members).items():
        if not nodes:
            yield _report_not_joined(plan, machine)
        elif len(nodes) > 1:
            message = f"{len(nodes)} nodes have the host name {nodes[0].name}"
            yield Finding.of(
                DUPLICATE_NODE,
                node_ref(machine),
                message,
                *map(str, nodes),
                remediation=_advise_on_duplicates(plan, nodes),
            )


def _advise_on_duplicates(plan: Plan, duplicates: Members) -> str:
    """Return advice for duplicate nodes. An offline node is stale only if exactly one other is online."""
    offline = [
        duplicate for duplicate in duplicates if not duplicate.online and plan.vps not in duplicate.addresses
    ]
    if len(offline) == len(duplicates) - 1 and any(duplicate.online for duplicate in duplicates):
        return f"Remove the stale node: `headscale nodes delete --identifier {offline[0].id}`."
    return "Compare `tailscale ip` on the machine with `headscale nodes list`: two machines may share a hostname."


def check_connections(plan: Plan, members: Members, vps: Status) -> Iterator[Finding]:
    """Yield a finding for each disconnected machine, or one for the control server if no node is connected."""
    if members and not any(member.online for member in members) and vps.state == RUNNING:
        message = "the Headscale API responds and Tailscale is running on the VPS, but no node is connected"
        yield Finding.of(NO_NODE_CONNECTED, CONTROL_SERVER, message, *vps.health)
        return
    current = plan.current(members)
    for machine in plan.entries(members):
        if machine not in current:
            yield _report_not_joined(plan, machine)
        elif not current[machine].online:
            yield Finding.of(OFFLINE, node_ref(machine), str(current[machine]))


def check_routers(plan: Plan, members: Members) -> Iterator[Finding]:
    """Yield findings for routers that cannot serve the route, and for other nodes that could take its traffic."""
    current, route = plan.current(members), ip_network(plan.route)
    for name in plan.routers:
        if (member := current.get(name)) is None:
            yield _report_not_joined(plan, name)
        elif plan.route not in member.advertised:
            message = f"the router advertises {', '.join(member.advertised) or 'nothing'}, not {plan.route}"
            yield Finding.of(
                ROUTE_NOT_ADVERTISED,
                node_ref(name),
                message,
                remediation=f"Set --advertise-routes={plan.route}.",
            )
        elif plan.route not in member.approved:
            message = (
                f"{plan.route} is advertised but not approved; its tags: {', '.join(member.tags) or 'none'}"
            )
            # The command withdraws every route that it omits.
            routes = ",".join((*member.approved, plan.route))
            advice = (
                f"Run `headscale nodes approve-routes --identifier {member.id} --routes {routes}`. For the next"
                " rebuild, give the router's pre-auth key a tag listed in the policy's autoApprovers."
            )
            yield Finding.of(ROUTE_NOT_APPROVED, node_ref(name), message, remediation=advice)
    for member in (member for member in members if member.name not in plan.routers):
        # The longest prefix wins, so a wider route, such as an exit node's, takes nothing.
        routes = map(ip_network, sorted({*member.advertised} & {*member.approved}))
        if overlapping_routes := [
            str(network)
            for network in routes
            if network.overlaps(route) and network.prefixlen >= route.prefixlen
        ]:
            message = f"the node is not a control-plane node but is approved to route {', '.join(overlapping_routes)}"
            yield Finding.of(FOREIGN_ROUTER, node_ref(member.name), message)


def check_primary_router(plan: Plan, members: Members, now: datetime) -> Iterator[Finding]:
    """Yield findings if no working node serves the route."""
    active_router = plan.holder(members)
    if active_router is None:
        routers = [member for member in members if member.name in plan.routers]
        has_eligible_router = any(
            member.online and plan.route in {*member.advertised} & {*member.approved} for member in routers
        )
        advice = (
            "Restart Headscale."
            if has_eligible_router
            else "Start tailscaled on the control-plane nodes; approve their route."
        )
        message = (
            f"no node serves the route, {'although one' if has_eligible_router else 'and none'} with "
            "the approved route is "
            "online"
        )
        yield Finding.of(
            ROUTE_NOT_SERVED,
            Ref("Tailnet", "", f"route {plan.route}"),
            message,
            *map(str, routers),
            remediation=advice,
        )
    elif active_router.expires and active_router.expires <= now:
        message = f"the node serves {plan.route} with an expired key, so its peers drop its packets"
        yield Finding.of(
            KEY_EXPIRED,
            node_ref(active_router.name),
            message,
            remediation="Log the node in again: `tailscale up --force-reauth`.",
        )
    elif not active_router.online:
        message = f"the node serves {plan.route} but is offline"
        yield Finding.of(
            OFFLINE,
            node_ref(active_router.name),
            message,
            remediation="Start its tailscaled, or restart Headscale, which then chooses another router.",
        )


def check_failover(plan: Plan, members: Members, lost: str, now: datetime) -> Iterator[Finding]:
    """Yield findings if the route has not failed over from the lost router."""
    active_router = plan.holder(members)
    if active_router and active_router.name == lost:
        message = (
            f"{lost} is down, but the control server still lists it as "
            f"{'online' if active_router.online else 'offline'} with "
            "the route"
        )
        yield Finding.of(LOSS_UNNOTICED, CONTROL_SERVER, message)
    elif unserved := list(check_primary_router(plan, members, now)):
        yield from [
            finding for finding in check_routers(plan, members) if finding.object != node_ref(lost)
        ] or unserved


def attribute_to_control_outage(found: Finding) -> Finding:
    """Reinterpret a finding from a control server outage: a router that stopped answering needed its relay."""
    if found.reason != ROUTER_SILENT.reason:
        return found
    message = f"without the control server and its relay, the VPS does not reach {found.object}"
    return Finding.of(RELAYED, node_ref(VPS), message, found.message)


def check_vps(plan: Plan, vps: Status, lost: str = "") -> Iterator[Finding]:
    """Yield findings if the VPS does not use the route, or still uses the failed router named `lost`."""
    if vps.state != RUNNING:
        yield Finding.of(CLIENT_NOT_RUNNING, node_ref(VPS), f"its state is {vps.state}", *vps.health)
    elif not vps.accepts_routes:
        yield Finding.of(ROUTES_NOT_ACCEPTED, node_ref(VPS), "the VPS ignores advertised routes", *vps.health)
    elif (router := vps.router(plan.route)) is None:
        message = f"none of the VPS' {len(vps.peers)} tailnet peers offers the route {plan.route}"
        advice = (
            f"Check that a node serves {plan.route}, and that the tailnet's policy lets the VPS reach it."
        )
        yield Finding.of(ROUTE_NOT_RECEIVED, node_ref(VPS), message, *vps.health, remediation=advice)
    elif router.name == lost:
        yield Finding.of(
            ROUTE_OUTDATED,
            node_ref(VPS),
            f"the VPS still sends traffic to {lost}, which is down",
            *vps.health,
        )


def check_forwarding(
    router: str, pong: Pong | None, failed: Mapping[str, NetworkFailure]
) -> Iterator[Finding]:
    """Yield a finding on the router if endpoints are reachable on the LAN but not from the VPS.

    `pong` is the router's reply to a ping, if any. `failed` maps each "ADDRESS:PORT" to its connection error.
    """
    if not failed:
        return
    failures = "; ".join(f"{endpoint}: {failure}" for endpoint, failure in failed.items())
    if pong is None:
        advice = (
            "Check that the router is powered on and its key is valid. Only Headscale 0.29 or newer "
            "detects an unresponsive router within seconds."
        )
        yield Finding.of(
            ROUTER_SILENT,
            node_ref(router),
            f"the router has the route but does not answer pings; {failures}",
            remediation=advice,
        )
    else:
        yield Finding.of(
            ROUTER_NOT_FORWARDING,
            node_ref(router),
            f"the router answers pings, but connections through it fail: {failures}",
        )


def check_direct_paths(pongs: Mapping[str, Pong | None]) -> Iterator[Finding]:
    """Yield a finding for each router without a direct path from the VPS, or one for the VPS if all are relayed."""
    relayed = {name: pong.via for name, pong in pongs.items() if pong and not pong.direct}
    if relayed and len(relayed) == len(pongs):
        yield Finding.of(RELAYED, node_ref(VPS), f"the VPS reaches {', '.join(relayed)} only by a relay")
        return
    for name, pong in pongs.items():
        if pong is None:
            yield Finding.of(ROUTER_SILENT, node_ref(name), "the router does not answer pings from the VPS")
        elif name in relayed:
            yield Finding.of(RELAYED, node_ref(name), f"the VPS reaches this router only through {pong.via}")


def check_local_routes(name: str, hops: Mapping[str, Hop | NoRoute]) -> Iterator[Finding]:
    """Yield a finding if a node routes local VIPs through the tailnet. `hops` gives the next hop for each VIP."""
    if tunnelled_addresses := [
        address
        for address, hop in hops.items()
        if isinstance(hop, Hop) and hop.interface.startswith("tailscale")
    ]:
        message = (
            f"the node sends traffic to {', '.join(tunnelled_addresses)} through the tailnet, although they are on "
            "its own network"
        )
        yield Finding.of(OWN_NETWORK_THROUGH_TUNNEL, node_ref(name), message)


def check_key_expiry(plan: Plan, members: Members, key: ApiKey, now: datetime) -> Iterator[Finding]:
    """Yield findings for node keys and clusterspec's API key if they have expired or expire soon."""
    login_advice = "Reauthenticate the node with a pre-auth key, so that its node key never expires."
    expiries = [
        (node_ref(name), member.expires, login_advice) for name, member in plan.current(members).items()
    ]
    expiries.append(
        (
            Ref("Tailnet", "", f"API key {key.id}"),
            key.expires,
            "Create a new API key: `headscale apikeys create`.",
        )
    )
    for subject, expiry, advice in expiries:
        if expiry and expiry < now + timedelta(days=plan.days_left):
            rule = KEY_EXPIRED if expiry <= now else KEY_EXPIRES_SOON
            yield Finding.of(
                rule, subject, f"the key is valid until {expiry:%Y-%m-%d %H:%M} UTC", remediation=advice
            )


def check_certificate(plan: Plan, shown: Handshake | NetworkFailure, now: datetime) -> Iterator[Finding]:
    """Yield findings if the control server's certificate is untrusted or expires soon."""
    if isinstance(shown, NetworkFailure):
        yield report_unreachable(shown)
        return
    until = f"the certificate is valid until {shown.not_after:%Y-%m-%d %H:%M} UTC"
    if not shown.verified:
        yield report_unreachable(Untrusted(f"{shown.why_not}; {until}"))
    elif shown.not_after < now + timedelta(days=plan.days_left):
        yield Finding.of(CERTIFICATE_EXPIRES_SOON, CONTROL_SERVER, until)
