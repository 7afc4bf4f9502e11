"""The parts of the lab around the cluster: networks, parent zones, ACME authorities."""

from dataclasses import replace
from pathlib import Path

import pytest
from cryptography import x509

from clusterspec.lab import network, topology
from clusterspec.lab.artifacts.build import Artifacts
from clusterspec.lab.lab import Lab
from clusterspec.lab.topology import Route
from clusterspec.lab.units.layer_01_infrastructure import acme, parent_zone, registry_mirrors
from clusterspec.target import certificates
from clusterspec.target.inventory import load
from clusterspec.target.inventory.cni import Cilium, Cni

ROOT = Path(__file__).parents[3]


@pytest.fixture
def lab() -> Lab:
    inventory = load(ROOT / "inventories" / "lab.toml")
    nowhere = Path("/nowhere")
    return Lab(
        "cs-test", inventory, topology.from_inventory(inventory), Artifacts(nowhere, nowhere, {}, {}, nowhere)
    )


def test_gateway_joins_every_network_and_masquerades_only_on_the_public_one(lab: Lab) -> None:
    gateway = lab.topology.host("gateway")
    assert {nic.network for nic in gateway.nics} == {each.name for each in lab.topology.networks}
    assert [nic.network for nic in gateway.nics if nic.device == gateway.hides_behind] == ["public"]
    assert [host.name for host in lab.topology.hosts if host.hides_behind] == ["gateway"]


def test_only_the_vps_has_a_route_to_the_advertised_network(lab: Lab) -> None:
    advertised = str(lab.inventory.routes.advertised)
    ways = {
        host.name: route for host in lab.topology.hosts for route in host.routes if route.to == advertised
    }
    assert ways == {"vps": Route(advertised, topology.GATEWAY_TAILNET_IP, advmss=1460)}


def test_vps_route_sets_no_mss_override_with_cilium() -> None:
    inventory = replace(
        load(ROOT / "inventories" / "lab.toml"), cni=Cni(cilium=Cilium(replaces_kube_proxy=True))
    )
    assert [route.advmss for route in topology.from_inventory(inventory).host("vps").routes] == [0]


def test_route_is_formatted_as_an_ip_route_command() -> None:
    assert network._route_command(Route("default", "10.0.0.1")) == "route add default via 10.0.0.1"
    assert network._route_command(Route("10.0.3.0/27", "100.64.0.1", 1460)) == (
        "route add 10.0.3.0/27 via 100.64.0.1 advmss 1460"
    )


def test_root_and_tld_zones_delegate_to_the_parent_name_server(lab: Lab) -> None:
    assert parent_zone.build_zone_records(lab, "") == [
        "com. IN NS ns.parent.example.",
        "example. IN NS ns.parent.example.",
    ]
    assert parent_zone.build_zone_records(lab, "com") == ["agentydragon.com. IN NS ns.parent.example."]


def test_parent_zone_has_the_delegation_glue_and_vps_site_records(lab: Lab) -> None:
    vps = lab.inventory.lab.vps_public
    assert parent_zone.build_zone_records(lab, "agentydragon.com") == [
        "test-cluster.agentydragon.com. IN NS ns1.test-cluster.agentydragon.com.",
        "test-cluster.agentydragon.com. IN NS ns2.test-cluster.agentydragon.com.",
        f"ns1.test-cluster.agentydragon.com. IN A {vps}",
        f"ns2.test-cluster.agentydragon.com. IN A {vps}",
        f"agentydragon.com. IN A {vps}",
    ]


def test_both_acme_servers_have_a_public_dns_record(lab: Lab) -> None:
    internet = lab.inventory.lab.internet
    records = parent_zone.build_zone_records(lab, "example")
    assert {f"acme.example. IN A {internet}", f"acme-staging.example. IN A {internet}"} <= set(records)


def test_mirrored_registry_has_a_public_dns_record(lab: Lab) -> None:
    (name,) = lab.inventory.registry.mirrored if lab.inventory.registry else ("none",)
    assert f"{name}. IN A {lab.inventory.lab.internet}" in parent_zone.build_zone_records(lab, "example")
    assert (
        registry_mirrors.mirror_url(lab) == "https://registry.test-cluster.agentydragon.com/docker-hub-proxy"
    )


def test_acme_root_ca_file_is_in_the_lab_state_folder(lab: Lab) -> None:
    assert acme.root_ca_file(lab, "staging") == lab.state / "acme" / "staging-roots.pem"


def test_ca_is_created_once_and_signs_server_certificates(tmp_path: Path) -> None:
    certificates.create_ca(tmp_path / "ca", "an authority")
    made = (tmp_path / "ca.crt").read_bytes()
    certificates.create_ca(tmp_path / "ca", "an authority")
    assert (tmp_path / "ca.crt").read_bytes() == made
    certificates.issue_certificate(
        tmp_path / "ca", tmp_path / "web", "www", serves=("www.example.org", "192.0.2.1")
    )
    signed = x509.load_pem_x509_certificate((tmp_path / "web.crt").read_bytes())
    signed.verify_directly_issued_by(x509.load_pem_x509_certificate(made))
    names = signed.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert names.get_values_for_type(x509.DNSName) == ["www.example.org"]
    assert [str(address) for address in names.get_values_for_type(x509.IPAddress)] == ["192.0.2.1"]
    assert (tmp_path / "web.key").stat().st_mode & 0o077 == 0
