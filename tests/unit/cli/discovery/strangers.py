"""The lab on paper as a stranger's cluster: as it is, or with other names, networks and namespaces, and one worker."""

import json
import re
import tomllib
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import tomli_w

from clusterspec.cli.discovery.draft import DiscoverySources
from clusterspec.target.inventory import ParsedInventory, load
from clusterspec.target.inventory.load import validate_document
from tests.unit.cli.discovery import paper, town
from tests.unit.cli.discovery.measure import LAB, truth
from tests.unit.probes.sites import sites

VALUES = {
    "nginx": "outside",
    "proxmox-csi-retain": "fast",
    "letsencrypt-prod": "public",
    "ingress-pool": "front",
    "dns-pool": "names",
    "services-pool": "others",
}
PARTS = {
    "test-cluster.agentydragon.com": "home.example.net",
    "agentydragon.com": "example.net",
    "10.0.0.0/8": "172.16.0.0/12",
    "10.244.0.0/16": "10.42.0.0/16",
    "10.244.": "10.42.",
    "10.96.0.0/12": "10.43.0.0/16",
    "10.0.": "172.20.",
    "controlplane0": "alpha",
    "controlplane1": "beta",
    "controlplane2": "gamma",
    "worker0": "delta",
    "platform-users": "staff",
    "gitea-admins": "git-masters",
}
"""Parts of texts, replaced in this order."""
SPACES = {
    "vault": "safe",
    "gitea": "code",
    "dns-system": "zones",
    "metallb-system": "lan",
    "identity": "people",
}
GONE = "worker1"


@dataclass(frozen=True)
class Stranger:
    """A cluster, and what its owner would write. asked: the requests to its API."""

    sources: DiscoverySources
    truth: ParsedInventory
    objects: paper.Objects
    asked: list[str]


def renamed(value: Any, key: str = "") -> Any:
    """A document with other names, and one worker."""
    if isinstance(value, dict):
        return {renamed(name): renamed(each, name) for name, each in value.items()}
    if isinstance(value, list):
        return [renamed(each) for each in value if not (isinstance(each, dict) and each.get("name") == GONE)]
    if not isinstance(value, str) or key == "proxy":
        return value
    if key == "namespace":
        return SPACES.get(value, value)
    value = VALUES.get(value, value)
    for before, after in PARTS.items():
        value = value.replace(before, after)
    return value


@contextmanager
def stranger(folder: Path, *, other: bool) -> Iterator[Stranger]:
    """Serve the cluster. other: with other names."""
    change = renamed if other else lambda value: value
    document = tomllib.loads(LAB.read_text())
    (folder / "lab.toml").write_text(tomli_w.dumps(change(document)))
    lab = load(folder / "lab.toml")
    hosts = sorted(
        {change(host) for host in re.findall(r"[a-z]+\.test-cluster\.agentydragon\.com", LAB.read_text())}
    )
    with ExitStack() as stack:
        web = stack.enter_context(sites(folder, hosts, town.logins(lab)))
        objects = paper.built(load(LAB), folder, web.roots.read_text())
        if other:
            kept = ((key, item) for key, item in objects.items() if key[2] != GONE)
            objects = paper.Objects(
                {
                    (path, SPACES.get(space, space), renamed(name)): renamed(item)
                    for (path, space, name), item in kept
                }
            )
        asked = stack.enter_context(paper.served(objects, folder))
        own, public = (stack.enter_context(town.name_server(each)) for each in town.zones(lab))
        workstation = town.Town(
            printed=town.routes(lab),
            ports={
                str(lab.vips.api): moved(folder / "kubeconfig", str(lab.vips.api)),
                str(lab.vips.ingress): web.port,
                str(lab.vips.dns): own,
                str(lab.lab.resolver): public,
            },
        )
        vps = town.Town("the VPS", printed=town.vps(lab))
        sources = DiscoverySources(
            folder / "kubeconfig", workstation, folder / "mine.toml", ssh="root@vps.example", vps=vps
        )
        whole = truth(change(document), identity=paper.IDENTITY, kubeconfig=folder / "kubeconfig")
        whole["probe"]["image"] = "clusterspec.lab/busybox:1"
        whole["backups"] = {"vault": f"{lab.services['vault'].namespace}/vault-snapshot"}
        yield Stranger(sources, validate_document(whole, sources.path), objects, asked)


def moved(kubeconfig: Path, server: str) -> int:
    """Let the kubeconfig name the VIP, and the cluster; return the port that it named."""
    content = json.loads(kubeconfig.read_text())
    port = int(content["clusters"][0]["cluster"]["server"].rpartition(":")[2])
    content["clusters"][0] = {"name": "lab", "cluster": {"server": f"http://{server}:6443"}}
    content["contexts"][0]["context"]["cluster"] = "lab"
    kubeconfig.write_text(json.dumps(content))
    return port
