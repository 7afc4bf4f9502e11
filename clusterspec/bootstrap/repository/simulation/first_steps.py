"""Read the declarative steps that come before Flux or Argo CD: helmfiles, Terraform's releases and bootstrap folders.

The deadlock check assumes their objects, and a throwaway run creates them. Nothing is executed to read them, so a
helmfile's hooks and templates are not evaluated. A templated chart or values file is taken from the "twin": the
release of the same name with which the controller later takes over.
"""

import graphlib
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading import charts, limits, yamls
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.reading.helm import HelmRelease, merge
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.bootstrap.repository.reading.sources import find_nearest_source
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Expression, FileLocation, get
from clusterspec.core.jsonobjects import filter_mappings, walk_values

_UNKNOWN = "__templated__"
_TEMPLATE_LINE = re.compile(r"^[ \t]*(?:\{\{[^\n]*?\}\}[ \t]*)+$", re.MULTILINE)
_TEMPLATE = re.compile(r"\{\{.*?\}\}", re.DOTALL)
_HELMFILE = re.compile(r"helmfile.*\.(?:ya?ml|gotmpl)$")
_BOOTSTRAP_FOLDER = re.compile(r"(?i)(?:^|/)[^/]*bootstrap[^/]*/")
_TERRAFORM_FILE = re.compile(r'(?<!template)file\("(?:\$\{path\.\w+\}/)?([^"$]+)"\)')


@dataclass(frozen=True, slots=True)
class FirstStep:
    """Manifests, a chart or a chart's CRDs that are installed before the controller.

    Attributes:
        source: A path in the repository, a URL, or a chart of ``repository``; "" if the files do not determine it.
        values: Mappings and files, in order. None stands for a template.
        has_hooks: Whether a helmfile also runs commands for the release.
    """

    kind: Literal["manifests", "chart", "crds"]
    place: FileLocation
    source: str
    name: str = ""
    namespace: str = ""
    repository: str = ""
    version: str = ""
    values: tuple[Any, ...] = field(default=(), compare=False)
    twin: HelmRelease | None = field(default=None, compare=False)
    waits: bool = True
    has_hooks: bool = False

    @property
    def chart(self) -> str:
        """The name of the chart. A release is usually named after its chart."""
        return known_charts.base_name(self.source) or self.name


def list_first_steps(repo: Repository) -> tuple[FirstStep, ...]:
    """Return the steps of all clusters: manifests, then CRDs, then charts in the order of their files."""

    def read() -> tuple[FirstStep, ...]:
        helmfiles = {document.file for document in repo.documents if _is_helmfile(document.body)}
        helmfiles.update(filter(_HELMFILE.search, repo.files.names))
        releases = [
            step
            for file in sorted(helmfiles)
            if not known_charts.is_retired(file)
            for step in _read_helmfile(repo, file)
        ]
        releases += (
            _read_terraform(repo, block) for block, _ in known_charts.list_terraform_releases(repo.blocks)
        )
        releases.sort(key=lambda step: step.kind != "crds")
        return (*_list_bootstrap_manifests(repo), *(_add_twin(repo, step) for step in releases))

    return repo.once("first steps", read)


def _is_helmfile(body: Any) -> bool:
    releases = filter_mappings(get(body, "releases"))
    return not get(body, "apiVersion") and any("chart" in entry or "namespace" in entry for entry in releases)


def _list_bootstrap_manifests(repo: Repository) -> Iterator[FirstStep]:
    """Yield the files and kustomizations in a bootstrap folder that no controller applies."""
    applied = {obj.file for cluster in repo.clusters for obj in cluster.objects}
    applied |= {obj.file for output in repo.synced for obj in output.objects}
    paths = (
        path
        for obj in (*repo.unused, *(() if repo.clusters else repo.objects))
        if _BOOTSTRAP_FOLDER.search(f"{obj.renderer}/" if obj.renderer else obj.file)
        and (obj.renderer or obj.file not in applied)
        and not is_for_controller(obj.group)
        for path in [obj.renderer or obj.file]
    )
    synced = {output.source.path for output in repo.synced}
    for path in sorted({*paths} - synced):
        yield FirstStep("manifests", FileLocation(path), path)


def is_for_controller(group: str) -> bool:
    """Whether an API group belongs to Flux, Flux Operator or Argo CD."""
    return group.endswith(("fluxcd.io", "fluxcd.controlplane.io")) or group == "argoproj.io"


def _load_helmfile(repo: Repository, file: str, depth: int = 2) -> dict[str, Any]:
    """Return a helmfile with its bases. Both branches of a condition count."""
    text = repo.files.begin(file, limits.MAX_SOURCE_BYTES) if file in repo.files else ""
    text = _TEMPLATE.sub(_UNKNOWN, _TEMPLATE_LINE.sub("", text))
    merged: dict[str, Any] = {}
    for body in (document.body for document in yamls.parse_documents(file, text)[0]):
        bases = [join_path(folder_of(file), str(base)) for base in get(body, "bases", default=[])]
        for layer in (*(_load_helmfile(repo, base, depth - 1) for base in bases if depth), body):
            merged = merge(merged, get(layer, default={}))
    return merged


def _read_helmfile(repo: Repository, file: str) -> Iterator[FirstStep]:
    state, folder = _load_helmfile(repo, file), folder_of(file)
    defaults = get(state, "helmDefaults", default={})
    # Such a file is rendered, and only the CRDs in its output are applied.
    is_for_crds = "--include-crds" in str(defaults.get("args")) or "crd" in file_name_of(file).lower()
    repositories = {entry.get("name"): entry for entry in filter_mappings(state.get("repositories"))}
    for written in _sort_by_needs(filter_mappings(state.get("releases"))):
        parents = [
            state.get("defaultInherit"),
            *(get(entry, "template") for entry in get(written, "inherit", default=[])),
        ]
        entry = dict(defaults)
        for layer in (*(get(state, "templates", str(name), default={}) for name in parents), written):
            entry |= layer
        if entry.get("installed") is False:
            continue
        chart, url = _get_literal(entry, "chart"), ""
        alias, _, name = chart.partition("/")
        if join_path(folder, chart) in repo.files.folders and chart:
            chart = join_path(folder, chart)
        elif alias in repositories:
            url = _get_literal(repositories[alias], "url")
            chart, url = _locate(url, name, is_oci=repositories[alias].get("oci") is True)
        elif "://" not in chart:
            chart = ""
        values = [
            join_path(folder, value) if isinstance(value, str) else value
            for value in get(entry, "values", default=[])
        ]
        yield FirstStep(
            "crds" if is_for_crds else "chart",
            FileLocation(file, getattr(written, "line", 1)),
            chart,
            name=_get_literal(entry, "name"),
            namespace=_get_literal(entry, "namespace"),
            repository=url,
            version=_get_literal(entry, "version"),
            values=(*map(_keep_literal, values), *_read_set_values(entry.get("set"))),
            waits=entry.get("wait") is True,
            has_hooks=bool(entry.get("hooks")),
        )


def _sort_by_needs(releases: list[dict[str, Any]]) -> list[dict[str, Any]]:
    needs = {
        index: [
            other
            for other, candidate in enumerate(releases)
            if candidate.get("name")
            in [file_name_of(str(need)) for need in get(release, "needs", default=[])]
        ]
        for index, release in enumerate(releases)
    }
    try:
        return [releases[index] for index in graphlib.TopologicalSorter(needs).static_order()]
    except graphlib.CycleError:
        return releases


def _read_terraform(repo: Repository, block: Block) -> FirstStep:
    folder, body = folder_of(block.file), block.body
    chart = re.sub(r'^"?\$\{path\.\w+\}/|"$', "", str(body.get("chart", "")))
    if chart and join_path(folder, chart) in repo.files.folders:
        chart, url = join_path(folder, chart), ""
    else:
        chart, url = _locate(_get_literal(body, "repository"), _get_literal(body, "chart"))
    values: list[Any] = []
    for value in get(body, "values", default=[None] if "values" in body else []):
        if isinstance(value, Expression):
            match = _TERRAFORM_FILE.fullmatch(value)
            values.append(match and join_path(folder, match[1]))
        elif isinstance(value, str):
            values += (layer.values for layer in charts.parse_values(value, block.at("values")))
        else:
            values.append(_keep_literal(value))
    values += _read_set_values([*get(body, "set", default=[]), *(inner.body for inner in block.inner("set"))])
    return FirstStep(
        "chart",
        block.at(),
        chart,
        name=_get_literal(body, "name") or known_charts.base_name(_get_literal(body, "chart")),
        namespace=_get_literal(body, "namespace"),
        repository=url,
        version=_get_literal(body, "version"),
        values=tuple(values),
        waits=body.get("wait") is not False,
    )


def _read_set_values(entries: Any) -> Iterator[Any]:
    for entry in filter_mappings(entries):
        value = entry.get("value")
        value = {"true": True, "false": False}.get(value, value) if isinstance(value, str) else value
        yield _keep_literal(charts.parse_set_value(str(entry.get("name")), value, FileLocation("")).values)


def _keep_literal(value: Any) -> Any:
    is_template = isinstance(value, str) and value.endswith(".gotmpl")
    return None if is_template or _has_unknown(value) else value


def _has_unknown(value: Any) -> bool:
    return any(
        isinstance(inner, Expression) or (isinstance(inner, str) and _UNKNOWN in inner)
        for _, inner in walk_values(value)
    )


def _get_literal(mapping: Any, key: str) -> str:
    value = get(mapping, key, default="")
    return "" if _has_unknown(value) else str(value)


def _locate(url: str, chart: str, *, is_oci: bool = False) -> tuple[str, str]:
    """Return a chart and its repository as Helm takes them: an OCI chart has no repository. Both are "" if unknown."""
    if "://" in chart:
        return chart, ""
    if url and chart and (is_oci or url.startswith("oci://")):
        return f"oci://{url.removeprefix('oci://').rstrip('/')}/{chart}", ""
    return (chart, url) if "://" in url and chart else ("", "")


def _add_twin(repo: Repository, step: FirstStep) -> FirstStep:
    twins = [
        release
        for release in repo.releases
        if step.name in (release.release_name, release.object.name)
        and step.namespace in ("", release.namespace)
    ]
    if not (twins or step.source):  # A template reads files, whether or not the controller applies them.
        twins = [release for release in repo.unused_releases if release.object.name == step.name]
    if not twins:
        return step
    # With several clusters, the twin's path has most folder names in common with the step's.
    twin = max(
        twins, key=lambda release: len({*release.object.file.split("/")} & {*step.place.file.split("/")})
    )
    other = read_release(repo, twin)
    if not step.source:
        step = replace(step, source=other.source, repository=other.repository)
    version = step.version or (other.version if other.chart == step.chart else "")
    return replace(step, twin=twin, version=version, namespace=step.namespace or twin.namespace)


def read_release(repo: Repository, release: HelmRelease) -> FirstStep:
    """Return the step that installs the chart of one of the controller's releases, with the same values."""
    obj, chart, url, version = release.object, release.chart, "", release.version
    if reference := obj.get("spec", "chartRef") or obj.get("spec", "chart", "spec", "sourceRef"):
        wanted = get(reference, "kind"), get(reference, "name")
        applied, unused = (
            [other for other in objects if (other.kind, other.name) == wanted]
            for objects in (repo.objects, repo.unused)
        )
        source = find_nearest_source(applied or unused, reference, obj)
        if source and not applied and wanted[0] == "OCIRepository":
            version = version or str(source.get("spec", "ref", "tag", default=""))
        url = str(source.get("spec", "url", default="")) if source else ""
        is_oci = bool(source and source.get("spec", "type") == "oci")
        chart, url = (url, "") if wanted[0] == "OCIRepository" else _locate(url, chart, is_oci=is_oci)
    else:
        sources = (output.source for output in repo.synced if output.release is release)
        url = next((source.text("repoURL") for source in sources), "")
        is_whole_address = url.startswith("oci://") and file_name_of(url) == chart
        chart, url = (url, "") if is_whole_address else _locate(url, chart, is_oci="://" not in url)
    return FirstStep(
        "chart",
        release.place,
        release.local.folder if release.local else chart,
        name=release.release_name,
        namespace=release.namespace,
        repository="" if release.local else url,
        version=version,
        values=(None,),
        twin=release,
    )
