"""The objects of each cluster, built from its root Kustomization as Flux does it."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.repository.reading import flux
from clusterspec.repository.reading.builds import Build, Builds
from clusterspec.repository.reading.deliveries import Deliveries, Supply
from clusterspec.repository.reading.files import Files
from clusterspec.repository.reading.flux import Cluster, FluxKustomization, Reference, Unset
from clusterspec.repository.reading.kustomizations import Ignored
from clusterspec.repository.reading.kustomize import Render
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.reading.roots import Root
from clusterspec.repository.reading.sources import Sources
from clusterspec.repository.reading.substitution import BadSubstitution, Variables
from clusterspec.repository.values import Object, Unread, maps

ENCRYPTED = "ENC["
"""The prefix of values that SOPS has encrypted."""
_DISABLED = re.compile(r"^    kustomize\.toolkit\.fluxcd\.io/substitute: disabled$", re.MULTILINE)
_BETWEEN = "\n---\n"

Settings = dict[tuple[str, str, str], Object]
"""ConfigMaps and Secrets by kind, namespace and name."""


@dataclass(slots=True)
class Clusters:
    """Builds the clusters. ``supplies`` records the source artifacts of each cluster."""

    rendering: Rendering
    written: tuple[Object, ...]
    sources: Sources
    _ignored: dict[str, Ignored] = field(default_factory=dict[str, Ignored])
    _unset: list[Unset] = field(default_factory=list[Unset])
    _defined: set[str] = field(default_factory=set[str])
    supplies: list[Supply] = field(default_factory=list[Supply], init=False)

    def cluster(self, root: Root) -> Cluster:
        """Render a root Kustomization and all its descendants."""
        first = root.kustomization
        self._unset, self._defined = [], set()
        deliveries = Deliveries(self.rendering.files, self.sources, self.written, root.prefix, self._ignored)
        builds = Builds(self.rendering, deliveries, root.prefix)
        reached = {first.key: first}
        everything: list[Object] = []
        settings: Settings = {}
        waiting = [(first, builds.of_root(first))]
        found: list[Object] = []
        while waiting:
            # Flux tries a Kustomization again until its variables and its source exist.
            at = next((at for at, (one, _) in enumerate(waiting) if _has_variables(one, settings)), 0)
            current, build = waiting.pop(at)
            yielded = self._yielded(current, build, builds, settings) if build else ()
            everything += yielded
            settings |= _settings(yielded)
            deliveries.learn(yielded)
            for one in filter(flux.is_kustomization, yielded):
                key = (one.namespace or current.target_namespace or current.key[0], one.name)
                if key not in reached:
                    found.append(replace(one, namespace=key[0]))
                    reached[key] = flux.kustomization(found[-1], None, rooted=True)
            ready = [one for one in found if not deliveries.is_awaited(one)]
            for one in ready if ready or waiting else list(found):
                found.remove(one)
                child, build = builds.of(one)
                reached[child.key] = child
                waiting.append((child, build))
        self.supplies.append(Supply(deliveries, tuple(everything), tuple(builds.undelivered)))
        return Cluster(
            first.path or ".",
            first,
            tuple(reached.values()),
            tuple(everything),
            root.guessed,
            tuple(self._unset),
            frozenset(self._defined),
        )

    def _yielded(
        self, one: FluxKustomization, build: Build, builds: Builds, settings: Settings
    ) -> tuple[Object, ...]:
        name, path = "/".join(one.key), one.path or ""
        spec, files = one.object.get("spec", default={}), build.known.files
        text = builds.finished(one, build)
        if text is None:
            return ()
        if "postBuild" in spec and "$" in text:
            variables = self._variables(one, settings)
            self._defined |= {*variables.known, *variables.hidden}
            if variables.known or variables.hidden or not variables.complete:
                text = _BETWEEN.join(
                    self._substituted(one, each, variables, settings, files) for each in text.split(_BETWEEN)
                )
        found = self.rendering.objects(text, name, one.object.at("spec", "path"), files)
        self.rendering.renders.append(Render(path, found))
        return found

    def _substituted(
        self, one: FluxKustomization, text: str, variables: Variables, settings: Settings, files: Files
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
            for raw in self.rendering.objects(text, "/".join(one.key), place, files):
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
        """Find a ConfigMap or Secret that Flux has not applied yet.

        Return None if several match, because each may belong to another cluster.
        """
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
    """The values of a ConfigMap or Secret; None for one that is encrypted, or binary."""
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
