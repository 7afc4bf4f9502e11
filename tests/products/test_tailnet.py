"""The variant `tailnet` of the lab: the specification holds on Tailscale and Headscale, and notices their faults.

The reports are in reports/out/proof/tailnet.
"""

import json
import os
import subprocess
import sys
from fnmatch import fnmatchcase

import pytest

from clusterspec.faults.fault import discover
from clusterspec.faults.words import filled
from clusterspec.inventory.tailnet import API_KEY
from clusterspec.provisioning.lab import network, topology
from clusterspec.provisioning.lab.lab import HOME
from clusterspec.provisioning.lab.variants.tailnet import control
from tests import shared_lab as labs
from tests.unit.faults.test_catalogue import SCENARIOS, TARGET

NAME = f"tailnet-{labs.CHECKOUT}"
OUT = labs.REPORTS / "tailnet"
FAULTS = {slug: fault for slug, fault in discover().items() if fault.variant == "tailnet"}
OWN = {str(name) for name in SCENARIOS if name.feature.startswith("networking/tailnet")}
DISRUPTIVE = (
    *("tailnet-route-handed-over", "tailnet-control-lost", "tailnet-router-lost"),
    *("tailnet-route-restored", "axfr-large-zone"),
)
MEMBERS = ("vps", *(node.name for node in TARGET.inventory.controlplanes))
OWN_MARK = "0x80000/0xff0000"
"""tailscaled marks its own packets, so that they stay out of its tunnel."""


def run(*words):
    environment = {**os.environ, "CLUSTERSPEC_LAB_NAME": NAME}
    argv = [sys.executable, "-m", *words]
    return subprocess.run(argv, cwd=labs.ROOT, env=environment, capture_output=True, text=True, check=False)


def lab(command):
    done = run("clusterspec", "lab", command, "--variant=tailnet")
    assert done.returncode == 0, (done.stderr + done.stdout)[-6000:]
    return done.stdout.strip()


def scenarios(name, *options):
    results = OUT / name / "results.json"
    results.unlink(missing_ok=True)
    chosen = (f"--inventory={lab('inventory')}", f"--run-dir={results.parent}")
    done = run("pytest", "--keep", *chosen, *options)
    assert results.exists(), (done.stderr + done.stdout)[-6000:]
    key = control.files(HOME / NAME)[API_KEY].read_bytes()
    written = (file.read_bytes() for file in results.parent.rglob("*") if file.is_file())
    leaked = any(key in text for text in (*written, done.stdout.encode(), done.stderr.encode()))
    assert not leaked
    return {each["id"]: each for each in json.loads(results.read_text())["scenarios"]}


def verdicts(found):
    return {name: each["verdict"] for name, each in found.items()}


def within(host, *argv):
    return network.within(network.namespace(NAME, host), list(argv))


@pytest.fixture(scope="module", autouse=True)
def _built():
    try:
        lab("down")
        lab("up")
        yield
    finally:
        lab("down")


def test_conformance_has_no_red_and_no_unknown():
    found = verdicts(scenarios("conformance", "-m", "conformance", "-n6"))
    assert {name: one for name, one in found.items() if one not in {"pass", "planned", "unsupported"}} == {}
    assert {found[name] for name in (*OWN - {*DISRUPTIVE}, "axfr-grown-zone", "tailnet-mtu")} == {"pass"}


def test_the_route_survives_its_disruptions():
    found = scenarios("disruptive", *(f"--scenario={name}" for name in DISRUPTIVE))
    assert verdicts(found) == dict.fromkeys(DISRUPTIVE, "pass")


def test_a_restarted_client_sends_only_to_the_lab():
    """Start-up is when it would look for Tailscale's servers. The rule only counts."""
    host, chain = MEMBERS[-1], "outside"
    within(host, "iptables", "-t", "raw", "-N", chain)
    for known in (
        topology.PUBLIC,
        TARGET.inventory.cluster.node_network,
        TARGET.inventory.cluster.pod_network,
    ):
        within(host, "iptables", "-t", "raw", "-A", chain, "-d", str(known), "-j", "RETURN")
    within(host, "iptables", "-t", "raw", "-A", chain)
    within(host, "iptables", "-t", "raw", "-A", "OUTPUT", "-m", "mark", "--mark", OWN_MARK, "-j", chain)
    service = HOME / NAME / "hosts" / host / "root/run/service/tailscaled"
    subprocess.run(["s6-svc", "-wr", "-r", str(service)], check=True)
    assert verdicts(scenarios("restarted", "--scenario=tailnet-paths-direct")) == {
        "tailnet-paths-direct": "pass"
    }
    rules = within(host, "iptables", "-t", "raw", "-nvxL", chain).splitlines()[2:]
    public, *_, outside = (int(rule.split()[0]) for rule in rules)
    assert public > 0
    assert outside == 0


@pytest.mark.parametrize("slug", FAULTS)
def test_a_fault_is_named_with_its_object(slug):
    fault = FAULTS[slug]
    spared = sorted(
        name for name in map(str, filter(fault.must_pass, SCENARIOS)) if name in OWN - {*DISRUPTIVE}
    )
    found = scenarios(
        slug, f"--fault={slug}", *(f"--scenario={name}" for name in (*fault.must_fail, *spared))
    )
    assert verdicts(found) == dict.fromkeys(fault.must_fail, "fail") | dict.fromkeys(spared, "pass")
    unnamed = {
        name: found[name]["diagnosis"]
        for name in fault.must_fail
        if not any(
            fault.cause in {cause["reason"], cause.get("slug")}
            and fnmatchcase(cause["object"], filled(TARGET, fault.object))
            for cause in found[name]["diagnosis"]
        )
    }
    assert unnamed == {}
