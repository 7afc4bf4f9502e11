"""Determine which files of the checkout each Flux source artifact contains, and at which paths.

A source "delivers" the files in its artifact. A GitRepository delivers the checkout without the ignored files, limited
by ``sparseCheckout`` and extended by ``include``. An ExternalArtifact delivers what its ArtifactGenerator copies, such
as ``apps/prod/**`` to the artifact's root. Content that cannot be known is marked ``open`` or not ``sure``, so that no
file is wrongly reported as missing. A parameter named ``by`` is the object that has the ``sourceRef``.

The behaviour follows fluxcd/source-controller (internal/controller/gitrepository_controller.go, 39b711b1). Sparse
checkouts follow Index.SkipUnless of go-git 5.19.1, which compares name prefixes.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from clusterspec.bootstrap.repository.reading import copying, sourceignore
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.kustomizations import IgnorePredicate
from clusterspec.bootstrap.repository.reading.paths import file_name_of, is_within, join_path, walk_parents
from clusterspec.bootstrap.repository.reading.sources import (
    FLUX_SYSTEM,
    FluxSources,
    find_nearest_source,
    normalize_repo_url,
)
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, UnreadFile, get
from clusterspec.core.jsonobjects import filter_mappings

ARTIFACT_KIND, GENERATOR_KIND, GIT_KIND = "ExternalArtifact", "ArtifactGenerator", "GitRepository"


@dataclass(frozen=True, slots=True)
class MissingSourcePath:
    """A path that ``object`` refers to at ``place``, but that its source artifact lacks.

    ``found`` is the message, and ``unread`` is the render that fails as a result, if any.
    """

    place: FileLocation
    object: str
    found: str
    unread: UnreadFile | None = None


@dataclass(frozen=True, eq=False)
class ArtifactContent:
    """The content of one source artifact.

    Attributes:
        ignored: Returns whether the source excludes a path.
        copies: Maps artifact paths to repository files. If None, all files that are not ignored keep their paths.
        open: The folders that also receive files from outside the repository, so their content is not fully known.
        merged: The files that are combined from several inputs.
        sure: Whether the artifact is known to be built from the checked-out commit.
        defects: The errors that prevent Flux from building the artifact.
        folder: The subfolder of the repository from which the artifact is pushed, if that is known.

    """

    checkout: CheckoutFiles
    ignored: IgnorePredicate | None = None
    copies: Mapping[str, str] | None = None
    open: tuple[str, ...] = ()
    merged: frozenset[str] = frozenset()
    sure: bool = True
    defects: tuple[MissingSourcePath, ...] = ()
    folder: str = ""

    @cached_property
    def files(self) -> Mapping[str, str]:
        """A mapping from each path in the artifact to the repository file that provides it."""
        if self.copies is not None:
            return self.copies
        names = (name for name in self.checkout.entries if not (self.ignored and self.ignored(name)))
        return {name: real for name in names if (real := self.checkout.real(name)) in self.checkout}

    @cached_property
    def folders(self) -> frozenset[str]:
        """The folders that have files."""
        return frozenset(folder for name in self.files for folder in walk_parents(name))

    def is_open(self, path: str) -> bool:
        """Return whether files at or below a path may come from outside the repository."""
        return any(is_within(path, folder) or is_within(folder, path) for folder in self.open)

    def lacks(self, path: str) -> bool:
        """Whether the artifact definitely lacks a file or folder."""
        path = self.checkout.real(path) if self.copies is None else path
        is_there = path in self.files or path in self.folders
        return self.sure and not (is_there or self.is_open(path) or "${" in path)


@dataclass(frozen=True, slots=True)
class _Artifact:
    """One of a generator's ``artifacts``, with the values of its placeholders."""

    generator: RenderedObject
    index: int
    values: dict[str, str] = field(default_factory=dict[str, str])

    @property
    def name(self) -> str:
        return copying.fill_placeholders(
            self.generator.get("spec", "artifacts", self.index, "name"), self.values
        ).lower()


class ArtifactResolver:
    """Resolves the sources of one cluster, preferring rendered objects over raw manifests."""

    def __init__(
        self,
        files: CheckoutFiles,
        sources: FluxSources,
        written: Iterable[RenderedObject],
        prefix: str,
        known: dict[str, IgnorePredicate],
    ) -> None:
        """``prefix`` is the root folder of an OCI artifact. ``known`` caches ignore rules by their text."""
        self._files, self._sources, self._prefix, self._ignore_rules = files, sources, prefix, known
        self._written = [obj for obj in written if obj.kind == GENERATOR_KIND]
        self._rendered: list[RenderedObject] = []
        self._cache: dict[object, ArtifactContent] = {}
        self._artifacts: dict[int, dict[str, _Artifact]] = {}  # by the generator's id(), then by name
        self._external = ArtifactContent(files, copies={}, open=("",))  # content that is entirely unknown

    def learn(self, objects: Iterable[RenderedObject]) -> None:
        """Register the GitRepositories and ArtifactGenerators among newly rendered objects."""
        self._rendered += (obj for obj in objects if obj.kind in (GIT_KIND, GENERATOR_KIND))

    def is_awaited(self, by: RenderedObject) -> bool:
        """Return whether an object's source has not been rendered yet, but may appear in a later render."""
        reference = by.get("spec", "sourceRef")
        kind, name = get(reference, "kind"), str(get(reference, "name"))
        if kind == ARTIFACT_KIND:
            return not any(name in self._artifacts_of(obj) for obj in self._rendered)
        is_rendered = any((obj.kind, obj.name) == (kind, name) for obj in self._rendered)
        return kind == GIT_KIND and not is_rendered and self._sources.find_source(reference, by) is not None

    @property
    def artifacts(self) -> frozenset[str]:
        """The names of the artifacts that the rendered generators make."""
        return frozenset(name for obj in self._rendered for name in self._artifacts_of(obj))

    def resolve_source(self, reference: Any, by: RenderedObject) -> ArtifactContent | None:
        """Resolve a ``sourceRef`` to its content. Return None for an artifact that no generator creates."""
        kind = str(get(reference, "kind", default=GIT_KIND))
        name = str(get(reference, "name", default=FLUX_SYSTEM))
        if kind == ARTIFACT_KIND:
            return self._resolve_artifact(name, reference, by)
        # The source's manifest in Git tells whether it is this repository. Its rendered version, if any, has the
        # patches and variables applied, and so determines the content.
        rendered = [obj for obj in self._rendered if (obj.kind, obj.name) == (kind, name)]
        namespace = get(reference, "namespace") or by.namespace
        source = self._sources.find_source({"kind": kind, "name": name, "namespace": namespace}, by)
        if kind == "HelmChart" or (
            source and normalize_repo_url(str(source.get("spec", "url"))) not in self._sources.own
        ):
            return self._external
        source = next((obj for obj in rendered if obj.namespace == namespace), source)
        key = id(source) if source else (kind, name)
        if key not in self._cache:
            self._cache[key] = self._external  # stops recursive includes
            self._cache[key] = (
                self._build_git_source(source, name)
                if kind == GIT_KIND and not (source and source.at() in self._sources.pushed)
                else self._build_pushed_source(source, kind)
            )
        if source is None or source in rendered or source.file == by.file:
            return self._cache[key]
        # A source that this cluster has not rendered may belong to another one, so its content is uncertain.
        return self._cache.setdefault((key, "written"), replace(self._cache[key], sure=False, defects=()))

    def _resolve_artifact(self, name: str, reference: Any, by: RenderedObject) -> ArtifactContent | None:
        for generators in (self._rendered, self._written):
            producers = [obj for obj in generators if name in self._artifacts_of(obj)]
            if producer := find_nearest_source(producers, reference, by):
                return self._get_artifact(self._artifacts_of(producer)[name])
        return None

    def defects(self) -> Iterator[MissingSourcePath]:
        """Yield the errors that prevent rendered sources from being built, including unused sources."""
        for obj in self._rendered:
            if obj.kind != GIT_KIND:
                for artifact in self._artifacts_of(obj).values():
                    yield from self._get_artifact(artifact).defects
            elif content := self.resolve_source({"kind": GIT_KIND, "name": obj.name}, obj):
                yield from content.defects

    def _load_ignore_rules(self, source: RenderedObject | None) -> IgnorePredicate:
        ignore_text = str(source.get("spec", "ignore", default="")) if source else ""
        if ignore_text not in self._ignore_rules:
            self._ignore_rules[ignore_text] = sourceignore.build_ignore_filter(self._files, ignore_text)
        return self._ignore_rules[ignore_text]

    def _build_pushed_source(self, source: RenderedObject | None, kind: str) -> ArtifactContent:
        """Approximate an OCI artifact or bucket, whose real content was chosen when it was pushed."""
        return ArtifactContent(
            self._files,
            self._load_ignore_rules(source) if kind == "Bucket" else None,
            sure=False,
            folder=self._sources.pushed.get(source.at(), "") if source else "",
        )

    def _build_git_source(self, source: RenderedObject | None, name: str) -> ArtifactContent:
        ignored = self._load_ignore_rules(source)
        delivery = ArtifactContent(
            self._files, ignored, open=tuple(self._files.refused), sure=name == FLUX_SYSTEM
        )
        if source is None:
            return delivery
        delivery = replace(delivery, sure=self._tracks_root_branch(source))
        sparse = tuple(
            str(path).removeprefix("./") for path in source.get("spec", "sparseCheckout", default=[])
        )
        if any("${" in path for path in sparse):  # a postBuild variable
            delivery = replace(delivery, sure=False)
        elif sparse:
            delivery = self._with_sparse_checkout(delivery, source, sparse)
        return self._with_includes(delivery, source) if source.get("spec", "include") else delivery

    def _with_sparse_checkout(
        self, delivery: ArtifactContent, source: RenderedObject, folders: tuple[str, ...]
    ) -> ArtifactContent:
        unfiltered = replace(delivery, ignored=None)
        defects = tuple(
            MissingSourcePath(
                source.at("spec", "sparseCheckout", index),
                str(source),
                f"its sparseCheckout lists {folder}, which is not in the repository, so it produces no artifact",
            )
            for index, folder in enumerate(folders)
            if unfiltered.lacks(join_path("", folder))
        )
        # A .sourceignore that is not checked out has no effect.
        names = tuple(name for name in self._files.names if name.startswith(folders))
        ignore_text = str(source.get("spec", "ignore", default=""))
        is_ignored = sourceignore.build_ignore_filter(CheckoutFiles(self._files.root, names), ignore_text)
        return replace(
            delivery, ignored=lambda name: not name.startswith(folders) or is_ignored(name), defects=defects
        )

    def _tracks_root_branch(self, source: RenderedObject) -> bool:
        """Whether a source tracks the root's branch. A tag or another branch may have different files."""
        root = self._sources.find_source({"kind": GIT_KIND, "name": FLUX_SYSTEM}, source)
        branch, root_branches = _get_branch(source), {_get_branch(root)} if root else {"", "main", "master"}
        return branch is not None and (source.name == FLUX_SYSTEM or branch in root_branches)

    def _with_includes(self, base_delivery: ArtifactContent, source: RenderedObject) -> ArtifactContent:
        copies = dict(base_delivery.files)
        external_folders = list(base_delivery.open)
        defects = list(base_delivery.defects)
        is_certain = base_delivery.sure
        for index, include in enumerate(filter_mappings(source.get("spec", "include"))):
            name = str(get(include, "repository", "name"))
            included = self.resolve_source({"kind": GIT_KIND, "name": name}, source) or self._external
            origin = join_path("", str(include.get("fromPath") or "").lstrip("/"))
            target = join_path("", str(include.get("toPath") or name).lstrip("/"))
            if included.is_open(origin) or not included.sure:
                external_folders.append(target)
            elif included.lacks(origin):
                message = f"it includes {origin}, which {GIT_KIND} {name} does not deliver"
                defects.append(MissingSourcePath(source.at("spec", "include", index), str(source), message))
            is_certain &= "${" not in origin + target
            for path, file in included.files.items() if included.sure else ():
                copy = join_path(target, path[len(origin) :].lstrip("/"))
                if is_within(path, origin) and not self._load_ignore_rules(source)(copy):
                    copies[copy] = file
        return ArtifactContent(
            self._files, None, copies, tuple(external_folders), sure=is_certain, defects=tuple(defects)
        )

    def _artifacts_of(self, generator: RenderedObject) -> dict[str, _Artifact]:
        if id(generator) not in self._artifacts:
            self._artifacts[id(generator)] = {}
            alias, _, pattern = str(generator.get("spec", "pathPattern", default="")).partition("/")
            values = (
                list(copying.match_path_pattern(pattern, self._resolve_alias(generator, alias).folders))
                if alias
                else [{}]
            )
            count = len(generator.get("spec", "artifacts", default=[]))
            artifacts = (
                _Artifact(generator, index, captures) for index in range(count) for captures in values
            )
            self._artifacts[id(generator)] = {artifact.name: artifact for artifact in artifacts}
        return self._artifacts[id(generator)]

    def _resolve_alias(self, generator: RenderedObject, alias: str) -> ArtifactContent:
        """Return the content of the source that "@alias" refers to."""
        for reference in filter_mappings(generator.get("spec", "sources")):
            if f"@{reference.get('alias')}" != alias:
                continue
            delivery = self.resolve_source(reference, generator) or self._external
            if not self._prefix or delivery.copies is not None:
                return delivery
            paths = (path for path in delivery.files if is_within(path, self._prefix))
            copies = {path[len(self._prefix) + 1 :]: delivery.files[path] for path in paths}
            return replace(delivery, copies=copies)
        return ArtifactContent(self._files, copies={})

    def _get_artifact(self, artifact: _Artifact) -> ArtifactContent:
        key = id(artifact.generator), artifact.name
        if key not in self._cache:
            self._cache[key] = self._external  # stops recursive copies
            self._cache[key] = self._apply_copies(artifact)
        return self._cache[key]

    def _apply_copies(self, artifact: _Artifact) -> ArtifactContent:
        """Simulate a generator's ``copy`` operations in order. An unknown result leaves its folder ``open``."""
        generator, field_path = artifact.generator, ("spec", "artifacts", artifact.index, "copy")
        copies: dict[str, str] = {}
        external_folders: list[str] = []
        merged: set[str] = set()
        defects: list[MissingSourcePath] = []
        is_certain = True
        for index, copy in enumerate(filter_mappings(generator.get(*field_path))):
            origin = copying.fill_placeholders(copy.get("from"), artifact.values)
            alias, _, pattern = origin.partition("/")
            to = copying.fill_placeholders(copy.get("to"), artifact.values).partition("/")[2].lstrip("/")
            source, base_path = self._resolve_alias(generator, alias), copying.literal_prefix(pattern)
            if "${" in origin + to or copy.get("strategy") == "Extract":
                external_folders.append("" if "${" in to else join_path("", to))
                continue
            is_certain &= source.sure
            excluded = [
                copying.fill_placeholders(exclusion, artifact.values)
                for exclusion in get(copy, "exclude", default=[])
            ]
            planned_copies = copying.plan_copy(source.files, pattern, to, excluded, copies)
            if source.is_open(base_path):
                external_folders.append(join_path("", to))
            elif planned_copies is None and source.sure:
                message = f"its artifact {artifact.name} copies {origin}, which matches no file in its source"
                defects.append(
                    MissingSourcePath(generator.at(*field_path, index, "from"), str(generator), message)
                )
            for path, name in (planned_copies or {}).items():
                if path in copies and copy.get("strategy") == "Merge":
                    merged.add(path)
                elif file_name_of(path):
                    copies[path] = source.files[name]
        # Flux's default ignore rules apply when the artifact is packed.
        is_ignored = sourceignore.build_ignore_filter(CheckoutFiles(self._files.root, ()))
        packed = {path: file for path, file in copies.items() if not is_ignored(path)}
        return ArtifactContent(
            self._files, None, packed, tuple(external_folders), frozenset(merged), is_certain, tuple(defects)
        )


def _get_branch(source: RenderedObject) -> str | None:
    """Return a GitRepository's branch: "" if it is unset, or None if the source is pinned."""
    ref = source.get("spec", "ref", default={})
    name = str(ref.get("name") or f"refs/heads/{ref.get('branch') or ''}")
    is_pinned = not name.startswith("refs/heads/") or ref.keys() - {"branch", "name"}
    return None if is_pinned else name.removeprefix("refs/heads/")


@dataclass(frozen=True, slots=True)
class ClusterSources:
    """A cluster's sources and objects, and the paths that its Kustomizations need but do not get."""

    deliveries: ArtifactResolver
    objects: tuple[RenderedObject, ...]
    undelivered: tuple[MissingSourcePath, ...]
