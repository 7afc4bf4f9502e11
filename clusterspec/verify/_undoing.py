"""Detects reverts and fixes of open problems, and withholds a revert command that would undo such a fix.

For example, a commit fixes a Service and so uncovers a wrong password. Reverting it would break the Service again.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.changes import Checkout, Difference, FieldChange, Fingerprint, _reverts, commits, origin
from clusterspec.changes.suspect_fields import is_inert
from clusterspec.findings.ref import Ref
from clusterspec.reports.model import Cause
from clusterspec.verify._faults import AttributedEntry
from clusterspec.verify._original_values import find_edit, has_original_values
from clusterspec.verify._records import Edit, identify
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.state_file import OpenProblem

_MAX_FIXES = 100


def is_reverted(problem: OpenProblem, fingerprint: Fingerprint, checkout: Checkout) -> bool:
    """Whether the change behind a problem has been undone, according to the objects or to Git."""
    if has_original_values(fingerprint, problem.original_values):
        return True
    specs = problem.original_specs
    if specs and all(_digest_spec(fingerprint, Ref.read(name)) == specs[name] for name in specs):
        return True
    commit = problem.cause.commit
    return bool(commit) and _reverts.is_reverted(checkout, commit, _list_revisions(fingerprint))


def has_reverted_candidate(problem: OpenProblem, fingerprint: Fingerprint, checkout: Checkout) -> bool:
    """Whether one of the commits that may have caused a problem has been undone."""
    return any(
        _reverts.is_reverted(checkout, commit, _list_revisions(fingerprint)) for commit in problem.commits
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


@dataclass(frozen=True, slots=True)
class Repairs:
    """The changes that have resolved a problem, or may have.

    `commits` holds the ids of such commits, including those from earlier verifications. `objects` holds the objects
    that the current change has repaired.
    """

    commits: tuple[str, ...]
    objects: frozenset[str]

    @classmethod
    def find(
        cls,
        comparison: Comparison,
        checkout: Checkout,
        problems: Sequence[AttributedEntry],
        mended: Sequence[Cause],
    ) -> Repairs:
        """Find the repairs in the current change. ``problems`` are those that were observed after it."""
        changes = [*_iter_repairs(comparison, checkout, problems, mended)]
        ids = (
            commit.id for change in changes for commit in commits.blame_change(change, checkout).candidates
        )
        all_ids = [*dict.fromkeys((*comparison.state.fixes, *ids))]
        return cls(tuple(all_ids[-_MAX_FIXES:]), frozenset(identify(change.object) for change in changes))

    def guard(self, entry: AttributedEntry, now: Fingerprint, checkout: Checkout) -> AttributedEntry:
        """Remove a revert command that would undo a repair, or that no longer applies."""
        cause = entry.cause
        if cause.commit in self.commits and not entry.is_carried:
            note = "it may also have fixed an earlier problem, so a revert is not safe"
            return replace(entry, cause=replace(cause, change=f"{cause.change}; {note}", revert=""))
        if cause.revert.startswith("git "):
            is_safe = cause.commit not in self.commits and _reverts.can_still_revert(
                checkout, cause.commit, _list_revisions(now)
            )
        else:
            is_safe = self.objects.isdisjoint(entry.objects)
        return entry if is_safe else replace(entry, cause=replace(cause, revert=""))


def _iter_repairs(
    comparison: Comparison,
    checkout: Checkout,
    problems: Sequence[AttributedEntry],
    resolved_causes: Sequence[Cause],
) -> Iterator[Difference]:
    """Yield the parts of the current change that have fixed an earlier problem, or may be an attempt to."""
    before, now, state = comparison.before, comparison.now, comparison.state
    if before is None or comparison.earlier is None:
        return
    earlier_problems = [
        problem
        for problem in (*state.problems, *state.warnings)
        if problem.baseline != comparison.earlier.run.id
    ]
    untracked = [
        cause
        for cause in resolved_causes
        if all(cause.object != problem.cause.object for problem in earlier_problems)
    ]
    for problem in (*earlier_problems, *map(OpenProblem, untracked)):
        # A commit that undoes another one is recognized by its lines, so the rest of the push is not a repair.
        commit = problem.cause.commit
        if commit and _reverts.is_reverted(checkout, commit, _list_revisions(now)):
            continue
        blamed = list_blamed_objects(problem)
        blamed_edits = [change for change in comparison.differences if identify(change.object) in blamed]
        is_observed = problem.cause.warning or any(
            problem.matches(scenario, entry.cause)
            for entry in problems
            for scenario in entry.scenarios or ("",)
        )
        if is_observed or blamed_edits:
            yield from blamed_edits
        else:  # The problem is gone although no blamed object was edited: credit its dependencies or else every change.
            yield from origin.find_changes(before, now, problem.cause) or comparison.differences
    # If an edit's verification failed, the failure may have hidden another problem, which this change may fix.
    explained_objects = {name for entry in problems for name in entry.objects}
    for change in comparison.differences:
        record = comparison.series.records.get(identify(change.object))
        if record is None or record.profile:  # with a profile, all of the edit's scenarios have run
            continue
        if record.edits[-1].was_red and record.object not in explained_objects:
            yield change
