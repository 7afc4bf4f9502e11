"""Render a Flux Kustomization using only the files in its source artifact (the "delivery").

``start_build`` resolves the source and starts Kustomize in the background; ``wait_for_build`` collects the output.
Files that keep their repository paths are rendered in place. If the artifact copies files to other paths, its layout is
recreated in a staging folder. Every failure is recorded as an ``UnreadFile``. It is "external" if the input is in
another repository, and "undelivered" (also a ``MissingSourcePath``) if the artifact certainly lacks a required path.
"""

import hashlib
from collections.abc import Mapping
from concurrent.futures import Future
from dataclasses import dataclass, replace

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.deliveries import (
    ArtifactContent,
    ArtifactResolver,
    MissingSourcePath,
)
from clusterspec.bootstrap.repository.reading.flux import FluxKustomization
from clusterspec.bootstrap.repository.reading.kustomizations import (
    KUSTOMIZATION_FILE_NAMES,
    KustomizationIndex,
    RenderInputs,
)
from clusterspec.bootstrap.repository.reading.kustomize import Renderer, RenderOutput
from clusterspec.bootstrap.repository.reading.paths import folder_of, is_outside_root, is_within, join_path
from clusterspec.bootstrap.repository.reading.rendering import RenderTracker
from clusterspec.bootstrap.repository.reading.sources import get_source_path
from clusterspec.bootstrap.repository.values import RenderedObject, UnreadFile, get


@dataclass(frozen=True, slots=True)
class Build:
    """A Kustomize render in progress.

    ``delivery`` is the content of the Kustomization's source artifact, ``known`` the file index of the checkout or
    artifact, and ``reach`` the files that the render reads.
    """

    delivery: ArtifactContent
    known: KustomizationIndex
    reach: RenderInputs
    rendered: Future[RenderOutput]


class KustomizationBuilder:
    """Starts the renders of one cluster.

    Failures are recorded as unreadable input. ``undelivered`` lists the failures that Flux would also have.
    """

    def __init__(self, rendering: RenderTracker, deliveries: ArtifactResolver, prefix: str) -> None:
        """Prepare the builds. ``prefix`` is the repository folder from which an OCI artifact was pushed, or ""."""
        self._rendering, self._deliveries, self._prefix = rendering, deliveries, prefix
        self._staged: dict[ArtifactContent, tuple[str, Renderer]] = {}
        self.undelivered: list[MissingSourcePath] = []

    def start_root_build(self, kustomization: FluxKustomization) -> Build | None:
        """Start rendering a cluster's root Kustomization, whose repository folder is already resolved."""
        delivery = self._deliveries.resolve_source(
            kustomization.object.get("spec", "sourceRef"), kustomization.object
        )
        path = get_source_path(kustomization.object)
        if delivery is not None and delivery.copies is not None and path in delivery.folders:
            return self._start_in_artifact(kustomization, delivery, path)
        if delivery is None or delivery.copies is not None:
            delivery = ArtifactContent(self._rendering.files)
        if not kustomization.source:  # the root may have been inferred, so its artifact is not certain
            delivery = replace(delivery, sure=False)
        return self._start_in_checkout(kustomization, delivery, is_root=True)

    def start_build(self, obj: RenderedObject) -> tuple[FluxKustomization, Build | None]:
        """Resolve a Kustomization's folder in the repository and start rendering it."""
        path, reference = get_source_path(obj), obj.get("spec", "sourceRef")
        source = f"{get(reference, 'kind')} {get(reference, 'name')}"
        delivery = self._deliveries.resolve_source(reference, obj)
        unresolved = flux.parse_kustomization(obj, None, rooted=True)
        if "${" in path:
            reason = f"its path {obj.get('spec', 'path')} contains a variable that is only set in the cluster"
            self._record_unread(unresolved, "path", reason)
        elif delivery is None:
            self._record_external(
                unresolved, f"no ArtifactGenerator in the repository produces its source {source}"
            )
        elif delivery.copies is None:  # the files keep their repository paths
            kustomization = replace(
                unresolved,
                path=self._rendering.files.real(join_path(delivery.folder or self._prefix, path)),
            )
            return kustomization, self._start_in_checkout(kustomization, delivery)
        elif path in delivery.folders:  # the artifact has a layout of its own
            kustomization = replace(unresolved, path=_find_original_folder(delivery.copies, path))
            return kustomization, self._start_in_artifact(kustomization, delivery, path)
        elif delivery.is_open(path):  # the path may come from outside the repository
            self._record_external(unresolved, f"its source {source} is another repository")
        else:
            reason = f"its source {source} does not deliver the path {path or '.'}"
            self._record_undelivered(unresolved, delivery, self._record_unread(unresolved, "path", reason))
        return unresolved, None

    def wait_for_build(self, kustomization: FluxKustomization, build: Build) -> str | None:
        """Wait for a render and record its outcome. Return the YAML, or None if it failed."""
        rendered, render_inputs = build.rendered.result(), build.known.in_the_repository(build.reach)
        fallback = kustomization.object.at("spec", "path")
        if self._rendering.record_render(
            kustomization.path or "", render_inputs, rendered, "/".join(kustomization.key), fallback
        ):
            return rendered.text
        if render_inputs.withheld:
            self._record_undelivered(kustomization, build.delivery, self._rendering.unread[-1])
        return None

    def _start_in_checkout(
        self, kustomization: FluxKustomization, delivery: ArtifactContent, *, is_root: bool = False
    ) -> Build | None:
        path, index, ignored = kustomization.path or "", self._rendering.known, delivery.ignored
        if path not in index.files.folders:
            problem = "is not a folder in the repository"
            if is_outside_root(path):
                problem = "lies outside of the repository"
            reason = f"the path {path} of {kustomization} {problem}"
            # The missing folder might define objects that others need, unless it is a separate cluster.
            self._record_unread(kustomization, "path", reason, "" if is_root else None)
            return None
        if path and ignored and ignored(f"{path}/") and delivery.lacks(path):
            reason = f"the path {path} of {kustomization} has no manifests in the source artifact"
            message = (
                f"its source does not deliver the path {path}: see sparseCheckout, ignore and .sourceignore"
            )
            unread = self._record_unread(kustomization, "path", reason, index.text(index.reach(path)))
            self._record_undelivered(kustomization, delivery, unread, message)
            return None
        return self._start_render(kustomization, delivery, self._rendering.renderer, path, path)

    def _start_in_artifact(
        self, kustomization: FluxKustomization, delivery: ArtifactContent, path: str
    ) -> Build | None:
        if delivery not in self._staged:
            staging_folder = (
                f".copies-{hashlib.sha256(repr((delivery.files, delivery.open)).encode()).hexdigest()[:12]}"
            )
            copies = {join_path(staging_folder, name): file for name, file in sorted(delivery.files.items())}
            index = self._rendering.known.index_artifact(
                copies, (join_path(staging_folder, folder) for folder in delivery.open)
            )
            self._staged[delivery] = staging_folder, self._rendering.renderer.of_artifact(index)
        staging_folder, renderer = self._staged[delivery]
        if join_path(staging_folder, path) not in renderer.known.names and delivery.is_open(path):
            self._record_external(kustomization, f"its path {path or '.'} also has files of another source")
        build = self._start_render(kustomization, delivery, renderer, join_path(staging_folder, path), path)
        for name in sorted(delivery.merged):
            if build is not None and join_path(staging_folder, name) in build.reach.files:
                reason = f"{name} is checked without the content that its artifact merges into it"
                self._record_unread(kustomization, "sourceRef", reason)
        return build

    def _start_render(
        self,
        kustomization: FluxKustomization,
        delivery: ArtifactContent,
        renderer: Renderer,
        folder: str,
        path: str,
    ) -> Build | None:
        """Start a render. ``folder`` is the location of the source's ``path`` in the staged copy."""
        index, ignored, spec = renderer.known, delivery.ignored, kustomization.object.get("spec", default={})
        if folder not in index.names and next(index.made_up(folder, ignored), None) is None:
            reason = f"the path {path or '.'} of {kustomization} has no manifests in the source artifact"
            self._record_unread(kustomization, "path", reason, "")
            return None
        if spec.get("ignoreMissingComponents") is True:
            components = get(spec, "components", default=[])
            present = [entry for entry in components if not delivery.lacks(join_path(path, str(entry)))]
            spec = {**spec, "components": present}
        inputs = renderer.reach(folder, spec, ignored)
        return Build(delivery, index, inputs, renderer.start_render(folder, spec, ignored))

    def _record_unread(
        self, kustomization: FluxKustomization, field: str, reason: str, text: str | None = None
    ) -> UnreadFile:
        """Record a failed render. ``text`` is the unchecked content: None if unknown, "" if it can hide nothing."""
        unread = UnreadFile(
            kustomization.object.at("spec", field),
            "rendered",
            reason,
            text,
            renderer="/".join(kustomization.key),
        )
        self._rendering.record_unread(unread)
        return unread

    def _record_external(self, kustomization: FluxKustomization, reason: str) -> None:
        reference = kustomization.object.get("spec", "sourceRef")
        text = f"{get(reference, 'kind')} {get(reference, 'name')} {get_source_path(kustomization.object)}"
        place, name = kustomization.object.at("spec", "sourceRef"), "/".join(kustomization.key)
        self._rendering.record_unread(
            UnreadFile(place, "rendered", reason, text, elsewhere=True, cause="source", renderer=name)
        )

    def _record_undelivered(
        self,
        kustomization: FluxKustomization,
        delivery: ArtifactContent,
        unread: UnreadFile,
        message: str = "",
    ) -> None:
        # If the source itself cannot be built, that is the root cause of every missing file.
        cause = next(iter(delivery.defects), None)
        if cause is not None:
            self.undelivered.append(MissingSourcePath(cause.place, cause.object, cause.found, unread))
        elif delivery.sure:
            self.undelivered.append(
                MissingSourcePath(unread.place, str(kustomization), message or unread.why, unread)
            )


def _find_original_folder(copies: Mapping[str, str], path: str) -> str:
    """Return the repository folder from which an artifact path gets its kustomization, or else its first file."""
    files_in_path = (name for name in copies if is_within(name, path))
    kustomization_files = [join_path(path, filename) for filename in KUSTOMIZATION_FILE_NAMES]
    name = min(files_in_path, key=lambda name: (name not in kustomization_files, name))
    original, relative_name = copies[name], name[len(path) :].lstrip("/")
    if f"/{original}".endswith(f"/{relative_name}"):
        return join_path("", original.removesuffix(relative_name))
    return folder_of(original)
