"""Determines when an edited ConfigMap or Secret was written. Secrets are usually not read, so this is an estimate."""

from datetime import datetime

from clusterspec.core import text
from clusterspec.core.durations import extract_timedelta
from clusterspec.core.jsonobjects import filter_mappings, get_string, mapping_or_empty
from clusterspec.core.kube import flux
from clusterspec.verify.changes import fields
from clusterspec.verify.gitops.flux_inputs import ChangedInputs, EditedConfig


def find_write_span(inputs: ChangedInputs, setting: EditedConfig) -> tuple[datetime | None, datetime | None]:
    """Return the earliest and the latest time at which an object was written. Either is None if it is unknown."""
    is_exact = bool(fields.find_last_write(inputs.snapshot.get(setting.object))[0])
    if is_exact or not (setting.applier and setting.applier.kind == "Kustomization"):
        return setting.written, setting.written
    return _estimate_write(inputs, setting)


def _estimate_write(inputs: ChangedInputs, config: EditedConfig) -> tuple[datetime | None, datetime | None]:
    """Return the span of the reconciliation that wrote an object, or no times if it changed nothing.

    A Kustomization's ``status.history`` has one entry per applied content, newest first. The write ended at the newest
    entry's ``firstReconciled``, but the entry stores only the duration of its latest reconciliation.
    kustomize-controller stamps its history after the health checks. With ``wait: true``, that is after the release.
    """
    kustomization = flux.Kustomization(inputs.snapshot.get(config.applier or config.object))
    fetched = flux.Source(inputs.snapshot.get(kustomization.source)).fetched
    history = kustomization.history
    if not history or history[0].revision != kustomization.attempted:
        return fetched, kustomization.reconciled  # no entry for this revision
    entry = filter_mappings(mapping_or_empty(kustomization.item, "status").get("history"))[0]
    end_time = text.parse_utc_time(get_string(entry, "firstReconciled"))
    previous_time = history[1].last if history[1:] else None
    baseline_time = text.parse_utc_time(inputs.change.before.taken) if inputs.change.before else None
    if end_time and end_time == history[0].last:  # reconciled only once, so the duration applies
        start_time = end_time - extract_timedelta(entry.get("lastReconciledDuration"))
        return start_time.replace(microsecond=0), end_time
    if end_time and previous_time and previous_time > end_time:
        # A revert reuses the entry of the earlier, identical content.
        end_time = history[0].last
    elif end_time and baseline_time and end_time < baseline_time:
        return None, None  # the content is older than the baseline
    # A later reconciliation has overwritten the duration, so start at the latest known earlier event.
    if fetched and end_time and fetched <= end_time:
        return fetched, end_time
    return previous_time or baseline_time, end_time
