"""Tracks how far each Argo CD Application has progressed in syncing a commit."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.kube.application_sets import is_generated_by
from clusterspec.core.kube.gitops import AppliedObject, SyncStage, commit_of, normalize_repository_url
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import join_with_and
from clusterspec.verify.changes.checkout import GitFailed
from clusterspec.verify.gitops import argo_files, argo_sets, argo_times, flux_sources
from clusterspec.verify.gitops.change import Change, FileSet
from clusterspec.verify.gitops.consumers import CommitPredicate, Delivery, Source


def iter_applications(snapshot: Snapshot) -> Iterator[tuple[Ref, JsonObject]]:
    """Yield the Argo CD Applications, ignoring other products' kinds of the same name."""
    for kind in argocd.APPLICATION_KINDS:
        for ref, item in snapshot.of(kind).items():
            if argocd.is_application(item):
                yield ref, item


def iter_sources(snapshot: Snapshot) -> Iterator[Source]:
    """Yield the repositories of each Application."""
    for _, item in iter_applications(snapshot):
        application = argocd.Application(item)
        for source in _list_git_sources(application):
            name, has_failed = _format_source(source), bool(application.comparison_error)
            yield Source(name, source.target, _list_commits(application, source), name, has_failed=has_failed)


def iter_sync_states(
    snapshot: Snapshot, wanted: CommitPredicate | None, change: Change
) -> Iterator[Delivery]:
    """Yield the sync state of each Application, and of each ApplicationSet that reads the changed branch."""
    try:
        yield from [*_compute_deliveries(snapshot, wanted, change)]
    except GitFailed:  # a partial clone lacks a file
        yield from _compute_deliveries(snapshot, wanted, Change())


def _compute_deliveries(
    snapshot: Snapshot, includes_change: CommitPredicate | None, change: Change
) -> Iterator[Delivery]:
    applications = {ref: argocd.Application(item) for ref, item in iter_applications(snapshot)}
    if includes_change is None:
        for ref, application in applications.items():
            yield _build_delivery(ref, application, (), *application.stage(lags=False), frozenset())
        return
    branches = _Branches(snapshot, applications.values(), includes_change, change)
    deliveries = [
        _evaluate_application(ref, application, branches) for ref, application in applications.items()
    ]
    # When a comparison fails, Argo CD reports no commit, so the failure is the only sign that the commit arrived.
    if not branches.is_fetched and not any(
        delivery.stage == "failed" and delivery.may_be_concerned for delivery in deliveries
    ):
        deliveries = [
            replace(delivery, stage="under way", why="the Application does not have the commit yet")
            for delivery in deliveries
        ]
    yield from deliveries
    for ref, item in snapshot.of(argocd.APPLICATION_SET_KIND).items():
        generators = [
            generator
            for generator in argocd.git_generators(mapping_or_empty(item, "spec"))
            if branches.has_change(generator.url, generator.target)
        ]
        if generators:
            generated_applications = [
                candidate.item for candidate in applications.values() if is_generated_by(ref, candidate.item)
            ]
            stage, reason, files = argo_sets.determine_stage(item, generators, generated_applications, change)
            yield Delivery(ref, _format_source(generators[0]), stage, reason, files=files)


def _format_source(source: argocd.Source | argocd.GitGenerator) -> str:
    return f"{normalize_repository_url(source.url)} ({source.target})"


def _list_git_sources(application: argocd.Application) -> list[argocd.Source]:
    return [source for source in application.compared if not source.chart]


def _list_commits(application: argocd.Application, source: argocd.Source) -> tuple[str, ...]:
    """Return a source's last compared commit, followed by its previously synced commits."""
    earlier = (synced for synced in application.history if _format_source(synced) == _format_source(source))
    return tuple(filter(None, (commit_of(entry.revision) for entry in (source, *earlier))))


class _Branches:
    """Determines which tracked branches contain the change, whether or not Argo CD has fetched it yet.

    The change's repository is recognized by its commits; if nothing identifies it, any repository that cannot be ruled
    out counts. `is_fetched` is true if at least one Argo CD or Flux source reports the commit.
    """

    def __init__(
        self,
        snapshot: Snapshot,
        all_applications: Iterable[argocd.Application],
        wanted: CommitPredicate,
        change: Change,
    ) -> None:
        self.wanted, self.change, self._applications = wanted, change, list(all_applications)
        source_commits = [
            (source, _list_commits(application, source))
            for application in self._applications
            for source in _list_git_sources(application)
        ]
        sources_with_commit = [
            (source, commits) for source, commits in source_commits if any(map(wanted, commits))
        ]
        fetched_by_flux = [
            flux_source
            for flux_source in flux_sources.iter_root_sources(snapshot)
            if any(map(wanted, flux_source.commits))
        ]
        self.is_fetched = bool(sources_with_commit or fetched_by_flux)
        self._branches_with_commit = {source.target for source, _ in sources_with_commit} | {
            flux_source.branch for flux_source in fetched_by_flux
        }
        # One repository may have several addresses; its commits are the same under each.
        known_commits = {commit for _, commits in sources_with_commit for commit in commits}
        known_commits.update(commit for flux_source in fetched_by_flux for commit in flux_source.commits)
        history = change.history if change.files is not None else None
        self._repositories = {
            normalize_repository_url(source.url)
            for source, commits in source_commits
            if not known_commits.isdisjoint(commits)
            or (history and commits and history.contains(change.commit, commits[0]))
        }
        # Nothing identifies the repository, so keep every source that the checkout cannot rule out.
        if not self._repositories and not self.is_fetched:
            unidentified_sources = (source for source, commits in source_commits if not (history and commits))
            self._repositories = {normalize_repository_url(source.url) for source in unidentified_sources}
        self._tracked_branches = {
            source.target
            for source, _ in source_commits
            if normalize_repository_url(source.url) in self._repositories
        }

    def has_change(self, url: str, branch: str) -> bool:
        """Whether a source or the checkout shows the change in a branch. Before any fetch, a guess is made."""
        if normalize_repository_url(url) not in self._repositories:
            return False
        tips = self._get_remote_tips(branch)
        if branch in self._branches_with_commit or any(map(self.wanted, tips)):
            return True
        if not self.is_fetched:
            # Assume any branch, unless the checkout shows the commit on another tracked branch.
            return not any(
                self.wanted(tip) for other in self._tracked_branches for tip in self._get_remote_tips(other)
            )
        # One source may call the default branch HEAD, and another one by its name.
        if branch == argocd.DEFAULT_BRANCH:
            return any(map(self._is_default, self._branches_with_commit))
        return argocd.DEFAULT_BRANCH in self._branches_with_commit and self._is_default(branch)

    def first_seen(self, source: argocd.Source) -> datetime | None:
        """Return the earliest time at which the repo server, shared by all Applications, had the commit."""
        times: list[object] = []
        for application in self._applications:
            for other in application.compared:
                if (other.url, other.target) == (source.url, source.target) and self.wanted(other.revision):
                    times.append(application.compared_at)
                    times += (
                        sync.get("deployedAt") for sync in application.syncs[:1] if application.has_synced_all
                    )
        return min(filter(None, map(parse_timestamp, times)), default=None)

    def _get_remote_tips(self, branch: str) -> list[str]:
        return self.change.history.list_remote_tips(branch) if self.change.history else []

    def _is_default(self, branch: str) -> bool:
        if self._get_remote_tips(argocd.DEFAULT_BRANCH) and self._get_remote_tips(branch):
            return not set(self._get_remote_tips(branch)).isdisjoint(
                self._get_remote_tips(argocd.DEFAULT_BRANCH)
            )
        default_names = [
            name
            for name in argo_times.COMMON_DEFAULT_BRANCHES
            if name in self._tracked_branches or self._get_remote_tips(name)
        ]
        return branch in default_names or not default_names


def _evaluate_application(ref: Ref, application: argocd.Application, branches: _Branches) -> Delivery:
    change = branches.change
    changed_sources = [
        source for source in _list_git_sources(application) if branches.has_change(source.url, source.target)
    ]
    files = (
        argo_files.find_application_files(application, changed_sources, change)
        if changed_sources
        else frozenset[str]()
    )
    is_behind = not all(_has_compared(application, source, branches) for source in changed_sources)
    stage, reason = application.stage(lags=is_behind)
    if (
        stage == "applied"
        and files
        and argo_files.is_skipped_by_generate_paths(application, changed_sources, change)
    ):
        stage, reason = "held", f"its manifest-generate-paths do not cover {join_with_and(sorted(files))}"
    elif stage == "applied" and changed_sources and files != frozenset():
        stage, reason = _check_removals_and_hooks(application, changed_sources, files, change)
    return _build_delivery(ref, application, changed_sources, stage, reason, files)


def _has_compared(application: argocd.Application, source: argocd.Source, branches: _Branches) -> bool:
    """Whether an Application has processed the commit. A comparison error names no commit, so its time decides."""
    if any(map(branches.wanted, _list_commits(application, source))):
        return True
    if not (error := application.comparison_error):
        return False
    error_since = parse_timestamp(error.get("lastTransitionTime"))
    compared_at = parse_timestamp(application.compared_at)
    earliest = argo_times.get_earliest_arrival(branches.change, source.target)
    if error_since and earliest and error_since >= earliest.replace(microsecond=0):
        return True
    # The error's transition time does not change while its message stays the same.
    fetched_by_times = (
        argo_times.get_latest_arrival(branches.change, source.target),
        branches.first_seen(source),
    )
    return any(compared_at and time and compared_at > time for time in fetched_by_times)


def _check_removals_and_hooks(
    application: argocd.Application, changed_sources: Sequence[argocd.Source], files: FileSet, change: Change
) -> tuple[SyncStage, str]:
    """Check the parts of a change that trigger no sync in Argo CD: removed objects and changed hooks."""
    orphaned, has_synced = application.left_over, application.has_synced_all
    if files is None:
        unpruned = [] if has_synced else orphaned
    else:
        folders = [source.path for source in changed_sources if source.path]
        unpruned = argo_files.find_removed_objects(orphaned, files, folders, change) if orphaned else []
        # An object that chart values disable does not appear in any changed manifest.
        if not (unpruned or has_synced) and any(
            "helm" in entry.fields or entry.chart for entry in application.compared
        ):
            unpruned = orphaned
    if unpruned:
        return "held", f"it does not prune, so it has left {_format_objects(unpruned)}"
    if files and not has_synced:
        last_synced_revision = next(
            (
                entry.revision
                for entry in application.history
                if _format_source(entry) == _format_source(changed_sources[0])
            ),
            "",
        )
        if hooks := argo_files.changed_hooks(files, last_synced_revision, change):
            return "held", f"only a hook differs ({join_with_and(hooks)}), which does not trigger a sync"
    return (
        "applied",
        f"the Application has not pruned {_format_objects(orphaned)}" if orphaned else "",
    )


def _format_objects(objects: Iterable[AppliedObject]) -> str:
    return join_with_and([str(Ref(resource.kind, resource.namespace, resource.name)) for resource in objects])


def _build_delivery(
    ref: Ref,
    application: argocd.Application,
    changed_sources: Sequence[argocd.Source],
    stage: SyncStage,
    reason: str,
    files: FileSet,
) -> Delivery:
    source = (changed_sources or _list_git_sources(application) or application.compared)[0]
    return Delivery(ref, _format_source(source), stage, reason, source.path or ".", files)
