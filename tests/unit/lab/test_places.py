"""Vantage points and the power switch of an inventory."""

import sys
from collections.abc import Mapping
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from clusterspec.probes.network import proxy_variables
from clusterspec.probes.vantage import ExecVantage, LocalVantage, NamespaceVantage, Vantage
from clusterspec.target import vantages
from clusterspec.target.inventory import ParsedInventory, PowerCommands, Service, VantageSpec, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.power import CommandPower
from clusterspec.target.target import Target

GOOD = Path(__file__).parents[1] / "target/inventory/good"
EVERYTHING = load(GOOD / "with_everything.toml")
MINIMAL = load(GOOD / "minimal.toml")
HERE = VantageSpec(kind="local")


def target(inventory: ParsedInventory) -> Target:
    return Target("it", "existing", inventory, Path("/kubeconfig"), "uid", vantages.open_all(inventory))


def test_namespace_ssh_and_local_vantage_points_are_opened() -> None:
    assert vantages.open_all(EVERYTHING) == {
        "workstation": NamespaceVantage("the operator's workstation", "desk", ("10.0.0.1",), whole=True),
        "vps": ExecVantage(
            "the VPS",
            (
                *("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10"),
                *("-o", "IdentitiesOnly=yes", "-i", str(GOOD / "files" / "id_ed25519")),
                *("root@vps.example.org", "--"),
            ),
            joined=True,
        ),
        "internet": LocalVantage("the public internet"),
    }


def clients(address: str, workstation: VantageSpec = HERE) -> Mapping[str, Vantage]:
    """The vantage points of an inventory whose websites are on loopback, with a VPS at this address."""
    vps = replace(EVERYTHING.vantages["vps"], address=IPv4Address(address))
    places, websites = {"workstation": workstation, "vps": vps}, {"site": Service("site", host="localhost")}
    return vantages.open_with_internet_fallback(replace(EVERYTHING, vantages=places, services=websites))


def test_workstation_substitutes_for_a_missing_internet_vantage_point() -> None:
    name = "the operator's workstation instead of the public internet"
    assert clients("127.0.0.1")["internet"] == LocalVantage(name)
    # Names that do not resolve are a finding of scenarios.
    nowhere = VantageSpec(kind="namespace", namespace="no-such-namespace")
    assert clients("127.0.0.1", nowhere)["internet"] == NamespaceVantage(name, "no-such-namespace")


def test_vps_substitutes_for_the_internet_if_dns_records_bypass_it() -> None:
    found = clients("198.51.100.7")
    assert isinstance(found["vps"], ExecVantage)
    assert found["internet"] == replace(found["vps"], name="the VPS instead of the public internet")


def test_no_internet_fallback_is_added_if_one_is_configured_or_the_inventory_is_minimal() -> None:
    assert vantages.open_with_internet_fallback(EVERYTHING) == vantages.open_all(EVERYTHING)
    assert set(vantages.open_with_internet_fallback(MINIMAL)) == {"workstation"}


def test_ssh_without_a_user_or_a_key_leaves_both_to_its_configuration() -> None:
    spec = replace(EVERYTHING.vantages["vps"], user=None, identity_file=None)
    opened = vantages.open_all(replace(EVERYTHING, vantages={"vps": spec}))["vps"]
    assert isinstance(opened, ExecVantage)
    assert opened.prefix == ("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "vps.example.org", "--")


def test_pod_exec_runs_in_the_workstation_namespace() -> None:
    inside = vantages.in_pod(target(EVERYTHING), "dns-system", "powerdns-0", container="pdns")
    kubectl = (
        "kubectl",
        "--kubeconfig=/kubeconfig",
        "exec",
        "-i",
        "-n",
        "dns-system",
        "powerdns-0",
        "-c",
        "pdns",
        "--",
    )
    assert inside.prefix == (
        *proxy_variables.build_direct_prefix(),
        "nsenter",
        "--net=/run/netns/desk",
        "--",
        *kubectl,
    )
    assert inside.name == "the pod dns-system/powerdns-0"


def test_pod_exec_runs_kubectl_directly_on_a_local_workstation() -> None:
    inside = vantages.in_pod(target(MINIMAL), "site", "deployment/site")
    assert inside.prefix == (
        "kubectl",
        "--kubeconfig=/kubeconfig",
        "exec",
        "-i",
        "-n",
        "site",
        "deployment/site",
        "--",
    )


def test_node_is_reached_through_the_probe_pod() -> None:
    inside = vantages.on_node(target(EVERYTHING), "worker0", "node-probe-x7k2p")
    assert inside.name == "the node worker0"
    assert inside.prefix[-4:] == ("-n", "clusterspec-probe", "node-probe-x7k2p", "--")


def test_node_access_requires_a_probe_section() -> None:
    with pytest.raises(UserError, match=r"has no \[probe\]"):
        vantages.on_node(target(MINIMAL), "worker0", "pod")


def switch(tmp_path: Path) -> CommandPower:
    """A power switch that stores its state as one file for each node."""
    code = (
        "import pathlib, sys\n"
        f"plug = pathlib.Path({str(tmp_path)!r}, sys.argv[2])\n"
        "if sys.argv[1] == 'on': plug.touch()\n"
        "if sys.argv[1] == 'off': plug.unlink(missing_ok=True)\n"
        "if sys.argv[1] == 'status': print('on' if plug.exists() else 'off')\n"
    )
    command = (sys.executable, "-c", code)
    commands = PowerCommands(*((*command, verb, "{node}") for verb in ("off", "on", "status")))
    made = CommandPower.of(replace(EVERYTHING, power=commands))
    assert made is not None
    return made


def test_power_command_rejects_a_node_that_is_not_in_the_inventory(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="the inventory has no node 'atlas'"):
        switch(tmp_path).off("atlas")


def test_no_power_switch_exists_without_power_commands() -> None:
    assert CommandPower.of(MINIMAL) is None
