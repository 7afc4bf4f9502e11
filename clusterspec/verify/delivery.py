"""How far Flux and Argo CD have come with the revisions of their sources."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field, replace

from clusterspec.changes import revisions
from clusterspec.changes.model import SHORT_COMMIT
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import argocd, flux
from clusterspec.kube.gitops import Stage, commit_of

Wanted = Callable[[str], bool]
"""Whether a commit is the one that is verified, or has it among its ancestors."""


@dataclass(frozen=True, slots=True)
class Source:
    """A repository as the cluster has fetched it.

    name: the object of Flux, or the address and branch that Applications share. address: is equal for all that follow
    one branch. commits: those that it has delivered and still names, the present one first.
    """

    name: str
    branch: str
    commits: tuple[str, ...]
    address: str = field(default="", repr=False)
    is_suspended: bool = False

    @property
    def revision(self) -> str:
        """The present commit, in words."""
        return short(self.commits[0]) if self.commits else "no commit"


@dataclass(frozen=True, slots=True)
class Delivery:
    """A Kustomization or an Application. why: for a stage but "applied". folder: its path in the repository."""

    object: Ref
    source: str
    stage: Stage
    why: str = ""
    folder: str = ""


def short(commit: str) -> str:
    """Return the beginning of a commit, as people quote it."""
    return commit[:SHORT_COMMIT]


def sources(snapshot: Snapshot) -> list[Source]:
    """Return the repositories from which something is applied."""
    found: dict[str, Source] = {}
    for source in (*_flux_sources(snapshot), *_argo_sources(snapshot)):
        earlier = found.get(source.name, source)
        found[source.name] = replace(
            source, commits=tuple(dict.fromkeys(filter(None, (*earlier.commits, *source.commits))))
        )
    return list(found.values())


def deliveries(snapshot: Snapshot, wanted: Wanted | None, unhealthy: Collection[Ref] = ()) -> list[Delivery]:
    """Return the stage of each Kustomization and Application.

    unhealthy: the Kustomizations whose health checks cannot pass, because one of their objects has failed.
    """
    of_flux = {ref: _of_kustomization(snapshot, ref) for ref in snapshot.of("Kustomization")}
    reached = {source.name for source in sources(snapshot) if wanted and any(map(wanted, source.commits))}
    return [
        *(_unless_blocked(snapshot, ref, of_flux, unhealthy) for ref in of_flux),
        *(_of_application(ref, item, wanted, reached) for ref, item in applications(snapshot)),
    ]


def applications(snapshot: Snapshot) -> Iterator[tuple[Ref, JsonObject]]:
    """Yield those of Argo CD; other products have a kind of this name too."""
    for kind in argocd.KINDS:
        for ref, item in snapshot.of(kind).items():
            if argocd.is_application(item):
                yield ref, item


def _flux_sources(snapshot: Snapshot) -> Iterator[Source]:
    for item in snapshot.of("Kustomization").values():
        kustomization = flux.Kustomization(item)
        name, source = kustomization.source, flux.Source(snapshot.get(kustomization.source))
        named = (source.origin, *(entry.origin for entry in kustomization.history))
        address = f"{source.url or name} {source.reference}"
        yield Source(str(name), source.branch, tuple(map(commit_of, named)), address, source.is_suspended)


def _of_kustomization(snapshot: Snapshot, ref: Ref) -> Delivery:
    kustomization = flux.Kustomization(snapshot.get(ref))
    stage, why = kustomization.stage(flux.Source(snapshot.get(kustomization.source)).revision)
    return Delivery(ref, str(kustomization.source), stage, why, kustomization.path or ".")


def _unless_blocked(
    snapshot: Snapshot, ref: Ref, found: dict[Ref, Delivery], unhealthy: Collection[Ref]
) -> Delivery:
    """A Kustomization that waits, directly or through others, for one that cannot become ready is held."""
    queue, seen = [ref] if found[ref].stage == "waiting" else [], {ref}
    while queue:
        for needed in flux.Kustomization(snapshot.get(queue.pop())).dependencies:
            stage = found[needed].stage if needed in found else None
            has_failed = flux.Resource(snapshot.get(needed)).has_failed
            if stage == "waiting" and needed not in seen:
                seen.add(needed)
                queue.append(needed)
            elif stage in {"failed", "held"} or (
                stage in {"checking", "applied"} and (has_failed or needed in unhealthy)
            ):
                return replace(found[ref], stage="held", why=f"it depends on {needed}, which is not ready")
    return found[ref]


def _argo_name(source: argocd.Source) -> str:
    address = revisions.without_login(source.url).removesuffix("/").removesuffix(".git")
    return f"{address} ({source.target})"


def _in_git(application: argocd.Application) -> list[argocd.Source]:
    return [source for source in application.compared if not source.chart]


def _commits(application: argocd.Application, source: argocd.Source) -> tuple[str, ...]:
    """Return the commit of a source that was last compared, then those that were synced."""
    earlier = (synced for synced in application.history if _argo_name(synced) == _argo_name(source))
    return tuple(commit_of(found.revision) for found in (source, *earlier))


def _argo_sources(snapshot: Snapshot) -> Iterator[Source]:
    for _, item in applications(snapshot):
        application = argocd.Application(item)
        for source in _in_git(application):
            yield Source(_argo_name(source), source.target, _commits(application, source), _argo_name(source))


def _of_application(ref: Ref, item: JsonObject, wanted: Wanted | None, reached: Collection[str]) -> Delivery:
    application = argocd.Application(item)
    of_the_revision = [source for source in _in_git(application) if _argo_name(source) in reached]
    source = (of_the_revision or _in_git(application) or application.compared)[0]
    commits = filter(None, _commits(application, source))
    stage, why = application.stage(lags=bool(wanted and of_the_revision and not any(map(wanted, commits))))
    return Delivery(ref, _argo_name(source), stage, why, source.path or ".")
