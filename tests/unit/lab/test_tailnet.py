"""The variant `tailnet`: only the tunnel leads from the VPS to the cluster, and nothing leads out of the lab."""

import ipaddress
import re
from pathlib import Path

import pytest
import yaml

from clusterspec.lab import provider, topology
from clusterspec.lab.artifacts import pins
from clusterspec.lab.artifacts.build import Artifacts
from clusterspec.lab.lab import Lab
from clusterspec.lab.variants import composition
from clusterspec.target.inventory import load
from clusterspec.target.provider import ProviderOptions


@pytest.fixture
def lab(tmp_path, monkeypatch):
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    inventory = provider.LabProvider(
        load(composition.compose_inventory(["tailnet"])), ProviderOptions()
    ).inventory
    nowhere = Path("/nowhere")
    return Lab(
        "made", inventory, topology.from_inventory(inventory), Artifacts(nowhere, nowhere, {}, {}, nowhere)
    )


def test_tailnet_variant_removes_the_direct_link_to_the_vps(lab):
    vps = lab.topology.host("vps")
    assert [network.name for network in lab.topology.networks] == ["lan", "public"]
    assert ([nic.network for nic in vps.nics], vps.routes) == (["public"], ())
    assert {"headscale-api", "headscale-ca"} <= set(lab.inventory.credentials)


def test_headscale_config_contains_only_lab_addresses(lab):
    text = lab.render("tailnet/headscale.yaml", url=lab.inventory.tailnet.control, port=8080, addresses="x")
    settings = yaml.safe_load(text)
    assert settings["derp"]["urls"] == []
    assert (settings["logtail"]["enabled"], settings["disable_check_updates"]) == (False, True)
    assert re.findall(r"https?://([^:/\s]+)", text) == [lab.front.own_sites[0]]
    addresses = set(map(ipaddress.ip_address, re.findall(r"\d+\.\d+\.\d+\.\d+", text)))
    assert {one for one in addresses if not one.is_loopback} == {lab.inventory.lab.vps_public}


def test_tailscale_is_built_without_its_default_server_addresses():
    loaded = pins.load(variants=["tailnet"])
    client = loaded.module("tailscale")
    (tags,) = (flag.removeprefix("-tags=") for flag in client.settings.flags if flag.startswith("-tags="))
    omitted = {tag.removeprefix("ts_omit_") for tag in tags.split(",")}
    assert omitted >= {"logtail", "netlog", "captiveportal", "portmapper", "clientupdate", "cloud", "aws"}
    assert {edit.file for edit in client.edits} == {"ipn/prefs.go", "net/dnsfallback/dnsfallback.go"}
    # A check would run the program outside the lab.
    assert (client.check, loaded.module("headscale").check) == (None, None)
