"""The objects of each cluster, built from its root Kustomization as Flux does it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import yaml

from clusterspec.repository.reading import flux, roots, yamls
from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.reading.kubernetes import Scopes
from clusterspec.repository.reading.kustomize import (
    Kustomizations,
    Render,
    Rendered,
    Renderer,
    join,
    objects,
    place_of_error,
)
from clusterspec.repository.reading.substitution import Variables
from clusterspec.repository.values import Document, Object, Place, Unread, get, maps

ENCRYPTED = "ENC["
"""The prefix of values that SOPS has encrypted."""


@dataclass(slots=True)
class Building:
    """Builds the clusters."""

    renderer: Renderer
    known: Kustomizations
    folders: frozenset[str]
    written: tuple[Object, ...]
    sources: Mapping[str, list[Document]]
    scopes: Scopes
    unread: list[Unread] = field(default_factory=list[Unread])
    renders: list[Render] = field(default_factory=list[Render])

    def ask_ahead(self) -> None:
        """Start the renders that will be needed, in parallel.

        If a Kustomization may patch others, their renders start later, when the patched objects are known.
        """
        specs = [get(one.body, "spec", default={}) for one in self.written if flux.is_kustomization(one)]
        paths = [join("", str(get(spec, "path", default=""))) for spec in specs]
        if not any(spec.get("patches") or spec.get("commonMetadata") for spec in specs):
            for path, spec in zip(paths, specs, strict=True):
                if path in self.folders:
                    self.renderer.ask(path, spec)
        for folder in self.known.tops():
            if folder not in paths:
                self.renderer.ask(folder)

    def children(self, one: Object) -> Iterator[Object]:
        """The Flux Kustomizations among the rendered objects of a Kustomization."""
        path = join("", str(one.get("spec", "path", default="")))
        if path in self.folders:
            rendered = self.renderer.ask(path, get(one.body, "spec")).result()
            yield from filter(flux.is_kustomization, self.objects(rendered, str(one), None))

    def clusters(self, found: Iterable[FluxKustomization]) -> Iterator[Cluster]:
        """The cluster of each root."""
        for root in found:
            yield self._cluster(root)

    def _cluster(self, root: FluxKustomization) -> Cluster:
        reached = {root.key: root}
        everything: list[Object] = []
        queue = [root]
        while queue:
            current = queue.pop(0)
            yielded = self._yielded(current, everything)
            everything += yielded
            for one in filter(flux.is_kustomization, yielded):
                key = (one.namespace or current.target_namespace or current.key[0], one.name)
                if key not in reached:
                    child = one if one.namespace else replace(one, namespace=key[0])
                    path = self._path(child, root)
                    reached[key] = flux.kustomization(child, path, rooted=True)
                    queue.append(reached[key])
                    if self._is_here(path):
                        # It is rendered in parallel to the next ones.
                        self.renderer.ask(path or "", get(one.body, "spec"))
        return Cluster(root.path or ".", root, tuple(reached.values()), tuple(everything))

    def _path(self, one: Object, root: FluxKustomization) -> str | None:
        """The folder of a Kustomization; None if it is outside this repository or unknown."""
        given = one.get("spec", "path", default="")
        if "${" in str(given):
            self._unread(one.at("spec", "path"), f"its path {given} has a variable of the cluster")
            return None
        path = join("", str(given).lstrip("/"))
        kind, name = one.get("spec", "sourceRef", "kind"), one.get("spec", "sourceRef", "name")
        if kind == "ExternalArtifact":
            return roots.of_artifact(self.written, str(name), path)
        if roots.is_foreign(self.written, one, root):
            self._unread(one.at("spec", "sourceRef"), f"its source {kind} {name} is another repository")
            return None
        return path

    def _is_here(self, path: str | None) -> bool:
        return path is not None and path in self.folders

    def _unread(self, place: Place, why: str) -> None:
        found = Unread(place, "rendered", why)
        if found not in self.unread:
            self.unread.append(found)

    def _yielded(self, one: FluxKustomization, before: list[Object]) -> tuple[Object, ...]:
        if one.path is None or not self._is_here(one.path):
            return ()
        spec = get(one.object.body, "spec", default={})
        rendered = self.renderer.ask(one.path, spec).result()
        name = f"{one.object.namespace}/{one.object.name}"
        if rendered.error:
            self._unread(place_of_error(one.path, rendered.error, self.known), rendered.error)
            return ()
        variables = self._variables(one, before) if "postBuild" in spec else None
        found = self.objects(rendered, name, variables)
        self.renders.append(Render(one.path, found))
        return found

    def objects(self, rendered: Rendered, renderer: str, variables: Variables | None) -> tuple[Object, ...]:
        """The objects of a render, with variables substituted."""
        text = rendered.text
        if variables is not None and "${" in text:
            text = variables.put_into(text)
        try:
            parsed = [body for _, body in yamls.parse(text)]
        except yaml.YAMLError as error:
            self._unread(Place(renderer), f"what was rendered for {renderer} is not YAML: {error}")
            return ()
        return tuple(map(self.scopes.without_wrong, objects(parsed, self.sources, renderer)))

    def _variables(self, one: FluxKustomization, before: Iterable[Object]) -> Variables:
        known: dict[str, str] = {}
        complete = True
        build = one.object.get("spec", "postBuild", default={})
        for source in maps(build.get("substituteFrom")):
            data = self._data(source, one.object.namespace, before)
            if data is None:
                complete &= source.get("optional") is True and source.get("kind") == "ConfigMap"
                continue
            plain = {key: text for key, text in data.items() if not text.startswith(ENCRYPTED)}
            complete &= len(plain) == len(data)
            known |= plain
        known |= {key: _text(value) for key, value in (get(build, "substitute", default={})).items()}
        return Variables(known, complete)

    def _data(
        self, source: Mapping[str, Any], namespace: str, before: Iterable[Object]
    ) -> dict[str, str] | None:
        """The data of a ConfigMap or Secret in the repository; None if it does not exist."""
        for one in (*before, *self.written):
            if (one.kind, one.name) == (source.get("kind"), source.get("name")) and one.namespace in (
                namespace,
                "",
            ):
                data = {**one.get("data", default={}), **one.get("stringData", default={})}
                if one.kind == "Secret" and not one.get("stringData"):
                    return None
                return {key: _text(value) for key, value in data.items()}
        return None

    def standalone(self, covered: frozenset[str], *, tell: bool) -> None:
        """Render the folders outside of Flux; with ``tell``, report failed renders as unread."""
        for folder in self.known.tops():
            if folder in covered:
                continue
            rendered = self.renderer.ask(folder).result()
            if rendered.error and tell:
                self._unread(place_of_error(folder, rendered.error, self.known), rendered.error)
            if not rendered.error:
                self.renders.append(Render(folder, self.objects(rendered, folder or ".", None)))


def _text(value: Any) -> str:
    """A value as text, as in a ConfigMap."""
    return str(value).lower() if isinstance(value, bool) else "" if value is None else str(value)
