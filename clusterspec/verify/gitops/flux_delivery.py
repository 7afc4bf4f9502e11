"""Determines whether each Flux Kustomization and HelmRelease has applied a change, and if not, why.

A Kustomization's reported `SyncStage` is corrected three times: for dependencies that cannot become ready, for sources
and variables that it has not read yet, and for files or objects that Flux has ignored.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_string
from clusterspec.core.kube import flux
from clusterspec.core.kube.gitops import commit_of
from clusterspec.verify.gitops import flux_omissions, flux_releases
from clusterspec.verify.gitops.change import NO_FILES, Change, union_files
from clusterspec.verify.gitops.consumers import CommitPredicate, Delivery, Source
from clusterspec.verify.gitops.edits import ANY_KEY
from clusterspec.verify.gitops.flux_inputs import ChangedInputs, EditedConfig, SourceFiles
from clusterspec.verify.gitops.flux_sources import SourceProgress
from clusterspec.verify.verdicts.write_times import find_write_span

_STATUS_PRECISION = timedelta(seconds=1)


def list_flux_sync_states(
    snapshot: Snapshot,
    wanted: CommitPredicate | None,
    change: Change,
    unhealthy: Collection[Ref],
    sources: Sequence[Source],
) -> list[Delivery]:
    """Return the stage of each Kustomization, and of the HelmReleases that may be affected."""
    inputs = ChangedInputs(snapshot, change, SourceProgress(snapshot, wanted, change, sources))
    reported_states = {ref: _read_status(snapshot, ref) for ref in snapshot.of("Kustomization")}
    deliveries = [
        _adjust_for_pending_inputs(inputs, _hold_if_blocked(snapshot, ref, reported_states, unhealthy))
        for ref in reported_states
    ]
    deliveries += flux_releases.iter_release_states(inputs)
    # An object pinned to a tag or another branch is expected to lag, so it keeps only the files that no other uses.
    pinned = {ref for ref, content in inputs.contents.items() if _is_pinned(inputs, content)}
    tracked_files = _collect_files([delivery for delivery in deliveries if delivery.object not in pinned])
    for index, delivery in enumerate(deliveries):
        if delivery.object in pinned and delivery.files:
            deliveries[index] = replace(delivery, files=delivery.files - tracked_files)
    unused_files = (change.files or NO_FILES) - _collect_files(deliveries) - tracked_files
    return [flux_omissions.hold_if_incomplete(inputs, delivery, unused_files) for delivery in deliveries]


def _collect_files(deliveries: Sequence[Delivery]) -> set[str]:
    return {file for delivery in deliveries for file in delivery.files or ()}


def _is_pinned(inputs: ChangedInputs, content: SourceFiles) -> bool:
    """Whether all sources that could carry the change track a tag or another branch."""
    return {inputs.progress.classify_source(chain.links[0]) for chain in content.ways} == {"elsewhere"}


def _read_status(snapshot: Snapshot, ref: Ref) -> Delivery:
    kustomization = flux.Kustomization(snapshot.get(ref))
    source = flux.Source(snapshot.get(kustomization.source))
    stage, reason = kustomization.stage(source.revision)
    # With a missing path, Flux fails before recording the revision, so only timestamps show which revision failed.
    if (
        stage == "failed"
        and kustomization.attempted != source.revision
        and kustomization.is_overtaken(source)
    ):
        stage, reason = "behind", "it has not tried the revision of its source yet"
    return Delivery(ref, str(kustomization.source), stage, reason, kustomization.path or ".")


def _hold_if_blocked(
    snapshot: Snapshot, ref: Ref, deliveries: Mapping[Ref, Delivery], unhealthy: Collection[Ref]
) -> Delivery:
    """Mark a Kustomization as held if it depends, even indirectly, on one that cannot become ready."""
    queue, seen = [ref] if deliveries[ref].stage == "waiting" else [], {ref}
    while queue:
        for dependency in flux.Kustomization(snapshot.get(queue.pop())).dependencies:
            stage = deliveries[dependency].stage if dependency in deliveries else None
            has_failed = flux.Resource(snapshot.get(dependency)).has_failed
            if stage == "waiting" and dependency not in seen:
                seen.add(dependency)
                queue.append(dependency)
            elif stage in {"failed", "held"} or (
                stage in {"checking", "applied"} and (has_failed or dependency in unhealthy)
            ):
                return replace(
                    deliveries[ref], stage="held", why=f"it depends on {dependency}, which is not ready"
                )
    return deliveries[ref]


def _adjust_for_pending_inputs(inputs: ChangedInputs, delivery: Delivery) -> Delivery:
    """Adjust a Kustomization's stage for changes that its source or variables have not delivered yet."""
    kustomization = flux.Kustomization(inputs.snapshot.get(delivery.object))
    content = inputs.contents[delivery.object]
    edited_configs = inputs.settings((ref, "") for ref in kustomization.substitutes_from)
    used_configs = [setting for setting in edited_configs if _may_use(inputs.change, content, setting)]
    source_files, source_lag = inputs.find_source_edits(kustomization.source)
    files = union_files(
        (
            content.files,
            source_files,
            inputs.find_spec_edits(delivery.object),
            *(edited.edit.files for edited in used_configs),
        )
    )
    delivery = replace(delivery, files=files)
    if files == NO_FILES or delivery.stage in {"under way", "waiting"}:
        return delivery
    lag = source_lag or inputs.lag(content)
    stale_input = ""
    if delivery.stage in {"applied", "checking"}:
        stale_input = _describe_stale_input(inputs, delivery.object, used_configs)
    has_pending_work = lag or stale_input or inputs.find_spec_edits(delivery.object) != NO_FILES
    if kustomization.is_suspended and has_pending_work:
        return replace(delivery, stage="held", why="it is suspended")
    if lag:
        stage, reason = lag
        return replace(delivery, stage=stage, why=reason)
    if stale_input:
        command = f"flux reconcile kustomization {delivery.object.name} -n {delivery.object.namespace}"
        is_watched = any(flux.is_watched(inputs.snapshot.get(edited.object)) for edited in used_configs)
        due = None if is_watched else kustomization.due
        return replace(delivery, stage="behind", why=f"it has not read {stale_input} (`{command}`)", due=due)
    return delivery


def _may_use(change: Change, content: SourceFiles, config: EditedConfig) -> bool:
    """Whether a Kustomization's manifests may refer to one of the edited substitution variables."""
    if content.reading is None or ANY_KEY in config.edit.keys:
        return True
    return not content.reading.files.isdisjoint(change.find_variable_users(config.edit.keys))


def _describe_stale_input(inputs: ChangedInputs, ref: Ref, configs: Sequence[EditedConfig]) -> str:
    """Describe an input that changed without triggering a reconciliation, or return ""."""
    kustomization, content = flux.Kustomization(inputs.snapshot.get(ref)), inputs.contents[ref]
    source, reconciled_at = flux.Source(inputs.snapshot.get(kustomization.source)), kustomization.reconciled
    # A source that combines several others may report the revision of one that did not change.
    is_composed = commit_of(source.revision) and any(chain.route for chain in content.ways)
    if is_composed and source.fetched and (reconciled_at is None or reconciled_at < source.fetched):
        return f"the new content of {kustomization.source}"
    is_only_cause = (
        len({edited.applier for edited in configs}) == 1 and inputs.find_spec_edits(ref) == NO_FILES
    )
    stale = (
        edited for edited in configs if not _has_substituted(inputs, ref, edited, is_only_cause=is_only_cause)
    )
    return next((f"the new values of {edited.object}" for edited in stale), "")


def _has_substituted(inputs: ChangedInputs, ref: Ref, config: EditedConfig, *, is_only_cause: bool) -> bool:
    """Whether a Kustomization has used the new values of its substitution variables.

    A commit triggers all Kustomizations at once, so one may read a ConfigMap just before another updates it.
    Flux does not report which values it read, so any sign of a reconciliation after the write counts. The write lies
    between ``earliest`` and ``latest``. ``is_only_cause`` is true if the Kustomization's spec is unchanged, and all
    edited variables have one applier.
    """
    snapshot = inputs.snapshot
    kustomization = flux.Kustomization(snapshot.get(ref))
    earliest, latest = find_write_span(inputs, config)
    reconciled_at = kustomization.reconciled
    if earliest is None:
        return True
    if reconciled_at is None or reconciled_at < earliest:
        return False

    def is_after_write(timestamp: str, *, is_caused_by_write: bool) -> bool:
        """Whether an event followed the write. Inside the estimated span, only an event caused by it counts."""
        moment, bound = text.parse_utc_time(timestamp), earliest if is_caused_by_write else latest
        return bool(moment and bound and moment >= bound)

    if (
        (latest and reconciled_at - kustomization.duration >= latest + _STATUS_PRECISION)
        or flux.is_watched(snapshot.get(config.object))
        or config.applier in _find_predecessors(snapshot, kustomization)
    ):
        return True
    created = get_string(kustomization.item, "metadata", "creationTimestamp")
    if is_after_write(created, is_caused_by_write=flux.get_flux_owner(kustomization.item) == config.applier):
        return True
    # It has changed its objects although none of its files changed.
    if inputs.contents[ref].files == NO_FILES and is_after_write(
        flux.last_change_time(kustomization.item), is_caused_by_write=is_only_cause
    ):
        return True
    # If it applies the object itself, an estimated span always ends with its own last reconciliation.
    is_own_estimate = config.applier == ref and earliest != latest and not kustomization.history
    return is_own_estimate and is_after_write(kustomization.last_request, is_caused_by_write=True)


def _find_predecessors(snapshot: Snapshot, kustomization: flux.Kustomization) -> set[Ref]:
    """Return the dependencies that share a Kustomization's source, and so apply each revision before it."""
    queue, predecessors = [kustomization], set[Ref]()
    while queue:
        for dependency in set(queue.pop().dependencies) - predecessors:
            if (other := flux.Kustomization(snapshot.get(dependency))).source == kustomization.source:
                predecessors.add(dependency)
                queue.append(other)
    return predecessors
