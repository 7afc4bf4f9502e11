"""The parsed and rendered content of a repository, which is the input of every rule."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.reading.argo import Source, SourceOutput
from clusterspec.bootstrap.repository.reading.deliveries import ClusterSources
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomize import Render
from clusterspec.bootstrap.repository.reading.markdown import MarkdownFile
from clusterspec.bootstrap.repository.reading.shell import Script
from clusterspec.bootstrap.repository.values import Document, FileLocation, RenderedObject, UnreadFile


@dataclass(frozen=True)
class Repository:
    """The parsed and rendered content of a repository.

    Attributes:
        documents: All YAML documents as written, except CRDs, which are long and mostly schema.
        written: All Kubernetes objects as written, before rendering.
        renders: All Kustomize results, including folders that Flux does not apply.
        clusters: One entry per Flux root. A repository may describe several clusters.
        objects: The rendered objects of all clusters.
        blocks: The top-level Terraform blocks.
        texts: The Markdown documents.
        unread: The inputs that could not be read or rendered.
        seconds: The time spent in each phase of reading the repository.
        unused: Objects that neither Flux nor Argo CD applies.
        unused_releases: Helm releases that neither Flux nor Argo CD applies.
        foreign: Argo CD sources that point to other repositories.
        addresses: The URLs of this repository.
        synced: The output of each Argo CD source.
        supplies: The Flux source artifacts of each cluster.
        source_folders: The subfolder that a Flux source delivers, by the place of its manifest.
        earlier: The same repository before a change, when comparing with an earlier commit.
        provided: Glob patterns of objects that the owner declares are created by other means.
        trusts_mentions: Whether an object that a script, guide or unused manifest creates is assumed to exist.
    """

    root: Path
    files: CheckoutFiles
    documents: tuple[Document, ...] = ()
    written: tuple[RenderedObject, ...] = ()
    renders: tuple[Render, ...] = ()
    clusters: tuple[Cluster, ...] = ()
    objects: tuple[RenderedObject, ...] = ()
    kustomizations: tuple[FluxKustomization, ...] = ()
    releases: tuple[HelmRelease, ...] = ()
    blocks: tuple[Block, ...] = ()
    scripts: tuple[Script, ...] = ()
    texts: tuple[MarkdownFile, ...] = ()
    unread: tuple[UnreadFile, ...] = ()
    unused: tuple[RenderedObject, ...] = field(default=(), kw_only=True)
    unused_releases: tuple[HelmRelease, ...] = field(default=(), kw_only=True)
    foreign: tuple[Source, ...] = field(default=(), kw_only=True)
    addresses: frozenset[str] = field(default=frozenset(), kw_only=True)
    synced: tuple[SourceOutput, ...] = field(default=(), kw_only=True, compare=False, repr=False)
    supplies: tuple[ClusterSources, ...] = field(default=(), kw_only=True, compare=False, repr=False)
    source_folders: dict[FileLocation, str] = field(
        default_factory=dict[FileLocation, str], kw_only=True, compare=False, repr=False
    )
    earlier: Repository | None = field(default=None, kw_only=True, compare=False, repr=False)
    provided: tuple[str, ...] = field(default=(), kw_only=True)
    trusts_mentions: bool = field(default=True, kw_only=True)
    seconds: dict[str, float] = field(default_factory=dict[str, float], compare=False)

    _once: dict[str, Any] = field(default_factory=dict[str, Any], compare=False, repr=False)

    def once[T](self, name: str, make: Callable[[], T]) -> T:
        """Compute a value once per repository and cache it under ``name``, so that rules can share it."""
        if name not in self._once:
            self._once[name] = make()
        return self._once[name]

    @property
    def charted(self) -> tuple[RenderedObject, ...]:
        """The objects rendered from the repository's local Helm charts."""
        return tuple(obj for release in self.releases for obj in release.rendered or ())

    @property
    def manifests(self) -> tuple[RenderedObject, ...]:
        """All objects, whether anything applies them or not: rendered where they can be, else as written."""
        unused_chart_objects = (obj for release in self.unused_releases for obj in release.rendered or ())
        return self.once(
            "manifests", lambda: (*self.objects, *self.charted, *self.unused, *unused_chart_objects)
        )

    def is_provided(self, name: str) -> bool:
        """Whether an object, such as "Secret shop/login", gets into the cluster by other means."""
        return any(fnmatchcase(name, pattern) for pattern in self.provided)

    def releases_in(self, cluster: Cluster) -> Iterator[HelmRelease]:
        """The HelmReleases that Flux applies to a cluster."""
        applied = {id(obj) for obj in cluster.kinds("HelmRelease")}
        return (release for release in self.releases if id(release.object) in applied)

    def kinds(self, *kinds: str) -> tuple[RenderedObject, ...]:
        """Return the rendered objects that have one of these kinds."""
        return tuple(obj for obj in self.objects if obj.kind in kinds)
