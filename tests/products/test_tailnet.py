"""The variant `tailnet` of the lab: the specification holds on Tailscale and Headscale, and notices their faults.

The reports are in reports/out/proof/tailnet.
"""

import subprocess

import pytest

from clusterspec.lab import network, topology
from clusterspec.lab.variants.tailnet import control
from clusterspec.target.inventory.tailnet import HEADSCALE_API_CREDENTIAL
from tests.products.variant import VariantLab, red, unnamed
from tests.unit.lab.faults.test_catalogue import SCENARIOS, TARGET

LAB = VariantLab("tailnet")
OWN = {str(name) for name in SCENARIOS if name.feature.startswith("networking/tailnet")}
DISRUPTIVE = (
    *("tailnet-route-handed-over", "tailnet-control-lost", "tailnet-router-lost"),
    *("tailnet-route-restored", "axfr-large-zone", "axfr-without-icmp"),
)
MEMBERS = ("vps", *(node.name for node in TARGET.inventory.controlplanes))
OWN_MARK = "0x80000/0xff0000"
"""tailscaled marks its own packets, so that they stay out of its tunnel."""


def scenarios(report, *options, only=(), faults=()):
    # Only the lab's provider may cut the power.
    inventory = LAB.command("inventory") if "tailnet-router-lost" in only else None
    outcome = LAB.specification(report, *options, only=only, faults=faults, inventory=inventory)
    key = control.credential_paths(LAB.home)[HEADSCALE_API_CREDENTIAL].read_bytes()
    written = (file.read_bytes() for file in (LAB.reports / report).rglob("*") if file.is_file())
    leaked = any(key in text for text in (*written, outcome.said.encode()))
    assert not leaked
    return outcome


def within(host, *argv):
    return network.run_in_namespace(network.netns_name(LAB.name, host), list(argv))


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def test_no_conformance_scenario_fails_or_is_unknown():
    outcome = scenarios("healthy", "-m", "conformance", "-n6")
    assert red(outcome) == {}
    assert {outcome.verdicts[name] for name in (*OWN - {*DISRUPTIVE}, "axfr-grown-zone", "tailnet-mtu")} == {
        "pass"
    }


def test_disruptive_tailnet_scenarios_pass():
    assert scenarios("disruptive", only=DISRUPTIVE).verdicts == dict.fromkeys(DISRUPTIVE, "pass")


def test_a_restarted_client_sends_no_packets_outside_the_lab():
    """Start-up is when it would look for Tailscale's servers. The rule only counts."""
    host, chain = MEMBERS[-1], "outside"
    within(host, "iptables", "-t", "raw", "-N", chain)
    for known in (
        topology.PUBLIC_CIDR,
        TARGET.inventory.cluster.node_network,
        TARGET.inventory.cluster.pod_network,
    ):
        within(host, "iptables", "-t", "raw", "-A", chain, "-d", str(known), "-j", "RETURN")
    within(host, "iptables", "-t", "raw", "-A", chain)
    within(host, "iptables", "-t", "raw", "-A", "OUTPUT", "-m", "mark", "--mark", OWN_MARK, "-j", chain)
    service = LAB.home / "hosts" / host / "root/run/service/tailscaled"
    subprocess.run(["s6-svc", "-wr", "-r", str(service)], check=True)
    assert scenarios("restarted", only=["tailnet-paths-direct"]).verdicts == {"tailnet-paths-direct": "pass"}
    rules = within(host, "iptables", "-t", "raw", "-nvxL", chain).splitlines()[2:]
    public, *_, outside = (int(rule.split()[0]) for rule in rules)
    assert public > 0
    assert outside == 0


@pytest.mark.parametrize("fault", LAB.faults, ids=lambda fault: fault.slug)
def test_each_fault_is_reported_with_its_object(fault):
    spared = sorted(
        name for name in map(str, filter(fault.must_pass, SCENARIOS)) if name in OWN - {*DISRUPTIVE}
    )
    outcome = scenarios(fault.slug, only=(*fault.must_fail, *spared), faults=[fault])
    assert outcome.verdicts == dict.fromkeys(fault.must_fail, "fail") | dict.fromkeys(spared, "pass")
    assert unnamed(outcome, fault) == []
