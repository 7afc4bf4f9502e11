"""Read local Helm charts, and the releases that Flux, Kustomize and chart dependencies declare."""

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading import limits, yamls
from clusterspec.bootstrap.repository.reading.helm import Chart, HelmRelease, ValuesLayer, merge_layers
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within, join_path
from clusterspec.bootstrap.repository.values import (
    Document,
    FileLocation,
    Map,
    RenderedObject,
    find_line,
    get,
)
from clusterspec.core.jsonobjects import filter_mappings

CHART_FILE = "Chart.yaml"
GROUP = "helm.toolkit.fluxcd.io"
REPOSITORY = "HelmRepository"
"""The ``source_kind`` of a chart that is referenced by name and version."""

DocumentsByFile = Mapping[str, list[Document]]


def find_chart_folders(names: Iterable[str]) -> tuple[str, ...]:
    """The folders that are charts."""
    return tuple(folder_of(name) for name in names if file_name_of(name) == CHART_FILE)


def is_template(name: str, charts: Iterable[str]) -> bool:
    """Whether a file is a template of a chart, which is not YAML before it is rendered."""
    return "templates/" in name and any(is_within(name, join_path(chart, "templates")) for chart in charts)


def read_charts(documents: Iterable[Document]) -> tuple[Chart, ...]:
    """The charts with their default values."""
    by_file = {document.file: document for document in documents if isinstance(document.body, Map)}
    return tuple(
        Chart(
            folder=folder_of(file),
            name=str(document.body.get("name", "")),
            version=str(document.body.get("version", "")),
            document=document,
            values=by_file.get(join_path(folder_of(file), "values.yaml")),
        )
        for file, document in by_file.items()
        if file_name_of(file) == CHART_FILE
    )


def read_values_file(by_file: DocumentsByFile, name: str) -> Iterator[ValuesLayer]:
    """Yield a layer of Helm values for each YAML mapping in the named file."""
    return (
        ValuesLayer(document.body, document.at)
        for document in by_file.get(name, ())
        if isinstance(document.body, Map)
    )


def parse_values(text: str, place: FileLocation) -> Iterator[ValuesLayer]:
    """Parse Helm values from a YAML string that starts on the line after ``place``."""
    for document in yamls.parse_documents(place.file, text)[0]:
        if isinstance(document.body, Map):
            yield ValuesLayer(document.body, partial(_offset_place, place, document.body))


def _offset_place(place: FileLocation, body: Map, *path: str | int) -> FileLocation:
    return FileLocation(place.file, place.line + find_line(body, *path))


def parse_set_value(name: str, value: Any, place: FileLocation) -> ValuesLayer:
    """Build a layer that sets one value at a dotted path, like ``helm --set a.b=value``."""
    for key in reversed(re.split(r"(?<!\\)\.", name, maxsplit=limits.MAX_DEPTH)):
        inner, value = value, Map(place.line)
        value[key.replace("\\.", ".")] = inner
    return ValuesLayer(value, lambda *_: place)


def read_releases(
    objects: Iterable[RenderedObject], own: Iterable[Chart], by_file: DocumentsByFile | None = None
) -> Iterator[HelmRelease]:
    """The HelmReleases among the objects of one cluster, with their merged values."""
    all_objects = tuple(objects)
    objects_by_key = {(obj.kind, obj.namespace, obj.name): obj for obj in all_objects}
    sources = {(obj.kind, obj.name): obj for obj in all_objects if obj.kind in ("OCIRepository", "HelmChart")}
    local = {chart.folder: chart for chart in own}
    for obj in all_objects:
        if obj.kind == "HelmRelease" and obj.group == GROUP:
            yield _parse_release(obj, objects_by_key, sources, local, by_file or {})


def _parse_release(
    obj: RenderedObject,
    objects_by_key: Mapping[tuple[str, str, str], RenderedObject],
    sources: Mapping[tuple[str, str], RenderedObject],
    local: Mapping[str, Chart],
    by_file: DocumentsByFile,
) -> HelmRelease:
    spec = obj.get("spec", "chart", "spec", default={})
    place = obj.at("spec", "chart", "spec", "version" if spec.get("version") else "chart")
    reference = get(spec, "sourceRef", default={})
    if chart_ref := obj.get("spec", "chartRef", default={}):
        reference, spec = chart_ref, {"chart": chart_ref.get("name", "")}
        source = sources.get((str(chart_ref.get("kind")), str(chart_ref.get("name"))))
        if source is not None and source.kind == "HelmChart":
            spec, place = source.get("spec", default={}), source.at("spec", "version")
            reference = get(spec, "sourceRef", default={})
        elif source is not None:
            ref = source.get("spec", "ref", default={})
            spec["chart"] = str(source.get("spec", "url", default="")).rpartition("/")[2] or spec["chart"]
            spec["version"] = ref.get("digest") or ref.get("tag") or ref.get("semver")
    chart = str(spec.get("chart", ""))
    target = str(obj.get("spec", "targetNamespace", default=""))
    local_chart = (
        local.get(join_path("", chart)) if reference.get("kind") in ("GitRepository", "Bucket") else None
    )
    files = get(spec, "valuesFiles", default=[]) if local_chart else []
    layers = (
        *(layer for name in files for layer in read_values_file(by_file, join_path("", str(name)))),
        *_read_values_from(obj, objects_by_key, by_file),
        ValuesLayer(obj.get("spec", "values", default=Map()), partial(obj.at, "spec", "values")),
    )
    return HelmRelease(
        object=obj,
        chart=chart,
        version=str(spec.get("version") or ""),
        source_kind=str(reference.get("kind", "")),
        release_name=str(obj.get("spec", "releaseName") or (f"{target}-{obj.name}" if target else obj.name)),
        namespace=target or obj.namespace,
        values=merge_layers(layers),
        local=local_chart,
        place=place,
        layers=layers,
    )


def _read_values_from(
    obj: RenderedObject,
    objects_by_key: Mapping[tuple[str, str, str], RenderedObject],
    by_file: DocumentsByFile,
) -> Iterator[ValuesLayer]:
    """Yield the values from a HelmRelease's ``valuesFrom`` ConfigMaps, in order."""
    for source in filter_mappings(obj.get("spec", "valuesFrom")):
        config_map = objects_by_key.get(("ConfigMap", obj.namespace, str(source.get("name"))))
        key = str(source.get("valuesKey", "values.yaml"))
        if (
            source.get("kind") != "ConfigMap"
            or config_map is None
            or not isinstance(text := config_map.get("data", key), str)
        ):
            continue
        if isinstance(target := source.get("targetPath"), str):
            yield parse_set_value(target, text, config_map.at("data", key))
            continue
        file = "" if config_map.source else _find_generator_file(by_file, config_map, key)
        for layer in parse_values(text, config_map.at("data", key)):
            yield ValuesLayer(layer.values, by_file[file][0].at) if file in by_file else layer


def _find_generator_file(by_file: DocumentsByFile, obj: RenderedObject, key: str) -> str:
    """Return the file from which a Kustomize ``configMapGenerator`` fills this ConfigMap key, or ""."""
    for document in by_file.get(obj.file, ()):
        for generator in filter_mappings(get(document.body, "configMapGenerator")):
            for entry in (
                get(generator, "files", default=[]) if str(generator.get("name")) in obj.name else ()
            ):
                explicit_key, _, file = str(entry).rpartition("=")
                if (explicit_key or file_name_of(file)) == key:
                    return join_path(folder_of(obj.file), file)
    return ""


def build_release(
    by: RenderedObject,
    chart: str,
    version: Any,
    place: FileLocation,
    layers: Iterable[ValuesLayer],
    **known: Any,
) -> HelmRelease:
    """Build a release that is declared by something other than a Flux HelmRelease.

    ``by`` is the declaring object. The optional keywords are ``local``, ``release_name`` and ``namespace``.
    """
    all_layers = tuple(layers)
    return HelmRelease(
        object=by,
        chart=chart,
        version=str(version or ""),
        source_kind="GitRepository" if known.get("local") else REPOSITORY,
        release_name=str(known.get("release_name") or by.name),
        namespace=str(known.get("namespace") or ""),
        values=merge_layers(all_layers),
        local=known.get("local"),
        place=place,
        layers=all_layers,
    )


def make_chart_placeholder(name: str, document: Document) -> RenderedObject:
    """Return a placeholder object that identifies a chart in findings and waivers."""
    return RenderedObject("", "Chart", "", name, Map(), document)


def kustomization_releases(
    document: Document, own: Mapping[str, Chart], by_file: DocumentsByFile
) -> Iterator[HelmRelease]:
    """Yield a release for each ``helmCharts`` entry of a kustomization.yaml."""
    folder = folder_of(document.file)
    home = str(get(document.body, "helmGlobals", "chartHome", default="charts"))
    for index, entry in enumerate(get(document.body, "helmCharts", default=[])):
        name = str(get(entry, "name", default=""))
        files = (get(entry, "valuesFile"), *get(entry, "additionalValuesFiles", default=[]))
        layers = [
            layer
            for file in files
            if file
            for layer in read_values_file(by_file, join_path(folder, str(file)))
        ]
        if inline := get(entry, "valuesInline", default=Map()):
            layers.append(ValuesLayer(inline, partial(document.at, "helmCharts", index, "valuesInline")))
        yield build_release(
            make_chart_placeholder(name, document),
            name,
            get(entry, "version"),
            document.at("helmCharts", index, "version"),
            layers,
            local=None if get(entry, "repo") else own.get(join_path(folder, f"{home}/{name}")),
            release_name=get(entry, "releaseName"),
            namespace=get(entry, "namespace") or get(document.body, "namespace"),
        )


def list_remote_dependencies(release: HelmRelease, by_file: DocumentsByFile) -> Iterator[HelmRelease]:
    """Yield the remote dependencies of a local chart, with the versions from its lock file."""
    if (chart := release.local) is None:
        return
    documents = (chart.document, *by_file.get(join_path(chart.folder, "requirements.yaml"), ()))
    locks = (
        lock_document
        for name in ("Chart.lock", "requirements.lock")
        for lock_document in by_file.get(join_path(chart.folder, name), ())
    )
    locked = {
        str(dependency.get("name")): dependency.get("version")
        for lock in locks
        for dependency in filter_mappings(get(lock.body, "dependencies"))
    }
    layers = (*read_values_file(by_file, join_path(chart.folder, "values.yaml")), *release.layers)
    for document in documents:
        for index, dependency in enumerate(get(document.body, "dependencies", default=[])):
            if str(get(dependency, "repository") or "file://").startswith("file://"):
                continue
            name = str(get(dependency, "name"))
            key = str(get(dependency, "alias") or name)
            yield build_release(
                make_chart_placeholder(chart.name, chart.document),
                name,
                locked.get(name) or get(dependency, "version"),
                document.at("dependencies", index, "version"),
                (
                    ValuesLayer(get(layer.values, key, default=Map()), partial(layer.at, key))
                    for layer in layers
                ),
                release_name=release.release_name,
                namespace=release.namespace,
            )
