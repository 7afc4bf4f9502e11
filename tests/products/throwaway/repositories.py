"""Creates checkouts of the repositories in samples/, with the upstream manifests that they vendor."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from clusterspec.lab.artifacts import build, pins
from clusterspec.lab.artifacts.toolchain import find
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests.products import built

SAMPLES = Path(__file__).with_name("samples")
_CONTROLLER_ARGUMENTS = {
    "source-controller": ["--events-addr=http://notification-controller/"],
    "kustomize-controller": [
        "--events-addr=http://notification-controller/",
        "--requeue-dependency=5s",
        "--concurrent=10",
    ],
    "notification-controller": [],
}


def run_git(checkout: Path, *arguments: str | Path) -> str:
    """Run Git in a checkout, and return its output."""
    identity = ("-c", "user.name=Alice", "-c", "user.email=alice@home.example")
    return subprocess.check_output(["git", "-C", checkout, *identity, *arguments], text=True)


def create_flux_checkout(checkout: Path, *without: str) -> Path:
    """Create the Flux repository. `without` names files in clusters/prod, such as "sso", that are left out."""
    shutil.copytree(SAMPLES / "flux", checkout)
    (checkout / "clusters/prod/flux-system/gotk-components.yaml").write_text(_render_flux())
    (checkout / "infrastructure/controllers/cert-manager.yaml").write_text(_render_cert_manager())
    for name in without:
        (checkout / f"clusters/prod/{name}.yaml").unlink()
    return _commit_all(checkout, "ssh://git@forge.example/home/platform.git")


def create_argocd_checkout(checkout: Path) -> Path:
    """Create the Argo CD repository."""
    shutil.copytree(SAMPLES / "argocd", checkout)
    crds = (
        built.source_of("argocd") / f"manifests/crds/{kind}-crd.yaml"
        for kind in ("application", "appproject")
    )
    (checkout / "bootstrap/crds.yaml").write_text("---\n".join(crd.read_text() for crd in crds))
    return _commit_all(checkout, "git@forge.example:home/argo.git")


def _commit_all(checkout: Path, remote: str) -> Path:
    run_git(checkout, "init", "--quiet", "--initial-branch=main")
    run_git(checkout, "remote", "add", "origin", remote)
    run_git(checkout, "add", "--all")
    run_git(checkout, "commit", "--quiet", "--message=Add the platform")
    return checkout


@cache
def _find_upstream_manifests() -> Path:
    lab_pins, task = pins.load(), Task(silent, "manifests", 1, 1)
    return build._obtain_manifests(lab_pins, find(lab_pins.toolchain), CacheLayout(default_root()), task)


@cache
def _render_flux() -> str:
    """Return the equivalent of `flux install --export` for the lab's controllers."""
    objects = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "flux-system"}}]
    objects += [item for controller in _CONTROLLER_ARGUMENTS for item in _list_flux_objects(controller)]
    for item in objects:
        item["metadata"].setdefault("labels", {})["app.kubernetes.io/part-of"] = "flux"
    return yaml.dump_all(objects, Dumper=yaml.CSafeDumper)


def _list_flux_objects(controller: str) -> Iterator[dict[str, Any]]:
    account = {"name": controller, "namespace": "flux-system"}
    yield {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": dict(account)}
    yield {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": controller},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", **account}],
    }
    for file in sorted((_find_upstream_manifests() / controller).iterdir()):
        for item in filter(None, yaml.load_all(file.read_text(), yaml.CSafeLoader)):
            if item["kind"] != "CustomResourceDefinition":
                item["metadata"]["namespace"] = "flux-system"
            if item["kind"] == "Deployment":
                pod = item["spec"]["template"]["spec"]
                pod["serviceAccountName"] = controller
                pod["securityContext"]["runAsUser"] = 65534
                (container,) = pod["containers"]
                container["image"] = f"clusterspec.lab/{controller}:{pins.load().module(controller).version}"
                container["args"] += _CONTROLLER_ARGUMENTS[controller]
                # On a busy machine, a lost lease or a slow response would restart the controller.
                container["args"].remove("--enable-leader-election")
                del container["livenessProbe"]
                container["readinessProbe"] |= {"periodSeconds": 2, "timeoutSeconds": 5}
            yield item


@cache
def _render_cert_manager() -> str:
    version = pins.load().module("cert-manager").version

    def build_values(program: str) -> dict[str, Any]:
        image = {"repository": f"clusterspec.lab/cert-manager-{program}", "tag": version}
        return {"image": image, "securityContext": {"runAsUser": 65532}}

    without_lease = {"extraArgs": ["--leader-elect=false"]}
    probes = {
        "readinessProbe": {"periodSeconds": 2, "timeoutSeconds": 5},
        "livenessProbe": {"failureThreshold": 30},
    }
    values = (
        build_values("controller")
        | without_lease
        | {
            "installCRDs": True,
            "startupapicheck": {"enabled": False},
            "cainjector": build_values("cainjector") | without_lease,
            "webhook": build_values("webhook") | probes,
        }
    )
    (chart,) = (_find_upstream_manifests() / "charts").glob("cert-manager-*")
    with tempfile.TemporaryDirectory() as home:
        manifests = subprocess.check_output(
            [
                conda.programs("helm") / "helm",
                "template",
                "cert-manager",
                chart,
                "--namespace=cert-manager",
                "--values=-",
            ],
            input=yaml.safe_dump(values),
            env={"HOME": home},
            text=True,
        )
    return "apiVersion: v1\nkind: Namespace\nmetadata: {name: cert-manager}\n" + manifests
