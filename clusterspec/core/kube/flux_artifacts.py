"""Reads Flux sources that are built from other sources, and ArtifactGenerators.

An ArtifactGenerator (Flux source-watcher 2.x) copies files from its input sources into ExternalArtifacts.
"""

import hashlib
import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_string, mapping_or_empty
from clusterspec.core.kube import flux
from clusterspec.core.kube.gitops import commit_of

GROUP = "source.extensions.fluxcd.io"
GENERATOR_KIND = "ArtifactGenerator"
_CAPTURE_PLACEHOLDER = re.compile(r"\{(\w+)\}")


class Include(NamedTuple):
    """An entry of a GitRepository's `spec.include`: `folder` of the repository `source` is copied to `to`."""

    source: Ref
    folder: str
    to: str


class Derived(flux.Source):
    """A source that may be built from other sources: a GitRepository, a HelmChart or an ExternalArtifact."""

    __slots__ = ()

    @property
    def maker(self) -> Ref:
        """The source of a HelmChart, or the generator of an ExternalArtifact."""
        return self.resolve_reference(mapping_or_empty(self.item, "spec", "sourceRef"))

    @property
    def includes(self) -> list[Include]:
        """The other repositories that a GitRepository includes."""
        includes: list[Include] = []
        for entry in filter_mappings(mapping_or_empty(self.item, "spec").get("include")):
            source = self.resolve_reference(mapping_or_empty(entry, "repository"), "GitRepository")
            to = get_string(entry, "toPath") or get_string(entry, "repository", "name")
            includes.append(Include(source, get_string(entry, "fromPath"), to))
        return includes

    @property
    def revisions_read(self) -> set[str]:
        """The upstream revisions that a GitRepository included or that a HelmChart last observed."""
        included = filter_mappings(mapping_or_empty(self.item, "status").get("includedArtifacts"))
        return {
            get_string(self.item, "status", "observedSourceArtifactRevision"),
            *(get_string(artifact, "revision") for artifact in included),
        } - {""}

    @property
    def chart_files(self) -> tuple[str, ...]:
        """The path of a HelmChart's chart in its source, followed by the paths of its values files."""
        values: list[object] = mapping_or_empty(self.item, "spec").get("valuesFiles") or []
        return tuple(
            posixpath.normpath(str(path)) for path in (get_string(self.item, "spec", "chart"), *values)
        )

    @property
    def needs_new_version(self) -> bool:
        """Whether this is a HelmChart that is rebuilt only when the chart version changes."""
        return (
            self.item.get("kind") == "HelmChart"
            and get_string(self.item, "spec", "reconcileStrategy") != "Revision"
        )


class Operation(NamedTuple):
    """A copy operation. `pattern` is a path or glob in the source; `to` is a path in the artifact."""

    source: Ref
    pattern: str
    to: str
    excluded: tuple[str, ...]


class Generator(flux.Resource):
    """An ArtifactGenerator."""

    __slots__ = ()

    @property
    def is_suspended(self) -> bool:
        """Whether reconciliation is disabled. ArtifactGenerators use an annotation for this."""
        annotations = mapping_or_empty(self.item, "metadata", "annotations")
        return str(annotations.get(f"{GROUP}/reconcile")).lower() == "disabled"

    @property
    def sources(self) -> dict[str, Ref]:
        """The input sources, by alias."""
        entries = filter_mappings(mapping_or_empty(self.item, "spec").get("sources"))
        return {str(entry.get("alias")): self.resolve_reference(entry) for entry in entries}

    def operations(self, artifact: flux.Source) -> Iterator[Operation]:
        """Yield an artifact's copy operations, substituting `pathPattern` captures from its labels."""
        metadata = mapping_or_empty(artifact.item, "metadata")

        def substitute_captures(template: object) -> str:
            return _CAPTURE_PLACEHOLDER.sub(
                lambda match: mapping_or_empty(metadata, "labels").get(match[1], match[0]), str(template)
            )

        for output in filter_mappings(mapping_or_empty(self.item, "spec").get("artifacts")):
            if substitute_captures(output.get("name")) != metadata.get("name"):
                continue
            for copy in filter_mappings(output.get("copy")):
                alias, _, pattern = substitute_captures(copy.get("from")).removeprefix("@").partition("/")
                if source := self.sources.get(alias):
                    to = substitute_captures(copy.get("to")).removeprefix("@artifact/")
                    excluded = tuple(map(substitute_captures, copy.get("exclude") or ()))
                    yield Operation(source, pattern, to, excluded)

    def has_generated(self, artifact: flux.Source, objects: Mapping[Ref, JsonObject]) -> bool:
        """Whether an artifact was generated from the current revisions of its sources in `objects`."""
        inputs = {alias: flux.Source(objects.get(ref, {})) for alias, ref in self.sources.items()}
        if self._has_observed_sources(inputs):
            return True
        # The controller writes the sources digest last, and not at all if another artifact fails. So use the commit
        # that the artifact records, which is conclusive only for a single source. Otherwise compare the update times.
        commit = commit_of(artifact.origin)
        source_commits = [commit_of(source.origin) for source in inputs.values()]
        if commit and commit not in source_commits:
            return False
        if commit and len(source_commits) == 1:
            return True
        updated_at = artifact.fetched
        return updated_at is not None and all(
            source.fetched and source.fetched < updated_at for source in inputs.values()
        )

    def _has_observed_sources(self, sources: Mapping[str, flux.Source]) -> bool:
        """Whether the status records the current digest of the sources, which are keyed by alias."""
        source_descriptions = sorted(
            f"{alias}=[digest={source.digest},revision={source.revision},url={source.artifact}]"
            for alias, source in sources.items()
        )
        digest = hashlib.sha256("|".join(source_descriptions).encode()).hexdigest()
        return mapping_or_empty(self.item, "status").get("observedSourcesDigest") == f"sha256:{digest}"
