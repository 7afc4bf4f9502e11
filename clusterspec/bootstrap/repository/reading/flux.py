"""Typed models of Flux Kustomizations and of the clusters that apply them."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.durations import parse_go
from clusterspec.core.jsonobjects import filter_mappings

GROUP = "kustomize.toolkit.fluxcd.io"


@dataclass(frozen=True, slots=True)
class Reference:
    """A reference to another object, with the file and line where it is written."""

    kind: str
    namespace: str
    name: str
    place: FileLocation
    api_version: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class FluxKustomization:
    """A Flux Kustomization.

    Attributes:
        path: Its folder in the repository, or "" for the top level. None if its source is another repository or the
            path is unknown.
        timeout: ``spec.timeout`` in seconds, or None if unset. Flux then uses ``interval``.
        interval: ``spec.interval`` in seconds, or None if unset.
        rooted: Whether it is a cluster's root Kustomization or one of that root's descendants.

    """

    object: RenderedObject
    path: str | None
    source: Reference | None
    depends_on: tuple[Reference, ...] = ()
    health_checks: tuple[Reference, ...] = ()
    timeout: float | None = None
    interval: float | None = None
    wait: bool = False
    target_namespace: str = ""
    rooted: bool = False

    @property
    def key(self) -> tuple[str, str]:
        """Namespace and name."""
        return self.object.namespace, self.object.name

    def __str__(self) -> str:
        return f"Kustomization {self.object.namespace}/{self.object.name}"


@dataclass(frozen=True, slots=True)
class UnsetVariables:
    """The undefined ``postBuild`` variables that one object uses without a default value.

    ``object`` is the object before substitution. ``unread_sources`` are the ``substituteFrom`` ConfigMaps and Secrets
    without a manifest. ``defined`` names the variables that the object's Kustomization does define.
    """

    object: RenderedObject
    names: frozenset[str]
    unread_sources: tuple[Reference, ...]
    defined: frozenset[str]


@dataclass(frozen=True)
class Cluster:
    """Everything that Flux applies to one cluster, starting from the root Kustomization.

    Attributes:
        name: The folder of the root Kustomization.
        objects: The rendered objects. The ``renderer`` field of each names its Kustomization as "namespace/name".
        guessed: Whether the root was inferred, in which case it may really be part of another cluster.
        unset: The uses of undefined ``postBuild`` variables.
        variables: The names of the ``postBuild`` variables that any Kustomization substitutes.

    """

    name: str
    root: FluxKustomization
    kustomizations: tuple[FluxKustomization, ...] = ()
    objects: tuple[RenderedObject, ...] = field(default=(), repr=False)
    guessed: bool = False
    unset: tuple[UnsetVariables, ...] = field(default=(), repr=False)
    variables: frozenset[str] = frozenset()

    @cached_property
    def by_key(self) -> Mapping[tuple[str, str], FluxKustomization]:
        """The Kustomizations by namespace and name."""
        return {member.key: member for member in self.kustomizations}

    def kinds(self, *kinds: str) -> tuple[RenderedObject, ...]:
        """The objects of these kinds."""
        return tuple(obj for obj in self.objects if obj.kind in kinds)


def is_kustomization(obj: RenderedObject) -> bool:
    """Whether an object is a Flux Kustomization, as opposed to a kustomization.yaml."""
    return obj.kind == "Kustomization" and obj.group == GROUP


def parse_kustomization(obj: RenderedObject, path: str | None, *, rooted: bool) -> FluxKustomization:
    """Parse an object into a ``FluxKustomization``."""
    source = obj.get("spec", "sourceRef", default={})
    return FluxKustomization(
        object=obj,
        path=path,
        source=_parse_reference(obj, source, "spec", "sourceRef") if source else None,
        depends_on=_parse_references(obj, "dependsOn", "Kustomization"),
        health_checks=_parse_references(obj, "healthChecks", ""),
        timeout=parse_go(obj.get("spec", "timeout")),
        interval=parse_go(obj.get("spec", "interval")),
        wait=obj.get("spec", "wait") is True,
        target_namespace=str(obj.get("spec", "targetNamespace", default="")),
        rooted=rooted,
    )


def _parse_references(obj: RenderedObject, key: str, kind: str) -> tuple[Reference, ...]:
    entries = obj.get("spec", key, default=[])
    return tuple(
        _parse_reference(obj, entry, "spec", key, index, kind=kind)
        for index, entry in enumerate(filter_mappings(entries))
    )


def _parse_reference(
    obj: RenderedObject, entry: dict[str, Any], *path: str | int, kind: str = ""
) -> Reference:
    return Reference(
        kind=str(entry.get("kind") or kind),
        namespace=str(entry.get("namespace") or obj.namespace),
        name=str(entry.get("name", "")),
        place=obj.at(*path),
        api_version=str(get(entry, "apiVersion", default="")),
    )
