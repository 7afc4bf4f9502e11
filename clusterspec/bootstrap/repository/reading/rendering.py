"""Track all renders: which files they used, and which inputs could not be read."""

from collections.abc import Iterable
from dataclasses import replace

import yaml

from clusterspec.bootstrap.repository.reading import kustomize, yamls
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.kubernetes import KindScopes
from clusterspec.bootstrap.repository.reading.kustomizations import (
    PATCH_ENTRY,
    KustomizationIndex,
    RenderInputs,
)
from clusterspec.bootstrap.repository.reading.kustomize import Render, Renderer, RenderOutput
from clusterspec.bootstrap.repository.values import Document, FileLocation, RenderedObject, UnreadFile


class RenderTracker:
    """The accumulated results of all renders.

    Attributes:
        known: The index of the repository's kustomization files.
        scopes: The lookup for cluster-scoped kinds.
        used: The role (such as "resource" or "patch") of each file that a render read. All other files are checked
            without rendering.
        folders: The kustomization folders that the renders included.
    """

    def __init__(
        self,
        renderer: Renderer,
        known: KustomizationIndex,
        written: Iterable[RenderedObject],
        scopes: KindScopes,
    ) -> None:
        self.renderer = renderer
        self.known = known
        self.files = known.files
        self.scopes = scopes
        self.used: dict[str, str] = {}
        self.folders: set[str] = set()
        self.renders: list[Render] = []
        self.unread: list[UnreadFile] = []
        self._sources: dict[str, list[Document]] = {}
        for obj in written:
            if obj.source is not None:
                self._sources.setdefault(obj.source.file, []).append(obj.source)

    def record_unread(self, unread: UnreadFile) -> None:
        """Record an unreadable input."""
        self.unread.append(unread)

    def record_render(
        self,
        folder: str,
        reach: RenderInputs,
        rendered: RenderOutput,
        renderer: str = "",
        fallback: FileLocation | None = None,
    ) -> bool:
        """Record the used and the missing inputs of a render, and return whether the render succeeded.

        ``reach`` has the render's inputs, and ``renderer`` names the Flux Kustomization that applies the folder, if
        any. An error is reported at ``fallback`` if the folder has no kustomization file.
        """
        # If entries such as remote resources were removed before rendering, their patches had no effect. Patch files
        # then do not count as used.
        is_complete = not reach.unread or bool(rendered.error)
        self.used |= {name: role for name, role in reach.files.items() if is_complete or role != PATCH_ENTRY}
        self.folders |= reach.folders
        self.unread += (replace(unread, renderer=renderer) for unread in reach.unread)
        if rendered.error:
            place = rendered.place or kustomize.locate_error(folder, rendered.error, self.known)
            place = fallback if fallback is not None and place.file not in self.files else place
            text = self.known.text(reach)
            self.record_unread(
                UnreadFile(place, "rendered", rendered.error, text, cause=rendered.error, renderer=renderer)
            )
        return not rendered.error

    def standalone(self, folders: Iterable[str], *, tell: bool) -> dict[str, tuple[RenderedObject, ...]]:
        """Render folders that Flux does not apply. With ``tell``, a failed render is reported as unread."""
        objects: dict[str, tuple[RenderedObject, ...]] = {}
        for folder, future in {path: self.renderer.start_render(path) for path in folders}.items():
            rendered = future.result()
            if (tell or not rendered.error) and self.record_render(
                folder, self.known.reach(folder), rendered
            ):
                objects[folder] = self.objects(
                    rendered.text, folder or ".", FileLocation(self.known.names[folder])
                )
                self.renders.append(Render(folder, objects[folder]))
        return objects

    def objects(
        self, text: str, renderer: str, place: FileLocation, files: CheckoutFiles | None = None
    ) -> tuple[RenderedObject, ...]:
        """Parse the output of a render. A parse error is reported at ``place``; ``files`` is the source artifact."""
        try:
            parsed = [body for _, body in yamls.parse(text)]
        except yaml.YAMLError as error:
            reason = f"the rendered output of {renderer} cannot be parsed: {yamls.describe_error('', error)}"
            self.record_unread(UnreadFile(place, "rendered", reason, text, renderer=renderer))
            return ()
        objects = kustomize.read_rendered_objects(parsed, self._sources, renderer, files or self.files)
        return tuple(map(self.scopes.normalize_namespace, objects))
