"""Backward compatibility: classes and constants that were removed from the `repository` package."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from clusterspec.repository.reading import flux, limits
from clusterspec.repository.reading.clusters import ClusterBuilder
from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.reading.kubernetes import KindScopes
from clusterspec.repository.reading.kustomize import Kustomizations, Render, Renderer, RenderOutput
from clusterspec.repository.reading.rendering import RenderTracker
from clusterspec.repository.reading.roots import RootKustomization
from clusterspec.repository.reading.sources import FluxSources, get_source_path
from clusterspec.repository.reading.substitution import Variables
from clusterspec.repository.values import Document, FileLocation, RenderedObject, UnreadFile

# The timeout for rendering, in seconds.
PATIENCE = float(limits.RENDER_SECONDS)
# A function that returns the Flux Kustomizations that a given Kustomization creates.
Children = Callable[[RenderedObject], Iterable[RenderedObject]]


@dataclass(slots=True)
class Building:
    """The stages of rendering a repository, for programs that call each stage separately.

    Attributes:
        known: The repository's kustomization files.
        written: The Kubernetes objects as they appear in the source files, before rendering.
        sources: The parsed source documents. No method uses this field any more.
        scopes: Tells which kinds are namespaced and which are cluster-scoped.
        unread: The inputs that could not be read or rendered. The methods append to this list.
        renders: A record of each Kustomize build. The methods append to this list.
    """

    renderer: Renderer
    known: Kustomizations
    folders: frozenset[str]
    written: tuple[RenderedObject, ...]
    sources: Mapping[str, list[Document]]
    scopes: KindScopes
    unread: list[UnreadFile] = field(default_factory=list[UnreadFile])
    renders: list[Render] = field(default_factory=list[Render])

    def _rendering(self) -> RenderTracker:
        rendering = RenderTracker(self.renderer, self.renderer.known, self.written, self.scopes)
        rendering.unread, rendering.renders = self.unread, self.renders
        return rendering

    def ask_ahead(self) -> None:
        """Start rendering, in the background, the directories that no other kustomization includes."""
        for folder in self.known.tops():
            self.renderer.start_render(folder)

    def children(self, one: RenderedObject) -> Iterator[RenderedObject]:
        """Render the Flux Kustomization `one`, and return the Flux Kustomizations in the output."""
        rendered = self.renderer.start_render(get_source_path(one), one.get("spec", default={})).result()
        return filter(flux.is_kustomization, self.objects(rendered, str(one), None))

    def clusters(self, found: Iterable[FluxKustomization]) -> Iterator[Cluster]:
        """Build one `Cluster` from each root Flux Kustomization in `found`."""
        building = ClusterBuilder(self._rendering(), self.written, FluxSources(self.written, self.folders))
        return (building.cluster(RootKustomization(kustomization)) for kustomization in found)

    def objects(
        self, rendered: RenderOutput, renderer: str, variables: Variables | None
    ) -> tuple[RenderedObject, ...]:
        """Substitute the variables in Kustomize output, and parse the result into objects."""
        text = variables.substitute(rendered.text) if variables else rendered.text
        return self._rendering().objects(text, renderer, FileLocation(renderer))

    def standalone(self, covered: frozenset[str], *, tell: bool) -> None:
        """Render the top-level directories that are not in `covered`, the set that Flux applies.

        If `tell` is true, rendering failures are added to `unread`.
        """
        self._rendering().standalone(
            [folder for folder in self.known.tops() if folder not in covered], tell=tell
        )
