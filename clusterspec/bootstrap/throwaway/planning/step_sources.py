"""Find in the repository what installs the controller, and the steps that come before it."""

import json
import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, folder_of, is_within, join_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import crds
from clusterspec.bootstrap.repository.simulation.first_steps import FirstStep, list_first_steps, read_release
from clusterspec.bootstrap.repository.simulation.steps import CRD, OPERATOR, Target
from clusterspec.bootstrap.repository.values import Document, FileLocation, RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.applications import FLUX_CHARTS
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, name_release
from clusterspec.bootstrap.throwaway.rewrite import outside
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway, ThrowawayStep

CONTROLLER_CHARTS = ("argo-cd", "argocd-apps", *FLUX_CHARTS)
DEFAULT_ARGO_CHART = FirstStep(
    "chart",
    FileLocation("throwaway.install"),
    "argo-cd",
    name="argocd",
    repository="https://argoproj.github.io/argo-helm",
    # With these options, Kustomize renders in the cluster what it has rendered for the plan.
    values=(
        {
            "configs": {
                "cm": {"kustomize.buildOptions": "--enable-helm --load-restrictor LoadRestrictionsNone"}
            }
        },
    ),
)
_CONTROLLERS = {"Flux": "kustomize-controller", "Argo CD": "argocd-application-controller"}
_REMOTE_INSTALLATIONS = {
    "Flux": re.compile(r"fluxcd/flux2/+(?:manifests/install|releases/)"),
    "Argo CD": re.compile(r"argoproj/argo-cd(?!.*/crds)|^argo-cd$"),
}
_MANIFEST_URL = re.compile(r"https://[\w./@+-]+\.ya?ml\b")
_AWAITED_KINDS = re.compile(
    rf"Secret|ConfigMap|Namespace|ServiceAccount|{CRD}|.*Class|PersistentVolume.*|.*Store|.*Issuer"
)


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
    if not list_files(deployment.objects):
        files = [file for file in files if _list_other_clusters(deployment).isdisjoint(file.split("/"))]
    if not files:
        return []
    # Each root of a repository may have its own version.
    file = max(files, key=lambda file: len(posixpath.commonpath([file, deployment.root])))
    folder = folder_of(file)
    entry_points = (*KUSTOMIZATION_FILE_NAMES, "Chart.yaml")
    is_rendered_folder = any(join_path(folder, name) in repository.files for name in entry_points)
    return [folder or "."] if is_rendered_folder else [file]


def _list_other_clusters(deployment: Deployment) -> set[str]:
    """Return the folder names that only the roots of the other clusters have."""
    roots = (cluster.name.split("/") for cluster in deployment.repository.clusters if not cluster.guessed)
    return {part for root in roots for part in root} - {*deployment.root.split("/")}


def _references(document: Document, pattern: re.Pattern[str]) -> bool:
    """Return whether a kustomization or a chart includes the controller's remote manifests or its chart."""
    for key in ("resources", "helmCharts", "dependencies"):
        for entry in get(document.body, key, default=[]):
            if pattern.search(str(get(entry, "name") or entry)):
                return not document.file.endswith(".lock")
    return False


def find_argo_chart(deployment: Deployment) -> FirstStep:
    """Return the chart of Argo CD that a helmfile, Terraform or an Application installs, or else the latest one."""
    repository = deployment.repository
    own_releases = (
        read_release(repository, release) for release in deployment.releases if release.chart == "argo-cd"
    )
    steps = (*list_first_steps(repository), *own_releases)
    own = (step for step in steps if step.kind == "chart" and step.chart == "argo-cd" and step.source)
    return next(own, DEFAULT_ARGO_CHART)


def draft_steps(original: Deployment) -> tuple[ThrowawayStep, ...]:
    """Return an entry for each file or folder that declares steps for this cluster."""
    repository, installation = original.repository, find_installation(original)
    other_clusters = _list_other_clusters(original)
    entries = (
        ThrowawayStep(**{step.kind: step.place.file})  # pyright: ignore[reportArgumentType]
        for step in list_first_steps(repository)
        if not NOT_APPLIED_PATH.search(step.place.file)
        and other_clusters.isdisjoint(step.place.file.split("/"))
        and not any(is_within(step.place.file, entry) for entry in installation)
        and (_is_awaited(repository, step.source) if step.kind == "manifests" else not explain_omission(step))
    )
    scripted = (step for _, _, step in _list_scripted_crds(original) if step)
    return tuple(dict.fromkeys((*scripted, *entries)))


def _list_objects(repository: Repository, path: str) -> Iterator[RenderedObject]:
    return (obj for obj in repository.manifests if path in (obj.renderer, obj.file, folder_of(obj.file)))


def _is_awaited(repository: Repository, path: str) -> bool:
    """A bootstrap folder also holds Jobs and patches for the real machines, which no deployed object can wait for."""
    return any(_AWAITED_KINDS.fullmatch(obj.kind) for obj in _list_objects(repository, path))


def _list_scripted_crds(original: Deployment) -> Iterator[tuple[str, FileLocation, ThrowawayStep | None]]:
    """Yield each API group that a script or guide installs, with the place, and a step that does the same."""
    repository = original.repository
    groups = {obj.group for obj in original.objects if crds.needs_crd(obj.group)}
    groups -= {group for step in list_first_steps(repository) for group in list_groups(step, groups)}
    defined = {obj.get("spec", "group") for obj in original.objects if obj.kind == CRD}
    for group in sorted(groups):
        if (place := crds.find_installation(repository, group)) is None:
            continue
        lines = (repository.files.read_lossy(place.file) or "").split("\n")[place.line - 1 : place.line]
        url, release = next(iter(_MANIFEST_URL.findall("".join(lines))), ""), find_installer(original, group)
        if release or group in defined:
            # The controller installs the product. A guide's commands may be those of a former setup.
            if not place.file.endswith(".md") and (url or release):
                yield group, place, ThrowawayStep(crds=url or release)
        else:
            yield group, place, ThrowawayStep(manifests=url) if url else None


def find_installer(original: Deployment, group: str) -> str:
    """Return the name of a release that has the CRDs of an API group; "" if none is known."""
    releases = [release for release in original.releases if crds.installs_group(release, group)] or [
        release for release in original.releases if group in known_charts.list_api_groups(release)
    ]
    # A chart with nothing but CRDs is the smallest.
    return next(map(name_release, sorted(releases, key=lambda release: "crd" not in release.chart)), "")


def advise_crd_step(original: Deployment, group: str) -> str:
    """Return the advice to install the CRDs of an API group before the controller; "" if no release has them."""
    release = find_installer(original, group)
    return release and f"put this first in throwaway.steps: {{ crds = {quote_toml(release)} }}"


def draft_lines(original: Deployment) -> tuple[list[str], list[str]]:
    """Return the TOML lines for `install` and `steps`, and what the user has to do about them."""
    lines, notes = list[str](), list[str]()
    if installation := find_installation(original):
        lines.append(f"install = [{quote_toml(installation[0])}]")
    if entries := draft_steps(original):
        lines += [
            "# These come before the controller. A script runs only if you add { command = [...] }.",
            "steps = [",
        ]
        lines += (f"    {{ {entry.kind} = {quote_toml(entry.source)} }}," for entry in entries)
        lines.append("]")
    notes += (
        f"{step.place}: the chart of {step.name or 'a release'} is a template; name it in throwaway.steps"
        for entry in entries
        for step in expand_entry(original, entry)
        if not (step.source or explain_omission(step))
    )
    notes += (
        f"{place} installs the CRDs of {group}, but the run executes no script; add them to throwaway.steps"
        for group, place, step in _list_scripted_crds(original)
        if not step
    )
    return lines, notes


def quote_toml(text: str) -> str:
    """Return a text as a TOML string."""
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def list_entries(original: Deployment, settings: Throwaway) -> Sequence[ThrowawayStep]:
    """Return the inventory's steps, or else those that the repository suggests."""
    return draft_steps(original) if settings.steps is None else settings.steps


def list_manual_folders(original: Deployment, settings: Throwaway) -> set[str]:
    """Return the paths of the installation and the steps, except those that the controller applies too."""
    installation = find_installation(original) if settings.install is None else settings.install
    steps = (entry.manifests for entry in list_entries(original, settings) if entry.manifests)
    applied = {output.source.path for output in original.repository.synced}
    applied.update(item.path or "" for item in (original.cluster.kustomizations if original.cluster else ()))
    applied.update(folder_of(obj.file) for obj in (original.cluster.objects if original.cluster else ()))
    return {join_path("", entry) for entry in (*installation, *steps) if "://" not in entry} - applied


def expand_entry(original: Deployment, entry: ThrowawayStep) -> list[FirstStep]:
    """Return the releases of a helmfile or Terraform file, or else the entry as one step. Raises UserError."""
    if entry.kind == "command":
        return []
    files, path = original.repository.files, join_path("", entry.source)
    if entry.kind != "manifests" and " " in entry.source and path not in {*files.names, *files.folders}:
        for release in (release for release in original.releases if name_release(release) == entry.source):
            step = replace(read_release(original.repository, release), kind=entry.kind)
            # The release may leave its CRDs to the bootstrap.
            return [replace(step, values=(None, *crds.enable_crds(release))) if entry.crds else step]
        raise UserError(f"throwaway.steps: the repository deploys no {entry.source}", "correct the name")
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


def is_manifest_url(source: str) -> bool:
    """Return whether a step's source is a remote file with manifests, not a chart."""
    return bool(_MANIFEST_URL.fullmatch(source))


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
    """Return the API groups, among `groups`, whose CRDs the step's chart installs."""
    return known_charts.infer_api_groups(step.chart, groups)


def restrict_assumptions(repository: Repository, original: Deployment, settings: Throwaway) -> Repository:
    """Return `repository` for a simulation in which only the objects of the run's steps exist from the start."""
    entries, source = list_entries(original, settings), original.repository
    groups = {obj.group for obj in source.manifests}
    provided: list[str] = []
    objects: list[RenderedObject] = []
    for step in (step for entry in entries for step in expand_entry(original, entry)):
        path = join_path("", step.source)
        if step.kind == "manifests" or is_manifest_url(step.source):
            objects += _list_objects(source, path)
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
