"""Argo CD: the sources of Applications, and of those that an ApplicationSet stands for."""

from __future__ import annotations

import fnmatch
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from clusterspec.repository.reading import charts
from clusterspec.repository.reading.charts import ByFile
from clusterspec.repository.reading.helm import Chart, HelmRelease, Layer
from clusterspec.repository.reading.paths import base_of, join
from clusterspec.repository.values import Map, Object, Place, get, maps

GROUP = "argoproj.io"
OPEN = "{{"
_PARAMETER = re.compile(r"\{\{-? *\.?([\w.-]+) *-?\}\}")
_MOST = 2000
"""Applications of one ApplicationSet."""


@dataclass(frozen=True, slots=True)
class Source:
    """One source of an Application. ``steps`` lead to it; ``body`` has a generator's parameters put in."""

    object: Object
    steps: tuple[str | int, ...]
    body: Mapping[str, Any]
    name: str
    namespace: str

    def text(self, key: str) -> str:
        """A field as text; "" without it."""
        return str(get(self.body, key, default=""))

    @property
    def path(self) -> str:
        """The folder within its repository."""
        return join("", self.text("path").lstrip("/"))

    def at(self, *path: str | int) -> Place:
        """The place of a field."""
        return self.object.at(*self.steps, *path)


def is_application(one: Object) -> bool:
    """Whether it is an Application or an ApplicationSet."""
    return one.group == GROUP and one.kind in ("Application", "ApplicationSet")


def sources(one: Object, folders: Iterable[str]) -> Iterator[Source]:
    """The sources of an object. What the repository does not tell of a set stays a template, with ``OPEN``."""
    top = ("spec", "template") if one.kind == "ApplicationSet" else ()
    count = len(one.get(*top, "spec", "sources", default=[]))
    places = [(*top, "spec", "sources", at) for at in range(count)] or [(*top, "spec", "source")]
    for parameters in _generated(one.get("spec", "generators"), folders)[:_MOST] if top else [{}]:
        name = str(_filled(one.get(*top, "metadata", "name", default=one.name), parameters))
        namespace = str(_filled(one.get(*top, "spec", "destination", "namespace", default=""), parameters))
        for steps in places:
            if body := _filled(one.get(*steps, default={}), parameters):
                yield Source(one, steps, body, name, "" if OPEN in namespace else namespace)


def _generated(generators: Any, folders: Iterable[str]) -> list[dict[str, str]]:
    """The parameters of each Application; none are known of a generator that asks a cluster or a server."""
    found: list[dict[str, str]] = []
    for each in maps(generators):
        if "list" in each:
            elements = maps(get(each, "list", "elements"))
            found += [{key: str(value) for key, value in one.items()} for one in elements]
        elif patterns := list(maps(get(each, "git", "directories"))):
            found += [_of_folder(folder) for folder in sorted(folders) if _is_among(folder, patterns)]
        elif "matrix" in each:
            first, second, *_ = (
                *(_generated([one], folders) for one in maps(get(each, "matrix", "generators"))),
                [{}],
                [{}],
            )
            found += [one | other for one in first[:_MOST] for other in second[: _MOST // len(first) + 1]]
        else:
            found.append({})
    return found or [{}]


def _is_among(folder: str, patterns: list[dict[str, Any]]) -> bool:
    matching = [
        each
        for each in patterns
        if (pattern := join("", str(each.get("path")))).count("/") == folder.count("/")
        and fnmatch.fnmatchcase(folder, pattern)
    ]
    return (
        bool(matching)
        and not base_of(folder).startswith(".")
        and not any(each.get("exclude") for each in matching)
    )


def _of_folder(folder: str) -> dict[str, str]:
    names = dict.fromkeys(("path.basename", "path.basenameNormalized"), base_of(folder))
    return {"path": folder, "path.path": folder, **names}


def _filled(value: Any, parameters: Mapping[str, str]) -> Any:
    if not parameters:
        return value
    if isinstance(value, dict):
        filled = Map()
        filled.update({key: _filled(inner, parameters) for key, inner in value.items()})
        return filled
    if isinstance(value, list):
        return [_filled(inner, parameters) for inner in value]
    if isinstance(value, str):
        return _PARAMETER.sub(lambda found: parameters.get(found[1], found[0]), value)
    return value


def changes(source: Source) -> dict[str, Any]:
    """What a source changes in a kustomization, in the words of Flux."""
    given = get(source.body, "kustomize", default={})
    spec = {key: given[key] for key in ("components", "namePrefix", "nameSuffix", "patches") if key in given}
    if "namespace" in given:
        spec["targetNamespace"] = given["namespace"]
    if images := get(given, "images", default=[]):
        spec["images"] = [_image(str(each)) for each in images]
    return spec


def _image(said: str) -> dict[str, str]:
    """An override of the form ``[old=]name[:tag][@digest]``."""
    old, _, new = said.rpartition("=")
    new, _, digest = new.partition("@")
    name, tag = new.rsplit(":", 1) if ":" in base_of(new) else (new, "")
    found = {"name": re.sub(r":[^/]*$", "", old) or name, "newName": name, "newTag": tag, "digest": digest}
    return {key: value for key, value in found.items() if value}


def value_files(source: Source) -> Iterator[tuple[str, Place]]:
    """The files of values that are in a Git repository: beside the chart, or in another source (``$name/…``)."""
    for at, each in enumerate(get(source.body, "helm", "valueFiles", default=[])):
        said = str(each)
        if said.startswith(("$", "/")):
            yield join("", said.partition("/")[2]), source.at("helm", "valueFiles", at)
        elif not source.text("chart"):
            yield join(source.path, said), source.at("helm", "valueFiles", at)


def release(source: Source, local: Chart | None, by_file: ByFile) -> HelmRelease:
    """The release of a source that is a chart."""
    helm = get(source.body, "helm", default={})
    layers = [layer for name, _ in value_files(source) for layer in charts.of_file(by_file, name)]
    for key in ("valuesObject", "values"):
        if isinstance(helm.get(key), Map):
            layers.append(Layer(helm[key], partial(source.at, "helm", key)))
            break
        if isinstance(helm.get(key), str):
            layers += charts.of_text(helm[key], source.at("helm", key))
    for at, each in enumerate(maps(helm.get("parameters"))):
        value = each.get("value")
        if not each.get("forceString"):
            value = {"true": True, "false": False}.get(str(value), value)
        layers.append(charts.of_setting(str(each.get("name")), value, source.at("helm", "parameters", at)))
    return charts.asked(
        source.object,
        source.path if local else source.text("chart") or base_of(source.text("repoURL")),
        source.text("targetRevision"),
        source.at("targetRevision"),
        layers,
        local=local,
        release_name=helm.get("releaseName") or source.name,
        namespace=source.namespace,
    )
