"""Detects reverts and fixes of open problems, and withholds a revert command that would undo such a fix.

For example, a commit fixes a Service and so uncovers a wrong password. Reverting it would break the Service again.
"""

import hashlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.core.findings import catalogue
from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes import Checkout, Difference, FieldChange, Fingerprint, origin, reverts
from clusterspec.verify.changes.suspect_fields import is_inert
from clusterspec.verify.memory.change_records import Edit, identify
from clusterspec.verify.memory.original_values import find_edit, has_original_values
from clusterspec.verify.memory.resolution import Recheck
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.faults import AttributedEntry, list_broken

_MAX_FIXES = 100


def is_reverted(problem: OpenProblem, fingerprint: Fingerprint, checkout: Checkout) -> bool:
    """Whether the change behind a problem has been undone, according to the objects or to Git."""
    if has_original_values(fingerprint, problem.original_values):
        return True
    specs = problem.original_specs
    if specs and all(_digest_spec(fingerprint, Ref.read(name)) == specs[name] for name in specs):
        return True
    return _is_commit_reverted(problem, fingerprint, checkout)


def _is_commit_reverted(problem: OpenProblem, fingerprint: Fingerprint, checkout: Checkout) -> bool:
    commit = problem.cause.commit
    return bool(commit) and reverts.is_reverted(checkout, commit, _list_revisions(fingerprint))


def has_reverted_candidate(problem: OpenProblem, fingerprint: Fingerprint, checkout: Checkout) -> bool:
    """Whether one of the commits that may have caused a problem has been undone."""
    return any(
        reverts.is_reverted(checkout, commit, _list_revisions(fingerprint)) for commit in problem.commits
    )


def _digest_spec(fingerprint: Fingerprint, ref: Ref) -> str:
    """Hash an object's significant fields, in the format of `OpenProblem.original_specs`."""
    if ref not in fingerprint.objects:
        return ""
    fields = sorted(
        (path, value)
        for path, value in fingerprint.objects[ref].fields.items()
        if not is_inert(Difference(ref, "changed"), FieldChange(path, "changed"))
    )
    return hashlib.sha256(ascii(fields).encode()).hexdigest()


def _list_revisions(fingerprint: Fingerprint) -> list[str]:
    return [revision.attempted for revision in fingerprint.revisions]


def list_blamed_objects(problem: OpenProblem) -> set[str]:
    """Return the changed objects to which a problem is attributed."""
    return {*problem.original_values, *(identify(Ref.read(name)) for name in problem.original_specs)}


def find_reverted_edits(comparison: Comparison, checkout: Checkout) -> list[Edit]:
    """Return the edits that caused an open problem or warning, and have been undone."""
    records = comparison.series.records
    return [
        find_edit(records[ref], problem.original_values.get(ref, {}))
        for problem in (*comparison.state.problems, *comparison.state.warnings)
        if is_reverted(problem, comparison.now, checkout)
        for ref in map(Ref.read, list_blamed_objects(problem))
        if ref in records
    ]


def list_blamed_edits(comparison: Comparison, problem: OpenProblem) -> list[Difference]:
    """Return the parts of the current change that edit an object to which an earlier problem is attributed."""
    is_earlier = problem.baseline != comparison.series.baseline
    blamed = list_blamed_objects(problem) if is_earlier else ()
    edits: list[Difference] = []
    for change in (change for change in comparison.differences if identify(change.object) in blamed):
        # If the responsible fields were edited, another commit to the same object is not the repair.
        paths = problem.original_values.get(identify(change.object), {})
        fields = tuple(field for field in change.fields if field.path in paths)
        edits.append(replace(change, fields=fields or change.fields))
    return edits


def list_commits(changes: Iterable[Difference], checkout: Checkout) -> list[str]:
    """Return the ids of the commits that may have made these changes."""
    return [commit.id for change in changes for commit in origin.blame_changes([change], checkout).candidates]


def follow_wrong_fix(
    problem: OpenProblem, entry: AttributedEntry, comparison: Comparison, checkout: Checkout
) -> OpenProblem | None:
    """Return an open problem with the finding of an entry, if a wrong fix has only turned the one into the other.

    That is so if something still fails, and the entry is traced to the faulty fields or to the failing object.
    """
    old, before, now = problem.cause, comparison.before, comparison.now
    if before is None or problem.baseline == comparison.series.baseline or not entry.objects:
        return None
    # A broken reference need have no effects, so its edited referrers count as failing too.
    rule = catalogue.find_rule(entry.cause.reason)
    failing = list_broken(entry.cause).union(entry.objects if rule and rule.check == "references" else ())
    broken = failing & (list_broken(old) | list_blamed_objects(problem)) - {""}
    if not broken or is_reverted(problem, before, checkout) or _is_commit_reverted(problem, now, checkout):
        return None
    values, new_values = problem.original_values, entry.original_values or {}
    if has_original_values(now, values):
        # The faulty fields are gone, but their lines are not restored: one commit has replaced them, as by a new key.
        rewriters = list_commits(list_blamed_edits(comparison, problem), checkout)
        is_same_fault = old.commit and entry.objects <= values.keys() and entry.cause.commit in rewriters
        values = {name: {**new_values.get(name, {}), **fields} for name, fields in values.items()}
    else:
        overlaps = [
            path in values[name] if name in values else name == old.object
            for name, fields in new_values.items()
            for path in [*filter(None, fields)] or fields
        ]
        # Of several new commits, one may have fixed the fault and another may have added one.
        known = problem.commits if comparison.has_snapshot_check(problem.scenarios) else ()
        is_same_fault = all(overlaps) or (any(overlaps) and len({*entry.commits} - {*known}) <= 1)
    if not is_same_fault:
        return None
    if entry.cause.object == old.object and {*entry.scenarios} <= {*problem.scenarios}:
        return replace(problem, original_values=values)
    cause = replace(
        entry.cause, change=old.change, commit=old.commit, revert=old.revert, evidence=(), path=()
    )
    return replace(problem, cause=cause, scenarios=entry.scenarios, original_values=values)


@dataclass(frozen=True, slots=True)
class Repairs:
    """The changes whose revert would bring back a problem, or may.

    `fixes` and `possible_fixes` are the new values of these fields of `VerificationState`, and `attempts` has those of
    all open problems. `objects` holds the objects that the current change has repaired, or may have.
    """

    fixes: tuple[str, ...]
    possible_fixes: tuple[str, ...]
    attempts: frozenset[str]
    objects: frozenset[str]

    @classmethod
    def find(
        cls,
        comparison: Comparison,
        checkout: Checkout,
        rechecks: Sequence[Recheck],
        open_problems: Sequence[OpenProblem],
    ) -> Repairs:
        """Find the repairs in the current change. ``rechecks`` has the earlier findings that were not observed."""
        fixes, possible, attempted = list[Difference](), list[Difference](), list[Difference]()
        fix_ids = [*comparison.state.fixes]
        for recheck in rechecks:
            problem, status = recheck.problem, recheck.status
            # A commit that undoes another one is recognized by its lines, so the rest of the push is not a repair.
            if _is_commit_reverted(problem, comparison.now, checkout):
                continue
            if status in {"resolved", "dropped"}:
                fixes += _list_fixing_changes(comparison, recheck)
                fix_ids += problem.attempts
            elif status != "failing":
                (attempted if recheck.is_open else possible).extend(list_blamed_edits(comparison, problem))
        possible += _iter_overwritten_edits(comparison, open_problems)
        fix_ids += list_commits(fixes, checkout)
        possible_ids = [*(comparison.state.possible_fixes or ()), *list_commits(possible, checkout)]
        return cls(
            tuple(dict.fromkeys(fix_ids))[-_MAX_FIXES:],
            tuple(dict.fromkeys(possible_ids))[-_MAX_FIXES:],
            frozenset(commit for problem in open_problems for commit in problem.attempts),
            frozenset(identify(change.object) for change in (*fixes, *possible, *attempted)),
        )

    def guard(self, entry: AttributedEntry, now: Fingerprint, checkout: Checkout) -> AttributedEntry:
        """Remove a revert command that would undo a repair, or that no longer applies."""
        cause = entry.cause
        if cause.commit in {*self.fixes, *self.possible_fixes, *self.attempts}:
            note = "it may also have fixed an earlier problem, so a revert is not safe"
            change = cause.change if entry.is_carried or cause.warning else f"{cause.change}; {note}"
            return replace(entry, cause=replace(cause, change=change, revert=""))
        if cause.revert.startswith("git "):
            is_safe = reverts.can_still_revert(checkout, cause.commit, _list_revisions(now))
        else:
            is_safe = self.objects.isdisjoint(entry.objects)
        return entry if is_safe else replace(entry, cause=replace(cause, revert=""))


def _list_fixing_changes(comparison: Comparison, recheck: Recheck) -> Sequence[Difference]:
    """Return the parts of the current change that explain why a problem has gone, trying the closest first."""
    problem, before = recheck.problem, comparison.before
    if before is None or problem.baseline == comparison.series.baseline or recheck.was_gone:
        return ()
    if (edits := list_blamed_edits(comparison, problem)) or problem.attempts:
        return edits
    on_path = origin.find_changes(before, comparison.now, problem.cause)
    # A problem that no change had caused may also end by itself.
    return on_path or (comparison.differences if problem.baseline and recheck.status == "resolved" else ())


def _iter_overwritten_edits(
    comparison: Comparison, open_problems: Sequence[OpenProblem]
) -> Iterator[Difference]:
    """Yield the changes to fields whose last edit was never checked, because another problem stopped that run."""
    blamed = {name for problem in open_problems for name in list_blamed_objects(problem)}
    for change in comparison.differences:
        record = comparison.series.records.get(identify(change.object))
        # With a profile, all of the edit's scenarios have run.
        if record is None or record.profile or record.object in blamed or not record.edits[-1].was_red:
            continue
        old, edited = (
            record.edits[-1].state,
            comparison.before and comparison.before.objects.get(change.object),
        )
        if not (old and edited and change.fields):
            yield change
        elif fields := [
            field for field in change.fields if old.fields.get(field.path) != edited.fields.get(field.path)
        ]:
            yield replace(change, fields=tuple(fields))
