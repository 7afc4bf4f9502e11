"""Helm: charts in the repository, and releases. Charts from elsewhere are never fetched."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from clusterspec.repository.values import Document, Map, Object, Place, get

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
class Layer:
    """Values from one place. ``at`` gives the place of a path in them."""

    values: Map
    at: Callable[..., Place]


@dataclass(frozen=True, slots=True)
class HelmRelease:
    """A release: a HelmRelease of Flux, or a chart that Argo CD, Kustomize or another chart asks for.

    ``chart`` is the chart's name, or its folder when it comes from a Git source; ``version`` is "" when none is
    asked for, and ``place`` is where it stands or is missing. ``values`` are its ``layers``, merged. ``local`` is the
    chart if it lies in this repository, and ``rendered`` then its objects, unless Helm failed. ``release_name`` and
    ``namespace`` are where its objects will be.
    """

    object: Object
    chart: str
    version: str
    source_kind: str
    release_name: str
    namespace: str
    values: Map = field(compare=False, repr=False)
    local: Chart | None = None
    place: Place = field(default=Place(""), compare=False)
    layers: tuple[Layer, ...] = field(default=(), compare=False, repr=False)
    rendered: tuple[Object, ...] | None = field(default=None, compare=False, repr=False)

    def __str__(self) -> str:
        return str(self.object)

    def at(self, *path: str | int) -> Place:
        """The place of a value: in the last layer that has it, else in the last one."""
        having = [each for each in self.layers if get(each.values, *path, default=_ABSENT) is not _ABSENT]
        return (having or self.layers)[-1].at(*path) if self.layers else self.place


def merge(under: Mapping[str, Any], over: Mapping[str, Any]) -> Map:
    """Merge values as Helm does: mappings are merged, other values replaced."""
    merged = Map(getattr(over, "line", 1))
    merged.update(under)
    merged.lines.update(getattr(under, "lines", {}))
    for key, value in over.items():
        below = merged.get(key)
        merged[key] = merge(below, value) if isinstance(below, Map) and isinstance(value, Map) else value
        merged.lines[key] = getattr(over, "lines", {}).get(key, merged.line)
    return merged


def merged(layers: tuple[Layer, ...]) -> Map:
    """The values of layers, each over those before it."""
    values = Map()
    for each in layers:
        values = merge(values, each.values)
    return values
