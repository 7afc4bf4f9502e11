"""Find, render and apply the manifests that install Flux or Argo CD."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterable, Sequence
from typing import Any

from clusterspec._throwaway import yaml_files
from clusterspec._throwaway.deployment import Deployment
from clusterspec._throwaway.plan import Plan
from clusterspec._throwaway.workspace import Workspace
from clusterspec.inventory.problem import UserError
from clusterspec.repository.reading import programs
from clusterspec.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.repository.values import Document, get

_TIMEOUT_SECONDS = 600.0
_CONTROLLERS = {"Flux": "kustomize-controller", "Argo CD": "argocd-application-controller"}
_ARGO_INSTALLATION = re.compile(r"argoproj/argo-cd|^argo-cd$")
_FIRST_KINDS = ("CustomResourceDefinition", "Namespace")


def find_installation(deployment: Deployment) -> list[str]:
    """Return the file, Kustomize folder or chart that installs the controller; none if the repository lacks it."""
    repository, name = deployment.repository, _CONTROLLERS[deployment.controller]

    def is_controller(obj: Any) -> bool:
        return obj.kind in {"Deployment", "StatefulSet"} and obj.name == name and obj.get("spec", "selector")

    files = [obj.file for obj in (*deployment.objects, *repository.written) if is_controller(obj)]
    if not files and not deployment.cluster:
        files = [document.file for document in repository.documents if _references_argo(document)]
    if not files:
        return []
    folder = folder_of(files[0])
    entry_points = (*KUSTOMIZATION_FILE_NAMES, "Chart.yaml")
    is_rendered_folder = any(join_path(folder, name) in repository.files for name in entry_points)
    return [folder or "."] if is_rendered_folder else files[:1]


def _references_argo(document: Document) -> bool:
    """Return whether a kustomization or a chart includes Argo CD's manifests or its chart."""
    for key in ("resources", "helmCharts", "dependencies"):
        for entry in get(document.body, key, default=[]):
            if _ARGO_INSTALLATION.search(str(get(entry, "name") or entry)):
                return not document.file.endswith(".lock")
    return False


def render_installation(
    workspace: Workspace, plan: Plan, entries: Sequence[str] | None
) -> list[dict[str, Any]]:
    """Return the manifests of `throwaway.install`, or else of the default installation. Raises UserError."""
    if entries is None and not (entries := find_installation(plan.deployment)):
        texts = [_export_flux(workspace, plan.deployment)]
    else:
        texts = [_render_entry(workspace, plan, entry) for entry in entries]
    manifests = [manifest for text in texts for manifest in yaml_files.iter_manifests(yaml_files.parse(text))]
    for manifest in manifests:
        yaml_files.ensure_mapping(manifest, "metadata").setdefault("namespace", plan.namespace)
    # The controller applies its own custom resources later, in the order that the repository gives.
    built_in = re.compile(r"v1|(apps|batch|policy|autoscaling|[\w.]+\.k8s\.io)/\w+")
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": plan.namespace}}
    return [namespace, *(item for item in manifests if built_in.fullmatch(str(item.get("apiVersion"))))]


def _export_flux(workspace: Workspace, deployment: Deployment) -> str:
    if not deployment.cluster:
        raise UserError(
            "the repository has no manifests that install Argo CD",
            "set throwaway.install to their path, or to the URL of Argo CD's install.yaml",
        )
    if not shutil.which("flux"):
        raise UserError(
            "the repository has no manifests that install Flux, and the flux CLI is not installed",
            "install the flux CLI, or set throwaway.install to the URL of Flux' install.yaml",
        )
    namespace = deployment.cluster.root.key[0] or "flux-system"
    command = ["flux", "install", "--export", f"--namespace={namespace}"]
    if any(obj.kind == "ArtifactGenerator" for obj in deployment.objects):
        command.append("--components-extra=source-watcher")
    return workspace.run(command, workspace.build_environment(), _TIMEOUT_SECONDS)


def _render_entry(workspace: Workspace, plan: Plan, entry: str) -> str:
    def run(*argv: str) -> str:
        return workspace.run(argv, workspace.build_environment(), _TIMEOUT_SECONDS)

    name, is_url = join_path("", entry), "://" in entry
    if not (is_url or name in plan.copy.names or name in plan.deployment.repository.files.folders):
        raise UserError(f"throwaway.install: the repository has no {entry}", "correct the path")
    path = plan.copy.root / name
    try:
        if (path / "Chart.yaml").is_file():
            helm = programs.render_command("helm")[0]
            run(helm, "dependency", "update", str(path))
            return run(
                helm, "template", "argocd", str(path), "--include-crds", f"--namespace={plan.namespace}"
            )
        kustomize = programs.render_command("kustomize")
        if not any((path / file).is_file() for file in KUSTOMIZATION_FILE_NAMES):
            path = _wrap_in_kustomization(workspace, [entry] if is_url else _list_files(plan, name))
        options = ["--load-restrictor=LoadRestrictionsNone"]
        if any("helmCharts" in file.read_text(errors="replace") for file in path.glob("[kK]ustomization*")):
            options += ["--enable-helm", f"--helm-command={programs.render_command('helm')[0]}"]
        return run(*kustomize, *options, str(path))
    except programs.Missing as error:
        raise UserError(f"throwaway.install: {error}", "") from None


def _list_files(plan: Plan, entry: str) -> list[str]:
    names = (name for name in plan.copy.names if entry in {name, folder_of(name)})
    return [
        str(plan.copy.root / name)
        for name in names
        if file_name_of(name).endswith((".yaml", ".yml", ".json"))
    ]


def _wrap_in_kustomization(workspace: Workspace, resources: list[str]) -> Any:
    folder = workspace.folder / "install"
    folder.mkdir(exist_ok=True)
    (folder / KUSTOMIZATION_FILE_NAMES[0]).write_text(json.dumps({"resources": resources}), encoding="utf-8")
    return folder


def apply_manifests(workspace: Workspace, manifests: Iterable[dict[str, Any]]) -> None:
    """Apply manifests, namespaces first, and wait until their CRDs are served. Raises UserError."""

    def run_kubectl(arguments: str, batch: list[dict[str, Any]]) -> None:
        if batch:
            command = ["kubectl", *arguments.split(), "--filename=-"]
            text = yaml_files.format_documents(batch)
            workspace.run(command, workspace.build_environment(), _TIMEOUT_SECONDS, text)

    all_manifests = list(manifests)
    prerequisites = [manifest for manifest in all_manifests if manifest.get("kind") in _FIRST_KINDS]
    rest = [manifest for manifest in all_manifests if manifest.get("kind") not in _FIRST_KINDS]
    run_kubectl("apply --server-side --force-conflicts", [*prerequisites, *rest])
    definitions = [
        {"apiVersion": crd["apiVersion"], "kind": crd["kind"], "metadata": {"name": crd["metadata"]["name"]}}
        for crd in prerequisites
        if crd["kind"] == "CustomResourceDefinition"
    ]
    run_kubectl(f"wait --for=condition=Established --timeout={_TIMEOUT_SECONDS:g}s", definitions)
