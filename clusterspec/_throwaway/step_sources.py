"""Find in the repository what installs the controller, and the steps that come before it."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from clusterspec._throwaway import outside
from clusterspec._throwaway.deployment import Deployment
from clusterspec.inventory._throwaway import Throwaway, ThrowawayStep
from clusterspec.inventory.problem import UserError
from clusterspec.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.repository.reading.paths import (
    NOT_APPLIED_PATH,
    folder_of,
    is_within,
    join_path,
)
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts
from clusterspec.repository.rules._bootstrap import crds
from clusterspec.repository.rules._bootstrap.first_steps import (
    FirstStep,
    list_first_steps,
    read_release,
)
from clusterspec.repository.rules._bootstrap.steps import CRD, OPERATOR, Target
from clusterspec.repository.values import Document, FileLocation, RenderedObject, get

CONTROLLER_CHARTS = ("argo-cd", "argocd-apps", "flux-operator", "flux-instance", "flux2", "flux2-sync")
_CONTROLLERS = {"Flux": "kustomize-controller", "Argo CD": "argocd-application-controller"}
_REMOTE_INSTALLATIONS = {
    "Flux": re.compile(r"fluxcd/flux2/+(?:manifests/install|releases/)"),
    "Argo CD": re.compile(r"argoproj/argo-cd(?!.*/crds)|^argo-cd$"),
}
_MANIFEST_URL = re.compile(r"https://[\w./@+-]+\.ya?ml\b")


def find_installation(deployment: Deployment) -> list[str]:
    """Return the file, Kustomize folder or chart that installs the controller; none if the repository lacks it."""
    repository, name = deployment.repository, _CONTROLLERS[deployment.controller]

    def list_files(objects: Iterable[Any]) -> list[str]:
        workloads = (obj for obj in objects if obj.kind in {"Deployment", "StatefulSet"} and obj.name == name)
        return [obj.file for obj in workloads if obj.get("spec", "selector")]

    pattern = _REMOTE_INSTALLATIONS[deployment.controller]
    files = (
        list_files(deployment.objects)
        or list_files(repository.written)
        or [document.file for document in repository.documents if _references(document, pattern)]
    )
    if not files:
        return []
    # Each root of a repository may have its own version.
    file = max(files, key=lambda file: len(posixpath.commonpath([file, deployment.root])))
    folder = folder_of(file)
    entry_points = (*KUSTOMIZATION_FILE_NAMES, "Chart.yaml")
    is_rendered_folder = any(join_path(folder, name) in repository.files for name in entry_points)
    return [folder or "."] if is_rendered_folder else [file]


def _references(document: Document, pattern: re.Pattern[str]) -> bool:
    """Return whether a kustomization or a chart includes the controller's remote manifests or its chart."""
    for key in ("resources", "helmCharts", "dependencies"):
        for entry in get(document.body, key, default=[]):
            if pattern.search(str(get(entry, "name") or entry)):
                return not document.file.endswith(".lock")
    return False


def find_argo_chart(deployment: Deployment) -> FirstStep | None:
    """Return the chart of Argo CD that a helmfile, Terraform or one of its own Applications installs."""
    repository = deployment.repository
    own_releases = (
        read_release(repository, release) for release in deployment.releases if release.chart == "argo-cd"
    )
    steps = (*list_first_steps(repository), *own_releases)
    return next(
        (step for step in steps if step.kind == "chart" and step.chart == "argo-cd" and step.source), None
    )


def draft_steps(original: Deployment) -> tuple[ThrowawayStep, ...]:
    """Return an entry for each file or folder that declares steps for this cluster."""
    repository, installation = original.repository, find_installation(original)
    roots = [{*cluster.name.split("/")} for cluster in repository.clusters if not cluster.guessed]
    other_clusters = {part for root in roots for part in root} - {*original.root.split("/")}
    entries = (
        ThrowawayStep(**{step.kind: step.place.file})  # pyright: ignore[reportArgumentType]
        for step in list_first_steps(repository)
        if not NOT_APPLIED_PATH.search(step.place.file)
        and other_clusters.isdisjoint(step.place.file.split("/"))
        and not any(is_within(step.place.file, entry) for entry in installation)
        and (step.kind == "manifests" or not explain_omission(step))
    )
    urls = (ThrowawayStep(manifests=url) for _, _, url in _list_scripted_crds(original) if url)
    return tuple(dict.fromkeys((*urls, *entries)))


def _list_scripted_crds(original: Deployment) -> Iterator[tuple[str, FileLocation, str]]:
    """Yield each API group that only a script or guide installs, with the place, and its URL if that is literal."""
    repository = original.repository
    groups = {obj.group for obj in original.objects if crds.needs_crd(obj.group)}
    groups -= {obj.get("spec", "group") for obj in original.objects if obj.kind == CRD}
    groups -= {group for step in list_first_steps(repository) for group in list_groups(step, groups)}
    for group in sorted(groups):
        is_in_chart = any(crds.installs_group(release, group) for release in original.releases)
        if not is_in_chart and (place := crds.find_installation(repository, group)):
            lines = (repository.files.read_lossy(place.file) or "").split("\n")[place.line - 1 : place.line]
            yield group, place, next(iter(_MANIFEST_URL.findall("".join(lines))), "")


def draft_lines(original: Deployment) -> tuple[list[str], list[str]]:
    """Return the TOML lines for `install` and `steps`, and what the user has to do about them."""
    lines, notes = list[str](), list[str]()
    if installation := find_installation(original):
        lines.append(f"install = [{_quote(installation[0])}]")
    elif not (original.cluster or find_argo_chart(original)):
        lines.append('# install = ["https://…/install.yaml"]  # required: the manifests that install Argo CD')
        notes.append("set throwaway.install to the manifests that install Argo CD")
    if entries := draft_steps(original):
        lines += [
            "# These come before the controller. A script runs only if you add { command = [...] }.",
            "steps = [",
        ]
        lines += (f"    {{ {entry.kind} = {_quote(entry.source)} }}," for entry in entries)
        lines.append("]")
    notes += (
        f"{step.place}: the chart of {step.name or 'a release'} is a template; name it in throwaway.steps"
        for entry in entries
        for step in expand_entry(original, entry)
        if not (step.source or explain_omission(step))
    )
    notes += (
        f"{place} installs the CRDs of {group}, but the run executes no script; add them to throwaway.steps"
        for group, place, url in _list_scripted_crds(original)
        if not url
    )
    return lines, notes


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def list_entries(original: Deployment, settings: Throwaway) -> Sequence[ThrowawayStep]:
    return draft_steps(original) if settings.steps is None else settings.steps


def expand_entry(original: Deployment, entry: ThrowawayStep) -> list[FirstStep]:
    """Return the releases of a helmfile or Terraform file, or else the entry as one step. Raises UserError."""
    if entry.kind == "command":
        return []
    files, path = original.repository.files, join_path("", entry.source)
    if entry.kind != "manifests" and path in files and not path.endswith(".tgz"):
        steps = [
            replace(step, kind=entry.kind)
            for step in list_first_steps(original.repository)
            if step.place.file == path and step.kind != "manifests" and entry.name in (None, step.name)
        ]
        if not steps:
            raise UserError(
                f"throwaway.steps: {path} declares no release {entry.name or ''}".strip(),
                "name a helmfile, a Terraform file with a helm_release, or a chart",
            )
        return steps
    step = FirstStep(
        entry.kind,
        FileLocation(entry.source),
        entry.source,
        namespace=entry.namespace or "",
        repository=entry.repository or "",
        version=entry.version or "",
        values=entry.values,
    )
    for file in (file for file in entry.values if join_path("", file) not in files):
        raise UserError(f"throwaway.steps: the repository has no {file}", "correct the path")
    return [replace(step, name=entry.name or step.chart)]


def explain_omission(step: FirstStep) -> str:
    """Return why the run does not install a release of a file, or ""."""
    if step.chart in CONTROLLER_CHARTS:
        return "the run installs the controller and its root objects itself"
    if step.chart == "coredns":
        return "the cluster has its own DNS server"
    if need := outside.classify_name("unavailable", step.chart):
        return f"it needs {need}"
    return (what := outside.classify_name("outside", step.chart)) and f"it {what}"


def list_groups(step: FirstStep, groups: Iterable[str]) -> set[str]:
    return _charts.infer_api_groups(step.chart, groups)


def restrict_assumptions(repository: Repository, original: Deployment, settings: Throwaway) -> Repository:
    """Return `repository` for a simulation in which only the objects of the run's steps exist from the start."""
    entries, source = list_entries(original, settings), original.repository
    groups = {obj.group for obj in source.manifests}
    provided: list[str] = []
    objects: list[RenderedObject] = []
    for step in (step for entry in entries for step in expand_entry(original, entry)):
        path = join_path("", step.source)
        if step.kind == "manifests":
            objects += (
                obj for obj in source.manifests if path in (obj.renderer, obj.file, folder_of(obj.file))
            )
            provided += (
                f"{CRD} *.{group}"
                for group in groups
                if "://" in step.source and crds.is_named_after(path, group)
            )
        elif not explain_omission(step):
            provided += (f"{CRD} *.{group}" for group in list_groups(step, groups))
            if step.kind == "chart":
                provided += (str(Target(OPERATOR, "", group)) for group in list_groups(step, groups))
                provided.append(f"Namespace {step.namespace}")
            for release in (*source.releases, *source.unused_releases):
                if release.local and release.local.folder == path:
                    objects += (
                        obj for obj in release.rendered or () if step.kind == "chart" or obj.kind == CRD
                    )
    provided += (name for obj in objects for name in (str(obj), f"Namespace {obj.namespace}"))
    return replace(
        repository,
        provided=(*repository.provided, *sorted({*provided})),
        trusts_mentions=any(entry.command for entry in entries),
    )
