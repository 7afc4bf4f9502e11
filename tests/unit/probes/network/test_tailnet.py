"""The probes of a tailnet, on answers of Headscale 0.26.1 and Tailscale 1.98.10 in the lab, with made-up keys."""

import json
from dataclasses import dataclass
from datetime import UTC, datetime

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.tailnet.client import Client, Pong
from clusterspec.probes.tailnet.headscale import Headscale
from clusterspec.probes.tailnet.rules import Plan
from clusterspec.probes.tailnet.survey import Survey, filter_reachable
from clusterspec.probes.vantage import Completed, LocalVantage
from tests.ports import free_port

KEY, JOINED_BY = "made-up.rest-of-the-key", "made-up-pre-auth-key"
ROUTE = "10.0.3.0/27"
PLAN = Plan(ROUTE, ("controlplane0", "controlplane1", "controlplane2"), (), "100.64.0.3")
NODES = "/api/v1/node"
DIRECT = "pong from controlplane0 (100.64.0.1) via 203.0.113.1:41641 in 1ms\n"
RELAYED = "pong from controlplane0 (100.64.0.1) via DERP(lab) in 2ms\n"


@dataclass
class Machine:
    """Answers the client's commands by their first word, and connects on loopback."""

    answers: dict[str, tuple[int, str, str]]
    name = "the VPS"
    dial = LocalVantage(name).dial

    def run(self, argv, *, timeout=30.0, stdin=None):  # noqa: ARG002 - as a Vantage
        return Completed(tuple(argv), *self.answers[argv[1]])


@pytest.fixture
def machine(recording):
    status = recording("tailscale_status.json")
    return Machine(
        {"status": (0, status, ""), "debug": (0, '{"RouteAll": true}', ""), "ping": (0, DIRECT, "")}
    )


@pytest.fixture
def survey(web, here, machine, recording):
    web.replies[NODES] = (200, json.loads(recording("headscale_nodes.json")))
    keys = [
        {"id": "1", "prefix": "another", "expiration": "2020-01-01T00:00:00Z"},
        {"id": "2", "prefix": "made-up", "expiration": "2999-01-01T00:00:00.123456789Z"},
    ]
    web.replies["/api/v1/apikey"] = (200, {"apiKeys": keys})
    return Survey(PLAN, Headscale(here, web.url, lambda: KEY), Client(machine))


def reasons(findings):
    return [(one.object, one.reason) for one in findings]


def test_the_tailnet_of_the_lab_has_no_finding(survey):
    assert (survey.whole(), survey.membership(), survey.keys(), survey.paths()) == ((), (), (), ())
    holder = PLAN.holder(survey.control.members())
    assert holder
    assert holder.name == survey.vps.status().router(ROUTE).name


def test_keys_appear_in_neither_observations_nor_request_urls(survey, web, recording):
    assert JOINED_BY in recording("headscale_nodes.json")
    assert "made-up" not in repr((survey.control, survey.control.members(), survey.control.own_key()))
    assert {(path, headers["Authorization"]) for _, path, headers, _ in web.asked} == {
        (NODES, f"Bearer {KEY}"),
        ("/api/v1/apikey", f"Bearer {KEY}"),
    }


@pytest.mark.parametrize(
    ("written", "end"),
    [
        (None, None),
        ("0001-01-01T00:00:00Z", None),
        ("2030-01-02T00:00:00Z", datetime(2030, 1, 2, tzinfo=UTC)),
    ],
)
def test_node_key_expiry_is_parsed_and_the_zero_date_means_never(survey, web, written, end):
    web.replies[NODES][1]["nodes"][0]["expiry"] = written
    assert survey.control.members()[0].expires == end


@pytest.mark.parametrize(
    ("reply", "why"),
    [
        ((500, b"Unauthorized"), "the API key is refused"),
        ((401, b"Unauthorized"), "the API key is refused"),
        ((404, JOINED_BY.encode()), "HTTP 404"),
        ((200, b"<html>"), "not from Headscale 0.26"),
        (
            (200, {"nodes": [{"id": "1", "name": "a", "preAuthKey": {"key": JOINED_BY}}]}),
            "not from Headscale 0.26",
        ),
    ],
)
def test_a_failed_or_unexpected_headscale_response_is_unknown_and_not_quoted(survey, web, reply, why):
    web.replies[NODES] = reply
    with pytest.raises(CannotObserve, match=why) as raised:
        survey.routers()
    assert JOINED_BY not in str(raised.value)


def test_a_control_server_that_is_down_is_a_finding(survey, web, here):
    web.replies[NODES] = (502, b"")
    closed = Survey(PLAN, Headscale(here, f"http://127.0.0.1:{free_port()}", lambda: KEY), survey.vps)
    for found in (survey.holder(), closed.holder(), closed.keys()):
        assert reasons(found) == [("Tailnet control server", "ControlUnreachable")]
    assert closed.acceptance() == ()
    with pytest.raises(OSError, match="connection refused"):
        closed.control.approve("1", [])


def test_route_approval_posts_the_complete_list_of_routes(survey, web):
    web.replies[f"{NODES}/2/approve_routes"] = (200, {})
    survey.control.approve("2", [ROUTE])
    assert [(method, json.loads(body)) for method, _, _, body in web.asked] == [("POST", {"routes": [ROUTE]})]


@pytest.mark.parametrize(
    ("answer", "pong"),
    [
        ((0, RELAYED + DIRECT, ""), Pong("203.0.113.1:41641")),
        ((1, RELAYED * 3, "direct connection not established\n"), Pong("DERP(lab)")),
        ((1, 'ping "100.64.0.1" timed out\n', "no reply\n"), None),
        ((1, "", "peer's node key has expired\n"), None),
    ],
)
def test_ping_returns_the_direct_or_relayed_path_or_none(survey, machine, answer, pong):
    machine.answers["ping"] = answer
    assert survey.vps.ping("100.64.0.1") == pong


def test_a_stopped_tailscaled_is_a_finding_and_denied_access_is_unknown(survey, machine):
    machine.answers["status"] = (
        1,
        "",
        "failed to connect to local tailscaled; it doesn't appear to be running\n",
    )
    assert reasons(survey.acceptance()) == [("Tailnet node vps", "ClientNotRunning")]
    machine.answers = dict.fromkeys(("status", "ping", "set"), (1, "", "Access denied"))
    for ask in (survey.acceptance, lambda: survey.vps.ping("100.64.0.1")):
        with pytest.raises(CannotObserve, match="Access denied"):
            ask()
    with pytest.raises(OSError, match="Access denied"):
        survey.vps.set("--accept-routes=false")


def test_a_failed_connection_is_traced_to_the_router_or_the_vps(survey, machine, web):
    places = (("127.0.0.1", web.port), ("127.0.0.1", free_port()))
    assert survey.forwarding(places[:1]) == survey.forwarding(places, all_of_them=False) == ()
    assert reasons(survey.forwarding(places)) == [("Tailnet node controlplane0", "RouterNotForwarding")]
    machine.answers["debug"] = (0, '{"RouteAll": false}', "")
    assert reasons(survey.forwarding(places)) == [("Tailnet node vps", "RoutesNotAccepted")]


def test_failover_passes_only_with_a_new_router_and_a_working_connection(survey, web):
    places = (("127.0.0.1", web.port), ("127.0.0.1", free_port()))
    found = tuple(survey.failover("controlplane0", places))
    assert reasons(found) == [("Tailnet control server", "LossUnnoticed")]
    assert "node.routes.ha.probe_interval" in found[0].remediation
    assert survey.failover("controlplane1", places) == ()
    assert reasons(survey.failover("controlplane1", places[1:])) == [
        ("Tailnet node controlplane0", "RouterNotForwarding")
    ]


def test_vips_that_are_unreachable_from_the_lan_are_excluded(here, web):
    places = (("127.0.0.1", web.port), ("127.0.0.1", free_port()))
    assert filter_reachable(here, places) == places[:1]
    with pytest.raises(CannotObserve, match="no VIP answers"):
        filter_reachable(here, places[1:])


def test_a_path_that_becomes_direct_after_more_pings_is_not_reported(survey, machine, monkeypatch):
    machine.answers["ping"] = (1, RELAYED * 3, "direct connection not established\n")
    assert reasons(survey.paths()) == [("Tailnet node vps", "Relayed")]

    def late(_self, argv, **_options):
        direct = "" if "--c=3" in argv else DIRECT
        return Completed(tuple(argv), 0, RELAYED * 3 + direct, "")

    monkeypatch.setattr(Machine, "run", late)
    assert survey.paths() == ()
