"""Starts a Docker engine whose only network is the mirror, and whose kind clusters get the available images."""

from __future__ import annotations

import base64
import copy
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import yaml

from clusterspec.core import paths
from clusterspec.target import certificates
from clusterspec.target.programs import conda
from tests.products.throwaway import images, repositories
from tests.products.throwaway.engine import HERE, Engine, start_engine
from tests.products.throwaway.production import RESOLVER, Production
from tests.products.throwaway.public import mirror

IMAGES = (
    *images.NODE_IMAGES,
    *("source-controller", "kustomize-controller", "notification-controller", "helm-controller-stand-in"),
    *("cert-manager-controller", "cert-manager-cainjector", "cert-manager-webhook"),
    *("external-secrets", "traefik", "argocd", "argocd-with-helm", "stand-in"),
)
_HELM_RELEASE_CRD = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: helmreleases.helm.toolkit.fluxcd.io}
spec:
  group: helm.toolkit.fluxcd.io
  names: {kind: HelmRelease, plural: helmreleases, shortNames: [hr]}
  scope: Namespaced
  versions:
    - name: v2
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true, default: {observedGeneration: -1}}
"""


def _render_flux() -> str:
    """Return the equivalent of Flux' install.yaml, with its image names."""
    text = repositories._render_flux().replace("image: clusterspec.lab/", "image: ghcr.io/fluxcd/")
    objects = [*yaml.load_all(text, yaml.CSafeLoader), yaml.safe_load(_HELM_RELEASE_CRD)]
    model = [item for item in objects if item["metadata"]["name"] == "kustomize-controller"]
    helm = yaml.dump_all(copy.deepcopy(model)).replace("kustomize-controller", "helm-controller")
    return f"{yaml.dump_all(objects, Dumper=yaml.CSafeDumper)}---\n{helm}"


def _write_kind_config(folder: Path) -> None:
    """The engine sees the folder socket/ as /socket."""
    bundle = base64.b64encode((folder / "ca.crt").read_bytes()).decode()
    manifests = Path(__file__).with_name("admission.yaml").read_text().replace("CA_BUNDLE", bundle)
    (folder / "socket/admission.yaml").write_text(manifests)
    config = yaml.safe_load((HERE / "node/kind.yaml").read_text())
    mount = {"hostPath": "/socket/admission.yaml", "containerPath": "/kind/manifests/default-cni.yaml"}
    config["nodes"][0]["extraMounts"].append(mount)
    config["featureGates"] = {"MutatingAdmissionPolicy": True}
    config["runtimeConfig"] = {"admissionregistration.k8s.io/v1beta1": "true"}
    (folder / "kind.yaml").write_text(yaml.safe_dump(config))


@contextmanager
def _start_mirror(inputs: Path, folder: Path) -> Iterator[Production]:
    script = f'for ip in {RESOLVER} {mirror.ADDRESS}; do ip addr add $ip/32 dev lo; done; ip link set lo up; exec "$@"'
    command = [sys.executable, "-m", mirror.__name__, inputs, folder]
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-ec", script, "sh", *command],
        cwd=paths.ROOT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout.readline() == b"ready\n", "the mirror did not start; it needs root"
        yield Production(process.pid, folder / mirror.LOG_FILE)


@contextmanager
def start_engine_with_mirror(folder: Path, inputs: Path) -> Iterator[Engine]:
    """Start the engine. `folder` then has kind.yaml and the mirror's files."""
    certificates.create_ca(folder / "ca", "Mirror")
    (folder / "install.yaml").write_text(_render_flux())
    for name in ("wanted.txt", mirror.LOG_FILE):
        (folder / name).touch()
    with start_engine(
        folder, images.build_seed(IMAGES), start_network=partial(_start_mirror, inputs)
    ) as engine:
        _write_kind_config(folder)
        (folder / "bin/helm").symlink_to(conda.programs("helm") / "helm")
        yield engine


def build_trusting_command(engine: Engine, *argv: object, **environment: object) -> list[str]:
    """Like `Engine.build_command`, for a program that trusts only the mirror's CA, also in its subprocesses."""
    script = 'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt; exec "$@"'
    return engine.build_command("sh", "-ec", script, engine.folder / "ca.crt", *argv, **environment)
