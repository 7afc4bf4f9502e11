"""The sources of a draft beside the lab: charts' workloads, Talos, the VPS and a repository."""

import json
import tomllib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from clusterspec.cli.discovery import front, machines
from clusterspec.cli.discovery.draft import DiscoverySources, build_draft
from clusterspec.cli.discovery.fact import Fact
from clusterspec.probes.vantage import Completed
from clusterspec.target.inventory.load import validate_document
from tests.architecture.code import ROOT
from tests.unit.cli.discovery import owners, paper
from tests.unit.cli.discovery.measure import confirmed, measure
from tests.unit.cli.discovery.strangers import moved
from tests.unit.cli.discovery.town import Town

GIVEN = ("cluster.name", "cluster.kubernetes_version", "cluster.identity", "credentials.kubeconfig.file")
"""What this cluster has from the test."""


def values(facts: Sequence[Fact]) -> Mapping[str, object]:
    """The first fact of each key."""
    return {fact.key: fact.value for fact in reversed(facts)}


def test_products_installed_from_their_helm_charts_are_discovered(tmp_path: Path) -> None:
    example = ROOT / "inventories/example-live.toml"
    owner = validate_document(
        tomllib.loads(example.read_text().replace("# firecrawl =", "firecrawl =")), example
    )
    with paper.served(owners.built(owner), tmp_path):
        vip = str(owner.vips.api)
        place = Town(printed="[]", ports={vip: moved(tmp_path / "kubeconfig", vip)})
        sources = DiscoverySources(tmp_path / "kubeconfig", place, tmp_path / "mine.toml")
        made, found = build_draft(sources), measure(confirmed(sources), owner)
    assert found.wrong.keys() - set(GIVEN) == set(), str(found)
    assert [key for key in found.missing if key.startswith("services.")] == [
        "services.gitea.upload_megabytes"
    ]
    administrator = tomllib.loads(made.text)["credentials"]["gitea-admin"]["kubernetes_secret"]
    assert administrator["name"] == "gitea-admin-token", "a token outlasts the password beside it"
    assert "rebuild.layers" not in made.text, "the layers of the example are not those of every cluster"
    assert found.shares[0] >= 0.8, str(found)
    assert [
        key for key in found.missing if key.startswith(("metrics.", "alerts.", "logs.", "dashboards."))
    ] == []


PRINTED = {
    "resolvers": [{"node": "10.0.1.1", "spec": {"dnsServers": ["1.1.1.1", "8.8.8.8"]}}],
    "routes": [
        {"spec": {"family": "inet4", "dst": "", "gateway": "10.0.0.1", "outLinkName": "eth0"}},
        {"spec": {"family": "inet4", "dst": "10.0.0.0/16", "gateway": "", "outLinkName": "eth0"}},
        {"spec": {"family": "inet4", "dst": "10.244.1.0/24", "gateway": "10.0.1.2", "outLinkName": "eth0"}},
        {"spec": {"family": "inet6", "dst": "fe80::/64", "gateway": "", "outLinkName": "eth0"}},
    ],
}
LISTED = "NODE       NAME\n10.0.1.1   .\n10.0.1.1   docker.io\n10.0.1.1   ghcr.io\n"


class Talos:
    """A workstation whose talosctl prints what that of Talos 1.9 does."""

    name = "the operator's workstation"

    def run(self, argv: Sequence[str], **_how: Any) -> Completed:
        *_, verb, what = (word for word in argv if word not in ("-o", "json"))
        said = "\n".join(json.dumps(one, indent=4) for one in PRINTED.get(what, ()))
        return Completed(tuple(argv), 0, said if verb == "get" else LISTED, "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> Any:
        raise NotImplementedError(host, port, timeout)


def test_network_resolvers_and_mirrors_are_discovered_from_a_talos_node() -> None:
    found = values(list(machines.discover_talos_settings(Talos(), Path("/talosconfig"), "10.0.1.1")))
    assert found == {
        "credentials.talosconfig.file": "/talosconfig",
        "node.resolvers": ["1.1.1.1", "8.8.8.8"],
        "cluster.node_network": "10.0.0.0/16",
        "cluster.gateway": "10.0.0.1",
        "node.interface": "eth0",
        "registry.mirrored": ["docker.io", "ghcr.io"],
    }


def test_systemd_services_of_a_vps_are_discovered() -> None:
    said = """--clusterspec-init
systemd
--clusterspec-addresses
2: eth0    inet 172.235.48.86/24 brd 172.235.48.255 scope global eth0
3: tailscale0    inet 100.64.0.3/32 scope global tailscale0
--clusterspec-listeners
LISTEN 0 511 0.0.0.0:443 0.0.0.0:* users:(("nginx",pid=73,fd=5),("nginx",pid=72,fd=5))
LISTEN 0 128 172.235.48.86:53 0.0.0.0:* users:(("pdns_server",pid=90,fd=7))
--clusterspec-units
72 0::/system.slice/nginx.service
90 0::/system.slice/pdns@main.service
--clusterspec-sites
agentydragon.com www.agentydragon.com;
*.test-cluster.agentydragon.com;
git.test-cluster.agentydragon.com;
--clusterspec-metrics
"""
    assert values(list(front.parse_vps_facts(said, "test-cluster.agentydragon.com"))) == {
        "vps.services": "systemd",
        "vantages.vps.address": "172.235.48.86",
        "vantages.vps.tailnet_address": "100.64.0.3",
        "vps.name_server": "pdns@main",
        "vps.proxy": "nginx",
        "vps.own_sites": ["agentydragon.com", "www.agentydragon.com"],
    }
