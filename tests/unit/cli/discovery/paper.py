"""The lab on paper: the objects of its repository in an API server on loopback, without a machine or a program.

What other programs would add is added here: addresses of load balancers, and the Secrets of External Secrets.
"""

import json
import subprocess
from base64 import b64encode
from collections import ChainMap
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml

from clusterspec.bootstrap.repository.reading.substitution import Variables
from clusterspec.core import paths
from clusterspec.lab.artifacts.build import Artifacts
from clusterspec.lab.images import definitions
from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.topology import from_inventory
from clusterspec.lab.units import kustomization, settings
from clusterspec.lab.units.layer_00_persistent_auth import sealed_files
from clusterspec.lab.units.layer_01_infrastructure import acme, coredns, upstream_registry
from clusterspec.lab.units.layer_02_services import platform_secrets, trust, vault_configuration, zone
from clusterspec.lab.units.layer_03_configuration import relying_parties
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import certificates
from clusterspec.target.inventory import ParsedInventory, load
from tests.unit.probes.servers import serving
from tests.unit.target.kubeconfig_files import written

CANARY = "Y2FuYXJ5IG9mIGEgc2VjcmV0"  # "canary of a secret"
IDENTITY = "0c5a2f5e-6a2f-4a8e-9a4e-3c2f6d1b7e90"
FIXED = {
    "/api": {"versions": ["v1"]},
    "/version": {"gitVersion": load(paths.LAB_INVENTORY).cluster.kubernetes_version},
    "/api/v1/namespaces/kube-system": {"kind": "Namespace", "metadata": {"uid": IDENTITY}},
}
CHARTS = {
    "metallb": (
        ("metallb-controller", "Deployment", "metallb", "metallb-controller"),
        ("metallb-speaker", "DaemonSet", "metallb", "metallb-speaker"),
    ),
    "cert-manager": (
        ("cert-manager", "Deployment", "cert-manager", "cert-manager-controller"),
        ("cert-manager-cainjector", "Deployment", "cainjector", "cert-manager-cainjector"),
        ("cert-manager-webhook", "Deployment", "webhook", "cert-manager-webhook"),
    ),
    "external-dns": (("external-dns", "Deployment", "external-dns", "external-dns"),),
    "external-secrets": (
        ("external-secrets", "Deployment", "external-secrets", "external-secrets"),
        ("external-secrets-webhook", "Deployment", "external-secrets-webhook", "external-secrets"),
    ),
    "sealed-secrets": (
        ("sealed-secrets-controller", "Deployment", "sealed-secrets", "sealed-secrets-controller"),
    ),
}
"""The workloads of the charts, which need the artifacts: name, kind, label app.kubernetes.io/name, and image."""
PLURALS = {
    "GitRepository": "gitrepositories",
    "Ingress": "ingresses",
    "IngressClass": "ingressclasses",
    "StorageClass": "storageclasses",
}


class Objects(dict[tuple[str, str, str], dict[str, Any]]):
    """The objects of a cluster by collection ("/api/v1/nodes"), namespace and name.

    root: the certificate of its authorities (PEM). denied: verbs and resources that the operator may not use.
    """

    root = ""
    denied: frozenset[tuple[str, str]] = frozenset()

    def put(self, item: dict[str, Any], *more: str) -> None:
        """Add or replace an object. more: further keys of a Secret."""
        metadata = item["metadata"]
        kind = item["kind"]
        group = item["apiVersion"]
        path = f"/{'apis' if '/' in group else 'api'}/{group}/{PLURALS.get(kind, f'{kind.lower()}s')}"
        if kind == "Secret":
            names = {**item.get("data", {}), **item.get("stringData", {}), **dict.fromkeys(more)}
            item["data"] = {
                key: b64encode(self.root.encode()).decode() if key.endswith(".crt") else CANARY
                for key in names
            }
            keys = {f"f:{key}": {} for key in item["data"]}
            metadata["managedFields"] = [{"manager": "x", "fieldsV1": {"f:data": {".": {}, **keys}}}]
        self[path, metadata.get("namespace", ""), metadata["name"]] = item


class PaperLab(Lab):
    """A lab whose manifests go to the objects, and whose files are in a temporary folder."""

    folder: Path
    objects: Objects
    port: int

    @property
    def state(self) -> Path:
        return self.folder

    @property
    def persistent(self) -> Path:
        return self.folder

    def api(self) -> Api:
        return Api(self.folder / "kubeconfig", LocalVantage("here"))

    def apply(self, manifest: str) -> str:
        for item in yaml.load_all(manifest, yaml.CSafeLoader):
            if item:
                self.objects.put(item)
        return ""


def built(inventory: ParsedInventory, folder: Path, root: str = "a root certificate") -> Objects:
    """The objects of the lab. root: the certificate of all its authorities (PEM)."""
    lab = empty(inventory, folder, root)
    with served(lab.objects, folder):
        coredns.start(lab)
        platform_secrets.start(lab)
        _by_flux(lab)
    _by_others(lab.objects, inventory)
    return lab.objects


def empty(inventory: ParsedInventory, folder: Path, root: str = "a root certificate") -> PaperLab:
    """The lab after layer 01."""
    objects = Objects()
    objects.root = root
    versions = dict.fromkeys((image.version_of for image in definitions.load()), "1")
    images = {image.name: image.reference(versions) for image in definitions.load()}
    artifacts = Artifacts(folder, folder, images, versions, folder)
    lab = PaperLab("paper", inventory, from_inventory(inventory), artifacts)
    for name, value in (("folder", folder), ("objects", objects)):
        object.__setattr__(lab, name, value)
    _files(lab)
    return lab


def variables(lab: PaperLab) -> dict[str, dict[str, str]]:
    """The ConfigMaps from which Flux takes variables."""
    return {
        "cluster-settings": settings.build_flux_variables(lab),
        "relying-parties-outputs": relying_parties.build_flux_variables(lab),
        "trust-outputs": trust.build_flux_variables(lab),
        "vault-configuration-outputs": vault_configuration.OUTPUTS,
        "zone-outputs": zone.OUTPUTS,
    }


def _by_flux(lab: PaperLab) -> None:
    """Apply the platform's repository as Flux does; a variable without a value remains."""
    known = variables(lab)
    for found in kustomization.read_kustomizations():
        values = ChainMap(*(known[one["name"]] for one in found["spec"]["postBuild"]["substituteFrom"]))
        lab.apply(Variables(values, complete=False).substitute(_rendered(REPOSITORY / found["spec"]["path"])))
    for item in [*lab.objects.values()]:
        if item["kind"] == "HelmRelease":
            _install(lab, item)


@cache
def _rendered(folder: Path) -> str:
    if not (folder / "kustomization.yaml").exists():
        return "---\n".join(file.read_text() for file in folder.glob("*.yaml"))
    return subprocess.run(["kubectl", "kustomize", folder], check=True, capture_output=True, text=True).stdout


def _install(lab: PaperLab, release: dict[str, Any]) -> None:
    values, own = release["spec"]["values"], release["metadata"]
    arguments = [
        *values.get("extraArgs", ()),
        *(f"--domain-filter={one}" for one in values.get("domainFilters", ())),
        *([f"--txt-owner-id={values['txtOwnerId']}"] if "txtOwnerId" in values else []),
    ]
    for name, kind, label, image in CHARTS[own["name"]]:
        given = {"args": arguments, "env": values.get("env", [])} if name == own["name"] else {}
        metadata = {"name": name, "namespace": own["namespace"], "labels": {"app.kubernetes.io/name": label}}
        pod = {
            "metadata": metadata,
            "spec": {"containers": [{"image": lab.artifacts.images[image], **given}]},
        }
        lab.objects.put(
            {"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": {"template": pod}}
        )


def _files(lab: PaperLab) -> None:
    """The root certificates that other units have made."""
    (lab.pki / "shared").mkdir(parents=True)
    certificates.create_ca(lab.pki / "shared/ca", "the cluster's authority")
    needed = (acme.https_ca_file(lab), upstream_registry.ca_file(lab), lab.persistent / "sealing.crt")
    for file in (*needed, *(acme.root_ca_file(lab, name) for name in ("production", "staging"))):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(lab.objects.root)
    sealed_files.manifest_path(lab).write_text(
        json.dumps({"spec": {"encryptedData": {sealed_files.KEY: "sealed"}}})
    )
    for backup in sealed_files.BACKUPS:
        sealed = {"encryptedData": dict.fromkeys(("key", "password"), "sealed")}
        sealed_files.manifest_path(lab, backup).write_text(json.dumps({"spec": sealed}))
    (lab.persistent / "backup_host.pub").write_text("ssh-ed25519 AAAA backup_host")
    name = trust.SECRET
    metadata = {"name": name, "namespace": lab.inventory.services["cert-manager"].namespace}
    lab.objects.put({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"tls.crt": ""}})


def _by_others(objects: Objects, inventory: ParsedInventory) -> None:
    """Add what controllers and kubelets would."""
    for number, node in enumerate(inventory.nodes):
        label = "control-plane" if node.role == "controlplane" else "worker"
        objects.put(
            {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": node.name, "labels": {f"node-role.kubernetes.io/{label}": ""}},
                "spec": {"podCIDR": f"{inventory.cluster.pod_network[number * 256]}/24"},
                "status": {
                    "addresses": [{"type": "InternalIP", "address": str(node.address)}],
                    "nodeInfo": {"osImage": "Debian GNU/Linux 12 (bookworm)"},
                },
            }
        )
    spec = {"cidrs": [str(inventory.cluster.service_network)]}
    kind = {"apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR"}
    objects.put({**kind, "metadata": {"name": "kubernetes"}, "spec": spec})
    for item in [*objects.values()]:
        if item["kind"] == "Service" and (address := _requested(item)):
            item["status"] = {"loadBalancer": {"ingress": [{"ip": address}]}}
        if item["kind"] == "ExternalSecret":
            _sync(objects, item)
        if item["kind"] in {"Deployment", "DaemonSet", "StatefulSet"}:
            names = [node.name for node in inventory.nodes]
            for node in names if item["kind"] == "DaemonSet" else names[-1:]:
                _start(objects, item, node)
    # The first start of Vault adds a key.
    objects.put(
        objects["/api/v1/secrets", inventory.services["vault"].namespace, "instance-unseal-keys"],
        "vault-root",
    )


def _requested(service: dict[str, Any]) -> str:
    return service["metadata"].get("annotations", {}).get("metallb.io/loadBalancerIPs", "")


def _sync(objects: Objects, item: dict[str, Any]) -> None:
    """Write the Secret of an ExternalSecret."""
    target = item["spec"]["target"]
    keys = [one["secretKey"] for one in item["spec"].get("data", ())]
    keys += target.get("template", {}).get("data", {})
    metadata = {"name": target["name"], "namespace": item["metadata"]["namespace"]}
    objects.put({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": dict.fromkeys(keys, "")})


def _start(objects: Objects, workload: dict[str, Any], node: str) -> None:
    """Start a pod of a workload."""
    template, own = workload["spec"]["template"], workload["metadata"]
    metadata = {**template["metadata"], "name": f"{own['name']}-{node}", "namespace": own["namespace"]}
    pod = {"metadata": metadata, "spec": {**template["spec"], "nodeName": node}}
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    objects.put({"apiVersion": "v1", "kind": "Pod", **pod, "status": status})


@contextmanager
def served(objects: Objects, folder: Path) -> Iterator[list[str]]:
    """Serve the objects, with a kubeconfig in the folder; gives the requests as "GET /api/v1/nodes"."""
    asked: list[str] = []

    class Page(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path, partial = urlsplit(self.path).path, "PartialObjectMetadataList" in self.headers["Accept"]
            asked.append(f"{self.command} {path}{' (metadata)' if partial else ''}")
            self.answer(*_found(objects, path, partial=partial))

        def do_POST(self) -> None:
            asked.append(f"{self.command} {self.path}")
            item = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            if item["kind"] == "SelfSubjectAccessReview":
                wanted = item["spec"]["resourceAttributes"]
                item["status"] = {"allowed": (wanted["verb"], wanted["resource"]) not in objects.denied}
            else:
                objects.put(item)
            self.answer(201, item)

        def answer(self, status: int, body: Mapping[str, Any]) -> None:
            data = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        def log_message(self, *_: object) -> None:
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 100

    with serving(Server(("127.0.0.1", 0), Page)) as port:
        written(folder, {"token": "of-the-operator"}, f"http://127.0.0.1:{port}")
        yield asked


def _found(objects: Objects, path: str, *, partial: bool) -> tuple[int, Mapping[str, Any]]:  # noqa: PLR0911
    if path in FIXED:
        return 200, FIXED[path]
    if ("list", path.rpartition("/")[2]) in objects.denied:
        return 403, {"kind": "Status", "reason": "Forbidden", "message": f"{path} is forbidden"}
    if path == "/apis":
        groups = {tuple(each.split("/")[2:4]) for each, _, _ in objects if each.startswith("/apis/")}
        groups.add(("metrics.k8s.io", "v1beta1"))
        named = [(group, {"groupVersion": f"{group}/{version}"}) for group, version in groups]
        # As in MetalLB, the preferred version lacks most kinds.
        return 200, {
            "groups": [
                {"name": group, "preferredVersion": {"groupVersion": f"{group}/v9"}, "versions": [version]}
                for group, version in named
            ]
        }
    kinds = {each: one["kind"] for (each, _, _), one in objects.items() if each.rpartition("/")[0] == path}
    if kinds:
        served = [{"name": each.rpartition("/")[2], "kind": kind} for each, kind in kinds.items()]
        return 200, {"resources": [{**resource, "verbs": ["list"]} for resource in served]}
    start, _, inner = path.partition("/namespaces/")
    space, _, rest = inner.partition("/")
    plural, _, name = rest.partition("/")
    collection = f"{start}/{plural}" if plural else path
    if item := objects.get((collection, space, name)):
        return 200, item
    known = any(each.startswith(collection.rpartition("/")[0]) for each, _, _ in objects)
    if name or not known:
        return 404, {"kind": "Status", "reason": "NotFound", "message": f"{path} not found"}
    here = (one for (each, within, _), one in objects.items() if each == collection and space in {"", within})
    return 200, {"items": [{"metadata": one["metadata"]} if partial else one for one in here]}
