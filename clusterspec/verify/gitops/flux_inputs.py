"""Works out which parts of a Git change affect each Flux Kustomization and HelmRelease.

Such an object (a consumer) is affected by changed files in its source, by edits of its own or its source's spec, and by
edits of the ConfigMaps and Secrets that it reads.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from clusterspec.check.health.gitops import appliers
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flux
from clusterspec.verify.changes import fields
from clusterspec.verify.gitops import edits, flux_sources
from clusterspec.verify.gitops.change import NO_FILES, BuildInputs, Change, FileSet, union_files
from clusterspec.verify.gitops.edits import ANY_KEY, Edit
from clusterspec.verify.gitops.flux_sources import Lag, SourceChain, SourceProgress


@dataclass(frozen=True, slots=True)
class SourceFiles:
    """The files that a Kustomization or HelmRelease takes from its source.

    Attributes:
        changed: Each source chain that starts at the commit's repository, paired with its changed files.
        reading: All input files; None if they are unknown or partly come from another repository.

    """

    changed: tuple[tuple[SourceChain, FileSet], ...] = ()
    reading: BuildInputs | None = None

    @property
    def files(self) -> FileSet:
        """The changed files of all source chains."""
        return union_files(files for _, files in self.changed)

    @property
    def ways(self) -> list[SourceChain]:
        """The source chains through which the change may arrive."""
        return [chain for chain, files in self.changed if files != NO_FILES]


@dataclass(frozen=True, slots=True)
class EditedConfig:
    """A ConfigMap or Secret that the change has edited.

    `written` is its last update in the cluster, and `applier` is the Flux object that applies it; None if unknown.
    """

    object: Ref
    edit: Edit
    written: datetime | None
    applier: Ref | None


class ChangedInputs:
    """The changed inputs of the Flux objects in one snapshot."""

    def __init__(self, snapshot: Snapshot, change: Change, progress: SourceProgress) -> None:
        self.snapshot, self.change, self.progress = snapshot, change, progress

    @cached_property
    def contents(self) -> dict[Ref, SourceFiles]:
        """The source content of each Kustomization."""
        kustomizations = {
            ref: flux.Kustomization(item) for ref, item in self.snapshot.of("Kustomization").items()
        }
        return {
            ref: self.content(kustomization.source, (kustomization.path, *kustomization.components))
            for ref, kustomization in kustomizations.items()
        }

    def content(self, source: Ref, places: Sequence[str]) -> SourceFiles:
        """Return the part of the change that affects the folders and files at the paths ``places`` in a source."""
        all_chains = [*flux_sources.find_source_chains(self.snapshot, source)]
        own_chains = [
            chain for chain in all_chains if self.progress.classify_source(chain.links[0]) != "foreign"
        ]
        if not own_chains:
            return SourceFiles()  # all sources track other repositories
        routes = tuple(chain.route for chain in own_chains)
        build_inputs = self.change.find_inputs(tuple(places), routes)
        if build_inputs and not build_inputs.files and len(own_chains) < len(all_chains):
            # The kustomization is in another repository and cannot be read, so assume that it uses every file.
            build_inputs = self.change.find_inputs((".",), routes, whole=True)
        # An OCI artifact does not record which folder of the repository it was built from.
        is_packed = any(chain.links[0].kind != "GitRepository" for chain in own_chains)
        if build_inputs is None or (is_packed and not (build_inputs.files and places[0].strip("./"))):
            # The files are unknown (None), so assume that every source on the commit's branch is affected.
            candidate_chains = (
                chain for chain in own_chains if self.progress.classify_source(chain.links[0]) != "elsewhere"
            )
            return SourceFiles(tuple((chain, None) for chain in candidate_chains))
        return SourceFiles(
            tuple(zip(own_chains, build_inputs.changed, strict=True)),
            build_inputs if own_chains == all_chains else None,
        )

    def lag(self, content: SourceFiles) -> Lag | None:
        """Return where the change is delayed on its way to a consumer, if anywhere."""
        lags = [*filter(None, map(self.progress.lag, content.ways))]
        return min(lags, key=lambda lag: lag[0] != "held", default=None)

    def find_spec_edits(self, ref: Ref) -> FileSet:
        """Return the files in which the change edited an object's spec, ignoring ``spec.suspend``."""
        object_edit = self._find_edit(ref)
        return object_edit.files if object_edit.keys - {"suspend"} else NO_FILES

    def find_source_edits(self, source: Ref) -> tuple[FileSet, Lag | None]:
        """Return the files that edited a consumer's sources, and the first such source not yet reconciled."""
        links = {
            link for chain in flux_sources.find_source_chains(self.snapshot, source) for link in chain.links
        }
        edited = {link: files for link in sorted(links) if (files := self.find_spec_edits(link)) != NO_FILES}
        return union_files(edited.values()), next(self._find_unreconciled(edited), None)

    def settings(self, named: Iterable[tuple[Ref, str]]) -> Iterator[EditedConfig]:
        """Yield the edited ConfigMaps and Secrets. ``named`` pairs each with the key in use, or "" for all."""
        for ref, key in named:
            object_edit = self._find_edit(ref)
            if object_edit.keys and (not key or not object_edit.keys.isdisjoint({key, ANY_KEY})):
                item, applier = self.snapshot.get(ref), self._find_applier(ref)
                # A user who may not list Secrets still sees when their Kustomization has changed something.
                written = fields.find_last_write(item)[0] or flux.last_change_time(
                    self.snapshot.get(applier or ref)
                )
                yield EditedConfig(ref, object_edit, text.parse_utc_time(written), applier)

    def _find_unreconciled(self, edited: Iterable[Ref]) -> Iterator[Lag]:
        for ref in edited:
            source = flux.Source(self.snapshot.get(ref))
            if source.is_suspended:
                yield "held", f"{ref} is suspended"
            elif source.has_failed and source.has_seen_its_spec:
                yield "failed", f"{ref} fails with {source.ready.get('reason')}"
            elif source.item and not source.is_ready:
                yield "behind", f"{ref} has not reconciled its new spec yet"

    def _find_edit(self, ref: Ref) -> Edit:
        content = self.contents.get(self._find_applier(ref) or Ref("", "", ""), SourceFiles())
        generated = content.reading.generated if content.reading else {}
        return edits.find_edit(self.change, ref, content.files or NO_FILES, generated)

    def _find_applier(self, ref: Ref) -> Ref | None:
        return self._appliers.get(ref) or flux.get_flux_owner(self.snapshot.get(ref))

    @cached_property
    def _appliers(self) -> dict[Ref, Ref]:
        return {
            Ref("Secret", applied.namespace, applied.name) if applied.kind == "SealedSecret" else applied: ref
            for ref, item in self.snapshot.of("Kustomization").items()
            for applied in appliers.list_status_inventory(item)
        }
