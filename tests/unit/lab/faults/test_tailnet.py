"""The faults of a tailnet that need no lab change only what they should, and restore it."""

import json
from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.kinds import tailnet
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.tailnet.headscale import Headscale, Member
from clusterspec.probes.vantage import Completed
from clusterspec.target.inventory import Capabilities, Credential, Vps, needs
from clusterspec.target.inventory.tailnet import HEADSCALE_API_CREDENTIAL, Tailnet
from tests.unit.lab.faults.made import target

ROUTE, OTHER = "10.0.3.0/27", "192.0.2.0/24"
FAULTS = discover()


@dataclass
class Live:
    """A VPS with systemd, and the control server on it. The second router serves the route."""

    state: dict[str, Any] = field(
        default_factory=lambda: {
            "accepts": True,
            "runs": True,
            "0": [ROUTE],
            "1": [ROUTE, OTHER],
            "2": [ROUTE],
        }
    )
    name = "the VPS"

    def run(self, argv, **_options):
        printed = {}
        match list(argv):
            case ["sudo", "tailscale", "status", "--json"]:
                peer = {"HostName": "controlplane1", "PrimaryRoutes": [ROUTE]}
                printed = {"BackendState": "Running", "Peer": {"key": peer}}
            case ["sudo", "tailscale", "debug", "prefs"]:
                printed = {"RouteAll": self.state["accepts"]}
            case ["sudo", "tailscale", "set", ("--accept-routes=true" | "--accept-routes=false") as flag]:
                self.state["accepts"] = flag.endswith("true")
            case ["systemctl", ("start" | "stop") as verb, "headscale"]:
                self.state["runs"] = verb == "start"
            case _:
                pytest.fail(f"unexpected: {argv}")
        return Completed(tuple(argv), 0, json.dumps(printed), "")

    def members(self):
        found = (Member(n, f"controlplane{n}", "", (), online=True, approved=self.state[n]) for n in "012")
        return tuple(found) if self.state["runs"] else Refused()


@pytest.fixture
def live(monkeypatch):
    made = Live()
    monkeypatch.setattr(Headscale, "members", lambda _self: made.members())
    monkeypatch.setattr(Headscale, "approve", lambda _self, node, routes: made.state.update({node: routes}))
    return made


def owners(live, service: str | None = "headscale"):
    inventory = replace(
        target().inventory,
        tailnet=Tailnet("https://control.example", ("sudo", "tailscale"), service),
        vps=Vps("systemd"),
        credentials={HEADSCALE_API_CREDENTIAL: Credential(environment="KEY")},
        capabilities=Capabilities(),
    )
    return replace(target(), provider="existing", inventory=inventory, vantages={"vps": live})


@pytest.mark.parametrize(
    ("slug", "changed"),
    [
        ("routes_not_accepted", {"accepts": False}),
        ("route_not_approved", {"1": [OTHER]}),
        ("standbys_not_approved", {"0": [], "2": []}),
        ("control_server_stopped", {"runs": False}),
    ],
)
def test_live_tailnet_fault_is_reverted_from_its_saved_state(live, slug, changed):
    kind, cluster, was = FAULTS[slug].kind, owners(live), dict(live.state)
    assert kind.available(cluster) is None
    memo = json.loads(json.dumps(kind.before(cluster)))
    assert live.state == was
    for _ in range(2):
        kind.inject(cluster, memo)
        assert (live.state, kind.reverted(cluster, memo)) == (was | changed, False)
    with pytest.raises(LookupError, match=r"would change|down already"):
        kind.before(cluster)
    for _ in range(2):
        kind.revert(cluster, memo)
        assert (live.state, kind.reverted(cluster, memo)) == (was, True)


def test_the_control_server_is_stopped_only_if_the_inventory_names_its_service(live):
    assert "tailnet.service" in str(tailnet.ControlStopped().available(owners(live, None)))


@pytest.mark.parametrize("slug", ["router_key_expired", "router_joined_twice", "own_route_accepted"])
def test_lab_only_tailnet_fault_is_unavailable_on_other_clusters(live, slug):
    assert FAULTS[slug].kind.available(owners(live)) == "the target is not a local lab"
    assert "[tailnet]" in str(FAULTS[slug].kind.available(target()))


def test_route_switch_is_available_in_a_lab_or_with_a_tailnet_section(live):
    inventory = owners(live).inventory
    assert (
        needs.explain_first_unmet(inventory, ["route-switch"])
        == needs.explain_first_unmet(target().inventory, ["route-switch"])
        == ""
    )
    assert "[tailnet]" in needs.explain_first_unmet(replace(inventory, tailnet=None), ["route-switch"])
