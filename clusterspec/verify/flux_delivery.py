"""Determines whether each Flux Kustomization and HelmRelease has applied a change, and if not, why."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta

from clusterspec import text
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import table
from clusterspec.kube import flux
from clusterspec.kube.gitops import commit_of
from clusterspec.verify import flux_omissions, flux_releases
from clusterspec.verify.change import NOTHING, Change, together
from clusterspec.verify.consumers import Delivery, Source, Wanted
from clusterspec.verify.edits import ANY
from clusterspec.verify.flux_inputs import Content, Inputs, Setting
from clusterspec.verify.flux_sources import Progress

_STATUS_PRECISION = timedelta(seconds=1)


def deliveries(
    snapshot: Snapshot,
    wanted: Wanted | None,
    change: Change,
    unhealthy: Collection[Ref],
    sources: Sequence[Source],
) -> list[Delivery]:
    """Return the stage of each Kustomization, and of the HelmReleases that may be affected."""
    inputs = Inputs(snapshot, change, Progress(snapshot, wanted, change, sources))
    own = {ref: _by_its_status(snapshot, ref) for ref in snapshot.of("Kustomization")}
    found = [
        *(_with_change(inputs, _unless_blocked(snapshot, ref, own, unhealthy)) for ref in own),
        *flux_releases.deliveries(inputs),
    ]
    pinned = {ref for ref, content in inputs.contents.items() if _is_pinned(inputs, content)}
    taken = {file for one in found if one.object not in pinned for file in one.files or ()}
    # A consumer pinned to a tag or another branch is expected to lag behind those that track this branch.
    found = [
        replace(one, files=one.files - taken) if one.object in pinned and one.files else one for one in found
    ]
    unread = (change.files or NOTHING) - {file for one in found for file in one.files or ()} - taken
    return [flux_omissions.unless_left_undone(inputs, one, unread) for one in found]


def _is_pinned(inputs: Inputs, content: Content) -> bool:
    return {inputs.progress.standing(way.links[0]) for way in content.ways} == {"elsewhere"}


def _by_its_status(snapshot: Snapshot, ref: Ref) -> Delivery:
    kustomization = flux.Kustomization(snapshot.get(ref))
    source = flux.Source(snapshot.get(kustomization.source))
    stage, why = kustomization.stage(source.revision)
    # With a missing path, Flux fails before recording the revision, so only timestamps show which revision failed.
    if (
        stage == "failed"
        and kustomization.attempted != source.revision
        and kustomization.is_overtaken(source)
    ):
        stage, why = "behind", "it has not tried the revision of its source yet"
    return Delivery(ref, str(kustomization.source), stage, why, kustomization.path or ".")


def _unless_blocked(
    snapshot: Snapshot, ref: Ref, found: Mapping[Ref, Delivery], unhealthy: Collection[Ref]
) -> Delivery:
    """Mark a Kustomization as held if it depends, even indirectly, on one that cannot become ready."""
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


def _with_change(inputs: Inputs, found: Delivery) -> Delivery:
    """Adjust a Kustomization's stage for changes that its source or variables have not delivered yet."""
    kustomization, content = (
        flux.Kustomization(inputs.snapshot.get(found.object)),
        inputs.contents[found.object],
    )
    every = inputs.settings((ref, "") for ref in kustomization.substitutes_from)
    settings = [setting for setting in every if _may_use(inputs.change, content, setting)]
    of_sources, unseen = inputs.of_sources(kustomization.source)
    files = together(
        (content.files, of_sources, inputs.redeclared(found.object), *(one.edit.files for one in settings))
    )
    found = replace(found, files=files)
    if files == NOTHING or found.stage in {"under way", "waiting"}:
        return found
    lag = unseen or inputs.lag(content)
    unread = (
        _unread(inputs, kustomization, content, settings) if found.stage in {"applied", "checking"} else ""
    )
    is_left = lag or unread or inputs.redeclared(found.object) != NOTHING
    if kustomization.is_suspended and is_left:
        return replace(found, stage="held", why="it is suspended")
    if lag:
        return replace(found, stage=lag[0], why=lag[1])
    if unread:
        command = f"flux reconcile kustomization {found.object.name} -n {found.object.namespace}"
        is_watched = any(flux.is_watched(inputs.snapshot.get(one.object)) for one in settings)
        due = None if is_watched else kustomization.due
        return replace(found, stage="behind", why=f"it has not read {unread} (`{command}`)", due=due)
    return found


def _may_use(change: Change, content: Content, setting: Setting) -> bool:
    if content.reading is None or ANY in setting.edit.keys:
        return True
    return not content.reading.files.isdisjoint(change.substituting(setting.edit.keys))


def _unread(
    inputs: Inputs, kustomization: flux.Kustomization, content: Content, settings: Sequence[Setting]
) -> str:
    """Describe an input that changed without triggering a reconciliation, or return ""."""
    source, ended = flux.Source(inputs.snapshot.get(kustomization.source)), kustomization.reconciled
    # A composed source may report the revision of a part that did not change.
    is_composed = commit_of(source.revision) and any(way.route for way in content.ways)
    if is_composed and source.fetched and (ended is None or ended < source.fetched):
        return f"the new content of {kustomization.source}"
    stale = (one for one in settings if not _has_substituted(inputs.snapshot, kustomization, content, one))
    return next((f"the new values of {one.object}" for one in stale), "")


def _has_substituted(
    snapshot: Snapshot, kustomization: flux.Kustomization, content: Content, setting: Setting
) -> bool:
    """Whether a Kustomization has used the new values of its substitution variables.

    A commit triggers all Kustomizations at once, so one may read a ConfigMap just before another updates it.
    """
    written, ended = setting.written, kustomization.reconciled
    if written is None or ended is None or ended < written:
        return written is None
    changed = text.moment(flux.last_change(kustomization.item))
    created = text.moment(str(table(kustomization.item, "metadata").get("creationTimestamp")))
    return (
        ended - kustomization.duration >= written + _STATUS_PRECISION
        or flux.is_watched(snapshot.get(setting.object))
        or setting.applier in _awaited(snapshot, kustomization)
        or bool(created and created >= written)
        or bool(content.files == NOTHING and changed and changed >= written)
    )


def _awaited(snapshot: Snapshot, kustomization: flux.Kustomization) -> set[Ref]:
    """Return the dependencies that share a Kustomization's source, and so apply each revision before it."""
    queue, found = [kustomization], set[Ref]()
    while queue:
        for needed in set(queue.pop().dependencies) - found:
            if (other := flux.Kustomization(snapshot.get(needed))).source == kustomization.source:
                found.add(needed)
                queue.append(other)
    return found
