"""Remembers changed objects across verifications, until each is exercised by a test, reverted or accepted.

Until then, the object has an "open" `ObjectRecord`, with its state before each `Edit`. A verification loads the records
into a `Series`. `Series.rewind` puts the old states back into the baseline, so that scenario selection, coverage and
attribution treat the edits as part of the current change. `Series.update` returns the records that stay open.

The functions that take `OriginalValues` recognize a revert, by comparing fields with the values that a change replaced.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import cached_property

from clusterspec import text
from clusterspec.changes import Checkout, Difference, FieldChange, Fingerprint, commits, diff, suspect_fields
from clusterspec.changes.model import DesiredState, strip_kustomize_hash
from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.verify.activation import Activation, changes_behaviour
from clusterspec.verify.coverage import ObjectCoverage

_MAX_EDITS = 10
_MAX_AGE = timedelta(days=30)
"""An object that has been in use for this long without a problem counts as accepted."""
_ABSENT = "(absent)"
_EXISTENCE = ""
"""A pseudo field path in `OriginalValues`. Its value is `_ABSENT` if the change added the object, or else empty."""

OriginalValues = Mapping[str, Mapping[str, str]]
"""For each object, the values that a change has replaced, by field path."""


@dataclass(frozen=True, slots=True)
class Edit:
    """One verified change to an object.

    Attributes:
        baseline: The id of the baseline run of the verification that saw the edit. Run ids sort by time.
        run: The id of the first run of that verification.
        taken: The time at which the baseline run read the cluster.
        key: Identifies the key of the digests in `state`. States with different keys cannot be compared.
        name: The object's name before the edit, which differs for a generated ConfigMap.
        state: The object before the edit; None if it did not exist.
        applier: The Kustomization or Application that applied the edit, if any.
        revisions: The revision that each source of the applier had before the edit.
        was_red: Whether that verification found a new problem, which may have hidden another one.
    """

    baseline: str
    run: str
    taken: str
    key: str
    name: Ref
    state: DesiredState | None = None
    applier: Ref | None = None
    revisions: tuple[str, ...] = ()
    was_red: bool = False


@dataclass(frozen=True, slots=True)
class ObjectRecord:
    """A changed object that nothing has exercised, or to which an open problem is attributed.

    Attributes:
        object: The object, without the hash suffix of a generated name.
        edits: Its edits, oldest first.
        is_dormant: Whether the change had not taken effect at the last verification: no pod or Job had started with it.
        profile: The `--profile` under which all scenarios that the last edit affects have run; "" if there is none.
    """

    object: Ref
    edits: tuple[Edit, ...]
    is_dormant: bool = False
    profile: str = ""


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


def identify(ref: Ref) -> Ref:
    """Return an object's reference without its Kustomize hash suffix, so that all its generations share it."""
    return Ref(ref.kind, ref.namespace, strip_kustomize_hash(ref.name))


def is_derived(difference: Difference) -> bool:
    """Whether a controller generated a change, rather than a commit or a manual edit causing it."""
    is_generated = len(difference.declared_by) > 1 or difference.object.kind == "Secret"
    return is_generated and not (difference.range or difference.is_by_hand)


def _find_generation(fingerprint: Fingerprint, identity: Ref) -> Ref | None:
    """Return the newest object with this name, with or without a hash suffix."""
    if identity in fingerprint.objects:
        return identity
    refs = (ref for ref in fingerprint.objects if ref.startswith(identity) and identify(ref) == identity)
    return max(refs, key=lambda ref: fingerprint.objects[ref].written, default=None)


def _find_same_object(fingerprint: Fingerprint, ref: Ref) -> Ref | None:
    return ref if ref in fingerprint.objects else _find_generation(fingerprint, identify(ref))


def read_original_values(before: Fingerprint, differences: Sequence[Difference]) -> OriginalValues:
    """Return the values that some changes have replaced."""
    values: dict[str, Mapping[str, str]] = {}
    for difference in differences:
        old_ref = _find_same_object(before, difference.object)
        old = before.objects[old_ref].fields if old_ref else {}
        paths = [field.path for field in difference.fields] if difference.action == "changed" else [*old]
        original = {_EXISTENCE: _ABSENT if difference.action == "added" else ""}
        for path in paths:
            if not suspect_fields.is_inert(difference, FieldChange(path, "changed")):
                original[path] = old.get(path, _ABSENT)
        values[identify(difference.object)] = original
    return values


def has_original_values(fingerprint: Fingerprint, values: OriginalValues) -> bool:
    """Whether all replaced values were restored. Always false for a changed Secret, whose values are not recorded."""

    def is_restored(identity: Ref, original: Mapping[str, str]) -> bool:
        ref = _find_generation(fingerprint, identity)
        if original[_EXISTENCE] == _ABSENT:
            return ref is None and fingerprint.lacks(identity)
        return (
            ref is not None and identity.kind != "Secret" and _has_values(fingerprint.objects[ref], original)
        )

    return bool(values) and all(is_restored(Ref.read(name), original) for name, original in values.items())


def _has_values(state: DesiredState, original: Mapping[str, str]) -> bool:
    """Whether an object has all of these field values. False if there are none."""
    paths = original.keys() - {_EXISTENCE}
    return bool(paths) and all(state.fields.get(path, _ABSENT) == original[path] for path in paths)


def find_edit(record: ObjectRecord, values: Mapping[str, str]) -> Edit:
    """Return the last edit that replaced these original values, or else the first edit."""
    for edit in reversed(record.edits):
        if edit.state and _has_values(edit.state, values):
            return edit
    return record.edits[0]


def keeps_changed_value(before: Fingerprint, now: Fingerprint, values: OriginalValues) -> bool:
    """Whether any of these fields already differed from its original value `before`, and is unchanged `now`."""
    for name, original in values.items():
        old, new = _read_fields(before, name), _read_fields(now, name)
        changed_paths = [path for path in original if path in old and old[path] != original[path]]
        if any(new.get(path) == old[path] for path in changed_paths):
            return True
    return False


def _read_fields(fingerprint: Fingerprint, name: str) -> Mapping[str, str]:
    ref = _find_generation(fingerprint, Ref.read(name))
    return fingerprint.objects[ref].fields if ref else {}


class Series:
    """The changed objects that earlier verifications left open, as seen by the current verification.

    `baseline` and `before` are the id and the fingerprint of the baseline run. Recorded edits since that run are part
    of the current change, and are ignored. `snapshot` shows whether pods have restarted.
    """

    def __init__(
        self,
        records: Sequence[ObjectRecord],
        baseline: str,
        before: Fingerprint | None,
        now: Fingerprint,
        snapshot: Snapshot | None = None,
        checkout: Checkout | None = None,
    ) -> None:
        self._checkout = checkout
        self._baseline, self._before, self._now, self._snapshot = baseline, before, now, snapshot
        self._stored = {record.object: record for record in records}
        self.records: dict[Ref, ObjectRecord] = {}
        for record in records if before else ():
            edits = tuple(edit for edit in record.edits if edit.baseline < baseline and edit.key == now.key)
            if edits:
                self.records[record.object] = replace(record, edits=edits)
        if before and (original := self.rewind()):
            self.records = {
                identity: record
                for identity, record in self.records.items()
                if not self._is_undone(record, original, before)
            }

    def _is_undone(self, record: ObjectRecord, original: Fingerprint, baseline: Fingerprint) -> bool:
        """Whether an object was already back in its original state in the baseline. This is unknown for a Secret."""
        ref = _find_generation(baseline, record.object)
        if record.object.kind == "Secret" or not (ref or baseline.lacks(record.object)):
            return False
        return not self._is_effective(diff.diff_object(original, baseline, ref or record.edits[0].name))

    def _is_effective(self, difference: Difference | None) -> bool:
        """Whether edits add up to a real change. Without digests, only Git shows that a ConfigMap was restored."""
        if difference is None or not changes_behaviour(difference):
            return False
        if difference.fields or difference.action != "changed" or self._checkout is None:
            return True
        return not commits._is_restored(difference, self._checkout)  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001

    def rewind(self, is_open: Callable[[ObjectRecord, Edit], bool] = lambda *_: True) -> Fingerprint | None:
        """Return the baseline as it would be without the recorded edits.

        Each object is restored to its state before the oldest edit that `is_open` selects.
        """
        edits: dict[Ref, Edit] = {}
        for identity, record in self.records.items():
            if oldest := next((edit for edit in record.edits if is_open(record, edit)), None):
                edits[identity] = oldest
        if self._before is None or not edits:
            return self._before
        objects = {ref: state for ref, state in self._before.objects.items() if identify(ref) not in edits}
        objects |= {edit.name: edit.state for edit in edits.values() if edit.state}
        # Also restore each applier's revisions, one per source. Its oldest edit comes last, and so wins in the dict.
        newest_first = sorted(edits.values(), key=lambda edit: edit.baseline, reverse=True)
        old_revisions = {edit.applier: list(edit.revisions) for edit in newest_first if edit.revisions}
        revisions = list(self._before.revisions)
        for index, revision in enumerate(revisions):
            remaining = old_revisions.get(revision.applier)
            if remaining and (old := remaining.pop(0)):
                revisions[index] = replace(revision, applied=old, attempted=old)
        return replace(
            self._before, taken=newest_first[-1].taken, objects=objects, revisions=tuple(revisions)
        )

    @cached_property
    def differences(self) -> Mapping[Ref, Difference]:
        """The net difference of each recorded object that was not reverted: its edits plus the current change."""
        original = self.rewind()
        if original is None:
            return {}
        differences: dict[Ref, Difference] = {}
        for identity, record in self.records.items():
            ref = _find_generation(self._now, identity) or record.edits[0].name
            difference = diff.diff_object(original, self._now, ref)
            if difference and self._is_effective(difference):
                differences[identify(difference.object)] = difference
        return differences

    @cached_property
    def activated(self) -> set[Ref]:
        """The dormant objects whose change may have taken effect by now, because no workload still has old pods."""
        dormant = [identity for identity in self.differences if self.records[identity].is_dormant]
        if not dormant or self._snapshot is None:
            return set(dormant)
        activation = Activation(self._snapshot, self._now)
        return {ref for ref in dormant if activation.find_outdated_workload(self.differences[ref]) is None}

    def list_selected(self, profile: str, blamed: Collection[str]) -> tuple[list[Ref], list[Ref]]:
        """Return the objects for which to run all affected scenarios, and the objects for which to run only journeys.

        Built-in scenarios that ran without exercising an object would not exercise it in another run either, but the
        user may have added a journey. A ``blamed`` object is omitted: its problem persists, so its scenarios would
        time out.
        """
        for_all_scenarios, for_journeys = list[Ref](), list[Ref]()
        for identity, difference in self.differences.items():
            if identity in blamed:
                continue
            if identity in self.activated or self.records[identity].profile not in {profile, "conformance"}:
                for_all_scenarios.append(difference.object)
            else:
                for_journeys.append(difference.object)
        return for_all_scenarios, for_journeys

    def update(self, differences: Sequence[Difference], outcome: Outcome) -> tuple[ObjectRecord, ...]:
        """Return the records that remain open after the current change."""
        if self._before is None:
            return () if outcome.accepts_changes else tuple(self._stored.values())
        return tuple(
            record
            for record in self._iter_open_records(self._before, differences, outcome)
            if record.object in outcome.blamed or not (outcome.accepts_changes or self._has_expired(record))
        )

    def _iter_open_records(
        self, before: Fingerprint, differences: Sequence[Difference], outcome: Outcome
    ) -> Iterator[ObjectRecord]:
        """Yield a record for each object that is still changed, unless it was exercised and caused no finding."""
        changed = {identify(change.object): change for change in differences if changes_behaviour(change)}
        coverage_by_object = {identify(coverage.object): coverage for coverage in outcome.coverage}
        for identity in dict.fromkeys((*self._stored, *changed)):
            change, coverage = changed.get(identity), coverage_by_object.get(identity)
            was_read = _find_generation(self._now, identity) or self._now.lacks(identity) or change
            if not was_read:
                yield self._stored[identity]
                continue
            if coverage is None or not self._is_still_changed(identity, change):
                continue
            has_finding = identity in {*outcome.blamed, *outcome.warned}
            if _is_exercised(coverage, outcome) and not has_finding:
                continue
            record = self.records.get(identity, ObjectRecord(identity, ()))
            if change:
                record = ObjectRecord(identity, (*record.edits, self._make_edit(before, change, outcome)))
            # Keep the first edit, which holds the original state, and the latest ones.
            edits = (*record.edits[:1], *record.edits[1:][-_MAX_EDITS:])
            yield ObjectRecord(identity, edits, coverage.is_dormant, _choose_profile(record, outcome))

    def _is_still_changed(self, identity: Ref, change: Difference | None) -> bool:
        if identity in self.records:
            return identity in self.differences
        return change is not None and not is_derived(change)

    def _make_edit(self, before: Fingerprint, change: Difference, outcome: Outcome) -> Edit:
        name = _find_same_object(before, change.object) or change.object
        revisions = tuple(old.applied for old in before.revisions if old.applier == change.applier)
        return Edit(
            self._baseline,
            outcome.run,
            before.taken,
            before.key,
            name,
            before.objects.get(name),
            change.applier,
            revisions or (change.range or ())[:1],
            outcome.is_red,
        )

    def _has_expired(self, record: ObjectRecord) -> bool:
        now, edited = text.parse_utc_time(self._now.taken), text.parse_utc_time(record.edits[-1].taken)
        is_earlier = record.edits[-1].baseline != self._baseline
        return is_earlier and not record.is_dormant and bool(now and edited and now - edited > _MAX_AGE)


def _is_exercised(entry: ObjectCoverage, outcome: Outcome) -> bool:
    """Whether a passing scenario or a Job used an object, in a run that a problem did not cut short."""
    has_passed = not entry.scenarios or any(name not in outcome.failed_scenarios for name in entry.scenarios)
    return entry.level == "exercised" and has_passed and bool(outcome.profile or not outcome.is_red)


def _choose_profile(record: ObjectRecord, outcome: Outcome) -> str:
    """Return the latest completed profile. "conformance" includes the others, so it stays until the next edit."""
    if record.profile == "conformance" or record.object in outcome.blamed:
        return record.profile
    return outcome.profile or record.profile
