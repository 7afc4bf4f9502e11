"""Read local Helm charts, and the releases that Flux, Kustomize and chart dependencies declare."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from clusterspec.repository.reading import limits, yamls
from clusterspec.repository.reading.helm import Chart, HelmRelease, Layer, merge, merged
from clusterspec.repository.reading.paths import base_of, folder_of, join, within
from clusterspec.repository.values import Document, Map, Object, Place, get, line, maps

__all__ = ["CHART", "GROUP", "charts", "folders", "is_template", "merge", "releases"]

CHART = "Chart.yaml"
GROUP = "helm.toolkit.fluxcd.io"
REPOSITORY = "HelmRepository"
"""The ``source_kind`` of a chart that is referenced by name and version."""

ByFile = Mapping[str, list[Document]]


def folders(names: Iterable[str]) -> tuple[str, ...]:
    """The folders that are charts."""
    return tuple(folder_of(name) for name in names if base_of(name) == CHART)


def is_template(name: str, charts: Iterable[str]) -> bool:
    """Whether a file is a template of a chart, which is not YAML before it is rendered."""
    return "templates/" in name and any(within(name, join(chart, "templates")) for chart in charts)


def charts(documents: Iterable[Document]) -> tuple[Chart, ...]:
    """The charts with their default values."""
    by_file = {each.file: each for each in documents if isinstance(each.body, Map)}
    return tuple(
        Chart(
            folder=folder_of(file),
            name=str(each.body.get("name", "")),
            version=str(each.body.get("version", "")),
            document=each,
            values=by_file.get(join(folder_of(file), "values.yaml")),
        )
        for file, each in by_file.items()
        if base_of(file) == CHART
    )


def of_file(by_file: ByFile, name: str) -> Iterator[Layer]:
    """The values in a file."""
    return (Layer(each.body, each.at) for each in by_file.get(name, ()) if isinstance(each.body, Map))


def of_text(text: str, place: Place) -> Iterator[Layer]:
    """Parse Helm values from a YAML string that starts on the line after ``place``."""
    for each in yamls.documents(place.file, text)[0]:
        if isinstance(each.body, Map):
            yield Layer(each.body, partial(_below, place, each.body))


def _below(place: Place, body: Map, *path: str | int) -> Place:
    return Place(place.file, place.line + line(body, *path))


def of_setting(name: str, value: Any, place: Place) -> Layer:
    """One value at a path with dots, as ``--set`` gives it."""
    for key in reversed(re.split(r"(?<!\\)\.", name, maxsplit=limits.DEEPEST)):
        inner, value = value, Map(place.line)
        value[key.replace("\\.", ".")] = inner
    return Layer(value, lambda *_: place)


def releases(
    objects: Iterable[Object], own: Iterable[Chart], by_file: ByFile | None = None
) -> Iterator[HelmRelease]:
    """The HelmReleases among the objects of one cluster, with their merged values."""
    every = tuple(objects)
    named = {(one.kind, one.namespace, one.name): one for one in every}
    sources = {(one.kind, one.name): one for one in every if one.kind in ("OCIRepository", "HelmChart")}
    local = {chart.folder: chart for chart in own}
    for one in every:
        if one.kind == "HelmRelease" and one.group == GROUP:
            yield _release(one, named, sources, local, by_file or {})


def _release(
    one: Object,
    named: Mapping[tuple[str, str, str], Object],
    sources: Mapping[tuple[str, str], Object],
    local: Mapping[str, Chart],
    by_file: ByFile,
) -> HelmRelease:
    spec = one.get("spec", "chart", "spec", default={})
    place = one.at("spec", "chart", "spec", "version" if spec.get("version") else "chart")
    reference = get(spec, "sourceRef", default={})
    if given := one.get("spec", "chartRef", default={}):
        reference, spec = given, {"chart": given.get("name", "")}
        found = sources.get((str(given.get("kind")), str(given.get("name"))))
        if found is not None and found.kind == "HelmChart":
            spec, place = found.get("spec", default={}), found.at("spec", "version")
            reference = get(spec, "sourceRef", default={})
        elif found is not None:
            ref = found.get("spec", "ref", default={})
            spec["chart"] = str(found.get("spec", "url", default="")).rpartition("/")[2] or spec["chart"]
            spec["version"] = ref.get("digest") or ref.get("tag") or ref.get("semver")
    chart = str(spec.get("chart", ""))
    target = str(one.get("spec", "targetNamespace", default=""))
    here = local.get(join("", chart)) if reference.get("kind") in ("GitRepository", "Bucket") else None
    files = get(spec, "valuesFiles", default=[]) if here else []
    layers = (
        *(layer for name in files for layer in of_file(by_file, join("", str(name)))),
        *_from_others(one, named, by_file),
        Layer(one.get("spec", "values", default=Map()), partial(one.at, "spec", "values")),
    )
    return HelmRelease(
        object=one,
        chart=chart,
        version=str(spec.get("version") or ""),
        source_kind=str(reference.get("kind", "")),
        release_name=str(one.get("spec", "releaseName") or (f"{target}-{one.name}" if target else one.name)),
        namespace=target or one.namespace,
        values=merged(layers),
        local=here,
        place=place,
        layers=layers,
    )


def _from_others(
    one: Object, named: Mapping[tuple[str, str, str], Object], by_file: ByFile
) -> Iterator[Layer]:
    """Yield the values from a HelmRelease's ``valuesFrom`` ConfigMaps, in order."""
    for source in maps(one.get("spec", "valuesFrom")):
        other = named.get(("ConfigMap", one.namespace, str(source.get("name"))))
        key = str(source.get("valuesKey", "values.yaml"))
        if (
            source.get("kind") != "ConfigMap"
            or other is None
            or not isinstance(text := other.get("data", key), str)
        ):
            continue
        if isinstance(target := source.get("targetPath"), str):
            yield of_setting(target, text, other.at("data", key))
            continue
        file = "" if other.source else _generated_from(by_file, other, key)
        for layer in of_text(text, other.at("data", key)):
            yield Layer(layer.values, by_file[file][0].at) if file in by_file else layer


def _generated_from(by_file: ByFile, one: Object, key: str) -> str:
    """The file that a generator has put into a ConfigMap under this key."""
    for document in by_file.get(one.file, ()):
        for generator in maps(get(document.body, "configMapGenerator")):
            for entry in (
                get(generator, "files", default=[]) if str(generator.get("name")) in one.name else ()
            ):
                said, _, file = str(entry).rpartition("=")
                if (said or base_of(file)) == key:
                    return join(folder_of(one.file), file)
    return ""


def asked(
    by: Object, chart: str, version: Any, place: Place, layers: Iterable[Layer], **known: Any
) -> HelmRelease:
    """Build a release that has no HelmRelease. Optional keywords: ``local``, ``release_name``, ``namespace``."""
    every = tuple(layers)
    return HelmRelease(
        object=by,
        chart=chart,
        version=str(version or ""),
        source_kind="GitRepository" if known.get("local") else REPOSITORY,
        release_name=str(known.get("release_name") or by.name),
        namespace=str(known.get("namespace") or ""),
        values=merged(every),
        local=known.get("local"),
        place=place,
        layers=every,
    )


def named_chart(name: str, document: Document) -> Object:
    """Return a placeholder object that identifies a chart in findings and waivers."""
    return Object("", "Chart", "", name, Map(), document)


def of_kustomization(document: Document, own: Mapping[str, Chart], by_file: ByFile) -> Iterator[HelmRelease]:
    """The charts that a kustomization inflates."""
    folder = folder_of(document.file)
    home = str(get(document.body, "helmGlobals", "chartHome", default="charts"))
    for at, each in enumerate(get(document.body, "helmCharts", default=[])):
        name = str(get(each, "name", default=""))
        files = (get(each, "valuesFile"), *get(each, "additionalValuesFiles", default=[]))
        layers = [layer for file in files if file for layer in of_file(by_file, join(folder, str(file)))]
        if inline := get(each, "valuesInline", default=Map()):
            layers.append(Layer(inline, partial(document.at, "helmCharts", at, "valuesInline")))
        yield asked(
            named_chart(name, document),
            name,
            get(each, "version"),
            document.at("helmCharts", at, "version"),
            layers,
            local=None if get(each, "repo") else own.get(join(folder, f"{home}/{name}")),
            release_name=get(each, "releaseName"),
            namespace=get(each, "namespace") or get(document.body, "namespace"),
        )


def dependencies(release: HelmRelease, by_file: ByFile) -> Iterator[HelmRelease]:
    """Yield the remote dependencies of a local chart, with the versions from its lock file."""
    if (chart := release.local) is None:
        return
    documents = (chart.document, *by_file.get(join(chart.folder, "requirements.yaml"), ()))
    locks = (
        each
        for name in ("Chart.lock", "requirements.lock")
        for each in by_file.get(join(chart.folder, name), ())
    )
    locked = {
        str(each.get("name")): each.get("version")
        for lock in locks
        for each in maps(get(lock.body, "dependencies"))
    }
    layers = (*of_file(by_file, join(chart.folder, "values.yaml")), *release.layers)
    for document in documents:
        for at, each in enumerate(get(document.body, "dependencies", default=[])):
            if str(get(each, "repository") or "file://").startswith("file://"):
                continue
            name = str(get(each, "name"))
            key = str(get(each, "alias") or name)
            yield asked(
                named_chart(chart.name, chart.document),
                name,
                locked.get(name) or get(each, "version"),
                document.at("dependencies", at, "version"),
                (Layer(get(one.values, key, default=Map()), partial(one.at, key)) for one in layers),
                release_name=release.release_name,
                namespace=release.namespace,
            )
