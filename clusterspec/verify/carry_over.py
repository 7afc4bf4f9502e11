"""Completes a verdict with lost data and the open problems of earlier verifications, and saves them for the next."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec import changes
from clusterspec.changes import Checkout, Difference, FieldChange, Fingerprint, origin, suspect_fields
from clusterspec.changes.data_risks import VOLUME_DELETED
from clusterspec.findings.ref import Ref
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.redaction.redactor import Redactor, SecretFound
from clusterspec.reports import store
from clusterspec.reports.digest import DigestEntry
from clusterspec.reports.findings import get_finding_key
from clusterspec.reports.model import Cause, Run, Scenario, Verdict
from clusterspec.verify import data_changes, state_file, unresolved
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.earlier import (
    CONCLUSIVE_VERDICTS,
    get_cluster_uid,
    has_checked_host,
    load_cluster_run,
)
from clusterspec.verify.state_file import OpenProblem, VerificationState
from clusterspec.verify.verdict import Verification
from clusterspec.verify.watch import ClusterObservation
from clusterspec.websites import promises

_FROM_EARLIER_CHANGE = "not fixed since an earlier change"
_EDITED = "the problem already existed, but this change edited the object without fixing it"


@dataclass(frozen=True, slots=True)
class CarryOver:
    """The last step of a verification, after all of its runs have been saved.

    Attributes:
        out: The directory of the saved runs.
        cluster: The name of the cluster.
        allowed_losses: The PVCs, as "namespace/name", whose data the user intends to delete.

    """

    observation: ClusterObservation
    out: Path
    cluster: str
    checkout: Checkout
    accepted: Sequence[Acceptance] = ()
    allowed_losses: Collection[str] = ()

    def complete(self, verification: Verification, redactor: Redactor) -> Verification:
        """Return the final verdict, and update the state file."""
        snapshot, comparison = self.observation.snapshot, self.observation.comparison
        newest_run = next((folder.name for folder in store.list_run_folders(self.out)), "")
        data = data_changes.review_data(self.observation, self.checkout, self.accepted, self.allowed_losses)
        regressions = (entry for entry in verification.warnings if self._is_open_regression(entry))
        entries = [
            *data.problems,
            *verification.problems,
            *(replace(entry, cause=replace(entry.cause, warning=False)) for entry in regressions),
        ]
        tracked = [self._track(entry, newest_run) for entry in entries]
        problems = [entry for entry, _ in tracked]
        still_open = [problem for _, problem in tracked if problem]
        for problem in comparison.state.problems:
            if not any(_is_reported(problem, entry) for entry in entries):
                is_open, cause = self._recheck(problem)
                still_open += [problem] if is_open else []
                if cause and not data_changes.is_suppressed(snapshot, cause, self.accepted):
                    problems.append(
                        DigestEntry(self._attribute_to_earlier(cause, problem.cause), problem.scenarios)
                    )
        state = VerificationState(
            comparison.state.last_settled if self.observation.pending else newest_run,
            tuple(still_open),
            data.volumes,
            data.allowed_losses,
        )
        notes = [*verification.notes, *data.notes]
        try:
            state_file.save_state(
                state_file.locate_state(self.out, get_cluster_uid(snapshot) or self.cluster), state, redactor
            )
        except (OSError, SecretFound) as error:
            notes.append(f"The open problems were not saved for the next verification: {error}")
        reported = {get_finding_key(entry.cause) for entry in problems}

        def drop_reported(causes: Sequence[Cause]) -> tuple[Cause, ...]:
            return tuple(cause for cause in causes if get_finding_key(cause) not in reported)

        return replace(
            verification,
            colour="red" if problems else verification.colour,
            problems=tuple(problems),
            warnings=tuple(
                entry
                for entry in (*data.warnings, *verification.warnings)
                if get_finding_key(entry.cause) not in reported
            ),
            still_there=drop_reported(verification.still_there),
            unrelated=drop_reported(verification.unrelated),
            mended=drop_reported(verification.mended),
            notes=tuple(notes),
        )

    def _is_open_regression(self, entry: DigestEntry) -> bool:
        comparison = self.observation.comparison
        return promises.STILL_SERVED in entry.scenarios and comparison.is_unresolved(
            promises.STILL_SERVED, entry.cause
        )

    def _track(self, entry: DigestEntry, newest_run: str) -> tuple[DigestEntry, OpenProblem | None]:
        """Attribute a problem to the change that began it. Also return its record, unless it may be older."""
        comparison, cause = self.observation.comparison, entry.cause
        earlier, before = comparison.earlier, comparison.before
        baseline_id = earlier.run.id if earlier else ""
        is_introduced = all(comparison.is_introduced(scenario, cause) for scenario in entry.scenarios)
        known = next((problem for problem in comparison.state.problems if _is_reported(problem, entry)), None)
        if known and known.baseline == baseline_id:
            cause = replace(
                cause, change=known.cause.change, commit=known.cause.commit, revert=known.cause.revert
            )
            return replace(entry, cause=cause), replace(known, last_seen=newest_run)
        if known and not (is_introduced and cause.change and self._was_fixed_in_baseline(known)):
            cause = self._attribute_to_earlier(cause, known.cause)
            return replace(entry, cause=cause, is_new=False), replace(known, last_seen=newest_run)
        if earlier is None:
            return entry, None
        if not is_introduced:
            spans = (comparison.find_unverified_change(scenario, cause) for scenario in entry.scenarios)
            if span := next(filter(None, spans), None):
                before, source = span[0], origin.trace_finding(*span, cause, self.checkout)
                cause = data_changes.describe_change(cause, source.changes, source.blame)
                entry = replace(entry, cause=self._attribute_to_earlier(cause, cause), is_new=False)
            elif before and unresolved.is_edited(before, comparison.now, cause):
                cause = replace(cause, change=f"{_EDITED}; {cause.change}", revert="")
                entry = replace(entry, cause=cause, is_new=False)
        elif not (
            comparison.has_snapshot_check(entry.scenarios)
            or any(map(earlier.last_result, entry.scenarios))
            or any(map(unresolved.affects_behaviour, comparison.differences))
        ):
            return entry, None
        original_specs = _digest_original_specs(before, comparison.now, cause) if before else {}
        return entry, OpenProblem(
            replace(cause, evidence=(), path=()), entry.scenarios, baseline_id, newest_run, original_specs
        )

    def _was_fixed_in_baseline(self, problem: OpenProblem) -> bool:
        """Whether a problem had gone before this change, which has therefore caused it again."""
        comparison = self.observation.comparison
        return comparison.before is not None and _is_reverted(problem, comparison.before)

    def _attribute_to_earlier(self, cause: Cause, first: Cause) -> Cause:
        comparison = self.observation.comparison
        # After a second edit, reverting only the first commit would conflict.
        edits = origin.find_changes(comparison.before, comparison.now, cause) if comparison.before else []
        parts = (
            _FROM_EARLIER_CHANGE,
            first.change,
            *(f"then {edit.object}: {edit.what}" for edit in edits[:1]),
        )
        return replace(
            cause,
            change="; ".join(filter(None, parts)),
            commit=first.commit,
            revert="" if edits else first.revert,
        )

    def _recheck(self, problem: OpenProblem) -> tuple[bool, Cause | None]:
        """Return whether a problem that the verdict lacks is still open, and the finding to report, if any."""
        observation, cause = self.observation, problem.cause
        subject, now = origin.parse_finding_object(cause.object), observation.comparison.now
        if observation.pending or observation.snapshot.namespace not in {"", subject.namespace}:
            return True, None
        if cause.reason == VOLUME_DELETED.reason or not problem.scenarios:
            return False, None
        for run in self._iter_runs_after(problem.last_seen):
            results = [result for result in run.scenarios if _is_conclusive(result, problem)]
            if results and unresolved.is_in_run_scope(run, cause):
                current = next(filter(None, (_find_failure(result, problem) for result in results)), None)
                if current and run.finished < now.taken and _is_reverted(problem, now):
                    return False, None
                # A deeper failure, such as that of a node, can hide the problem for a while.
                is_hidden = any(
                    cause.object in other.effects for result in results for other in result.diagnosis
                )
                return bool(current) or is_hidden, None if current is None or current.accepted else current
        if _is_reverted(problem, now):
            return False, None
        advice = (
            f"If the problem is fixed, run the scenario {problem.scenarios[0]} again with the same options."
        )
        return True, replace(
            cause, message=f"not checked again; last result: {cause.message}", remediation=advice
        )

    def _iter_runs_after(self, run_id: str) -> Iterator[Run]:
        uid = get_cluster_uid(self.observation.snapshot)
        folders = (folder for folder in store.list_run_folders(self.out) if folder.name > run_id)
        return filter(None, (load_cluster_run(folder, uid, self.cluster) for folder in folders))


def _is_reported(problem: OpenProblem, entry: DigestEntry) -> bool:
    return any(problem.matches(scenario, entry.cause) for scenario in entry.scenarios or ("",))


def _is_conclusive(result: Scenario, problem: OpenProblem) -> bool:
    """Whether a result shows if a problem still exists. A scenario is unsupported once its subject is removed."""
    if result.id not in problem.scenarios or result.verdict not in {
        *CONCLUSIVE_VERDICTS,
        Verdict.UNSUPPORTED,
    }:
        return False
    skipped = {name for gap in result.not_judged for name in gap.names}
    return has_checked_host(result, problem.cause.affects) or skipped.isdisjoint(problem.cause.affects)


def _find_failure(result: Scenario, problem: OpenProblem) -> Cause | None:
    for cause in unresolved.list_failures(result):
        if problem.matches(result.id, cause):
            return replace(cause, warning=False)
    # A journey can fail in the same way with a different diagnosis, whereas a check covers many objects.
    is_check = Comparison.has_snapshot_check([result.id]) or result.id in {
        *promises.HOST_SCENARIOS,
        promises.URGENT_ALERTS,
    }
    is_unconfirmed = (
        all(cause.suspect for cause in result.diagnosis) or problem.cause.suspect or not problem.cause.object
    )
    if result.verdict is Verdict.FAIL and is_unconfirmed and not is_check:
        return next(iter(result.diagnosis), problem.cause)
    return None


def _digest_original_specs(before: Fingerprint, now: Fingerprint, cause: Cause) -> dict[str, str]:
    # A Secret is recorded by the time of its last write, which a revert does not restore.
    edited = [
        difference.object
        for difference in changes.list_differences(before, now)
        if unresolved.affects_behaviour(difference) and difference.object.kind != "Secret"
    ]
    blamed = [ref for ref in edited if f"{ref}:" in cause.change]
    return {str(ref): _digest_spec(before, ref) for ref in blamed or edited}


def _is_reverted(problem: OpenProblem, fingerprint: Fingerprint) -> bool:
    specs = problem.original_specs
    return bool(specs) and all(
        _digest_spec(fingerprint, Ref.read(name)) == digest for name, digest in specs.items()
    )


def _digest_spec(fingerprint: Fingerprint, ref: Ref) -> str:
    if ref not in fingerprint.objects:
        return ""
    fields = sorted(
        (path, value)
        for path, value in fingerprint.objects[ref].fields.items()
        if not suspect_fields.is_inert(Difference(ref, "changed"), FieldChange(path, "changed"))
    )
    return hashlib.sha256(ascii(fields).encode()).hexdigest()
