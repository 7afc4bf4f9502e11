"""Adds data losses and the unresolved problems of earlier verifications to a verdict, and saves the state file.

Each observed problem is matched with the open problems in the state file. An open problem keeps its original
attribution, and is "carried" if it predates the current change. One that was not observed is closed only if a later
result or a revert shows that it is gone. Verifications with the same baseline concern the same change.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from clusterspec.check.health.logs.sources import LogSource
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.websites import promises
from clusterspec.core.findings.ref import Ref
from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.evaluation.findings import get_finding_key, is_among
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes import Checkout, origin
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.memory import original_values, record_updates, resolution, state_file, undoing
from clusterspec.verify.memory import rechecks as problem_rechecks
from clusterspec.verify.memory.change_records import identify
from clusterspec.verify.memory.earlier import get_cluster_uid
from clusterspec.verify.memory.resolution import Recheck
from clusterspec.verify.memory.state_file import OpenProblem, VerificationState
from clusterspec.verify.regressions.rules import NEW_ERROR_LOGGED
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import complaints, data_changes, faults, unresolved
from clusterspec.verify.verdicts.coverage import Coverage
from clusterspec.verify.verdicts.faults import AttributedEntry
from clusterspec.verify.verdicts.verdict import Verification

_FROM_EARLIER_CHANGE = "not fixed since an earlier change"
_NOT_FIXED_BY_REVERT = "not fixed by the revert of an earlier change"
_EDITED = "the problem already existed, but this change edited the object without fixing it"
_RECENT_RUNS = 4

_TrackedEntry = tuple[AttributedEntry | None, OpenProblem | None]
"""An entry to report (None to show nothing), and its record for the next verification (None to keep nothing)."""


@dataclass(frozen=True, slots=True)
class CarryOver:
    """The last step of a verification, after all of its runs have been saved.

    Attributes:
        out: The directory of the saved runs.
        allowed_losses: The PVCs, as "namespace/name", whose data the user intends to delete.
        first_run: The id of this verification's first run; by default, that of the newest run.
        accepts_changes: Whether to close the records and warnings of all changes that have no open problem.
        logs: The logs of the containers; None if they may not be read.
    """

    observation: ClusterObservation
    out: Path
    cluster: str
    checkout: Checkout
    accepted: Sequence[Acceptance] = ()
    allowed_losses: Collection[str] = ()
    first_run: str = ""
    accepts_changes: bool = False
    logs: LogSource | None = None

    def complete(self, verification: Verification, redactor: Redactor) -> Verification:
        """Return the final verdict, and update the state file.

        Problems, then warnings, are matched with the open ones. The results decide which changed objects stay open.
        After the state is saved, revert commands that would undo a fix are removed.
        """
        snapshot, comparison = self.observation.snapshot, self.observation.comparison
        newest_run = next((folder.name for folder in store.list_run_folders(self.out)), "")
        data = data_changes.review_data(self.observation, self.checkout, self.accepted, self.allowed_losses)
        regressions = [
            replace(entry, cause=replace(entry.cause, warning=False))
            for entry in verification.warnings
            if self._is_open_regression(entry)
        ]
        observed = [
            AttributedEntry.of(entry) for entry in (*data.problems, *verification.problems, *regressions)
        ]
        stored = comparison.state.problems
        followed = self._runs.follow_wrong_fixes(observed)
        comparison.state = replace(comparison.state, problems=followed)
        rechecks = self._runs.recheck_problems(observed)
        problems, open_problems = _split_tracked(self._iter_problems(observed, rechecks, newest_run))
        verification = problem_rechecks.report_closed(verification, (*stored, *followed), rechecks)
        reported = {get_finding_key(entry.cause) for entry in problems}
        new_warnings = [
            AttributedEntry.of(entry)
            for entry in (*data.warnings, *verification.warnings)
            if get_finding_key(entry.cause) not in reported
        ]
        warnings, open_warnings = _split_tracked(self._iter_warnings(new_warnings, reported, newest_run))
        outcome = record_updates.Outcome(
            self.first_run or newest_run,
            verification.coverage.objects,
            blamed={name for problem in open_problems for name in undoing.list_blamed_objects(problem)},
            warned={name for warning in open_warnings for name in warning.original_values},
            failed_scenarios={scenario for entry in problems for scenario in entry.scenarios},
            profile=verification.completed_profile,
            is_red=not all(entry.is_carried for entry in problems),
            accepts_changes=self.accepts_changes,
        )
        records = record_updates.update_records(comparison.series, comparison.differences, outcome)
        recorded = {record.object for record in records}
        self._runs.correct_former_fixes()
        rechecks += problem_rechecks.list_other_closed(comparison, verification.mended, open_warnings)
        repairs = undoing.Repairs.find(comparison, self.checkout, rechecks, open_problems)
        state = VerificationState(
            comparison.state.last_settled if self.observation.pending else newest_run,
            tuple(open_problems),
            data.volumes,
            data.allowed_losses,
            records,
            tuple(warning for warning in open_warnings if not recorded.isdisjoint(warning.original_values)),
            repairs.fixes,
            repairs.possible_fixes,
        )
        notes = [*verification.notes, *data.notes]
        try:
            state_file.save_state(
                state_file.locate_state(self.out, get_cluster_uid(snapshot) or self.cluster), state, redactor
            )
        except (OSError, SecretFound) as error:
            notes.append(f"The open problems were not saved for the next verification: {error}")
        warnings = [
            entry for entry in warnings if not (entry.is_carried and recorded.isdisjoint(entry.objects))
        ]
        warnings += self._list_complaints([*problems, *warnings])
        problems = [repairs.guard(entry, comparison.now, self.checkout) for entry in problems]
        warnings = [repairs.guard(entry, comparison.now, self.checkout) for entry in warnings]
        return self._build_final_verdict(replace(verification, notes=tuple(notes)), problems, warnings)

    def _build_final_verdict(
        self, verification: Verification, problems: list[AttributedEntry], warnings: list[AttributedEntry]
    ) -> Verification:
        reported = {get_finding_key(entry.cause) for entry in problems}
        blamed = {name for entry in problems for name in entry.objects}

        def drop_reported(causes: Sequence[Cause]) -> tuple[Cause, ...]:
            return tuple(cause for cause in causes if get_finding_key(cause) not in reported)

        if any(entry.cause.suspect for entry in problems):
            results = [
                result
                for run in islice(self._runs.iter_runs_after(""), _RECENT_RUNS)
                for result in run.scenarios
            ]
            problems = [faults.dismiss_provoked_suspect(entry, results) for entry in problems]
        problems, warnings = faults.merge_by_fault(problems, warnings)
        carried_count = sum(entry.is_carried for entry in problems)
        still_there = drop_reported(verification.still_there)
        return replace(
            verification,
            colour="red" if problems else verification.colour,
            problems=tuple(
                replace(
                    entry, is_new=not entry.is_carried and bool(entry.is_new or carried_count or still_there)
                )
                for entry in problems
            ),
            carried=carried_count,
            warnings=tuple(warnings),
            # Whether the change has caused these is unknown.
            unobserved=tuple(
                replace(entry, cause=replace(entry.cause, revert="")) for entry in verification.unobserved
            ),
            still_there=still_there,
            unrelated=drop_reported(verification.unrelated),
            mended=drop_reported(verification.mended),
            coverage=self._complete_coverage(verification.coverage, blamed),
        )

    def _complete_coverage(self, coverage: Coverage, blamed: Collection[str]) -> Coverage:
        objects = (
            replace(entry, is_blamed=True, next_step=entry.next_step and "Fix its problem, and verify again.")
            if identify(entry.object) in blamed
            else entry
            for entry in coverage.objects
        )
        if self.accepts_changes:
            objects = (
                entry
                if entry.is_blamed
                else replace(entry, next_step=entry.next_step and "You have accepted this.", is_accepted=True)
                for entry in objects
                if entry.is_blamed or not entry.is_earlier
            )
        objects = (
            replace(entry, is_accepted=True) if self._is_allowed_loss(entry.object) else entry
            for entry in objects
        )
        return replace(coverage, objects=tuple(objects), accepts_unknown=self.accepts_changes)

    def _is_allowed_loss(self, ref: Ref) -> bool:
        return ref.kind == "PersistentVolumeClaim" and f"{ref.namespace}/{ref.name}" in self.allowed_losses

    @property
    def _runs(self) -> problem_rechecks.SavedRuns:
        first_run = self.first_run or next((folder.name for folder in store.list_run_folders(self.out)), "")
        return problem_rechecks.SavedRuns(self.observation, self.out, self.cluster, self.checkout, first_run)

    @property
    def _baseline_id(self) -> str:
        earlier = self.observation.comparison.earlier
        return earlier.run.id if earlier else ""

    def _is_open_regression(self, entry: DigestEntry) -> bool:
        """Whether a "URL stopped working" warning belongs to an unresolved change, and so counts as a problem."""
        comparison = self.observation.comparison
        return promises.STILL_SERVED in entry.scenarios and comparison.is_unresolved(
            promises.STILL_SERVED, entry.cause
        )

    def _is_reverted(self, problem: OpenProblem) -> bool:
        return undoing.is_reverted(problem, self.observation.comparison.now, self.checkout)

    def _is_suppressed(self, cause: Cause) -> bool:
        return data_changes.is_suppressed(self.observation.snapshot, cause, self.accepted)

    def _iter_problems(
        self, observed: Sequence[AttributedEntry], rechecks: Sequence[Recheck], newest_run: str
    ) -> Iterator[_TrackedEntry]:
        """Yield the observed problems (new, caused again or still open), then the open ones that were not observed."""
        stored = self.observation.comparison.state.problems
        for entry in observed:
            open_problem = next(
                (problem for problem in stored if problem_rechecks.is_reported(problem, entry)), None
            )
            if open_problem is None:
                yield self._track_new_problem(entry, newest_run)
            elif self._has_new_cause(entry, open_problem):
                yield entry, _make_record(entry, self._baseline_id, newest_run)
            else:
                yield (
                    self._carry_over(entry, open_problem),
                    replace(open_problem, last_seen=newest_run, attempts=()),
                )
        for recheck in rechecks:
            problem, cause, shown = recheck.problem, recheck.finding, None
            if cause and not self._is_suppressed(cause):
                shown = self._carry_over(AttributedEntry(cause, problem.scenarios), problem)
            edits = undoing.list_blamed_edits(self.observation.comparison, problem)
            attempts = dict.fromkeys((*problem.attempts, *undoing.list_commits(edits, self.checkout)))
            problem = replace(problem, attempts=(*attempts,) if recheck.status == "unchecked" else ())
            yield shown, problem if recheck.is_open else None

    def _has_new_cause(self, entry: AttributedEntry, open_problem: OpenProblem) -> bool:
        """Whether an open problem's fault was undone or fixed, and the current change broke its object again."""
        comparison = self.observation.comparison
        if open_problem.baseline == self._baseline_id or comparison.before is None:
            return False
        if not self._is_reverted(open_problem):
            # One commit has edited the faulty fields, and a different failure is traced to another commit.
            fixes = undoing.list_commits(undoing.list_blamed_edits(comparison, open_problem), self.checkout)
            is_different = entry.is_on_path and entry.cause.reason != open_problem.cause.reason
            return (
                is_different and bool(fixes) and entry.cause.commit not in {"", *fixes, *open_problem.commits}
            )
        # The revert may be part of the baseline, or else of the current change.
        if undoing.is_reverted(open_problem, comparison.before, self.checkout):
            return bool(entry.cause.change) and self._is_introduced(entry)
        if original_values.keeps_changed_value(
            comparison.before, comparison.now, open_problem.original_values
        ):
            return False  # The revert is in Git, but has not changed the field in the cluster.
        edited = entry.objects & {identify(change.object) for change in comparison.differences}
        # The same symptom can outlast a revert, as in a DNS cache, so an edit nearby does not make it new.
        is_close = not edited.isdisjoint({entry.cause.object, *undoing.list_blamed_objects(open_problem)})
        return (
            entry.is_on_path
            and bool(edited)
            and (is_close or not is_among(entry.cause, [open_problem.cause]))
        )

    def _is_introduced(self, entry: DigestEntry) -> bool:
        comparison = self.observation.comparison
        return all(comparison.is_introduced(scenario, entry.cause) for scenario in entry.scenarios)

    def _track_new_problem(self, entry: AttributedEntry, newest_run: str) -> _TrackedEntry:
        """Attribute a problem that the state file lacks: to an unverified earlier change, or else to this change."""
        comparison, cause = self.observation.comparison, entry.cause
        if comparison.earlier is None:
            return entry, None
        if self._is_introduced(entry):
            # Store the problem only if an earlier run checked for it, or a significant change can explain it.
            is_known_to_be_new = (
                comparison.has_snapshot_check(entry.scenarios)
                or any(map(comparison.earlier.last_result, entry.scenarios))
                or not entry.objects.isdisjoint(comparison.series.records)
                or any(map(unresolved.affects_behaviour, comparison.differences))
            )
            return entry, _make_record(entry, self._baseline_id, newest_run) if is_known_to_be_new else None
        if traced := self._trace_to_unverified_change(entry):
            record = _make_record(traced, self._baseline_id, newest_run)
            return self._carry_over(entry, record), record
        if comparison.before and unresolved.is_edited(comparison.before, comparison.now, cause):
            cause = replace(cause, change=f"{_EDITED}; {cause.change}", revert="")
            entry = replace(entry, cause=cause, is_carried=True)
        return entry, _make_record(entry, self._baseline_id, newest_run)

    def _trace_to_unverified_change(self, entry: AttributedEntry) -> AttributedEntry | None:
        for scenario in entry.scenarios:
            if states := self.observation.comparison.find_unverified_change(scenario, entry.cause):
                before, after = states
                found = origin.trace_finding(before, after, entry.cause, self.checkout)
                return replace(
                    entry,
                    cause=data_changes.describe_change(entry.cause, found.changes, found.blame),
                    original_values=original_values.read_original_values(before, found.changes),
                    commits=tuple(commit.id for commit in found.blame.candidates),
                    is_carried=True,
                )
        return None

    def _carry_over(self, entry: AttributedEntry, open_problem: OpenProblem) -> AttributedEntry:
        """Return an observed problem with the change, commit and revert command stored for its open problem."""
        comparison, original_cause = self.observation.comparison, open_problem.cause
        is_same_change = open_problem.baseline == self._baseline_id
        change, revert, is_reverted = original_cause.change, original_cause.revert, False
        # The problem predates this change: say so, and drop a revert command that no longer applies.
        if not is_same_change or (open_problem.is_older and not change.startswith(_EDITED)):
            is_reverted = self._is_reverted(open_problem)
            parts = [_NOT_FIXED_BY_REVERT if is_reverted else _FROM_EARLIER_CHANGE, change]
            if comparison.before and not is_reverted:
                edits = origin.find_changes(comparison.before, comparison.now, entry.cause)
                parts += [f"then {edit.object}: {edit.what}" for edit in edits[:1]]
            change = "; ".join(filter(None, parts))
            # A rollback to a Deployment's revision would also discard every edit since.
            is_outdated = not revert.startswith("git ") and self._has_further_edits(open_problem)
            if is_reverted or is_outdated:
                revert = ""
        return replace(
            entry,
            cause=replace(entry.cause, change=change, commit=original_cause.commit, revert=revert),
            original_values={name: {} for name in undoing.list_blamed_objects(open_problem)},
            commits=open_problem.commits or tuple(filter(None, [original_cause.commit])),
            is_on_path=open_problem.is_on_path,
            is_carried=open_problem.is_older or not is_same_change,
            is_reverted=is_reverted,
        )

    def _has_further_edits(self, problem: OpenProblem) -> bool:
        comparison, blamed = self.observation.comparison, undoing.list_blamed_objects(problem)
        records = (record for record in comparison.series.records.values() if record.object in blamed)
        return any(record.edits[-1].baseline > problem.baseline for record in records) or any(
            identify(change.object) in blamed for change in comparison.differences
        )

    def _iter_warnings(
        self, observed: Sequence[AttributedEntry], problem_keys: Collection[tuple[str, str]], newest_run: str
    ) -> Iterator[_TrackedEntry]:
        stored = self.observation.comparison.state.warnings
        for entry in observed:
            open_warning = next(
                (warning for warning in stored if is_among(entry.cause, [warning.cause])), None
            )
            if open_warning and entry.scenarios and not self._is_reverted(open_warning):
                yield self._carry_over(entry, open_warning), replace(open_warning, last_seen=newest_run)
            else:
                # An application logs many errors once, when it starts.
                is_noise = entry.reason == NEW_ERROR_LOGGED.reason and (
                    origin.parse_finding_object(entry.cause.object).kind in CONTROLLER_KINDS
                )
                is_tracked = entry.objects and not is_noise
                yield entry, _make_record(entry, self._baseline_id, newest_run) if is_tracked else None
        for warning in stored:
            cause = warning.cause
            is_observed = is_among(cause, [new.cause for new in observed])
            is_replaced = is_observed or get_finding_key(cause) in problem_keys
            if not (is_replaced or self._is_suppressed(cause) or self._has_warning_ended(warning)):
                yield self._carry_over(AttributedEntry(cause, warning.scenarios), warning), warning

    def _has_warning_ended(self, warning: OpenProblem) -> bool:
        if self._is_reverted(warning):
            return True
        if not warning.scenarios or warning.cause.reason in resolution.REPORTED_ONCE:
            # No check can repeat it. After another edit, the checks compare with a new state.
            is_edited = warning.baseline != self._baseline_id and self._has_further_edits(warning)
            return bool(warning.scenarios) and is_edited
        for run in self._runs.iter_runs_after(warning.last_seen):
            results = resolution.list_conclusive_results(run, warning)
            if results and unresolved.is_in_run_scope(run, warning.cause):
                return not any(is_among(warning.cause, result.warnings) for result in results)
        return False

    def _list_complaints(self, entries: Sequence[AttributedEntry]) -> Iterator[AttributedEntry]:
        """Yield the Warning Events and log lines about changed objects that no other finding covers."""
        covered = {
            name for entry in entries for name in (entry.cause.object, *entry.cause.effects, *entry.objects)
        }
        for change, cause in complaints.find_complaints(self.observation, self.checkout, self.logs):
            if covered.isdisjoint({identify(change.object), cause.object}) and not self._is_suppressed(cause):
                covered.add(cause.object)
                yield AttributedEntry(cause, ())


def _split_tracked(tracked: Iterator[_TrackedEntry]) -> tuple[list[AttributedEntry], list[OpenProblem]]:
    pairs = [*tracked]
    return [entry for entry, _ in pairs if entry], [problem for _, problem in pairs if problem]


def _make_record(entry: AttributedEntry, baseline: str, newest_run: str) -> OpenProblem:
    return OpenProblem(
        replace(entry.cause, evidence=(), path=()),
        entry.scenarios,
        baseline,
        newest_run,
        original_values=entry.original_values or {},
        commits=entry.commits,
        is_on_path=entry.is_on_path,
        is_older=entry.is_carried,
    )
