"""Models of local Helm charts and of releases. Remote charts are never fetched."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from clusterspec.bootstrap.repository.values import Document, FileLocation, Map, RenderedObject, get

_ABSENT = object()


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart whose folder is in the repository. ``folder`` is "" at the root."""

    folder: str
    name: str
    version: str
    document: Document
    values: Document | None = None


@dataclass(frozen=True, slots=True)
class ValuesLayer:
    """Helm values from one source. ``at`` returns the file and line of a value, given its path."""

    values: Map
    at: Callable[..., FileLocation]


@dataclass(frozen=True, slots=True)
class HelmRelease:
    """A Flux HelmRelease, or a chart that Argo CD, Kustomize or another chart installs.

    Attributes:
        object: The object that declares the release.
        chart: The chart name, or the chart's folder for a Git source.
        version: The chart version, or "" if unspecified.
        local: The chart, if it is in this repository.
        place: The file and line where the version is or should be set.
        layers: The values from each source, in order of increasing precedence.
        rendered: The objects that the local chart renders, or None if the chart is remote or Helm failed.
    """

    object: RenderedObject
    chart: str
    version: str
    source_kind: str
    release_name: str
    namespace: str
    values: Map = field(compare=False, repr=False)
    local: Chart | None = None
    place: FileLocation = field(default=FileLocation(""), compare=False)
    layers: tuple[ValuesLayer, ...] = field(default=(), compare=False, repr=False)
    rendered: tuple[RenderedObject, ...] | None = field(default=None, compare=False, repr=False)

    def __str__(self) -> str:
        return str(self.object)

    def at(self, *path: str | int) -> FileLocation:
        """Return the file and line of a value in the last layer that sets it, or else in the last layer."""
        defining_layers = [
            layer for layer in self.layers if get(layer.values, *path, default=_ABSENT) is not _ABSENT
        ]
        return (defining_layers or self.layers)[-1].at(*path) if self.layers else self.place


def merge(under: Mapping[str, Any], over: Mapping[str, Any]) -> Map:
    """Merge ``over`` into a copy of ``under`` as Helm does: mappings are merged, other values replaced."""
    merged = Map(getattr(over, "line", 1))
    merged.update(under)
    merged.lines.update(getattr(under, "lines", {}))
    for key, value in over.items():
        existing = merged.get(key)
        merged[key] = (
            merge(existing, value) if isinstance(existing, Map) and isinstance(value, Map) else value
        )
        merged.lines[key] = getattr(over, "lines", {}).get(key, merged.line)
    return merged


def merge_layers(layers: tuple[ValuesLayer, ...]) -> Map:
    """Merge the values of all layers. Later layers take precedence."""
    values = Map()
    for layer in layers:
        values = merge(values, layer.values)
    return values
