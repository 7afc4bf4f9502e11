"""Links each failed scenario to recent changes in the cluster objects that it depends on.

If a failure has a diagnosed cause, the relevant change and its commit are added to that cause. Otherwise the nearest
change is reported as a suspect.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.reports.evaluation import findings
from clusterspec.reports.evaluation.run_evaluation import is_planned
from clusterspec.reports.record.model import Cause, Scenario, Verdict
from clusterspec.reports.record.past import PastRun
from clusterspec.verify.changes import diff, origin, paths, suspect_fields
from clusterspec.verify.changes.checkout import Checkout
from clusterspec.verify.changes.commits import Blame
from clusterspec.verify.changes.history import FailureOnset, PastRuns
from clusterspec.verify.changes.model import Difference, FieldChange, strip_kustomize_hash
from clusterspec.verify.changes.paths import PathStart

CHANGED = Rule(
    "Changed",
    summary="A scenario fails with no known cause, and an object that it depends on changed after the scenario "
    "last passed.",
    remediation="Review the change, and revert it if it is the cause.",
    failing="A website fails without any finding, and its ConfigMap was edited last night.",
    harmless="A ConfigMap was edited, but the website does not depend on it.",
)

PathStartFinder = Callable[[Scenario], Sequence[PathStart]]
"""A function that returns the objects from which a scenario's dependencies are followed."""
_OTHERS_SHOWN = 3
_COSMETIC_PENALTY = 100
"""The distance penalty that ranks cosmetic changes last."""


@dataclass(frozen=True, slots=True)
class _Edit:
    """One edit that may explain a failure.

    Attributes:
        changes: The change to the edited object, followed by the changes that a chart or an operator derived from it.
        distance: The number of dependency links to the nearest of these objects, plus a penalty if its change is
            cosmetic.

    """

    changes: tuple[Difference, ...]
    distance: int

    @property
    def change(self) -> Difference:
        return self.changes[0]

    @property
    def effects(self) -> str:
        return "".join(
            f" This also changed {changed.object}: {changed.what}." for changed in self.changes[1:2]
        )


def annotate_failures(
    scenarios: Sequence[Scenario],
    earlier: PastRuns,
    starts_of: PathStartFinder,
    checkouts: Sequence[Path] = (),
) -> tuple[Scenario, ...]:
    """Return the scenarios annotated with changes. `checkouts` may contain the applied commits."""
    finder = _ChangeFinder(earlier, [Checkout(folder) for folder in checkouts])
    annotated: dict[str, Scenario] = {}
    unexplained: dict[str, list[_Edit]] = {}
    for scenario in filter(_has_failed, scenarios):
        starts = starts_of(scenario)
        causes = [finder.annotate_cause(scenario.id, cause, starts) for cause in scenario.diagnosis]
        annotated[scenario.id] = replace(scenario, diagnosis=tuple(causes))
        # Look for a suspect only if no cause is confirmed or already linked to a change.
        is_consequence = scenario.root and not causes  # of another scenario's failure
        is_explained = any(cause.change or not (cause.suspect or cause.blamed) for cause in causes)
        if not (is_consequence or is_explained):
            unexplained[scenario.id] = finder.find_suspect_edits(scenario.id, starts)
    # At equal distance, prefer the change that the most failed scenarios depend on.
    failures_per_object = Counter(edit.change.object for edits in unexplained.values() for edit in edits)
    for name, edits in unexplained.items():
        if edits:
            edits.sort(
                key=lambda edit: (edit.distance, -failures_per_object[edit.change.object], edit.change.object)
            )
            annotated[name] = _with_suspect(annotated[name], finder.build_suspect(annotated[name], edits))
    return tuple(annotated.get(scenario.id, scenario) for scenario in scenarios)


def _has_failed(scenario: Scenario) -> bool:
    """Whether a scenario failed against the cluster. Repository checks have no dependency path."""
    is_red = scenario.verdict in {Verdict.FAIL, Verdict.UNKNOWN}
    is_observed = is_red and not (scenario.broken or scenario.has_local_error)
    return is_observed and not scenario.findings and not is_planned(scenario.tags)


def _with_suspect(scenario: Scenario, suspect: Cause) -> Scenario:
    causes = (suspect.reason, *scenario.causes)
    return replace(scenario, diagnosis=(suspect, *scenario.diagnosis), causes=causes, root=suspect.reason)


class _ChangeFinder:
    """Searches earlier runs and Git history for the edits behind a failure."""

    def __init__(self, earlier: PastRuns, checkouts: Sequence[Checkout]) -> None:
        self._earlier, self._checkouts = earlier, checkouts

    def annotate_cause(self, scenario: str, cause: Cause, starts: Sequence[PathStart]) -> Cause:
        """Annotate a cause with the changes since it was last absent, replacing any timestamp-based guess.

        First find the last run in which the scenario passed, or failed for another reason. If a later revision failed
        to apply, blame its commits; otherwise blame the nearest relevant edits to the cause's object and dependencies.
        """
        keys = findings.get_finding_keys(cause)

        def had_cause(past: PastRun) -> bool:
            return any(findings.get_finding_key(finding) in keys for finding in past.findings)

        def lacked_cause(past: PastRun) -> bool:
            is_confirmed = not (cause.suspect or cause.blamed)
            had_different_cause = _has_finding(past, scenario) and is_confirmed and not had_cause(past)
            return past.verdicts[scenario] is Verdict.PASS or had_different_cause

        onset = None if cause.accepted else self._earlier.onset(scenario, lacked_cause, had_cause)
        if onset is None:
            return cause
        if apply_blame := self._blame_failed_apply(cause, onset):
            return _attach_blame(
                replace(cause, change=f"the revision of {cause.object}; {apply_blame}."), apply_blame
            )
        related_names = (*cause.effects, *(path_entry.name for path_entry in cause.path))
        cause_starts = [
            PathStart(Ref.read(cause.object)),
            *(PathStart(Ref.read(name), 1, alone=True) for name in related_names),
        ]
        # A `blamed` cause is only the failed step's observation, so search all dependencies and all fields.
        scenario_starts = (start for start in starts if start.is_subject or cause.blamed)
        edits = self._find_edits(onset, [*cause_starts, *scenario_starts], None if cause.blamed else cause)
        if not edits:
            return replace(cause, change="")
        first, blame = edits[0], self._blame([edit.change for edit in edits])
        change = f"{first.change}.{first.effects}{_describe_other_edits(edits)}"
        return _attach_blame(replace(cause, change=f"{change} {_describe_blame(blame)}".strip()), blame)

    def _blame_failed_apply(self, cause: Cause, onset: FailureOnset) -> Blame | None:
        """Return the commits of a revision that a Kustomization or an Application cannot apply."""
        after = self._earlier.first_with(onset)
        revisions = diff.find_revision_change(onset.before, after, Ref.read(cause.object))
        checkout = self._find_checkout([revisions[0].applied, revisions[1].attempted]) if revisions else None
        apply_origin = origin.trace_failed_apply(onset.before, after, cause, checkout)
        return apply_origin.blame if apply_origin else None

    def find_suspect_edits(self, scenario: str, starts: Sequence[PathStart]) -> list[_Edit]:
        """Return the edits to a scenario's dependencies since the scenario last passed."""
        onset = self._earlier.onset(
            scenario,
            lambda past: past.verdicts[scenario] is Verdict.PASS,
            lambda past: not _has_finding(past, scenario),
        )
        return self._find_edits(onset, starts) if onset else []

    def build_suspect(self, scenario: Scenario, edits: Sequence[_Edit]) -> Cause:
        """Return the first edit as a suspected cause."""
        first, blame = edits[0], self._blame([edits[0].change])
        edited = first.change
        summary = " ".join(filter(None, (f"{edited.what}; {edited.when}.", _describe_blame(blame))))
        message = summary + first.effects + _describe_other_edits(edits)
        advice = (
            "" if edited.action == "removed" else f"Inspect the object: `{edited.object.kubectl('describe')}`"
        )
        suspect = Cause(
            str(edited.object),
            CHANGED.reason,
            message,
            advice,
            evidence=(
                f"“{scenario.name}” passed before this change and now fails: {text.first_line(scenario.reason)}",
                *(
                    f"changed dependency: {changed}"
                    for edit in edits[: 1 + _OTHERS_SHOWN]
                    for changed in edit.changes
                ),
            ),
            suspect=True,
            since=edited.at,
        )
        return _attach_blame(suspect, blame)

    def _find_edits(
        self, onset: FailureOnset, starts: Sequence[PathStart], cause: Cause | None = None
    ) -> list[_Edit]:
        """Return the edits on the dependency path, nearest first; with `cause`, only the relevant ones."""
        on_path = paths.list_changes_with_distances(onset.before, self._earlier.now, starts)
        distances = {changed.object: distance for changed, distance in on_path}
        changes = [*filter(None, (self._earlier.narrow_change(changed, onset) for changed, _ in on_path))]
        if cause and cause.reason:
            relevant_changes = suspect_fields.filter_relevant(
                changes, cause.reason, cause.message, self._earlier.now
            )
            # Attribute rendered objects to their HelmRelease.
            sources = {source for changed in relevant_changes for source in changed.declared_by[1:]}
            changes = [*(changed for changed in changes if changed.object in sources), *relevant_changes]
        edits = _group_by_edit({changed.object: changed for changed in changes}, distances)
        return sorted(edits, key=lambda edit: edit.distance)

    def _blame(self, changes: Sequence[Difference]) -> Blame:
        return origin.blame_changes(changes, self._find_checkout(changes[0].range))

    def _find_checkout(self, revisions: Sequence[str] | None) -> Checkout | None:
        return next((checkout for checkout in self._checkouts if checkout.has(revisions)), None)


def _attach_blame(cause: Cause, blame: Blame) -> Cause:
    return replace(cause, commit=blame.commit.id if blame.commit else "", revert=blame.revert)


def _describe_blame(blame: Blame) -> str:
    if blame.candidates and not blame.commit:
        return f"It was {blame}."
    return f"It came {'with ' if blame.commit else ''}{blame}." if blame.range else ""


def _has_finding(past: PastRun, scenario: str) -> bool:
    """Return whether an earlier run has a finding for the scenario."""
    return any(scenario in finding.scenarios for finding in past.findings)


def _group_by_edit(changes: Mapping[Ref, Difference], distances: Mapping[Ref, int]) -> Iterator[_Edit]:
    """Group changes under their outermost changed source, as a Deployment under its HelmRelease."""
    derived_refs: dict[Ref, list[Ref]] = {}
    for ref, changed in changes.items():
        sources = [
            source for source in changed.declared_by if source in changes and not is_slight(changes[source])
        ]
        edited = sources[-1] if sources and not changed.is_by_hand else ref
        derived_refs.setdefault(edited, []).append(ref)
    for edited, refs in derived_refs.items():
        distance = min(distances[ref] + (_COSMETIC_PENALTY if is_slight(changes[ref]) else 0) for ref in refs)
        yield _Edit(tuple(changes[ref] for ref in dict.fromkeys((edited, *refs))), distance)


def is_slight(changed: Difference) -> bool:
    """Whether a change is cosmetic, or only follows a generated ConfigMap to its new name."""
    return bool(changed.fields) and all(
        suspect_fields.is_inert(changed, field) or _is_renamed(field) for field in changed.fields
    )


def _is_renamed(field: FieldChange) -> bool:
    has_same_base = strip_kustomize_hash(field.before) == strip_kustomize_hash(field.after)
    return has_same_base and field.before != field.after


def _describe_other_edits(edits: Sequence[_Edit]) -> str:
    others = [str(edit.change.object) for edit in edits[1:] if edit.distance < _COSMETIC_PENALTY]
    return f" Other dependencies that changed: {text.join_with_and(others, _OTHERS_SHOWN)}." if others else ""
