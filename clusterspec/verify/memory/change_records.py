"""Remembers changed objects across verifications, until each is exercised by a test, reverted or accepted.

Suppose that push 1 edits a CronJob, and that push 2 edits something else:

1. Nothing exercises the CronJob, so `record_updates` stores an `ObjectRecord` with its state before the `Edit`.
2. The verification of push 2 loads the records into a `Series`. Its baseline already has the edited CronJob.
3. `Series.rewind` puts the old state back into that baseline. Compared with it, the CronJob is still changed
   (`Series.differences`), so scenario selection, coverage and attribution treat it as part of push 2.
4. `record_updates` drops the record once a Job has completed, or the CronJob is back in its old state.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes import Checkout, Difference, Fingerprint, commits, diff
from clusterspec.verify.changes.model import DesiredState, strip_kustomize_hash
from clusterspec.verify.verdicts.activation import Activation, changes_behaviour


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


def identify(ref: Ref) -> Ref:
    """Return an object's reference without its Kustomize hash suffix, so that all its generations share it."""
    return Ref(ref.kind, ref.namespace, strip_kustomize_hash(ref.name))


def is_derived(difference: Difference) -> bool:
    """Whether a controller generated a change, rather than a commit or a manual edit causing it."""
    is_generated = len(difference.declared_by) > 1 or difference.object.kind == "Secret"
    return is_generated and not (difference.range or difference.is_by_hand)


def find_generation(fingerprint: Fingerprint, identity: Ref) -> Ref | None:
    """Return the newest object with this name, with or without a hash suffix."""
    if identity in fingerprint.objects:
        return identity
    refs = (ref for ref in fingerprint.objects if ref.startswith(identity) and identify(ref) == identity)
    return max(refs, key=lambda ref: fingerprint.objects[ref].written, default=None)


def find_same_object(fingerprint: Fingerprint, ref: Ref) -> Ref | None:
    """Return an object, or else its newest generation."""
    return ref if ref in fingerprint.objects else find_generation(fingerprint, identify(ref))


class Series:
    """The changed objects that earlier verifications left open, as seen by the current verification.

    `baseline` and `before` are the id and the fingerprint of the baseline run, and `snapshot` shows whether pods have
    restarted. `stored` has all records of the state file. `records` has only their edits that precede the baseline and
    were still in effect in it: a repeated verification sees the later ones as the current change.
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
        self.baseline, self.before, self.now, self._snapshot = baseline, before, now, snapshot
        self.stored = {record.object: record for record in records}
        self.records: dict[Ref, ObjectRecord] = {}
        for record in records if before else ():
            edits = tuple(edit for edit in record.edits if edit.baseline < baseline and edit.key == now.key)
            if edits:
                self.records[record.object] = replace(record, edits=edits)
        if before and (original := self.rewind()):
            for record in [*self.records.values()]:
                if self._is_undone(record, original, before):
                    del self.records[record.object]

    def _is_undone(self, record: ObjectRecord, original: Fingerprint, baseline: Fingerprint) -> bool:
        """Whether an object was already back in its original state in the baseline. This is unknown for a Secret."""
        ref = find_generation(baseline, record.object)
        if record.object.kind == "Secret" or not (ref or baseline.lacks(record.object)):
            return False
        return not self._is_effective(diff.diff_object(original, baseline, ref or record.edits[0].name))

    def _is_effective(self, difference: Difference | None) -> bool:
        """Whether edits add up to a real change. Without digests, only Git shows that a ConfigMap was restored."""
        if difference is None or not changes_behaviour(difference):
            return False
        if difference.fields or difference.action != "changed" or self._checkout is None:
            return True
        return not commits.is_restored(difference, self._checkout)

    def rewind(self, is_open: Callable[[ObjectRecord, Edit], bool] = lambda *_: True) -> Fingerprint | None:
        """Return the baseline as it would be without the recorded edits.

        Each object is restored to its state before the oldest edit that `is_open` selects.
        """
        edits: dict[Ref, Edit] = {}
        for identity, record in self.records.items():
            if oldest := next((edit for edit in record.edits if is_open(record, edit)), None):
                edits[identity] = oldest
        if self.before is None or not edits:
            return self.before
        objects = {ref: state for ref, state in self.before.objects.items() if identify(ref) not in edits}
        objects |= {edit.name: edit.state for edit in edits.values() if edit.state}
        # Also restore each applier's revisions, one per source. Its oldest edit comes last, and so wins in the dict.
        newest_first = sorted(edits.values(), key=lambda edit: edit.baseline, reverse=True)
        old_revisions = {edit.applier: list(edit.revisions) for edit in newest_first if edit.revisions}
        revisions = list(self.before.revisions)
        for index, revision in enumerate(revisions):
            remaining = old_revisions.get(revision.applier)
            if remaining and (old := remaining.pop(0)):
                revisions[index] = replace(revision, applied=old, attempted=old)
        return replace(self.before, taken=newest_first[-1].taken, objects=objects, revisions=tuple(revisions))

    @cached_property
    def differences(self) -> Mapping[Ref, Difference]:
        """The net difference of each recorded object that was not reverted: its edits plus the current change."""
        original = self.rewind()
        if original is None:
            return {}
        differences: dict[Ref, Difference] = {}
        for identity, record in self.records.items():
            ref = find_generation(self.now, identity) or record.edits[0].name
            difference = diff.diff_object(original, self.now, ref)
            if difference and self._is_effective(difference):
                differences[identify(difference.object)] = difference
        return differences

    @cached_property
    def activated(self) -> set[Ref]:
        """The dormant objects whose change may have taken effect by now, because no workload still has old pods."""
        dormant = [identity for identity in self.differences if self.records[identity].is_dormant]
        if not dormant or self._snapshot is None:
            return set(dormant)
        activation = Activation(self._snapshot, self.now)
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

    def include(self, current: Iterable[Difference]) -> list[Difference]:
        """Return the current change together with the open earlier ones, with one difference for each object."""
        unrecorded = (change for change in current if identify(change.object) not in self.differences)
        return [*unrecorded, *self.differences.values()]

    def rewind_after(self, run_id: str) -> Fingerprint | None:
        """Return the baseline without the open edits that were made after a run."""
        return self.rewind(lambda _, edit: edit.run > run_id)
