"""How far Flux and Argo CD have come with the revisions of their sources.

The order in which a status is written is that of kustomize-controller 1.9 and of Argo CD 3.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field, replace
from typing import Literal

from clusterspec.changes import revisions
from clusterspec.changes.model import SHORT_COMMIT
from clusterspec.findings.ref import Ref
from clusterspec.health.fields import condition
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, table, tables

Stage = Literal["applied", "checking", "syncing", "under way", "waiting", "failed", "held"]
"""checking: it has applied all, and waits for their health. syncing: an Application applies them wave by wave.
waiting: for another Kustomization.
held: it is suspended, syncs only by hand, or depends on one that cannot become ready."""
Wanted = Callable[[str], bool]
"""Whether a commit is the one that is verified, or has it among its ancestors."""

_ORIGIN = "org.opencontainers.image.revision"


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


def commit_of(revision: object) -> str:
    """Return the commit of a revision; "" for the version of a chart, or none."""
    return revisions.commit_of(str(revision or ""))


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
    for kind in ("Application", "Application.argoproj.io"):
        for ref, item in snapshot.of(kind).items():
            if revisions.is_application(item):
                yield ref, item


def _flux_sources(snapshot: Snapshot) -> Iterator[Source]:
    for item in snapshot.of("Kustomization").values():
        source = revisions.source_of(item)
        artifact = table(snapshot.get(source), "status", "artifact")
        history = (table(entry, "metadata") for entry in tables(table(item, "status").get("history")))
        named = (
            table(artifact, "metadata").get(_ORIGIN) or artifact.get("revision"),
            *(entry.get("originRevision") or entry.get("revision") for entry in history),
        )
        spec = table(snapshot.get(source), "spec")
        reference = table(spec, "ref")
        branch = reference.get("branch") or str(reference.get("name") or "").removeprefix("refs/heads/")
        address = f"{spec.get('url') or source} {sorted(reference.items())}"
        yield Source(
            str(source), str(branch), tuple(map(commit_of, named)), address, bool(spec.get("suspend"))
        )


def _of_kustomization(snapshot: Snapshot, ref: Ref) -> Delivery:
    item = snapshot.get(ref)
    source = revisions.source_of(item)
    revision = table(snapshot.get(source), "status", "artifact").get("revision")
    stage, why = _flux_stage(item, revision)
    return Delivery(ref, str(source), stage, why, str(table(item, "spec").get("path") or "."))


def _flux_stage(item: JsonObject, revision: object) -> tuple[Stage, str]:
    status, ready = table(item, "status"), condition(item, "Ready")
    reason = ready.get("reason") if ready.get("status") == "False" else None
    seen = item["metadata"].get("generation") in {status.get("observedGeneration"), None}
    is_current = seen or ready.get("observedGeneration") == item["metadata"].get("generation")
    attempted = is_current and status.get("lastAttemptedRevision") == revision
    checks_health = condition(item, "Healthy").get("status") == "Unknown" or reason == "HealthCheckFailed"
    # Without the right to list sources, its own word is all that there is.
    applied = status.get("lastAppliedRevision") == revision or (
        not revision and ready.get("status") == "True"
    )
    if applied and seen and (revision or not reason):
        return "applied", ""
    if table(item, "spec").get("suspend"):
        return "held", "it is suspended"
    if reason == "DependencyNotReady":
        return "waiting", "it waits for a Kustomization that it depends on"
    if attempted and checks_health:
        return "checking", "it waits for the health of its objects"
    # A path or a source that does not exist ends the attempt before its revision is noted.
    ends_early = reason == "ArtifactFailed" or condition(item, "Stalled").get("status") == "True"
    if reason and (attempted or (is_current and ends_early)):
        return "failed", f"it fails with {reason}"
    busy = (
        "it still waits for the health checks of an earlier revision" if checks_health and not reason else ""
    )
    return "under way", busy or "it has not applied the revision of its source yet"


def _unless_blocked(
    snapshot: Snapshot, ref: Ref, found: dict[Ref, Delivery], unhealthy: Collection[Ref]
) -> Delivery:
    """A Kustomization that waits, directly or through others, for one that cannot become ready is held."""
    queue, seen = [ref] if found[ref].stage == "waiting" else [], {ref}
    while queue:
        waiting = queue.pop()
        for entry in tables(table(snapshot.get(waiting), "spec").get("dependsOn")):
            needed = Ref("Kustomization", entry.get("namespace") or waiting.namespace, str(entry.get("name")))
            stage = found[needed].stage if needed in found else None
            has_failed = condition(snapshot.get(needed), "Ready").get("status") == "False"
            if stage == "waiting" and needed not in seen:
                seen.add(needed)
                queue.append(needed)
            elif stage in {"failed", "held"} or (
                stage in {"checking", "applied"} and (has_failed or needed in unhealthy)
            ):
                return replace(found[ref], stage="held", why=f"it depends on {needed}, which is not ready")
    return found[ref]


def _repositories(item: JsonObject) -> list[tuple[JsonObject, str]]:
    """Return each source of an Application in Git, with the commit that it was last compared with."""
    spec, sync = table(item, "spec"), table(item, "status", "sync")
    several = tables(spec.get("sources"))
    compared = list(sync.get("revisions") or ()) if several else [sync.get("revision")]
    every = several or [table(spec, "source")]
    return [
        (source, commit_of(compared[place]) if place < len(compared) else "")
        for place, source in enumerate(every)
        if not source.get("chart")
    ]


def _argo_name(source: JsonObject) -> str:
    address = revisions.without_login(source.get("repoURL")).removesuffix("/").removesuffix(".git")
    return f"{address} ({source.get('targetRevision') or 'HEAD'})"


def _argo_sources(snapshot: Snapshot) -> Iterator[Source]:
    for _, item in applications(snapshot):
        history = tables(table(item, "status").get("history"))[::-1]
        for source, commit in _repositories(item):
            earlier = (
                commit_of(entry.get("revision"))
                for entry in history
                if _argo_name(table(entry, "source")) == _argo_name(source)
            )
            name = _argo_name(source)
            yield Source(name, str(source.get("targetRevision") or "HEAD"), (commit, *earlier), name)


def _of_application(ref: Ref, item: JsonObject, wanted: Wanted | None, reached: Collection[str]) -> Delivery:
    repositories = _repositories(item)
    of_the_revision = [pair for pair in repositories if _argo_name(pair[0]) in reached]
    source, commit = next(iter(of_the_revision or repositories), (dict[str, object](), ""))
    history = (commit_of(entry.get("revision")) for entry in tables(table(item, "status").get("history")))
    lags = bool(wanted and of_the_revision) and not any(
        known and wanted and wanted(known) for known in (commit, *history)
    )
    stage, why = _argo_stage(item, lags=lags)
    return Delivery(ref, _argo_name(source), stage, why, str(source.get("path") or "."))


def _argo_stage(item: JsonObject, *, lags: bool) -> tuple[Stage, str]:
    status = table(item, "status")
    sync, operation = table(status, "sync"), table(status, "operationState")
    errors = [
        said["type"] for said in tables(status.get("conditions")) if str(said.get("type")).endswith("Error")
    ]
    if item.get("operation") or operation.get("phase") in {"Running", "Terminating"}:
        return "syncing", "it is syncing"
    if errors:
        return "failed", f"it fails with {errors[0]}"
    if lags or not sync.get("status"):
        return "under way", "it has not been compared with the revision yet"
    return ("applied", "") if sync.get("status") == "Synced" else _out_of_sync(item)


def _out_of_sync(item: JsonObject) -> tuple[Stage, str]:
    sync, operation = table(item, "status", "sync"), table(item, "status", "operationState")
    automated = table(item, "spec", "syncPolicy").get("automated")
    result = table(operation, "syncResult")
    if all(result.get(key) == sync.get(key) for key in ("revision", "revisions")) and operation.get("phase"):
        # Argo CD syncs a revision once. What differs after a good sync was changed by others, or awaits pruning.
        return ("applied", "") if operation["phase"] == "Succeeded" else ("failed", "its sync has failed")
    if automated is None or table(item, "spec", "syncPolicy", "automated").get("enabled") is False:
        return "held", "it is OutOfSync, and syncs only by hand"
    return "under way", "it has not been synced yet"
