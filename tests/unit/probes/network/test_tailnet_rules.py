"""Each rule about a tailnet names the object and the reason, and spares the healthy state that looks most like it."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.probes.network.routes import Hop, NoRoute
from clusterspec.probes.outcomes import Refused, TimedOut
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.tailnet import rules
from clusterspec.probes.tailnet.client import Peer, Pong, Status
from clusterspec.probes.tailnet.headscale import ApiKey, Member

NOW = datetime(2026, 1, 1, tzinfo=UTC)
ROUTE = "10.0.3.0/27"
PLAN = rules.Plan(ROUTE, ("a", "b"), ("w",), "100.64.0.3")
A = Member(
    "1", "a", "a", ("100.64.0.1",), online=True, advertised=(ROUTE,), approved=(ROUTE,), served=(ROUTE,)
)
B = Member("2", "b", "b", ("100.64.0.2",), online=True, advertised=(ROUTE,), approved=(ROUTE,))
VPS = Member("3", "front", "front", ("100.64.0.3",), online=True)
W = Member("4", "w", "w", ("100.64.0.4",), online=True)
LAPTOP = Member("5", "laptop", "laptop", ("100.64.0.5",), online=False, expires=NOW - timedelta(days=1))
ALL = (A, B, VPS, W, LAPTOP, replace(LAPTOP, id="6"))
STATUS = Status(
    "Running", accepts_routes=True, peers=(Peer("a", A.addresses, (ROUTE,)), Peer("b", B.addresses, ()))
)
KEY = ApiKey("1", None)
CONTROL = "Tailnet control server"


def named(findings):
    return [f"{one.object.removeprefix('Tailnet node ')}: {one.reason}" for one in findings]


def but(member, **changes):
    return tuple(replace(one, **changes) if one is member else one for one in ALL)


def without(member):
    return tuple(one for one in ALL if one is not member)


def test_unrelated_devices_in_the_tailnet_cause_no_findings():
    found = (
        *rules.check_membership(PLAN, ALL),
        *rules.check_connections(PLAN, ALL, STATUS),
        *rules.check_routers(PLAN, ALL),
        *rules.check_primary_router(PLAN, ALL, NOW),
        *rules.check_key_expiry(PLAN, ALL, KEY, NOW),
        *rules.check_vps(PLAN, STATUS),
    )
    assert found == ()


@pytest.mark.parametrize(("member", "machine"), [(B, "b"), (W, "w"), (VPS, "vps")])
def test_a_machine_without_a_tailnet_node_is_reported_as_not_joined(member, machine):
    assert named(rules.check_membership(PLAN, without(member))) == [f"{machine}: NotJoined"]
    assert named(rules.check_connections(PLAN, without(member), STATUS)) == [f"{machine}: NotJoined"]


@pytest.mark.parametrize(("online", "stale"), [("2", "9"), ("9", "2")])
def test_a_duplicate_node_is_one_finding_that_advises_removing_the_offline_one(online, stale):
    twins = (replace(B, id=name, online=name == online) for name in ("2", "9"))
    members = (*without(B), *twins)
    (found,) = rules.check_membership(PLAN, members)
    assert named([found]) == ["b: DuplicateNode"]
    assert f"--identifier {stale}" in found.remediation
    assert (*rules.check_connections(PLAN, members, STATUS), *rules.check_routers(PLAN, members)) == ()


@pytest.mark.parametrize("online", [True, False])
def test_no_removal_is_advised_if_duplicate_nodes_have_the_same_state(online):
    members = (*without(B), *(replace(B, id=name, online=online) for name in ("2", "9")))
    (found,) = rules.check_membership(PLAN, members)
    assert (found.reason, "delete" in found.remediation) == ("DuplicateNode", False)


def test_the_advised_approval_command_keeps_already_approved_routes():
    (found,) = rules.check_routers(PLAN, but(B, approved=("192.0.2.0/24",)))
    assert f"--routes 192.0.2.0/24,{ROUTE}`" in found.remediation


def test_the_advice_for_an_offline_router_is_to_start_tailscaled():
    (found,) = rules.check_primary_router(PLAN, but(A, online=False), NOW)
    assert found.remediation.startswith("Start its tailscaled")


def test_the_control_server_is_blamed_only_if_no_node_is_connected():
    nobody = [replace(one, online=False) for one in ALL]
    assert named(rules.check_connections(PLAN, but(W, online=False), STATUS)) == ["w: Offline"]
    assert named(rules.check_connections(PLAN, nobody, STATUS)) == [f"{CONTROL}: NoNodeConnected"]
    assert len(list(rules.check_connections(PLAN, nobody, Status("NoDaemon")))) == 4


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (without(B), ["b: NotJoined"]),
        (but(B, advertised=("10.0.3.0/28",)), ["b: RouteNotAdvertised"]),
        (but(B, approved=()), ["b: RouteNotApproved"]),
        (but(W, advertised=(ROUTE,), approved=(ROUTE,)), ["w: ForeignRouter"]),
        (but(LAPTOP, advertised=("10.0.3.2/32",), approved=("10.0.3.2/32",)), ["laptop: ForeignRouter"]),
        (but(LAPTOP, advertised=("10.0.3.2/32",)), []),
        (
            but(
                LAPTOP,
                advertised=("0.0.0.0/0", "::/0", "fd00::/64"),
                approved=("0.0.0.0/0", "::/0", "fd00::/64"),
            ),
            [],
        ),
    ],
)
def test_missing_unadvertised_unapproved_and_foreign_routers_are_reported(members, expected):
    assert named(rules.check_routers(PLAN, members)) == expected


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (but(A, served=()), [f"Tailnet route {ROUTE}: RouteNotServed"]),
        (but(A, expires=NOW), ["a: KeyExpired"]),
        (but(A, online=False), ["a: Offline"]),
        (but(A, expires=NOW + timedelta(hours=1)), []),
    ],
)
def test_an_unserved_route_or_an_expired_or_offline_primary_router_is_reported(members, expected):
    assert named(rules.check_primary_router(PLAN, members, NOW)) == expected


def test_restarting_headscale_is_advised_only_if_a_router_could_serve_the_route():
    (able,) = rules.check_primary_router(PLAN, but(A, served=()), NOW)
    (unable,) = rules.check_primary_router(PLAN, [replace(one, served=(), online=False) for one in ALL], NOW)
    assert (able.remediation, "Restart" in unable.remediation) == ("Restart Headscale.", False)


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (ALL, [f"{CONTROL}: LossUnnoticed"]),
        ((replace(A, served=(), approved=()), replace(B, approved=())), ["b: RouteNotApproved"]),
        ((replace(A, served=(), approved=()), B), [f"Tailnet route {ROUTE}: RouteNotServed"]),
        ((replace(A, served=(), online=False), replace(B, served=(ROUTE,))), []),
    ],
)
def test_a_failed_router_failover_is_reported_with_its_cause(members, expected):
    assert named(rules.check_failover(PLAN, members, "a", NOW)) == expected


@pytest.mark.parametrize(
    ("status", "lost", "reason"),
    [
        (replace(STATUS, state="NeedsLogin"), "", "ClientNotRunning"),
        (replace(STATUS, accepts_routes=False), "", "RoutesNotAccepted"),
        (replace(STATUS, peers=STATUS.peers[1:]), "", "RouteNotReceived"),
        (STATUS, "a", "RouteOutdated"),
    ],
)
def test_a_vps_client_that_is_stopped_or_lacks_the_current_route_is_reported(status, lost, reason):
    assert named(rules.check_vps(PLAN, status, lost)) == [f"vps: {reason}"]


def test_a_router_that_does_not_forward_is_distinguished_from_a_silent_one():
    failed = {"10.0.3.2:443": TimedOut(2.0)}
    (filtering,), (silent,) = (
        rules.check_forwarding("a", pong, failed) for pong in (Pong("DERP(lab)"), None)
    )
    assert named([filtering, silent]) == ["a: RouterNotForwarding", "a: RouterSilent"]
    assert named(map(rules.attribute_to_control_outage, (filtering, silent))) == [
        "a: RouterNotForwarding",
        "vps: Relayed",
    ]
    assert list(rules.check_forwarding("a", None, {})) == []


def test_the_vps_is_blamed_only_if_every_path_is_relayed():
    direct, relayed = Pong("203.0.113.1:41641"), Pong("DERP(lab)")
    assert named(rules.check_direct_paths({"a": direct, "b": direct})) == []
    assert named(rules.check_direct_paths({"a": relayed, "b": relayed})) == ["vps: Relayed"]
    assert named(rules.check_direct_paths({"a": relayed, "b": None, "c": direct})) == [
        "a: Relayed",
        "b: RouterSilent",
    ]


def test_a_local_route_to_a_vip_is_reported_only_if_it_uses_the_tunnel():
    near = {"10.0.3.1": Hop("lo", None), "10.0.3.2": Hop("eth0", None), "10.0.3.3": NoRoute("unreachable")}
    assert named(rules.check_local_routes("a", near)) == []
    far = {**near, "10.0.3.2": Hop("tailscale0", None)}
    assert named(rules.check_local_routes("a", far)) == ["a: OwnNetworkThroughTunnel"]


@pytest.mark.parametrize(("days", "reason"), [(0, "KeyExpired"), (29, "KeyExpiresSoon"), (30, "")])
def test_expired_and_expiring_node_and_api_keys_are_reported(days, reason):
    end = NOW + timedelta(days=days)
    expected = [f"vps: {reason}", f"Tailnet API key 7: {reason}"] if reason else []
    assert named(rules.check_key_expiry(PLAN, but(VPS, expires=end), ApiKey("7", end), NOW)) == expected


def shown(days, *, verified=True):
    return Handshake((), "", "", (), NOW, NOW + timedelta(days=days), verified, "" if verified else "expired")


@pytest.mark.parametrize(
    ("seen", "reasons"),
    [
        (shown(30), []),
        (shown(29), ["CertificateExpiresSoon"]),
        (shown(-1, verified=False), ["CertificateNotTrusted"]),
        (Refused(), ["ControlUnreachable"]),
    ],
)
def test_an_expiring_untrusted_or_unreachable_control_server_certificate_is_reported(seen, reasons):
    found: list[Finding] = list(rules.check_certificate(PLAN, seen, NOW))
    assert named(found) == [f"{CONTROL}: {reason}" for reason in reasons]
