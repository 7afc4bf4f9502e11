"""Tracks how far each Argo CD Application has progressed in syncing a commit."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime

from clusterspec.changes.checkout import GitFailed
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot, moment
from clusterspec.jsonobjects import JsonObject, table
from clusterspec.kube import argocd
from clusterspec.kube.gitops import AppliedObject, Stage, commit_of, repository
from clusterspec.text import listed
from clusterspec.verify import argo_files, argo_sets, argo_times, flux_sources
from clusterspec.verify.change import Change, Files
from clusterspec.verify.consumers import Delivery, Source, Wanted


def applications(snapshot: Snapshot) -> Iterator[tuple[Ref, JsonObject]]:
    """Yield the Argo CD Applications, ignoring other products' kinds of the same name."""
    for kind in argocd.KINDS:
        for ref, item in snapshot.of(kind).items():
            if argocd.is_application(item):
                yield ref, item


def sources(snapshot: Snapshot) -> Iterator[Source]:
    """Yield the repositories of each Application."""
    for _, item in applications(snapshot):
        application = argocd.Application(item)
        for source in _in_git(application):
            name, has_failed = _name(source), bool(application.comparison_error)
            yield Source(name, source.target, _commits(application, source), name, has_failed=has_failed)


def deliveries(snapshot: Snapshot, wanted: Wanted | None, change: Change) -> Iterator[Delivery]:
    """Yield the stage of each Application, and of each ApplicationSet that reads the branch of the change."""
    try:
        yield from [*_deliveries(snapshot, wanted, change)]
    except GitFailed:  # a partial clone lacks a file
        yield from _deliveries(snapshot, wanted, Change())


def _deliveries(snapshot: Snapshot, wanted: Wanted | None, change: Change) -> Iterator[Delivery]:
    every = {ref: argocd.Application(item) for ref, item in applications(snapshot)}
    if wanted is None:
        for ref, application in every.items():
            yield _delivery(ref, application, (), *application.stage(lags=False), frozenset())
        return
    branches = _Branches(snapshot, every.values(), wanted, change)
    found = [_of_application(ref, application, branches) for ref, application in every.items()]
    # When a comparison fails, Argo CD reports no commit, so the failure is the only sign that the commit arrived.
    if not branches.is_fetched and not any(one.stage == "failed" and one.may_be_concerned for one in found):
        found = [replace(one, stage="under way", why="it does not have the commit yet") for one in found]
    yield from found
    for ref, item in snapshot.of(argocd.SET).items():
        generators = [
            generator
            for generator in argocd.git_generators(table(item, "spec"))
            if branches.has_change(generator.url, generator.target)
        ]
        if generators:
            made = [one.item for one in every.values() if argo_sets.owns(ref, one.item)]
            stage, why, files = argo_sets.stage(item, generators, made, change)
            yield Delivery(ref, _name(generators[0]), stage, why, files=files)


def _name(source: argocd.Source | argocd.GitGenerator) -> str:
    return f"{repository(source.url)} ({source.target})"


def _in_git(application: argocd.Application) -> list[argocd.Source]:
    return [source for source in application.compared if not source.chart]


def _commits(application: argocd.Application, source: argocd.Source) -> tuple[str, ...]:
    """Return a source's last compared commit, followed by its previously synced commits."""
    earlier = (synced for synced in application.history if _name(synced) == _name(source))
    return tuple(filter(None, (commit_of(found.revision) for found in (source, *earlier))))


class _Branches:
    """Determines which tracked branches contain the change, whether or not Argo CD has fetched it yet.

    Attributes:
        is_fetched: at least one Argo CD or Flux source reports the commit.

    """

    def __init__(
        self, snapshot: Snapshot, every: Iterable[argocd.Application], wanted: Wanted, change: Change
    ) -> None:
        self.wanted, self.change, self._applications = wanted, change, list(every)
        named = [(source, _commits(one, source)) for one in self._applications for source in _in_git(one)]
        reached = [(source, commits) for source, commits in named if any(map(wanted, commits))]
        of_flux = [found for found in flux_sources.sources(snapshot) if any(map(wanted, found.commits))]
        self.is_fetched = bool(reached or of_flux)
        self._reached = {source.target for source, _ in reached} | {found.branch for found in of_flux}
        # One repository may have several addresses; its commits are the same under each.
        shared = {commit for _, commits in reached for commit in commits}
        shared.update(commit for found in of_flux for commit in found.commits)
        history = change.history if change.files is not None else None
        self._repositories = {
            repository(source.url)
            for source, commits in named
            if not shared.isdisjoint(commits)
            or (history and commits and history.contains(change.commit, commits[0]))
        }
        if not self._repositories and not self.is_fetched:
            unknown = (source for source, commits in named if not (history and commits))
            self._repositories = {repository(source.url) for source in unknown}
        self._followed = {
            source.target for source, _ in named if repository(source.url) in self._repositories
        }

    def has_change(self, url: str, branch: str) -> bool:
        """Whether the change is in a branch of a repository."""
        if repository(url) not in self._repositories:
            return False
        tips = self._tips(branch)
        if branch in self._reached or any(map(self.wanted, tips)):
            return True
        if not self.is_fetched:
            return not any(self.wanted(tip) for other in self._followed for tip in self._tips(other))
        if branch == argocd.DEFAULT_BRANCH:
            return any(map(self._is_default, self._reached))
        return argocd.DEFAULT_BRANCH in self._reached and self._is_default(branch)

    def first_seen(self, source: argocd.Source) -> datetime | None:
        """Return the earliest time at which the repo server, shared by all Applications, had the commit."""
        times: list[object] = []
        for application in self._applications:
            for other in application.compared:
                if (other.url, other.target) == (source.url, source.target) and self.wanted(other.revision):
                    times.append(application.compared_at)
                    times += (
                        one.get("deployedAt") for one in application.syncs[:1] if application.has_synced_all
                    )
        return min(filter(None, map(moment, times)), default=None)

    def _tips(self, branch: str) -> list[str]:
        return self.change.history.pushed(branch) if self.change.history else []

    def _is_default(self, branch: str) -> bool:
        if self._tips(argocd.DEFAULT_BRANCH) and self._tips(branch):
            return not set(self._tips(branch)).isdisjoint(self._tips(argocd.DEFAULT_BRANCH))
        usual = [name for name in argo_times.USUAL_DEFAULTS if name in self._followed or self._tips(name)]
        return branch in usual or not usual


def _of_application(ref: Ref, application: argocd.Application, branches: _Branches) -> Delivery:
    change = branches.change
    followed = [source for source in _in_git(application) if branches.has_change(source.url, source.target)]
    files = argo_files.of_application(application, followed, change) if followed else frozenset[str]()
    lags = not all(_has_looked(application, source, branches) for source in followed)
    stage, why = application.stage(lags=lags)
    if stage == "applied" and files and argo_files.is_passed_over(application, followed, change):
        stage, why = "held", f"its manifest-generate-paths do not cover {listed(sorted(files))}"
    elif stage == "applied" and followed and files != frozenset():
        stage, why = _beyond_status(application, followed, files, change)
    return _delivery(ref, application, followed, stage, why, files)


def _has_looked(application: argocd.Application, source: argocd.Source, branches: _Branches) -> bool:
    """Whether an Application's status reflects the target revision."""
    if any(map(branches.wanted, _commits(application, source))):
        return True
    if not (error := application.comparison_error):
        return False
    began, compared = moment(error.get("lastTransitionTime")), moment(application.compared_at)
    earliest = argo_times.earliest(branches.change, source.target)
    if began and earliest and began >= earliest.replace(microsecond=0):
        return True
    # The error's transition time does not change while its message stays the same.
    seen = (argo_times.surely_seen(branches.change, source.target), branches.first_seen(source))
    return any(compared and time and compared > time for time in seen)


def _beyond_status(
    application: argocd.Application, followed: Sequence[argocd.Source], files: Files, change: Change
) -> tuple[Stage, str]:
    """Check the parts of a change that trigger no sync in Argo CD: removed objects and changed hooks."""
    left_over, has_synced = application.left_over, application.has_synced_all
    if files is None:
        gone = [] if has_synced else left_over
    else:
        folders = [source.path for source in followed if source.path]
        gone = argo_files.removed(left_over, files, folders, change) if left_over else []
        # An object that chart values disable does not appear in any changed manifest.
        if not (gone or has_synced) and any(
            "helm" in one.fields or one.chart for one in application.compared
        ):
            gone = left_over
    if gone:
        return "held", f"it does not prune, so it has left {_names(gone)}"
    if files and not has_synced:
        last = next((one.revision for one in application.history if _name(one) == _name(followed[0])), "")
        if hooks := argo_files.changed_hooks(files, last, change):
            return "held", f"only a hook differs ({listed(hooks)}), which does not trigger a sync"
    return "applied", f"it does not prune, and still has {_names(left_over)}" if left_over else ""


def _names(objects: Iterable[AppliedObject]) -> str:
    return listed([str(Ref(one.kind, one.namespace, one.name)) for one in objects])


def _delivery(
    ref: Ref,
    application: argocd.Application,
    followed: Sequence[argocd.Source],
    stage: Stage,
    why: str,
    files: Files,
) -> Delivery:
    source = (followed or _in_git(application) or application.compared)[0]
    return Delivery(ref, _name(source), stage, why, source.path or ".", files)
