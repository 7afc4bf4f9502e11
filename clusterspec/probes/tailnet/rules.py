"""What is wrong with a tailnet, from its observations. Nothing here uses the network."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from ipaddress import ip_network

from clusterspec.findings.finding import Finding
from clusterspec.probes.network.routes import Hop, NoRoute
from clusterspec.probes.outcomes import NetworkFailure, Untrusted
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.tailnet.client import RUNNING, Pong, Status
from clusterspec.probes.tailnet.headscale import ApiKey, Member

VPS, CONTROL = "vps", "Tailnet control server"
Members = Sequence[Member]
_CHECK_UDP = (
    "Run `tailscale netcheck` on both machines: a direct path needs UDP to the VPS' port 41641. "
    "A relay is slow, and may stop with the control server."
)


@dataclass(frozen=True, slots=True)
class Plan:
    """routers: the names of the nodes that advertise `route`. others: of further nodes. vps: its tailnet address."""

    route: str
    routers: tuple[str, ...]
    others: tuple[str, ...]
    vps: str
    days_left: int = 30

    def entries(self, members: Members) -> dict[str, list[Member]]:
        """Return the nodes of the tailnet for each machine; the last is the one in use."""
        # A machine that has joined again has a newer node, and the VPS has its address on one of them only.
        own = {one.name for one in members if self.vps in one.addresses}
        names = {**{name: {name} for name in (*self.routers, *self.others)}, VPS: own}
        return {
            machine: sorted((one for one in members if one.name in called), key=lambda one: one.online)
            for machine, called in names.items()
        }

    def current(self, members: Members) -> dict[str, Member]:
        """Return the node in use of each machine that has one."""
        return {machine: found[-1] for machine, found in self.entries(members).items() if found}

    def holder(self, members: Members) -> Member | None:
        """Return the node that serves the route."""
        return next((one for one in members if self.route in one.served), None)


def node(name: str) -> str:
    """Return the object of a finding about a machine's client."""
    return f"Tailnet node {name}"


def unreachable(failure: NetworkFailure) -> Finding:
    """Return the finding for a control server that does not answer."""
    if isinstance(failure, Untrusted):
        advice = "Renew its certificate: clients refuse its relay, without which they find no new path."
        return Finding(CONTROL, "CertificateNotTrusted", failure.reason, advice)
    advice = "Check that Headscale runs, and the way to it: without it no route fails over, and no client can join."
    return Finding(CONTROL, "ControlUnreachable", str(failure), advice)


def _absent(plan: Plan, machine: str) -> Finding:
    what = f"the address {plan.vps}" if machine == VPS else "this name"
    advice = "Join it with a new pre-auth key; the one in its configuration may have expired."
    return Finding(node(machine), "NotJoined", f"no node of the tailnet has {what}", advice)


def of_membership(plan: Plan, members: Members) -> Iterator[Finding]:
    """Yield the machines without exactly one node. The owner's other devices do not count."""
    for machine, found in plan.entries(members).items():
        if not found:
            yield _absent(plan, machine)
        elif len(found) > 1:
            message = f"{len(found)} nodes have the host name {found[0].name}"
            yield Finding(
                node(machine), "DuplicateNode", message, _of_twins(plan, found), tuple(map(str, found))
            )


def _of_twins(plan: Plan, twins: Members) -> str:
    """Return the advice for nodes of one name. Only an offline one beside the one that is online is left over."""
    offline = [twin for twin in twins if not twin.online and plan.vps not in twin.addresses]
    if len(offline) == len(twins) - 1 and any(twin.online for twin in twins):
        return f"Remove the old one: `headscale nodes delete --identifier {offline[0].id}`."
    return (
        "Compare `tailscale ip` on the machine with `headscale nodes list`: two machines may have one name."
    )


def of_connections(plan: Plan, members: Members, vps: Status) -> Iterator[Finding]:
    """Yield the machines that are not connected to the control server; or that server, if no node is."""
    if members and not any(one.online for one in members) and vps.state == RUNNING:
        message = "its API answers and the VPS' client runs, but no node is connected"
        advice = "Read the log of a machine's tailscaled. If the server's noise_private.key is new, restart each one."
        yield Finding(CONTROL, "NoNodeConnected", message, advice, vps.health)
        return
    current = plan.current(members)
    for machine in plan.entries(members):
        if machine not in current:
            yield _absent(plan, machine)
        elif not current[machine].online:
            advice = "Read the log of its tailscaled: it is stopped, or does not reach the control server."
            yield Finding(node(machine), "Offline", str(current[machine]), advice)


def of_routers(plan: Plan, members: Members) -> Iterator[Finding]:
    """Yield the routers that could not serve the route, and other nodes that could take a part of it."""
    current, route = plan.current(members), ip_network(plan.route)
    for name in plan.routers:
        if (one := current.get(name)) is None:
            yield _absent(plan, name)
        elif plan.route not in one.advertised:
            message = f"it advertises {', '.join(one.advertised) or 'nothing'}, not {plan.route}"
            yield Finding(node(name), "RouteNotAdvertised", message, f"Set --advertise-routes={plan.route}.")
        elif plan.route not in one.approved:
            message = (
                f"{plan.route} is advertised but not approved; its tags: {', '.join(one.tags) or 'none'}"
            )
            routes = ",".join((*one.approved, plan.route))  # the command withdraws every route that it omits
            advice = (
                f"Run `headscale nodes approve-routes --identifier {one.id} --routes {routes}`. For the next"
                " rebuild, give its pre-auth key a tag that the policy's autoApprovers name."
            )
            yield Finding(node(name), "RouteNotApproved", message, advice)
    for one in (one for one in members if one.name not in plan.routers):
        # The longest prefix wins, so a wider route, such as an exit node's, takes nothing.
        routes = map(ip_network, sorted({*one.advertised} & {*one.approved}))
        if taken := [
            str(each) for each in routes if each.overlaps(route) and each.prefixlen >= route.prefixlen
        ]:
            message = f"it is no control-plane node, and may serve {', '.join(taken)}"
            yield Finding(node(one.name), "ForeignRouter", message, "Withdraw the approval of this route.")


def of_holder(plan: Plan, members: Members, now: datetime) -> Iterator[Finding]:
    """Yield why no working node serves the route."""
    holder = plan.holder(members)
    if holder is None:
        routers = [one for one in members if one.name in plan.routers]
        able = any(one.online and plan.route in {*one.advertised} & {*one.approved} for one in routers)
        advice = (
            "Restart Headscale."
            if able
            else "Start tailscaled on the control-plane nodes; approve their route."
        )
        message = (
            f"no node serves it, {'although one' if able else 'and none'} with the approved route is online"
        )
        yield Finding(
            f"Tailnet route {plan.route}", "RouteNotServed", message, advice, tuple(map(str, routers))
        )
    elif holder.expires and holder.expires <= now:
        message = f"it serves {plan.route} with an expired key, so its peers drop its packets"
        yield Finding(
            node(holder.name), "KeyExpired", message, "Log it in again: `tailscale up --force-reauth`."
        )
    elif not holder.online:
        message = f"it serves {plan.route}, and is offline"
        yield Finding(
            node(holder.name),
            "Offline",
            message,
            "Start its tailscaled, or restart Headscale, which then chooses another router.",
        )


def of_successor(plan: Plan, members: Members, lost: str, now: datetime) -> Iterator[Finding]:
    """Yield why no other router than the lost one serves the route."""
    holder = plan.holder(members)
    if holder and holder.name == lost:
        message = (
            f"{lost} is lost, and still counts as {'online' if holder.online else 'offline'} with the route"
        )
        advice = (
            "Run Headscale 0.29 or newer, with node.routes.ha.probe_interval above 0: it then probes the routers."
            " Without that it waits until TCP gives up, after a quarter of an hour."
        )
        yield Finding(CONTROL, "LossUnnoticed", message, advice)
    elif unserved := list(of_holder(plan, members, now)):
        yield from [one for one in of_routers(plan, members) if one.object != node(lost)] or unserved


def needs_control(found: Finding) -> Finding:
    """Return what a finding means if it has appeared with the loss of the control server."""
    if found.reason != "RouterSilent":
        return found
    message = f"without the control server and its relay, it does not reach {found.object}"
    return Finding(node(VPS), "Relayed", message, _CHECK_UDP, (found.message,))


def of_vps(plan: Plan, vps: Status, lost: str = "") -> Iterator[Finding]:
    """Yield why the client of the VPS does not use the route. lost: a router that it must no longer use."""
    if vps.state != RUNNING:
        advice = "Start tailscaled, and run `tailscale up`."
        yield Finding(node(VPS), "ClientNotRunning", f"its state is {vps.state}", advice, vps.health)
    elif not vps.accepts_routes:
        advice = "Run `tailscale set --accept-routes` on the VPS."
        yield Finding(node(VPS), "RoutesNotAccepted", "it ignores advertised routes", advice, vps.health)
    elif (router := vps.router(plan.route)) is None:
        message = f"none of its {len(vps.peers)} peers offers it {plan.route}"
        advice = (
            f"Check that a node serves {plan.route}, and that the tailnet's policy lets the VPS reach it."
        )
        yield Finding(node(VPS), "RouteNotReceived", message, advice, vps.health)
    elif router.name == lost:
        advice = "Check its connection to the control server."
        yield Finding(node(VPS), "RouteOutdated", f"it still sends to {lost}", advice, vps.health)


def of_forwarding(router: str, pong: Pong | None, failed: Mapping[str, NetworkFailure]) -> Iterator[Finding]:
    """Yield why the VPS does not reach what answers at home. failed: by address and port."""
    if not failed:
        return
    said = "; ".join(f"{place}: {why}" for place, why in failed.items())
    if pong is None:
        advice = (
            "Check its power and its key. Only Headscale 0.29 or newer notices a silent loss within seconds."
        )
        yield Finding(node(router), "RouterSilent", f"it has the route and answers no ping; {said}", advice)
    else:
        advice = (
            "Check its chain FORWARD (ts-forward must come before any refusal), net.ipv4.ip_forward,"
            " --snat-subnet-routes, and the ports in the tailnet's policy."
        )
        yield Finding(node(router), "NotForwarded", f"it answers pings, but behind it {said}", advice)


def of_paths(pongs: Mapping[str, Pong | None]) -> Iterator[Finding]:
    """Yield the routers to which the VPS has no direct path; or the VPS, if all are relayed."""
    relayed = {name: pong.via for name, pong in pongs.items() if pong and not pong.direct}
    if relayed and len(relayed) == len(pongs):
        yield Finding(node(VPS), "Relayed", f"it reaches {', '.join(relayed)} only by a relay", _CHECK_UDP)
        return
    for name, pong in pongs.items():
        if pong is None:
            yield Finding(
                node(name), "RouterSilent", "it answers no ping of the VPS", "Check its tailscaled."
            )
        elif name in relayed:
            yield Finding(node(name), "Relayed", f"the VPS reaches it only by {pong.via}", _CHECK_UDP)


def of_own_routes(name: str, hops: Mapping[str, Hop | NoRoute]) -> Iterator[Finding]:
    """Yield a node that sends to VIPs of its own network through the tunnel."""
    if far := [
        to for to, hop in hops.items() if isinstance(hop, Hop) and hop.interface.startswith("tailscale")
    ]:
        message = f"it sends to {', '.join(far)} through the tailnet, although they are on its own network"
        advice = "Remove --accept-routes from its client: Tailscale's table comes before the main one."
        yield Finding(node(name), "OwnNetworkThroughTunnel", message, advice)


def of_keys(plan: Plan, members: Members, key: ApiKey, now: datetime) -> Iterator[Finding]:
    """Yield the keys of the machines, and the suite's own, that end too soon."""
    again = "Log it in again with a pre-auth key: such a node has no end."
    ends = [(node(name), one.expires, again) for name, one in plan.current(members).items()]
    ends.append((f"Tailnet API key {key.id}", key.expires, "Create another: `headscale apikeys create`."))
    for what, end, advice in ends:
        if end and end < now + timedelta(days=plan.days_left):
            reason = "KeyExpired" if end <= now else "KeyExpiresSoon"
            yield Finding(what, reason, f"the key is valid until {end:%Y-%m-%d %H:%M} UTC", advice)


def of_certificate(plan: Plan, shown: Handshake | NetworkFailure, now: datetime) -> Iterator[Finding]:
    """Yield what is wrong with the certificate of the control server."""
    if isinstance(shown, NetworkFailure):
        yield unreachable(shown)
        return
    until = f"it is valid until {shown.not_after:%Y-%m-%d %H:%M} UTC"
    if not shown.verified:
        yield unreachable(Untrusted(f"{shown.why_not}; {until}"))
    elif shown.not_after < now + timedelta(days=plan.days_left):
        yield Finding(CONTROL, "CertificateExpiresSoon", until, "Renew it, and restart Headscale.")
