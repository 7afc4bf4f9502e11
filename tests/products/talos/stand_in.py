"""A healthy cluster on loopback: `talos-cluster`, our stand-in for the API of its nodes, and a real API server.

No kubelet runs, so the status of nodes and pods is written here.
"""

from __future__ import annotations

import base64
import json
import re
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

from clusterspec.probes.network import tcp
from clusterspec.probes.nodes.talos import API_PORT
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.inventory import Node
from tests.apiserver.objects import READY, condition
from tests.apiserver.server import ApiServer, started
from tests.products import built
from tests.products.conftest import certificate, running
from tests.unit.probes.servers import Authority

HERE = LocalVantage("here")
NODES = (
    *(Node(f"controlplane{n}", "controlplane", IPv4Address(f"127.39.1.{n + 1}")) for n in range(3)),
    # The first address is the beginning of the second, and so is the name.
    Node("worker1", "worker", IPv4Address("127.39.2.1")),
    Node("worker10", "worker", IPv4Address("127.39.2.10")),
)
ADDRESSES = {one.name: str(one.address) for one in NODES}
PLANES, WORKERS = list(ADDRESSES.values())[:3], list(ADDRESSES.values())[3:]
COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
PODS, MERGE = "/api/v1/namespaces/kube-system/pods", "application/merge-patch+json"
_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
_CONTAINERS = {"containers": [{"name": "app", "image": "example.org/app:1"}]}


def _healthy(node: Node) -> dict[str, Any]:
    controls = node.role == "controlplane"
    return {
        "Version": "v1.11.5",
        "Stage": "running",
        "Memory": 4 << 30,
        "Disk": 38 << 30,
        "Services": dict.fromkeys(("apid", "kubelet", *["etcd"] * controls), "Running"),
        "Members": PLANES * controls,
        "StaticPods": [f"{one}-{node.name}" for one in COMPONENTS] * controls,
        "Extensions": ["tailscale", "schematic", *["zfs", "modules.dep"] * (not controls)],
    }


@dataclass(frozen=True)
class Cluster:
    folder: Path
    server: ApiServer

    @property
    def talosconfig(self) -> Path:
        return self.folder / "talosconfig"

    @property
    def reboots(self) -> list[str]:
        """The addresses of the nodes that were asked to reboot."""
        file = self.folder / "state.json.reboots"
        return file.read_text().split() if file.exists() else []

    def talos(self, *, reader: bool = False, **changed: dict[str, Any]) -> None:
        """Let Talos answer as on healthy nodes, except for what is given by a node's name."""
        nodes = {str(one.address): _healthy(one) | changed.get(one.name, {}) for one in NODES}
        new = self.folder / "state.new"
        new.write_text(
            json.dumps({"Kubeconfig": str(self.folder / "kubeconfig"), "Reader": reader, "Nodes": nodes})
        )
        new.replace(self.folder / "state.json")

    def kubelet(self, name: str, *, ready: str = "True", address: str = "", boots: bool = False) -> None:
        """Report a node as its kubelet does."""
        status = {
            "addresses": [{"type": "InternalIP", "address": address or ADDRESSES[name]}],
            "conditions": [
                condition("Ready", ready, "KubeletReady" if ready == "True" else "KubeletNotReady")
            ],
        }
        booted = {"nodeInfo": {"bootID": str(uuid.uuid4())}} if boots else {}
        self.server.set_status(f"/api/v1/nodes/{name}", status | booted)
        renewed = {"spec": {"renewTime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}"}}
        self.server.request("PATCH", f"{_LEASES}/{name}", renewed, content_type=MERGE)

    def cordon(self, name: str, *, cordoned: bool = True) -> None:
        patch = {"spec": {"unschedulable": cordoned}}
        self.server.request("PATCH", f"/api/v1/nodes/{name}", patch, content_type=MERGE)

    def pod(self, name: str, ready: str) -> None:
        self.server.set_status(f"{PODS}/{name}", READY | {"conditions": [condition("Ready", ready)]})

    def heal(self) -> None:
        self.talos()
        (self.folder / "state.json.reboots").unlink(missing_ok=True)
        for one in NODES:
            self.kubelet(one.name, boots=True)
            self.cordon(one.name, cordoned=False)
        for pod in self.server.request("GET", PODS)["items"]:
            self.pod(pod["metadata"]["name"], "True")


def _objects(server: ApiServer) -> None:
    pods = {"coredns-a": "kube-dns", "kube-proxy-a": "kube-proxy"}
    for one in NODES:
        labels = {"node-role.kubernetes.io/control-plane": ""} if one.role == "controlplane" else {}
        server.request("POST", "/api/v1/nodes", {"metadata": {"name": one.name, "labels": labels}})
        server.request("POST", _LEASES, {"metadata": {"name": one.name}})
        pods |= {f"{app}-{one.name}": app for app in COMPONENTS if labels}
    for name, app in pods.items():
        server.request(
            "POST", PODS, {"metadata": {"name": name, "labels": {"k8s-app": app}}, "spec": _CONTAINERS}
        )
    apps = "/apis/apps/v1/namespaces/kube-system"
    for kind, name, app in (
        ("deployments", "coredns", "kube-dns"),
        ("daemonsets", "kube-proxy", "kube-proxy"),
    ):
        labelled = {"labels": {"k8s-app": app}}
        template = {"metadata": labelled, "spec": _CONTAINERS}
        spec = {"selector": {"matchLabels": labelled["labels"]}, "template": template}
        server.request("POST", f"{apps}/{kind}", {"metadata": {"name": name, **labelled}, "spec": spec})
    server.set_status(f"{apps}/daemonsets/kube-proxy", {"desiredNumberScheduled": 1})


def talosconfig(file: Path, roots: Path, pem: Path) -> Path:
    """Write talosctl's configuration. pem: the client's key and certificate."""
    key, chain = re.split(r"(?=-----BEGIN CERTIFICATE)", pem.read_text(), maxsplit=1)
    texts = {"ca": roots.read_text(), "crt": chain, "key": key}
    context = {name: base64.b64encode(text.encode()).decode() for name, text in texts.items()}
    file.write_text(json.dumps({"context": "it", "contexts": {"it": {"endpoints": PLANES, **context}}}))
    return file


@contextmanager
def serving(folder: Path) -> Iterator[Cluster]:
    """Provide the cluster until the block ends."""
    (folder / "kubernetes").mkdir()
    authority = Authority.made(folder, "talos")
    pem = certificate(authority, *ADDRESSES.values())
    program = built.programs("talos") / "talos-cluster"
    controllers = ("namespace-controller", "serviceaccount-controller")  # a disruptive run has a namespace
    with started(folder / "kubernetes", controllers=controllers) as server:
        cluster = Cluster(folder, server)
        talosconfig(cluster.talosconfig, authority.file, pem)
        # talosctl requires a client certificate in the kubeconfig that a node hands out; the server reads the token.
        handed = json.loads(server.kubeconfig.read_text())
        handed["users"][0]["user"] |= {"client-certificate": str(pem), "client-key": str(pem)}
        (folder / "kubeconfig").write_text(json.dumps(handed))
        _objects(server)
        cluster.heal()
        with running(folder, program, folder / "state.json", pem, authority.file, environment={}):
            eventually(
                lambda: [tcp.connect(HERE, one, API_PORT) for one in ADDRESSES.values()],
                lambda found: all(isinstance(one, tcp.Connected) for one in found),
                expected="every node listens",
                timeouts=Timeouts(within=60.0, every=0.1),
            )
            yield cluster
