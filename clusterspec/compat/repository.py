"""Classes and constants that were removed from the `repository` package."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from clusterspec.repository.reading import flux, limits
from clusterspec.repository.reading.clusters import Clusters
from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.reading.kubernetes import Scopes
from clusterspec.repository.reading.kustomize import Kustomizations, Render, Rendered, Renderer
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.reading.roots import Root
from clusterspec.repository.reading.sources import Sources, path_of
from clusterspec.repository.reading.substitution import Variables
from clusterspec.repository.values import Document, Object, Place, Unread

PATIENCE = float(limits.RENDER_SECONDS)
Children = Callable[[Object], Iterable[Object]]


@dataclass(slots=True)
class Building:
    """The steps of ``read``, for a program that takes them one by one. It adds to ``unread`` and ``renders``."""

    renderer: Renderer
    known: Kustomizations
    folders: frozenset[str]
    written: tuple[Object, ...]
    sources: Mapping[str, list[Document]]
    scopes: Scopes
    unread: list[Unread] = field(default_factory=list[Unread])
    renders: list[Render] = field(default_factory=list[Render])

    def _rendering(self) -> Rendering:
        rendering = Rendering(self.renderer, self.renderer.known, self.written, self.scopes)
        rendering.unread, rendering.renders = self.unread, self.renders
        return rendering

    def ask_ahead(self) -> None:
        """Start the renders of the folders that no other one refers to."""
        for folder in self.known.tops():
            self.renderer.start_render(folder)

    def children(self, one: Object) -> Iterator[Object]:
        """The Flux Kustomizations among the rendered objects of a Kustomization."""
        rendered = self.renderer.start_render(path_of(one), one.get("spec", default={})).result()
        return filter(flux.is_kustomization, self.objects(rendered, str(one), None))

    def clusters(self, found: Iterable[FluxKustomization]) -> Iterator[Cluster]:
        """The cluster of each root."""
        building = Clusters(self._rendering(), self.written, Sources(self.written, self.folders))
        return (building.cluster(Root(kustomization)) for kustomization in found)

    def objects(self, rendered: Rendered, renderer: str, variables: Variables | None) -> tuple[Object, ...]:
        """The objects of a render, with variables substituted."""
        text = variables.substitute(rendered.text) if variables else rendered.text
        return self._rendering().objects(text, renderer, Place(renderer))

    def standalone(self, covered: frozenset[str], *, tell: bool) -> None:
        """Render the folders outside of Flux; with ``tell``, report failed renders as unread."""
        self._rendering().standalone(
            [folder for folder in self.known.tops() if folder not in covered], tell=tell
        )
