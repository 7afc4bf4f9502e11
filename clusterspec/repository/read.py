"""Run every reader once to turn a folder into a ``Repository``."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from clusterspec.repository.reading import charts, files, flux, hcl, manifests, markdown, roots, shapes, shell
from clusterspec.repository.reading.clusters import Clusters
from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.reading.helm_template import Charts
from clusterspec.repository.reading.kubernetes import scopes, written
from clusterspec.repository.reading.kustomizations import DATA, Index
from clusterspec.repository.reading.kustomize import Renderer
from clusterspec.repository.reading.others import Others
from clusterspec.repository.reading.paths import NOT_APPLIED, join
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.reading.sources import Sources, path_of
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import KINDS, Object, Place, Unread, get


def read(
    root: Path, temporary: Path | None = None, kinds: Collection[str] = KINDS, names: Iterable[str] = ()
) -> Repository:
    """Parse and render a repository, which takes seconds. Raises ``NotADirectoryError``.

    ``temporary`` is the folder for the staged copy. Markdown is read only if ``kinds`` contains "markdown". ``names``
    lists the files if the folder is not a checkout and they are already known.
    """
    began = time.perf_counter()
    found = files.discover(root, names)
    documents, unparsed = manifests.read(found)
    terraform = hcl.read(found)
    scripts = shell.read(found, terraform.blocks)
    texts, unopened = markdown.opened(found) if "markdown" in kinds else ((), ())
    parsed = time.perf_counter()
    objects = tuple(each for each in written(documents) if each.group != "kustomize.config.k8s.io")
    known_scopes = scopes(objects)
    objects = tuple(map(known_scopes.without_wrong, objects))
    known = Index(found, documents, unparsed)
    sources = Sources(objects, found.folders)
    own = charts.charts(documents)
    with Renderer(found, known, temporary) as renderer:
        rendering = Rendering(renderer, known, objects, known_scopes)
        building = Clusters(rendering, objects, sources)
        clusters = tuple(
            map(building.cluster, roots.located(objects, documents, terraform.blocks, known, sources))
        )
        helm = Charts(rendering, {each.folder: each for each in own})
        of_flux = [one for cluster in clusters for one in cluster.objects]
        releases = [
            each for cluster in clusters for each in charts.releases(cluster.objects, own, known.by_file)
        ]
        releases = list(helm.rendered(releases))
        rendering.unread += _missing_charts(releases, sources)
        others = Others(rendering, helm, objects, sources.own)
        others.read(of_flux, tell=not clusters)
        unused = [one for one in others.unused if not NOT_APPLIED.search(one.file)]
        releases += (
            *others.releases,
            *helm.rendered(list(charts.releases(others.applied, own, known.by_file))),
        )
        spare = [*others.unused_releases, *helm.rendered(list(charts.releases(unused, own, known.by_file)))]
    deployed = [*of_flux, *others.applied]
    if not of_flux:
        # Without Flux there is no way to tell which manifests are applied, so assume that all are.
        deployed, releases, unused, spare = [*deployed, *unused], [*releases, *spare], [], []
    repository = Repository(
        root=root,
        files=found,
        documents=tuple(each for each in documents if get(each.body, "kind") != "CustomResourceDefinition"),
        written=objects,
        renders=tuple(rendering.renders),
        clusters=clusters,
        objects=tuple(deployed),
        kustomizations=tuple(_kustomizations(clusters, objects)),
        releases=tuple(_with_dependencies(releases, known)),
        blocks=terraform.blocks,
        scripts=scripts.scripts,
        texts=texts,
        unused=tuple(unused),
        unused_releases=tuple(_with_dependencies(spare, known)),
        foreign=tuple(others.foreign),
        addresses=frozenset(sources.own),
        synced=tuple(others.synced),
        supplies=tuple(building.supplies),
    )
    # A file that only becomes the value of a ConfigMap need not be YAML.
    unread = [
        each for each in unparsed if rendering.used.get(each.place.file) != DATA or _may_be_values(each)
    ]
    unread += (*found.refused.values(), *rendering.unread, *terraform.unread, *scripts.unread, *unopened)
    unread += shapes.wrong(repository.manifests)
    if not (unread or objects or repository.manifests or repository.releases or terraform.blocks):
        why = "there is nothing to judge: no manifest, no chart and no file of Terraform"
        unread.append(Unread(Place("."), "yaml", why))
    of_clusters = {"/".join(one.key) for cluster in clusters for one in cluster.kustomizations}
    unread = [each if each.renderer in of_clusters else replace(each, renderer="") for each in unread]
    repository = replace(repository, unread=tuple(sorted(set(unread))), _once={})
    repository.seconds.update(
        parse=parsed - began, render=time.perf_counter() - parsed, read=time.perf_counter() - began
    )
    return repository


def _may_be_values(unread: Unread) -> bool:
    return unread.text is None or "values" in unread.place.file.rpartition("/")[2]


def _missing_charts(releases: Iterable[HelmRelease], sources: Sources) -> Iterator[Unread]:
    for each in releases:
        reference = each.object.get("spec", "chart", "spec", "sourceRef")
        is_here = get(reference, "kind") == "GitRepository" and not sources.is_foreign(reference, each.object)
        if is_here and each.local is None:
            why = f"the chart {join('', each.chart)} of {each} is not in the repository"
            yield Unread(each.place, "rendered", why, renderer=each.object.renderer)


def _with_dependencies(releases: Iterable[HelmRelease], known: Index) -> Iterator[HelmRelease]:
    for each in releases:
        yield each
        yield from charts.dependencies(each, known.by_file)


def _kustomizations(clusters: Iterable[Cluster], objects: Iterable[Object]) -> Iterator[FluxKustomization]:
    """Yield the Kustomizations that a cluster applies, then the ones that no cluster applies."""
    rooted: set[Place] = set()
    for cluster in clusters:
        yield from cluster.kustomizations
        every = (cluster.root.object, *filter(flux.is_kustomization, cluster.objects))
        rooted.update(one.at() for one in every)
    for one in filter(flux.is_kustomization, objects):
        if one.at() not in rooted:
            yield flux.kustomization(one, path_of(one), rooted=False)
