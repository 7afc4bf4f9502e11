"""Parse and render a GitOps checkout into the ``Repository`` model that the repository rules check.

All files are parsed first. Then each Flux cluster is rendered from its root Kustomization, then its Helm releases, and
last what Flux does not apply: Argo CD Applications, and "unused" manifests that nothing is known to apply.
Input that cannot be parsed or rendered is recorded as an ``UnreadFile`` instead of raising an error.
"""

import time
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from itertools import chain
from pathlib import Path

from clusterspec.bootstrap.repository.reading import (
    charts,
    files,
    flux,
    hcl,
    manifests,
    markdown,
    roots,
    shapes,
    shell,
)
from clusterspec.bootstrap.repository.reading.clusters import ClusterBuilder
from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.helm_template import ChartRenderer
from clusterspec.bootstrap.repository.reading.kubernetes import parse_objects, read_crd_scopes
from clusterspec.bootstrap.repository.reading.kustomizations import DATA_ENTRY, KustomizationIndex
from clusterspec.bootstrap.repository.reading.kustomize import Renderer, RenderOutput
from clusterspec.bootstrap.repository.reading.others import NonFluxReader
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, join_path
from clusterspec.bootstrap.repository.reading.pushed_folders import find_pushed_folders
from clusterspec.bootstrap.repository.reading.rendering import RenderTracker
from clusterspec.bootstrap.repository.reading.sources import FluxSources, get_source_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import KINDS, FileLocation, RenderedObject, UnreadFile, get


def read(
    root: Path,
    temporary: Path | None = None,
    kinds: Collection[str] = KINDS,
    names: Iterable[str] = (),
    outputs: dict[bytes, RenderOutput] | None = None,
) -> Repository:
    """Parse and render a repository, which takes seconds. Raises ``NotADirectoryError`` for an invalid root.

    Files are copied to ``temporary`` for rendering. Markdown is read only if ``kinds`` contains "markdown". ``names``
    gives the file names if they are already known, as for an exported commit that is not a checkout. Calls that
    share ``outputs`` run Kustomize only for the folders that have changed.
    """
    started_at = time.perf_counter()
    repo_files = files.discover(root, names)
    documents, unparsed_yaml = manifests.read(repo_files)
    terraform = hcl.read(repo_files)
    scripts = shell.read(repo_files, terraform.blocks)
    markdown_texts, unreadable_markdown = (
        markdown.read_with_errors(repo_files) if "markdown" in kinds else ((), ())
    )
    parsed_at = time.perf_counter()
    objects = tuple(obj for obj in parse_objects(documents) if obj.group != "kustomize.config.k8s.io")
    known_scopes = read_crd_scopes(objects)
    objects = tuple(map(known_scopes.normalize_namespace, objects))
    index = KustomizationIndex(repo_files, documents, unparsed_yaml)
    sources = FluxSources(
        objects, repo_files.folders, find_pushed_folders(repo_files, scripts.scripts, objects)
    )
    local_charts = charts.read_charts(documents)
    with Renderer(repo_files, index, temporary, outputs) as renderer:
        rendering = RenderTracker(renderer, index, objects, known_scopes)
        cluster_builder = ClusterBuilder(rendering, objects, sources)
        cluster_roots = roots.locate_roots(objects, documents, terraform.blocks, index, sources)
        clusters = tuple(map(cluster_builder.cluster, cluster_roots))
        helm = ChartRenderer(rendering, {chart.folder: chart for chart in local_charts})

        def render_releases(*object_groups: Iterable[RenderedObject]) -> list[HelmRelease]:
            declared = (charts.read_releases(group, local_charts, index.by_file) for group in object_groups)
            return list(helm.render_releases(list(chain.from_iterable(declared))))

        flux_objects = [obj for cluster in clusters for obj in cluster.objects]
        releases = render_releases(*(cluster.objects for cluster in clusters))
        rendering.unread += _find_missing_charts(releases, sources)
        non_flux_reader = NonFluxReader(rendering, helm, objects, sources.own)
        non_flux_reader.read(flux_objects, tell=not clusters)
        unused = [obj for obj in non_flux_reader.unused if not NOT_APPLIED_PATH.search(obj.file)]
        releases += non_flux_reader.releases + render_releases(non_flux_reader.applied)
        unused_releases = non_flux_reader.unused_releases + render_releases(unused)
    deployed = [*flux_objects, *non_flux_reader.applied]
    if not flux_objects:
        # Without Flux there is no way to tell which manifests are applied, so assume that all are.
        deployed += unused
        releases += unused_releases
        unused, unused_releases = [], []
    repository = Repository(
        root=root,
        files=repo_files,
        documents=tuple(
            document for document in documents if get(document.body, "kind") != "CustomResourceDefinition"
        ),
        written=objects,
        renders=tuple(rendering.renders),
        clusters=clusters,
        objects=tuple(deployed),
        kustomizations=tuple(_list_kustomizations(clusters, objects)),
        releases=tuple(_with_dependencies(releases, index)),
        blocks=terraform.blocks,
        scripts=scripts.scripts,
        texts=markdown_texts,
        unused=tuple(unused),
        unused_releases=tuple(_with_dependencies(unused_releases, index)),
        foreign=tuple(non_flux_reader.foreign),
        addresses=frozenset(sources.own),
        synced=tuple(non_flux_reader.synced),
        supplies=tuple(cluster_builder.supplies),
        source_folders=dict(sources.pushed),
    )
    # A file that only becomes the value of a ConfigMap need not be YAML.
    unread = [
        unreadable
        for unreadable in unparsed_yaml
        if rendering.used.get(unreadable.place.file) != DATA_ENTRY or _may_be_helm_values(unreadable)
    ]
    unread += (
        *repo_files.refused.values(),
        *rendering.unread,
        *terraform.unread,
        *scripts.unread,
        *unreadable_markdown,
    )
    repository = replace(repository, unread=_complete_unread(repository, unread), _once={})
    repository.seconds.update(
        parse=parsed_at - started_at,
        render=time.perf_counter() - parsed_at,
        read=time.perf_counter() - started_at,
    )
    return repository


def _complete_unread(repository: Repository, unread: list[UnreadFile]) -> tuple[UnreadFile, ...]:
    """Add type errors or the lack of any input, and keep only renderers that are Flux Kustomizations."""
    unread = [*unread, *shapes.find_type_errors(repository.manifests)]
    if not (unread or repository.written or repository.manifests or repository.releases or repository.blocks):
        reason = "there is nothing to check: no manifests, Helm charts or Terraform files"
        return (UnreadFile(FileLocation("."), "yaml", reason),)
    renderers = {"/".join(key) for cluster in repository.clusters for key in cluster.by_key}
    entries = {entry if entry.renderer in renderers else replace(entry, renderer="") for entry in unread}
    return tuple(sorted(entries))


def _may_be_helm_values(unread: UnreadFile) -> bool:
    return unread.text is None or "values" in unread.place.file.rpartition("/")[2]


def _find_missing_charts(releases: Iterable[HelmRelease], sources: FluxSources) -> Iterator[UnreadFile]:
    for release in releases:
        reference = release.object.get("spec", "chart", "spec", "sourceRef")
        is_local = get(reference, "kind") == "GitRepository" and not sources.is_foreign(
            reference, release.object
        )
        if is_local and release.local is None:
            reason = f"the chart {join_path('', release.chart)} of {release} is not in the repository"
            yield UnreadFile(release.place, "rendered", reason, renderer=release.object.renderer)


def _with_dependencies(releases: Iterable[HelmRelease], index: KustomizationIndex) -> Iterator[HelmRelease]:
    for release in releases:
        yield release
        yield from charts.list_remote_dependencies(release, index.by_file)


def _list_kustomizations(
    clusters: Iterable[Cluster], objects: Iterable[RenderedObject]
) -> Iterator[FluxKustomization]:
    """Yield the Kustomizations that a cluster applies, then the ones that no cluster applies."""
    applied_locations: set[FileLocation] = set()
    for cluster in clusters:
        yield from cluster.kustomizations
        applied = (cluster.root.object, *filter(flux.is_kustomization, cluster.objects))
        applied_locations.update(obj.at() for obj in applied)
    for obj in filter(flux.is_kustomization, objects):
        if obj.at() not in applied_locations:
            yield flux.parse_kustomization(obj, get_source_path(obj), rooted=False)
