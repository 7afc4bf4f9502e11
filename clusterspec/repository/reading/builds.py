"""Render a Flux Kustomization using only the files in its source artifact."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from concurrent.futures import Future
from dataclasses import dataclass, replace

from clusterspec.repository.reading import flux
from clusterspec.repository.reading.deliveries import Deliveries, Delivery, Undelivered
from clusterspec.repository.reading.flux import FluxKustomization
from clusterspec.repository.reading.kustomizations import NAMES, Index, Reach
from clusterspec.repository.reading.kustomize import Rendered, Renderer
from clusterspec.repository.reading.paths import folder_of, join, leaves, within
from clusterspec.repository.reading.rendering import Rendering
from clusterspec.repository.reading.sources import path_of
from clusterspec.repository.values import Object, Unread, get


@dataclass(frozen=True, slots=True)
class Build:
    """A render in progress. ``known`` is the file index of the checkout or artifact."""

    delivery: Delivery
    known: Index
    reach: Reach
    rendered: Future[Rendered]


class Builds:
    """Starts the renders of one cluster.

    Failures are recorded as unreadable input. ``undelivered`` lists the failures that Flux would also have.
    """

    def __init__(self, rendering: Rendering, deliveries: Deliveries, prefix: str) -> None:
        """prefix: the folder that an OCI artifact was made of."""
        self._rendering, self._deliveries, self._prefix = rendering, deliveries, prefix
        self._staged: dict[Delivery, tuple[str, Renderer]] = {}
        self.undelivered: list[Undelivered] = []

    def of_root(self, one: FluxKustomization) -> Build | None:
        """Start the render of a root, whose folder is known."""
        delivery = self._deliveries.of(one.object.get("spec", "sourceRef"), one.object)
        path = path_of(one.object)
        if delivery is not None and delivery.copies is not None and path in delivery.folders:
            return self._of_copies(one, delivery, path)
        in_place = delivery if delivery and delivery.copies is None else Delivery(self._rendering.files)
        # A root without a manifest may have been guessed.
        in_place = in_place if one.source else replace(in_place, sure=False)
        return self._in_place(one, in_place, is_root=True)

    def of(self, one: Object) -> tuple[FluxKustomization, Build | None]:
        """Resolve a Kustomization's folder in the repository and start rendering it."""
        path, reference = path_of(one), one.get("spec", "sourceRef")
        source = f"{get(reference, 'kind')} {get(reference, 'name')}"
        delivery = self._deliveries.of(reference, one)
        pathless = flux.kustomization(one, None, rooted=True)
        if "${" in path:
            self._unread(
                pathless, "path", f"its path {one.get('spec', 'path')} has a variable of the cluster"
            )
        elif delivery is None:
            self._elsewhere(pathless, f"no ArtifactGenerator of the repository makes its source {source}")
        elif delivery.copies is None:
            found = flux.kustomization(one, self._rendering.files.real(join(self._prefix, path)), rooted=True)
            return found, self._in_place(found, delivery)
        elif path in delivery.folders:
            found = flux.kustomization(one, _original(delivery.copies, path), rooted=True)
            return found, self._of_copies(found, delivery, path)
        elif delivery.is_open(path):
            self._elsewhere(pathless, f"its source {source} is another repository")
        else:
            unread = self._unread(
                pathless, "path", f"its source {source} does not deliver the path {path or '.'}"
            )
            self._withheld(pathless, delivery, unread)
        return pathless, None

    def finished(self, one: FluxKustomization, build: Build) -> str | None:
        """Wait for a render and record its outcome. Return the YAML, or None if it failed."""
        rendered, reach = build.rendered.result(), build.known.in_the_repository(build.reach)
        fallback = one.object.at("spec", "path")
        if self._rendering.account(one.path or "", reach, rendered, "/".join(one.key), fallback):
            return rendered.text
        if reach.withheld:
            self._withheld(one, build.delivery, self._rendering.unread[-1])
        return None

    def _in_place(self, one: FluxKustomization, delivery: Delivery, *, is_root: bool = False) -> Build | None:
        path, known, ignored = one.path or "", self._rendering.known, delivery.ignored
        if path not in known.files.folders:
            outside = "lies outside of the repository" if leaves(path) else "is no folder of the repository"
            # The missing folder might define objects that others need, unless it is a separate cluster.
            self._unread(one, "path", f"the path {path} of {one} {outside}", "" if is_root else None)
            return None
        if path and ignored and ignored(f"{path}/") and delivery.lacks(path):
            why = f"the path {path} of {one} has no manifest that Flux gets"
            found = (
                f"its source does not deliver the path {path}: see sparseCheckout, ignore and .sourceignore"
            )
            self._withheld(
                one, delivery, self._unread(one, "path", why, known.text(known.reach(path))), found
            )
            return None
        return self._started(one, delivery, self._rendering.renderer, path, path)

    def _of_copies(self, one: FluxKustomization, delivery: Delivery, path: str) -> Build | None:
        if delivery not in self._staged:
            top = f".copies-{hashlib.sha256(repr((delivery.files, delivery.open)).encode()).hexdigest()[:12]}"
            copies = {join(top, name): file for name, file in sorted(delivery.files.items())}
            known = self._rendering.known.of_copies(copies, (join(top, each) for each in delivery.open))
            self._staged[delivery] = top, self._rendering.renderer.of_artifact(known)
        top, renderer = self._staged[delivery]
        if join(top, path) not in renderer.known.names and delivery.is_open(path):
            self._elsewhere(one, f"its path {path or '.'} also has files of another source")
        build = self._started(one, delivery, renderer, join(top, path), path)
        for name in sorted(delivery.merged):
            if build is not None and join(top, name) in build.reach.files:
                self._unread(one, "sourceRef", f"{name} is read without what its artifact merges into it")
        return build

    def _started(
        self, one: FluxKustomization, delivery: Delivery, renderer: Renderer, folder: str, path: str
    ) -> Build | None:
        """Start a render. ``folder`` is the location of the source's ``path`` in the staged copy."""
        known, ignored, spec = renderer.known, delivery.ignored, one.object.get("spec", default={})
        if folder not in known.names and next(known.made_up(folder, ignored), None) is None:
            self._unread(one, "path", f"the path {path or '.'} of {one} has no manifest that Flux gets", "")
            return None
        if spec.get("ignoreMissingComponents") is True:
            named = get(spec, "components", default=[])
            spec = {
                **spec,
                "components": [each for each in named if not delivery.lacks(join(path, str(each)))],
            }
        return Build(
            delivery, known, renderer.reach(folder, spec, ignored), renderer.ask(folder, spec, ignored)
        )

    def _unread(self, one: FluxKustomization, field: str, why: str, text: str | None = None) -> Unread:
        unread = Unread(one.object.at("spec", field), "rendered", why, text, renderer="/".join(one.key))
        self._rendering.lacks(unread)
        return unread

    def _elsewhere(self, one: FluxKustomization, why: str) -> None:
        reference = one.object.get("spec", "sourceRef")
        text = f"{get(reference, 'kind')} {get(reference, 'name')} {path_of(one.object)}"
        place, name = one.object.at("spec", "sourceRef"), "/".join(one.key)
        self._rendering.lacks(
            Unread(place, "rendered", why, text, elsewhere=True, cause="source", renderer=name)
        )

    def _withheld(self, one: FluxKustomization, delivery: Delivery, unread: Unread, found: str = "") -> None:
        # If the source itself cannot be built, that is the root cause of every missing file.
        cause = next(iter(delivery.defects), None)
        if cause is not None:
            self.undelivered.append(Undelivered(cause.place, cause.object, cause.found, unread))
        elif delivery.sure:
            self.undelivered.append(Undelivered(unread.place, str(one), found or unread.why, unread))


def _original(copies: Mapping[str, str], path: str) -> str:
    """Return the repository folder from which an artifact path gets its kustomization, or else its first file."""
    below = (name for name in copies if within(name, path))
    name = min(below, key=lambda name: (name not in [join(path, each) for each in NAMES], name))
    rest = name[len(path) :].lstrip("/")
    return (
        join("", copies[name].removesuffix(rest))
        if f"/{copies[name]}".endswith(f"/{rest}")
        else folder_of(copies[name])
    )
