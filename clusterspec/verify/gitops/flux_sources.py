"""Follows a commit through chains of Flux sources, and finds where it is delayed.

A source can be built from others: a HelmChart from a GitRepository, a GitRepository from its includes, or an
ExternalArtifact by an ArtifactGenerator.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Literal

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flux
from clusterspec.core.kube.flux_artifacts import GENERATOR_KIND, Derived, Generator
from clusterspec.core.kube.gitops import SyncStage, commit_of, normalize_repository_url
from clusterspec.verify.changes.artifacts import CopyChain, CopyOperation
from clusterspec.verify.gitops.change import Change
from clusterspec.verify.gitops.consumers import CommitPredicate, Source, abbreviate_sha

SourceCommitState = Literal["has it", "follows", "elsewhere", "foreign"]
"""How a source relates to a commit.

"has it": the source has fetched the commit. "follows": it tracks the commit's branch. "elsewhere": it tracks a tag or
another branch of the same repository. "foreign": it tracks another repository.
"""
Lag = tuple[SyncStage, str]
"""The stage and the reason of a delay. "behind" resolves with time, whereas "held" and "failed" do not."""


@dataclass(frozen=True, slots=True)
class SourceChain:
    """The Flux sources through which files travel from a repository to a Kustomization or HelmRelease.

    `links` runs from the root source, which fetches the repository, to the source that the consumer uses. `route`
    holds the copy operations that relocate the files on the way.
    """

    links: tuple[Ref, ...]
    route: CopyChain = ()


def find_source_chains(snapshot: Snapshot, ref: Ref, seen: tuple[Ref, ...] = ()) -> Iterator[SourceChain]:
    """Yield the source chains that end at a source."""
    inputs = [*_list_upstreams(snapshot, ref)]
    if not inputs or ref.kind == "GitRepository":
        yield SourceChain((ref,))
    for origin, step in inputs:
        for chain in find_source_chains(snapshot, origin, (*seen, ref)) if origin not in seen else ():
            yield SourceChain((*chain.links, ref), (*chain.route, *step))


def _list_upstreams(snapshot: Snapshot, ref: Ref) -> Iterator[tuple[Ref, CopyChain]]:
    source = Derived(snapshot.get(ref))
    if ref.kind == "GitRepository":
        for included in source.includes:
            yield included.source, (CopyOperation(f"{included.folder or '.'}/**", included.to),)
    elif ref.kind == "HelmChart" and source.item:
        yield source.maker, ()
    elif source.maker.kind == GENERATOR_KIND:
        for operation in Generator(snapshot.get(source.maker)).operations(source):
            yield operation.source, (CopyOperation(operation.pattern, operation.to, operation.excluded),)


def iter_root_sources(snapshot: Snapshot) -> Iterator[Source]:
    """Yield the root sources of all Kustomizations, and the GitRepositories from which charts are built."""
    for item in snapshot.of("Kustomization").values():
        kustomization = flux.Kustomization(item)
        for chain in find_source_chains(snapshot, kustomization.source):
            applied = (entry.origin for entry in kustomization.history if len(chain.links) == 1)
            yield _build_source(snapshot, chain.links[0], *applied)
    for item in snapshot.of("HelmRelease").values():
        roots = (chain.links[0] for chain in find_source_chains(snapshot, flux.HelmRelease(item).chart))
        yield from (_build_source(snapshot, root) for root in roots if root.kind == "GitRepository")


def _build_source(snapshot: Snapshot, ref: Ref, *earlier: str) -> Source:
    source = flux.Source(snapshot.get(ref))
    commits = tuple(map(commit_of, (source.origin, *earlier)))
    address = f"{normalize_repository_url(source.url) or ref} {source.reference}"
    return Source(str(ref), source.branch, commits, address, source.is_suspended)


class SourceProgress:
    """Tracks a commit through the sources. The list of sources also includes Argo CD's."""

    def __init__(
        self,
        snapshot: Snapshot,
        wanted: CommitPredicate | None,
        change: Change,
        all_sources: Sequence[Source],
    ) -> None:
        self._snapshot, self._wanted, self._change = snapshot, wanted, change
        self._sources = {source.name: source for source in all_sources}
        self._sources_with_commit = [
            source for source in all_sources if wanted and any(map(wanted, source.commits))
        ]

    def classify_source(self, root: Ref) -> SourceCommitState:
        """Return how a root source relates to the commit, from the checkout and the sources that have the commit."""
        source, history = self._sources.get(str(root)), self._change.history
        if source is None or self._wanted is None:
            return "foreign"
        if source in self._sources_with_commit:
            return "has it"
        # Identify the source's repository first, then its branch. In doubt, assume "follows", so that verify waits.
        url = source.address.partition(" ")[0]
        peers_with_commit = [
            other
            for other in self._sources_with_commit
            if other.address.partition(" ")[0] == url or not set(other.commits).isdisjoint(source.commits)
        ]
        # Shared commits identify a repository better than its URL, which differs for a mirror or a Service.
        has_change_in_checkout = self._change.files is not None
        if history and has_change_in_checkout and any(map(history.resolve_commit, source.commits[:1])):
            peers_with_commit = self._sources_with_commit
        elif not peers_with_commit and (self._sources_with_commit or has_change_in_checkout):
            return "foreign"
        remote_tips = history.list_remote_tips(source.branch) if history and source.branch else ()
        is_on_its_branch = any(map(self._wanted, remote_tips)) or any(
            other.address == source.address or (source.branch and other.branch in {source.branch, "HEAD"})
            for other in peers_with_commit
        )
        if is_on_its_branch or not peers_with_commit or root.kind != "GitRepository":
            return "follows"
        return "elsewhere"

    def lag(self, chain: SourceChain) -> Lag | None:
        """Return where the commit is delayed in a source chain, if anywhere."""
        root, source = chain.links[0], flux.Source(self._snapshot.get(chain.links[0]))
        relation = self.classify_source(root)
        current_commit = abbreviate_sha(commit_of(source.origin)) or "no commit"
        if relation == "elsewhere":
            return "held", f"{root} follows {source.reference}, which is at {current_commit}"
        if relation == "follows":
            reason = f"{root} is at {current_commit}, and has not fetched the commit yet"
            return _check_stopped(root, source) or ("behind", reason)
        return next(filter(None, map(self._check_link, chain.links, chain.links[1:], strict=False)), None)

    def _check_link(self, origin: Ref, ref: Ref) -> Lag | None:
        source, upstream = Derived(self._snapshot.get(ref)), flux.Source(self._snapshot.get(origin))
        if ref.kind == "ExternalArtifact":
            ref, reconciler = source.maker, Generator(self._snapshot.get(source.maker))
            has_read = reconciler.has_generated(source, self._snapshot.objects)
        else:
            reconciler, has_read = source, upstream.revision in source.revisions_read
        if has_read:
            return None
        has_tried = reconciler.reconciled and upstream.fetched and reconciler.reconciled >= upstream.fetched
        if reconciler.has_failed and has_tried:
            return "failed", f"{ref} fails with {reconciler.ready.get('reason')}"
        return _check_stopped(ref, reconciler) or ("behind", f"{ref} has not read {origin} yet")


def _check_stopped(ref: Ref, resource: flux.Resource) -> Lag | None:
    if resource.is_suspended:
        return "held", f"{ref} is suspended"
    reason = resource.ready.get("reason")
    if resource.is_stalled:
        return "held", f"{ref} is stalled with {reason}"
    return ("behind", f"{ref} fails with {reason}") if resource.has_failed else None
