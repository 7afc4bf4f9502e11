"""Read the sources of Argo CD Applications, including the Applications that an ApplicationSet generates."""

import fnmatch
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading import charts
from clusterspec.bootstrap.repository.reading.argo_generators import GeneratorExpander
from clusterspec.bootstrap.repository.reading.argo_templates import TEMPLATE_OPEN, fill_template
from clusterspec.bootstrap.repository.reading.charts import DocumentsByFile
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.helm import Chart, HelmRelease, ValuesLayer
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within, join_path
from clusterspec.bootstrap.repository.values import FileLocation, Map, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings

GROUP = "argoproj.io"


@dataclass(frozen=True, slots=True)
class Source:
    """One entry of an Application's ``spec.source`` or ``spec.sources``.

    Attributes:
        object: The Application or ApplicationSet manifest.
        steps: The field path of the source within that manifest, such as ("spec", "sources", 0).
        body: The source's fields, with generator parameters substituted.
        namespace: The destination namespace, or "" if it is unset or unknown.
        application: The whole Application, with generator parameters substituted.

    """

    object: RenderedObject
    steps: tuple[str | int, ...]
    body: Mapping[str, Any]
    name: str
    namespace: str
    application: Mapping[str, Any] = field(default_factory=dict[str, Any], compare=False, repr=False)

    def text(self, key: str) -> str:
        """Return a field of the source as a string, or "" if the field is missing."""
        return str(get(self.body, key, default=""))

    @property
    def path(self) -> str:
        """The folder within its repository."""
        return join_path("", self.text("path").lstrip("/"))

    def at(self, *path: str | int) -> FileLocation:
        """Return the file and line of one of the source's fields."""
        return self.object.at(*self.steps, *path)


@dataclass(frozen=True, slots=True)
class SourceOutput:
    """The objects or Helm release that one source yields. ``whole`` is false if part of it was unreadable."""

    source: Source
    objects: tuple[RenderedObject, ...] = field(default=(), repr=False)
    release: HelmRelease | None = None
    whole: bool = True


def is_application(obj: RenderedObject) -> bool:
    """Whether an object is an Application or an ApplicationSet."""
    return obj.group == GROUP and obj.kind in ("Application", "ApplicationSet")


def list_sources(
    obj: RenderedObject, folders: Iterable[str], files: CheckoutFiles | None = None
) -> Iterator[Source]:
    """Yield the sources of an Application or ApplicationSet. Unresolved template actions keep their ``{{``."""
    template_path = ("spec", "template") if obj.kind == "ApplicationSet" else ()
    count = len(obj.get(*template_path, "spec", "sources", default=[]))
    source_paths = [(*template_path, "spec", "sources", index) for index in range(count)] or [
        (*template_path, "spec", "source")
    ]
    for parameters in (
        GeneratorExpander(folders, files).parameters(obj.get("spec", "generators")) if template_path else [{}]
    ):
        application = fill_template(obj.get(*template_path, default={}), parameters)
        name = str(get(application, "metadata", "name", default=obj.name))
        namespace = str(get(application, "spec", "destination", "namespace", default=""))
        for field_path in source_paths:
            if body := get(application, *field_path[len(template_path) :], default={}):
                yield Source(
                    obj, field_path, body, name, "" if TEMPLATE_OPEN in namespace else namespace, application
                )


def includes_file(source: Source, file: str) -> bool:
    """Whether a directory source includes a file."""
    directory = get(source.body, "directory", default={})
    if folder_of(file) != source.path and not (
        directory.get("recurse") is True and is_within(file, source.path)
    ):
        return False
    relative = file.removeprefix(source.path).lstrip("/")
    include, exclude = (str(directory.get(key) or "") for key in ("include", "exclude"))
    return (not include or _matches(relative, include)) and not _matches(relative, exclude)


def _matches(file: str, pattern: str) -> bool:
    """Match a file against a glob, which may list alternatives: ``{a.yaml,b/*}``, ``*.{yaml,yml}``."""
    before, _, rest = pattern.partition("{")
    choices, _, after = rest.partition("}")
    return any(fnmatch.fnmatchcase(file, before + choice.strip() + after) for choice in choices.split(","))


def kustomize_overrides(source: Source) -> dict[str, Any]:
    """Translate a source's Kustomize overrides to the fields of a Flux Kustomization spec."""
    overrides = get(source.body, "kustomize", default={})
    spec = {
        key: overrides[key]
        for key in ("components", "namePrefix", "nameSuffix", "patches")
        if key in overrides
    }
    if "namespace" in overrides:
        spec["targetNamespace"] = overrides["namespace"]
    if images := get(overrides, "images", default=[]):
        spec["images"] = [_parse_image_override(str(image)) for image in images]
    return spec


def _parse_image_override(override: str) -> dict[str, str]:
    """An override of the form ``[old=]name[:tag][@digest]``."""
    old, _, new = override.rpartition("=")
    new, _, digest = new.partition("@")
    name, tag = new.rsplit(":", 1) if ":" in file_name_of(new) else (new, "")
    fields = {"name": re.sub(r":[^/]*$", "", old) or name, "newName": name, "newTag": tag, "digest": digest}
    return {key: value for key, value in fields.items() if value}


def value_files(source: Source) -> Iterator[tuple[str, FileLocation]]:
    """Yield the path of each Helm values file that is in Git, with the location of its ``valueFiles`` entry.

    A file is either relative to a chart in Git, or in another source (``$name/…``).
    """
    for index, entry in enumerate(get(source.body, "helm", "valueFiles", default=[])):
        path = str(entry)
        if path.startswith(("$", "/")):
            yield join_path("", path.partition("/")[2]), source.at("helm", "valueFiles", index)
        elif not source.text("chart"):
            yield join_path(source.path, path), source.at("helm", "valueFiles", index)


def has_open_values(source: Source) -> bool:
    """Whether an unresolved ApplicationSet template action generates whole lines of the Helm values."""
    lines = str(get(source.body, "helm", "values", default="")).splitlines()
    return source.object.kind == "ApplicationSet" and any(
        line.lstrip().startswith(TEMPLATE_OPEN) for line in lines
    )


def build_release(source: Source, local: Chart | None, by_file: DocumentsByFile) -> HelmRelease:
    """Build the Helm release of a chart source. ``local`` is the chart, if it is in this repository."""
    helm = get(source.body, "helm", default={})
    layers = [layer for name, _ in value_files(source) for layer in charts.read_values_file(by_file, name)]
    for key in ("valuesObject", "values"):
        if isinstance(helm.get(key), Map):
            layers.append(ValuesLayer(helm[key], partial(source.at, "helm", key)))
            break
        if isinstance(helm.get(key), str):
            place = source.at("helm", key)
            raw_values = str(source.object.get(*source.steps, "helm", key))
            # If generator parameters changed the number of lines, line numbers no longer match the file.
            line_numbers_match = raw_values.count("\n") == helm[key].count("\n")
            layers += (
                layer if line_numbers_match else ValuesLayer(layer.values, partial(_fixed_place, place))
                for layer in charts.parse_values(helm[key], place)
            )
    for index, parameter in enumerate(filter_mappings(helm.get("parameters"))):
        value = parameter.get("value")
        if not parameter.get("forceString"):
            value = {"true": True, "false": False}.get(str(value), value)
        layers.append(
            charts.parse_set_value(str(parameter.get("name")), value, source.at("helm", "parameters", index))
        )
    return charts.build_release(
        source.object,
        source.path if local else source.text("chart") or file_name_of(source.text("repoURL")),
        source.text("targetRevision"),
        source.at("targetRevision"),
        layers,
        local=local,
        release_name=helm.get("releaseName") or source.name,
        namespace=source.namespace,
    )


def _fixed_place(place: FileLocation, *_: str | int) -> FileLocation:
    return place
