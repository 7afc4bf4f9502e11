"""Decides which changed objects stay open after a verification. `change_records` describes their use."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import timedelta

from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes import Difference, Fingerprint
from clusterspec.verify.memory import change_records
from clusterspec.verify.memory.change_records import Edit, ObjectRecord, Series, identify
from clusterspec.verify.verdicts.activation import changes_behaviour
from clusterspec.verify.verdicts.coverage import ObjectCoverage

_MAX_EDITS = 10
_MAX_AGE = timedelta(days=30)
"""An object that has been in use for this long without a problem counts as accepted."""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The results of a verification.

    Attributes:
        run: The id of the verification's first run.
        blamed: The objects to which an open problem is attributed.
        warned: The objects to which an open warning is attributed.
        profile: The profile whose affected scenarios have all run, if any.
        is_red: Whether the verification found a new problem.
    """

    run: str
    coverage: Sequence[ObjectCoverage]
    blamed: Collection[str] = ()
    warned: Collection[str] = ()
    failed_scenarios: Collection[str] = ()
    profile: str = ""
    is_red: bool = False
    accepts_changes: bool = False


def update_records(
    series: Series, current: Sequence[Difference], outcome: Outcome
) -> tuple[ObjectRecord, ...]:
    """Return the records that remain open after the current change."""
    if (before := series.before) is None:
        return () if outcome.accepts_changes else tuple(series.stored.values())
    changes = {identify(change.object): change for change in current if changes_behaviour(change)}
    evidence = {identify(coverage.object): coverage for coverage in outcome.coverage}
    records: list[ObjectRecord] = []
    for ref in dict.fromkeys((*series.stored, *changes)):
        change, coverage = changes.get(ref), evidence.get(ref)
        if not (change or change_records.find_generation(series.now, ref) or series.now.lacks(ref)):
            records.append(series.stored[ref])  # this verification did not read the object
        elif coverage and _is_changed(series, ref, change) and not _is_cleared(coverage, outcome):
            record = series.records.get(ref, ObjectRecord(ref, ()))
            if change:
                record = ObjectRecord(
                    ref, (*record.edits, _make_edit(series.baseline, before, change, outcome))
                )
            # Keep the first edit, which holds the original state, and the latest ones.
            edits = (*record.edits[:1], *record.edits[1:][-_MAX_EDITS:])
            records.append(ObjectRecord(ref, edits, coverage.is_dormant, _choose_profile(record, outcome)))
    return tuple(
        record
        for record in records
        if record.object in outcome.blamed or not (outcome.accepts_changes or _has_expired(series, record))
    )


def _is_changed(series: Series, ref: Ref, change: Difference | None) -> bool:
    """Whether a recorded object has not been reverted, or a person has changed another object."""
    return (
        ref in series.differences
        if ref in series.records
        else bool(change and not change_records.is_derived(change))
    )


def _is_cleared(entry: ObjectCoverage, outcome: Outcome) -> bool:
    """Whether an object caused no finding, and was exercised in a run that a problem did not cut short."""
    if entry.level != "exercised" or identify(entry.object) in {*outcome.blamed, *outcome.warned}:
        return False
    has_passed = not entry.scenarios or any(name not in outcome.failed_scenarios for name in entry.scenarios)
    return has_passed and bool(outcome.profile or not outcome.is_red)


def _make_edit(baseline: str, before: Fingerprint, change: Difference, outcome: Outcome) -> Edit:
    name = change_records.find_same_object(before, change.object) or change.object
    revisions = tuple(old.applied for old in before.revisions if old.applier == change.applier)
    return Edit(
        baseline,
        outcome.run,
        before.taken,
        before.key,
        name,
        before.objects.get(name),
        change.applier,
        revisions or (change.range or ())[:1],
        outcome.is_red,
    )


def _choose_profile(record: ObjectRecord, outcome: Outcome) -> str:
    """Return the latest completed profile. "conformance" includes the others, so it stays until the next edit."""
    if record.profile == "conformance" or record.object in outcome.blamed:
        return record.profile
    return outcome.profile or record.profile


def _has_expired(series: Series, record: ObjectRecord) -> bool:
    now, edited = text.parse_utc_time(series.now.taken), text.parse_utc_time(record.edits[-1].taken)
    is_earlier = record.edits[-1].baseline != series.baseline
    return is_earlier and not record.is_dormant and bool(now and edited and now - edited > _MAX_AGE)
