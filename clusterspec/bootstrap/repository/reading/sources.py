"""Resolve Flux source references, and determine which sources point to this repository.

In this module, ``reference`` is the value of a ``sourceRef`` field, and ``by`` is the object that contains the
field. ``written`` holds the repository's objects before rendering.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.paths import is_within, join_path, walk_parents
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings

FLUX_SYSTEM = "flux-system"
"""The default name of the root Kustomization, of its source and of their namespace."""
_KINDS = ("Bucket", "GitRepository", "OCIRepository")


def normalize_repo_url(url: str) -> str:
    """Normalize a repository URL to host and path, without scheme, credentials or port."""
    bare = re.sub(r":\d+/", "/", (url.partition("://")[2] or url).rpartition("@")[2])
    return bare.replace(":", "/").removesuffix("/").removesuffix(".git").lower()


def get_source_path(obj: RenderedObject) -> str:
    """The path of a Flux Kustomization within its source."""
    return join_path("", str(obj.get("spec", "path", default="")).lstrip("/"))


def find_nearest_source(
    candidates: Iterable[RenderedObject], reference: Any, by: RenderedObject
) -> RenderedObject | None:
    """Pick the best match for a ``sourceRef``: in the same namespace, then in the closest file."""
    namespace = get(reference, "namespace") or by.namespace
    return min(
        candidates,
        key=lambda obj: (
            obj.namespace != namespace,
            -sum(is_within(obj.file, folder) for folder in walk_parents(by.file)),
        ),
        default=None,
    )


class FluxSources:
    """The Flux sources defined in a repository. ``own`` holds the URLs of the repository itself."""

    def __init__(
        self,
        written: Iterable[RenderedObject],
        folders: frozenset[str],
        pushed: Mapping[FileLocation, str] | None = None,
    ) -> None:
        """``pushed`` has the subfolder that a source delivers, by the place of its manifest."""
        objects, self.pushed = tuple(written), pushed or {}
        self._sources = [obj for obj in objects if obj.kind in _KINDS and obj.get("spec", "url")]
        self._generators = [obj for obj in objects if obj.kind == "ArtifactGenerator"]
        urls = [obj.get("spec", "url") for obj in self._sources if obj.name == FLUX_SYSTEM]
        urls += [obj.get("spec", "sync", "url") for obj in objects if obj.kind == "FluxInstance"]
        if not any(urls):
            # Assume that a source is this repository if a Kustomization uses it with a path that exists here.
            local_kustomizations = (
                obj
                for obj in objects
                if flux.is_kustomization(obj) and get_source_path(obj) in folders - {""}
            )
            sources = (self.find_source(obj.get("spec", "sourceRef"), obj) for obj in local_kustomizations)
            urls = [source.get("spec", "url") for source in sources if source is not None]
        urls += (obj.get("spec", "url") for obj in self._sources if obj.at() in self.pushed)
        self.own = {normalize_repo_url(url) for url in urls if isinstance(url, str)}

    def find_source(self, reference: Any, by: RenderedObject) -> RenderedObject | None:
        """Return the source that best matches a ``sourceRef``."""
        wanted = get(reference, "kind"), get(reference, "name")
        candidates = [obj for obj in self._sources if (obj.kind, obj.name) == wanted]
        return find_nearest_source(candidates, reference, by)

    def adopt(self, reference: Any, by: RenderedObject) -> None:
        """Record that a root Kustomization's source is this repository."""
        if (source := self.find_source(reference, by)) is not None:
            self.own.add(normalize_repo_url(str(source.get("spec", "url"))))

    def is_foreign(self, reference: Any, by: RenderedObject) -> bool:
        """Whether a source is known to be another repository."""
        source = self.find_source(reference, by)
        return source is not None and normalize_repo_url(str(source.get("spec", "url"))) not in self.own

    def of_artifact(self, name: str, path: str) -> str | None:
        """Return the repository folder that an ArtifactGenerator copies to ``path`` in its artifact."""
        for generator in self._generators:
            for artifact in filter_mappings(generator.get("spec", "artifacts")):
                if artifact.get("name") == name:
                    for copy in filter_mappings(artifact.get("copy")):
                        if (folder := _find_copy_origin(copy, path)) is not None:
                            return folder
        return None

    def path(self, obj: RenderedObject) -> str | None:
        """Return the repository folder that an unrendered Flux Kustomization applies, or None if it is not here."""
        reference = obj.get("spec", "sourceRef")
        if get(reference, "kind") == "ExternalArtifact":
            return self.of_artifact(str(get(reference, "name")), get_source_path(obj))
        source = self.find_source(reference, obj)
        folder = self.pushed.get(source.at(), "") if source else ""
        return None if self.is_foreign(reference, obj) else join_path(folder, get_source_path(obj))


def _find_copy_origin(copy: Mapping[str, object], path: str) -> str | None:
    """Map an artifact path back to a repository folder through one ``copy`` entry, or return None."""
    origin = str(copy.get("from", "")).partition("/")[2].removesuffix("**")
    target = str(copy.get("to", "")).partition("/")[2].strip("/")
    if not target:
        return join_path(origin, path)
    if path == target or path.startswith(f"{target}/"):
        return join_path(origin, path.removeprefix(target).lstrip("/"))
    return None
