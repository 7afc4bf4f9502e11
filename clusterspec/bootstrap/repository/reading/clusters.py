"""Work out which objects Flux would apply to each cluster, using only the repository.

Starting at the root Kustomization, each Kustomization is rendered, its ``postBuild`` variables are substituted, and the
Kustomizations in its output are rendered in turn. A variable is "hidden" if it is defined but its value is encrypted or
binary.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.builds import Build, KustomizationBuilder
from clusterspec.bootstrap.repository.reading.deliveries import ArtifactResolver, ClusterSources
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.flux import (
    Cluster,
    FluxKustomization,
    Reference,
    UnsetVariables,
)
from clusterspec.bootstrap.repository.reading.kustomizations import IgnorePredicate
from clusterspec.bootstrap.repository.reading.kustomize import Render
from clusterspec.bootstrap.repository.reading.rendering import RenderTracker
from clusterspec.bootstrap.repository.reading.roots import RootKustomization
from clusterspec.bootstrap.repository.reading.sources import FluxSources
from clusterspec.bootstrap.repository.reading.substitution import BadSubstitution, Variables
from clusterspec.bootstrap.repository.values import RenderedObject, UnreadFile
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.text import decode_base64_strictly

SOPS_PREFIX = "ENC["
_SUBSTITUTION_DISABLED = re.compile(
    r"^    kustomize\.toolkit\.fluxcd\.io/substitute: disabled$", re.MULTILINE
)
_DOCUMENT_SEPARATOR = "\n---\n"

Settings = dict[tuple[str, str, str], RenderedObject]
"""ConfigMaps and Secrets by kind, namespace and name."""


@dataclass(slots=True)
class ClusterBuilder:
    """Builds the model of each cluster in a repository.

    ``written`` has the objects as they are in the manifests, before rendering. ``supplies`` collects the source
    artifacts of each cluster that has been built.
    """

    rendering: RenderTracker
    written: tuple[RenderedObject, ...]
    sources: FluxSources
    _ignored: dict[str, IgnorePredicate] = field(default_factory=dict[str, IgnorePredicate])
    _unset: list[UnsetVariables] = field(default_factory=list[UnsetVariables])
    _defined: set[str] = field(default_factory=set[str])
    supplies: list[ClusterSources] = field(default_factory=list[ClusterSources], init=False)

    def cluster(self, root: RootKustomization) -> Cluster:
        """Render a root Kustomization and all its descendants."""
        root_kustomization = root.kustomization
        self._unset, self._defined = [], set()
        deliveries = ArtifactResolver(
            self.rendering.files, self.sources, self.written, root.prefix, self._ignored
        )
        builds = KustomizationBuilder(self.rendering, deliveries, root.prefix)
        discovered = {root_kustomization.key: root_kustomization}
        objects: list[RenderedObject] = []
        variable_sources: Settings = {}
        pending_builds = [(root_kustomization, builds.start_root_build(root_kustomization))]
        unstarted: list[RenderedObject] = []  # Kustomizations whose source may appear in a later render
        # Each round finishes one render, adds the Kustomizations in its output to `unstarted`, and starts those whose
        # source is known. `discovered` has every Kustomization seen, so that none is rendered twice.
        while pending_builds:
            current, build = pending_builds.pop(_choose_next_build(pending_builds, variable_sources))
            rendered = self._collect_objects(current, build, builds, variable_sources) if build else ()
            objects += rendered
            variable_sources |= _index_settings(rendered)
            deliveries.learn(rendered)
            for kustomization in filter(flux.is_kustomization, rendered):
                namespace = kustomization.namespace or current.target_namespace or current.object.namespace
                if (namespace, kustomization.name) not in discovered:
                    manifest = replace(kustomization, namespace=namespace)
                    unstarted.append(manifest)
                    discovered[namespace, manifest.name] = flux.parse_kustomization(
                        manifest, None, rooted=True
                    )
            ready = [kustomization for kustomization in unstarted if not deliveries.is_awaited(kustomization)]
            if not ready and not pending_builds:  # no render is left that could produce their sources
                ready = list(unstarted)
            for kustomization in ready:
                unstarted.remove(kustomization)
                child, build = builds.start_build(kustomization)
                discovered[child.key] = child
                pending_builds.append((child, build))
        self.supplies.append(ClusterSources(deliveries, tuple(objects), tuple(builds.undelivered)))
        return Cluster(
            root_kustomization.path or ".",
            root_kustomization,
            tuple(discovered.values()),
            tuple(objects),
            root.guessed,
            tuple(self._unset),
            frozenset(self._defined),
        )

    def _collect_objects(
        self,
        kustomization: FluxKustomization,
        build: Build,
        builds: KustomizationBuilder,
        variable_sources: Settings,
    ) -> tuple[RenderedObject, ...]:
        name, path = "/".join(kustomization.key), kustomization.path or ""
        spec, files = kustomization.object.get("spec", default={}), build.known.files
        text = builds.wait_for_build(kustomization, build)
        if text is None:
            return ()
        if "postBuild" in spec and "$" in text:
            variables = self._resolve_variables(kustomization, variable_sources)
            self._defined |= {*variables.known, *variables.hidden}
            if variables.known or variables.hidden or not variables.complete:
                text = _DOCUMENT_SEPARATOR.join(
                    self._substitute_variables(kustomization, document, variables, variable_sources, files)
                    for document in text.split(_DOCUMENT_SEPARATOR)
                )
        objects = self.rendering.objects(text, name, kustomization.object.at("spec", "path"), files)
        self.rendering.renders.append(Render(path, objects))
        return objects

    def _substitute_variables(
        self,
        kustomization: FluxKustomization,
        text: str,
        variables: Variables,
        variable_sources: Settings,
        files: CheckoutFiles,
    ) -> str:
        if "$" not in text or _SUBSTITUTION_DISABLED.search(text):
            return text
        variables.unset.clear()  # `substitute` refills it with this document's undefined variables
        try:
            substituted = variables.substitute(text, strict=True)
        except BadSubstitution as error:
            match = re.search(r"^kind: (.*)\n(?:.*\n)*?  name: (.*)", text, re.MULTILINE)
            reason = (
                "Flux cannot substitute variables in "
                f"{' '.join(match.groups()) if match else 'an object'}: {error}"
            )
            self.rendering.record_unread(
                UnreadFile(kustomization.object.at("spec", "postBuild"), "rendered", reason, text=text)
            )
            return text
        if variables.unset:
            place = kustomization.object.at("spec", "postBuild")
            unread = tuple(
                Reference(*key, place)
                for key, _ in _list_variable_sources(kustomization)
                if not (key in variable_sources or self._find_unique_manifest(*key))
            )
            defined = frozenset({*variables.known, *variables.hidden})
            for raw in self.rendering.objects(text, "/".join(kustomization.key), place, files):
                self._unset.append(UnsetVariables(raw, frozenset(variables.unset), unread, defined))
        return substituted

    def _resolve_variables(self, kustomization: FluxKustomization, variable_sources: Settings) -> Variables:
        values: dict[str, str | None] = {}
        complete = True
        for key, is_optional_config_map in _list_variable_sources(kustomization):
            source_object = variable_sources.get(key) or self._find_unique_manifest(*key)
            if source_object is None:  # it may exist only in the cluster
                complete &= is_optional_config_map
            else:
                values |= decode_data(source_object)
        inline_values = kustomization.object.get("spec", "postBuild", "substitute", default={})
        values |= {key: _to_text(value) for key, value in inline_values.items()}
        known = {key: text.replace("\n", "") for key, text in values.items() if text is not None}
        return Variables(known, complete, frozenset(values.keys() - known.keys()))

    def _find_unique_manifest(self, kind: str, namespace: str, name: str) -> RenderedObject | None:
        """Find a ConfigMap or Secret that Flux has not applied yet.

        Return None if several match, because each may belong to another cluster.
        """
        matches = [
            obj
            for obj in self.written
            if (obj.kind, obj.name) == (kind, name) and obj.namespace in (namespace, "")
        ]
        return matches[0] if len(matches) == 1 else None


def _list_variable_sources(kustomization: FluxKustomization) -> Iterator[tuple[tuple[str, str, str], bool]]:
    """Yield the `Settings` key of each ``substituteFrom`` entry, and whether it is an optional ConfigMap."""
    for source in filter_mappings(kustomization.object.get("spec", "postBuild", "substituteFrom")):
        key = str(source.get("kind")), kustomization.object.namespace, str(source.get("name"))
        yield key, source.get("optional") is True and source.get("kind") == "ConfigMap"


def _choose_next_build(pending: list[tuple[FluxKustomization, Build | None]], available: Settings) -> int:
    """Prefer a Kustomization whose variables exist: Flux retries the others until theirs do."""
    for index, (kustomization, _) in enumerate(pending):
        if all(key in available for key, _ in _list_variable_sources(kustomization)):
            return index
    return 0


def _index_settings(objects: Iterable[RenderedObject]) -> Settings:
    return {
        (obj.kind, obj.namespace, obj.name): obj for obj in objects if obj.kind in ("ConfigMap", "Secret")
    }


def decode_data(obj: RenderedObject) -> dict[str, str | None]:
    """The values of a ConfigMap or Secret; None for one that is encrypted, or binary."""
    values: dict[str, str | None] = {}
    for part in ("data", "stringData"):
        for key, value in obj.get(part, default={}).items():
            text = _to_text(value)
            if text.startswith(SOPS_PREFIX):
                values[key] = None
            elif (obj.kind, part) == ("Secret", "data"):
                values[key] = decode_base64_strictly("".join(text.split()))
            else:
                values[key] = text
    return values


def _to_text(value: Any) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)
