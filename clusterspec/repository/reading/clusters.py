"""The objects of each cluster, built from its root Kustomization as Flux does it."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Iterable, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.repository.reading import flux, sourceignore
from clusterspec.repository.reading.flux import Cluster, FluxKustomization, Reference, Unset
from clusterspec.repository.reading.kustomizations import Ignored
from clusterspec.repository.reading.kustomize import Render, Rendered
from clusterspec.repository.reading.paths import join, leaves
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.reading.roots import Root
from clusterspec.repository.reading.sources import SYSTEM, Sources, path_of
from clusterspec.repository.reading.substitution import BadSubstitution, Variables
from clusterspec.repository.values import Object, Unread, get, maps

ENCRYPTED = "ENC["
"""The prefix of values that SOPS has encrypted."""
_DISABLED = re.compile(r"^    kustomize\.toolkit\.fluxcd\.io/substitute: disabled$", re.MULTILINE)
_BETWEEN = "\n---\n"

Settings = dict[tuple[str, str, str], Object]
"""ConfigMaps and Secrets by kind, namespace and name."""


@dataclass(slots=True)
class Clusters:
    """Builds the clusters."""

    rendering: Rendering
    written: tuple[Object, ...]
    sources: Sources
    _ignored: dict[str, Ignored] = field(default_factory=dict[str, Ignored])
    _unset: list[Unset] = field(default_factory=list[Unset])
    _defined: set[str] = field(default_factory=set[str])

    def cluster(self, root: Root) -> Cluster:
        """The cluster of a root."""
        first = root.kustomization
        self._unset, self._defined = [], set()
        reached = {first.key: first}
        everything: list[Object] = []
        settings: Settings = {}
        waiting = [(first, self._ask(first, is_root=True))]
        while waiting:
            # Flux tries a Kustomization again until its variables exist.
            at = next((at for at, (one, _) in enumerate(waiting) if _has_variables(one, settings)), 0)
            current, asked = waiting.pop(at)
            yielded = self._yielded(current, asked.result(), settings) if asked else ()
            everything += yielded
            settings |= _settings(yielded)
            for one in filter(flux.is_kustomization, yielded):
                key = (one.namespace or current.target_namespace or current.key[0], one.name)
                if key not in reached:
                    child = replace(one, namespace=key[0])
                    reached[key] = flux.kustomization(child, self._path(child, root), rooted=True)
                    waiting.append((reached[key], self._ask(reached[key])))
        return Cluster(
            first.path or ".",
            first,
            tuple(reached.values()),
            tuple(everything),
            root.guessed,
            tuple(self._unset),
            frozenset(self._defined),
        )

    def _path(self, one: Object, root: Root) -> str | None:
        """The folder of a Kustomization; None if it is outside this repository or unknown."""
        name = f"{one.namespace}/{one.name}"
        if "${" in path_of(one):
            why = f"its path {one.get('spec', 'path')} has a variable of the cluster"
            self.rendering.lacks(Unread(one.at("spec", "path"), "rendered", why, renderer=name))
            return None
        path = self.sources.path(one)
        if path is None:
            source = f"{one.get('spec', 'sourceRef', 'kind')} {one.get('spec', 'sourceRef', 'name')}"
            why = f"its source {source} is another repository"
            text = f"{source} {path_of(one)}"
            place = one.at("spec", "sourceRef")
            self.rendering.lacks(Unread(place, "rendered", why, text, True, "source", name))  # noqa: FBT003
            return None
        return self.rendering.files.real(join(root.prefix, path))

    def _ignores(self, one: FluxKustomization) -> Ignored | None:
        reference = one.object.get("spec", "sourceRef") or {"kind": "GitRepository", "name": SYSTEM}
        source = self.sources.named(reference, one.object)
        if get(reference, "kind") == "OCIRepository":
            return None  # What an artifact has was chosen when it was pushed.
        own = str(source.get("spec", "ignore", default="")) if source else ""
        if own not in self._ignored:
            self._ignored[own] = sourceignore.ignored(self.rendering.files, own)
        return self._ignored[own]

    def _ask(self, one: FluxKustomization, *, is_root: bool = False) -> Future[Rendered] | None:
        """Start the render of a Kustomization, if it has a folder with manifests."""
        if one.path is None:
            return None
        known, ignored = self.rendering.known, self._ignores(one)
        why = ""
        if one.path not in known.files.folders:
            outside = (
                "lies outside of the repository" if leaves(one.path) else "is no folder of the repository"
            )
            why = f"the path {one.path} of {one} {outside}"
        elif one.path not in known.names and next(known.made_up(one.path, ignored), None) is None:
            why = f"the path {one.path or '.'} of {one} has no manifest that Flux gets"
        if why:
            # What was meant to be there may define what others need, unless it is a cluster of its own.
            text = "" if one.path in known.files.folders or is_root else None
            place = one.object.at("spec", "path")
            self.rendering.lacks(Unread(place, "rendered", why, text, renderer="/".join(one.key)))
            return None
        return self.rendering.renderer.ask(one.path, one.object.get("spec", default={}), ignored)

    def _yielded(self, one: FluxKustomization, rendered: Rendered, settings: Settings) -> tuple[Object, ...]:
        name, path = "/".join(one.key), one.path or ""
        spec = one.object.get("spec", default={})
        reach = self.rendering.renderer.reach(path, spec, self._ignores(one))
        if not self.rendering.account(path, reach, rendered, name, fallback=one.object.at("spec", "path")):
            return ()
        text = rendered.text
        if "postBuild" in spec and "$" in text:
            variables = self._variables(one, settings)
            self._defined |= {*variables.known, *variables.hidden}
            if variables.known or variables.hidden or not variables.complete:
                text = _BETWEEN.join(
                    self._substituted(one, each, variables, settings) for each in text.split(_BETWEEN)
                )
        found = self.rendering.objects(text, name, one.object.at("spec", "path"))
        self.rendering.renders.append(Render(path, found))
        return found

    def _substituted(
        self, one: FluxKustomization, text: str, variables: Variables, settings: Settings
    ) -> str:
        if "$" not in text or _DISABLED.search(text):
            return text
        variables.unset.clear()
        try:
            substituted = variables.put_into(text, strict=True)
        except BadSubstitution as error:
            named = re.search(r"^kind: (.*)\n(?:.*\n)*?  name: (.*)", text, re.MULTILINE)
            why = f"Flux cannot substitute in {' '.join(named.groups()) if named else 'an object'}: {error}"
            self.rendering.lacks(Unread(one.object.at("spec", "postBuild"), "rendered", why, text=text))
            return text
        if variables.unset:
            place = one.object.at("spec", "postBuild")
            keys = (
                _key(one, source) for source in maps(one.object.get("spec", "postBuild", "substituteFrom"))
            )
            unread = tuple(
                Reference(*key, place) for key in keys if not (key in settings or self._only(*key))
            )
            defined = frozenset({*variables.known, *variables.hidden})
            for raw in self.rendering.objects(text, "/".join(one.key), place):
                self._unset.append(Unset(raw, frozenset(variables.unset), unread, defined))
        return substituted

    def _variables(self, one: FluxKustomization, settings: Settings) -> Variables:
        found: dict[str, str | None] = {}
        complete = True
        for source in maps(one.object.get("spec", "postBuild", "substituteFrom")):
            named = settings.get(_key(one, source)) or self._only(*_key(one, source))
            if named is None:
                complete &= source.get("optional") is True and source.get("kind") == "ConfigMap"
            else:
                found |= data(named)
        given = one.object.get("spec", "postBuild", "substitute", default={})
        found |= {key: _text(value) for key, value in given.items()}
        known = {key: text.replace("\n", "") for key, text in found.items() if text is not None}
        return Variables(known, complete, frozenset(found.keys() - known.keys()))

    def _only(self, kind: str, namespace: str, name: str) -> Object | None:
        """A ConfigMap or Secret that Flux does not apply before; of several, each may be of another cluster."""
        found = [
            one
            for one in self.written
            if (one.kind, one.name) == (kind, name) and one.namespace in (namespace, "")
        ]
        return found[0] if len(found) == 1 else None


def _key(one: FluxKustomization, source: Mapping[str, Any]) -> tuple[str, str, str]:
    return str(source.get("kind")), one.object.namespace, str(source.get("name"))


def _has_variables(one: FluxKustomization, settings: Settings) -> bool:
    sources = maps(one.object.get("spec", "postBuild", "substituteFrom"))
    return all(_key(one, each) in settings for each in sources)


def _settings(objects: Iterable[Object]) -> Settings:
    return {
        (one.kind, one.namespace, one.name): one for one in objects if one.kind in ("ConfigMap", "Secret")
    }


def data(one: Object) -> dict[str, str | None]:
    """The values of a ConfigMap or Secret; None for one that is encrypted, or is no text."""
    found: dict[str, str | None] = {}
    for part in ("data", "stringData"):
        for key, value in one.get(part, default={}).items():
            text = _text(value)
            encoded = one.kind == "Secret" and part == "data"
            found[key] = None if text.startswith(ENCRYPTED) else _decoded(text) if encoded else text
    return found


def _decoded(text: str) -> str | None:
    try:
        return base64.b64decode("".join(text.split()), validate=True).decode()
    except (binascii.Error, ValueError):
        return None


def _text(value: Any) -> str:
    """A value as text, as in a ConfigMap."""
    return str(value).lower() if isinstance(value, bool) else "" if value is None else str(value)
