"""Decides the result of ``clusterspec verify``: red (failed), green (passed) or unknown.

Findings are compared with the baseline. Only a new problem or a failed command makes the result red. Green requires
that the cluster has settled, and that each changed object has evidence (`Verification.require_evidence`).

`compare` sorts the findings into new problems (red), undecided ones (unknown), and old or unrelated ones (only listed).
`decide` calls it, and adds the responsible commits, the pending syncs and the coverage.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, fields, replace
from functools import partial
from typing import Any

from clusterspec.core import text
from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.evaluation.digest import Digest, DigestEntry
from clusterspec.reports.evaluation.findings import CHANGED_REASON, get_finding_key, is_among
from clusterspec.reports.evaluation.run_evaluation import evaluate_scenario
from clusterspec.reports.exports import brief
from clusterspec.reports.record.model import (
    VERDICT_BY_COLOUR,
    Cause,
    Conclusion,
    Item,
    NotJudged,
    Scenario,
    Verdict,
)
from clusterspec.verify.changes.suspects import PathStartFinder
from clusterspec.verify.gitops import applied
from clusterspec.verify.gitops.consumers import abbreviate_sha
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory import resolution
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS, has_checked_host
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import observed, relevance
from clusterspec.verify.verdicts.attribution import Attribution
from clusterspec.verify.verdicts.comparison import Age, Comparison
from clusterspec.verify.verdicts.coverage import Coverage
from clusterspec.verify.verdicts.coverage_analysis import measure_coverage

_NAMES_SHOWN = 5
_REMOVED_SHOWN = 20


@dataclass(frozen=True, slots=True)
class Verification(Digest):
    """A digest whose problems and warnings are only those that a change has caused.

    Attributes:
        revision: the commit that was verified; "" without one.
        compared_with: the id of the baseline run; "" without one.
        mended: the baseline's problems that are resolved.
        still_there: the problems that the baseline also has.
        unrelated: the problems that are not in the baseline, but that the change did not cause.
        observed: a summary of what was checked and what was skipped.
        has_settled: whether all syncs and rollouts had finished at the end.
        pending: the objects that were still in progress at the end, or did not apply the revision.
        failed_command: the error of the verified command; "" if it succeeded or there was none.
        lacks_coverage: whether the result is unknown only because the required coverage was not reached.
        removed: the objects that the change removed.
        carried: how many of the problems, which come last, are from before this change.
        constant_gaps: the gaps that have nothing to do with this change.
        completed_profile: the profile whose affected scenarios have all run; "" if there is none.
        reverted: the earlier problems whose change was undone, and that were not checked again.
    """

    revision: str = ""
    compared_with: str = ""
    mended: tuple[Cause, ...] = ()
    still_there: tuple[Cause, ...] = ()
    pending: tuple[str, ...] = ()
    failed_command: str = ""
    unrelated: tuple[Cause, ...] = ()
    observed: str = ""
    has_settled: bool = False
    coverage: Coverage = field(default_factory=Coverage)
    lacks_coverage: bool = False
    removed: tuple[str, ...] = ()
    carried: int = 0
    constant_gaps: tuple[NotJudged, ...] = ()
    completed_profile: str = ""
    reverted: tuple[Cause, ...] = ()

    @property
    def headline(self) -> str:
        """The verdict in a few words, such as "1 new problem"."""
        if new_count := len(self.problems) - self.carried:
            count = text.pluralize(new_count, "new problem" if self.compared_with else "problem")
            return f"{count}, {self.carried:,} still open" if self.carried else count
        if self.carried:
            return f"{text.pluralize(self.carried, 'problem')} still open"
        if self.failed_command or self.lacks_coverage:
            return self.failed_command or "the change is not tested"
        if self.colour == "green":
            return "no new problem" if self.compared_with else "no problem"
        if not self.pending:
            return "no verdict"
        return "the commit has not been applied" if self.has_settled else "the cluster has not settled"

    def require_evidence(self) -> Verification:
        """Make a green result unknown if a changed object lacks the required evidence."""
        if self.colour != "green" or not (untested := self.coverage.untested):
            return self
        coverage, names = self.coverage, text.join_with_and(untested, _NAMES_SHOWN)
        if coverage.unread_secrets:
            gap, coverage = coverage.unread_secrets, replace(coverage, remedy="")
        elif coverage.unknown_reason and not coverage.objects:
            gap = coverage.unknown_reason
        elif coverage.required is None:
            gap = f"nothing is known to have used the change to {names}"
        else:
            gap = f"--require-coverage={coverage.required} is not met by {names}"
        flaw = ". ".join(filter(None, (f"{gap[0].upper()}{gap[1:]}", coverage.remedy)))
        return replace(self, colour="unknown", flaws=(*self.flaws, flaw), lacks_coverage=True)

    def list_items(self) -> Iterator[Item]:
        """Yield each thing that needs evidence, with its verdict."""
        return self.coverage.list_items()

    def conclude(self, question: str = "change-causes-no-problem") -> Conclusion:
        """Return the verdict as it is stored. ``question`` names the item for the change as a whole."""
        verdict = Verdict.PASS if self.lacks_coverage else VERDICT_BY_COLOUR[self.colour]
        problems = (
            Item(entry.subject, verdict, replace(entry.cause, object="").statement, entry.cause.remediation)
            for entry in self.problems
        )
        outcome = self.headline if self.problems else self.summary
        whole = Item(
            question, verdict, "no new problem" if self.lacks_coverage else "; ".join((outcome, *self.flaws))
        )
        remarks = replace(self, still_there=(), unrelated=()).remarks()
        return Conclusion(
            items=(whole, *problems, *self.list_items()),
            headline=self.headline,
            place=self.place,
            problems=tuple(entry.store() for entry in self.problems),
            unobserved=tuple(entry.store() for entry in self.unobserved),
            flaws=self.flaws,
            warnings=tuple(entry.store() for entry in self.warnings),
            older=tuple(
                DigestEntry(replace(cause, revert=""), ()).store()
                for cause in (*self.still_there, *self.unrelated)
            ),
            gaps=self.gaps,
            notes=(*self.notes, *remarks),
            passes=self.passes,
        )

    @property
    def summary(self) -> str:
        """The headline followed by the first cause and the coverage."""
        first = next((entry.cause.statement for entry in (*self.problems, *self.unobserved)), "")
        outcome = ": ".join(filter(None, (self.headline, first or next(iter(self.pending), ""))))
        return "; ".join(filter(None, (outcome, self.coverage.summary)))

    def document(self) -> dict[str, Any]:
        """Return the JSON of ``check --short``, extended with the keys that describe the change."""
        document = brief.build_document(self)
        for problem, entry in zip(document["problems"], self.problems, strict=True):
            cause = entry.cause
            change_keys = {"change": cause.change, "commit": cause.commit, "revert": cause.revert}
            problem.update((name, value) for name, value in change_keys.items() if value)
            if cause.effects:
                problem["effects"] = _shorten_names(cause.effects, _NAMES_SHOWN)
        return {
            **document,
            "revision": self.revision,
            "compared_with": self.compared_with,
            "mended": _format_causes(self.mended),
            **({"reverted": _format_causes(self.reverted)} if self.reverted else {}),
            "still_there": _format_causes(self.still_there),
            "unrelated": _format_causes(self.unrelated),
            "removed": _shorten_names(self.removed, _REMOVED_SHOWN),
            "observed": self.observed,
            "coverage": self.coverage.to_json(),
            "pending": list(self.pending[:_NAMES_SHOWN]),
        }

    def remarks(self) -> Iterator[str]:
        """Yield the lines about resolved, pre-existing, unrelated and pending items."""
        kinds = {
            "resolved": self.mended,
            "reverted, not checked again": self.reverted,
            "still there": self.still_there,
            "not caused by this change": self.unrelated,
        }
        yield from (
            f"{label}: {'; '.join(_format_causes(causes))}" for label, causes in kinds.items() if causes
        )
        if self.removed:
            yield f"removed: {'; '.join(_shorten_names(self.removed, _REMOVED_SHOWN))}"
        label = "not applied" if self.has_settled else "not settled"
        yield from (f"{label}: {pending}" for pending in self.pending[:_NAMES_SHOWN])
        if rest := self.pending[_NAMES_SHOWN:]:
            yield f"{label}: {len(rest):,} more"
        yield from self.coverage.format_lines()


def _format_causes(causes: Sequence[Cause]) -> list[str]:
    names = [
        f"{cause.object}: {format_reason(cause.reason)}" if cause.object else cause.message
        for cause in causes
    ]
    return _shorten_names(names, _NAMES_SHOWN)


def _shorten_names(names: Sequence[str], limit: int) -> list[str]:
    more = len(names) - limit
    return [*map(text.first_line, names[:limit]), *([f"{more:,} more"] if more > 0 else ())]


@dataclass(frozen=True, slots=True)
class Evidence:
    """The inputs to a verdict.

    Attributes:
        look: The last observation of the cluster.
        digests: The summaries of the health check and, if there was one, of the scenario run.
        failed_command: The error of the verified command; "" if it succeeded or there was none.
        starts: Returns the objects that a scenario directly depends on.
        left_out: The scenarios that the change affects but that were not run.
        scenario_advice: How to run the scenarios that the options exclude; "" if they exclude none.
    """

    look: ClusterObservation
    digests: Sequence[Digest]
    scenarios: Sequence[Scenario]
    history: GitHistory
    target: TargetCommit | None = None
    failed_command: str = ""
    starts: PathStartFinder = field(default=lambda _: ())
    left_out: tuple[NotJudged, ...] = ()
    scenario_advice: str = ""


def decide(evidence: Evidence) -> Verification:
    """Decide the verdict after the wait for the cluster has ended."""
    observation, target, failed_command = evidence.look, evidence.target, evidence.failed_command
    attribution = Attribution(observation.comparison, evidence.history, evidence.scenarios, evidence.starts)
    verification = compare(
        observation.comparison,
        evidence.digests,
        evidence.scenarios,
        observation.pending,
        is_unrelated=partial(relevance.is_unrelated, attribution),
    )
    verification = replace(
        verification, warnings=tuple(map(attribution.attribute_warning, verification.warnings))
    )
    new_problems = tuple(
        attribution.attribute(entry)
        for entry in verification.problems
        if not applied.is_outdated(observation, entry)
    )
    outcome = applied.classify_deliveries(observation)
    pending = (
        *(f"{name}: {reason}" for name, reason in observation.pending.items()),
        *(() if new_problems else outcome.unapplied),
    )
    colour = verification.colour
    if new_problems or failed_command:
        colour = "red"
    elif pending or not observation.is_final:
        colour = "unknown"
    return replace(
        verification,
        place=f"{verification.place}, at {abbreviate_sha(target.commit)}" if target else verification.place,
        colour=colour,
        problems=new_problems,
        flaws=(*verification.flaws, *([failed_command] if new_problems and failed_command else ())),
        gaps=_deduplicate_gaps((*evidence.left_out, *verification.gaps, *outcome.gaps)),
        constant_gaps=relevance.filter_constant_gaps(verification.gaps, observation.comparison),
        revision=target.commit if target else "",
        pending=pending,
        failed_command=failed_command,
        observed=observed.summarize_coverage(observation.snapshot, evidence.scenarios, evidence.left_out),
        removed=observation.comparison.removed,
        has_settled=not observation.pending,
        coverage=measure_coverage(
            observation.snapshot,
            observation.comparison,
            evidence.scenarios,
            evidence.starts,
            new_failures={scenario for entry in new_problems for scenario in entry.scenarios},
            advice="Fix the problems, and verify again." if new_problems else evidence.scenario_advice,
        ),
    )


def compare(
    comparison: Comparison,
    digests: Sequence[Digest],
    scenarios: Sequence[Scenario],
    moving: Collection[str] = (),
    *,
    is_unrelated: Callable[[DigestEntry], bool] = lambda _: False,
) -> Verification:
    """Compare these runs' findings with the baseline. ``moving`` lists the objects still in progress.

    ``is_unrelated`` identifies the findings that the baseline lacks only because it did not check for them.
    """
    entries = _deduplicate_entries(
        entry for digest in digests for entry in digest.problems if not entry.cause.accepted
    )
    entries_with_age = [(entry, _classify_age(comparison, entry)) for entry in entries]
    unrelated_entries = [entry for entry, age in entries_with_age if age == "new" and is_unrelated(entry)]
    new_entries = [
        entry for entry, age in entries_with_age if age == "new" and entry not in unrelated_entries
    ]
    new_problems = tuple(
        entry for entry in new_entries if comparison.would_have_shown(entry.cause, entry.scenarios)
    )
    unobserved = [entry for digest in digests for entry in digest.unobserved]
    unrun_journeys = {one.id for one in scenarios if one.is_custom and one.verdict is Verdict.NOT_RUN}
    # These may be regressions, but the results before or after the change are too incomplete to tell.
    undecided = (
        *(
            entry
            for entry in unobserved
            if _casts_doubt_on_change(comparison, entry) or not unrun_journeys.isdisjoint(entry.scenarios)
        ),
        *(entry for entry in new_entries if entry not in new_problems),
        *_find_lost_results(comparison, scenarios, unobserved),
    )
    old_flaws = comparison.repeated.run_reasons if comparison.repeated else ()
    # A new problem explains the errors of its run. An old problem must not hide them, or the result would be green.
    unexplained = (
        digest for digest in digests if not any(entry in new_problems for entry in digest.problems)
    )
    flaws = tuple(flaw for digest in unexplained for flaw in digest.flaws if flaw not in old_flaws)
    # The digest of a failed journey has the cluster's other problems as warnings.
    reported = {(entry.cause.object, entry.cause.reason) for entry in new_problems}
    warnings = _deduplicate_entries(
        entry
        for digest in digests
        for entry in digest.warnings
        if (entry.cause.object, entry.cause.reason) not in reported
    )
    gaps = (
        *(gap for digest in digests for gap in digest.gaps),
        *(_convert_to_gap(entry) for entry in unobserved if entry not in undecided),
    )
    digest_fields: dict[str, Any] = {
        member.name: getattr(digests[0], member.name) for member in fields(Digest)
    }
    return replace(
        Verification(**digest_fields),
        colour="red" if new_problems else "unknown" if undecided or flaws else "green",
        problems=new_problems,
        unobserved=undecided,
        flaws=flaws,
        warnings=(
            *map(relevance.convert_to_warning, unrelated_entries),
            *(entry for entry in warnings if _is_reported_warning(comparison, entry)),
        ),
        gaps=_deduplicate_gaps(gaps),
        unsupported=(),
        accepted=(),
        passes=_describe_baseline(comparison),
        compared_with=comparison.earlier.run.id if comparison.earlier else "",
        mended=tuple(_find_resolved(comparison, scenarios, moving)),
        still_there=tuple(entry.cause for entry, age in entries_with_age if age == "still there"),
        unrelated=tuple(entry.cause for entry, age in entries_with_age if age == "older"),
    )


def _is_reported_warning(comparison: Comparison, entry: DigestEntry) -> bool:
    is_open = is_among(entry.cause, [warning.cause for warning in comparison.state.warnings])
    return is_open or _classify_age(comparison, entry) == "new"


def _deduplicate_gaps(gaps: Iterable[NotJudged]) -> tuple[NotJudged, ...]:
    return tuple({gap.why: gap for gap in gaps}.values())


def _find_lost_results(
    comparison: Comparison, scenarios: Sequence[Scenario], unobserved: Sequence[DigestEntry]
) -> Iterator[DigestEntry]:
    """Report scenarios that passed before but were skipped or unsupported now, and so prove nothing."""
    decided = {result.id for result in scenarios if evaluate_scenario(result).verdict in CONCLUSIVE_VERDICTS}
    decided.update(scenario for entry in unobserved for scenario in entry.scenarios)
    if lost := tuple(scenario for scenario in comparison.must_pass if scenario not in decided):
        yield DigestEntry(
            Cause("", "", "The scenario passed before the change, but has no result after it."), lost
        )


def _deduplicate_entries(entries: Iterable[DigestEntry]) -> list[DigestEntry]:
    unique: dict[object, DigestEntry] = {}
    for entry in entries:
        unique.setdefault(get_finding_key(entry.cause) if entry.cause.object else entry.scenarios, entry)
    return list(unique.values())


def _classify_age(comparison: Comparison, entry: DigestEntry) -> Age:
    """Classify a finding by its confirmed cause, or else by its scenarios' earlier verdicts."""
    if not comparison.must_pass.keys().isdisjoint(entry.scenarios):
        return "new"
    is_confirmed = entry.cause.object and not (entry.cause.suspect or entry.cause.blamed)
    if is_confirmed and entry.cause.reason != CHANGED_REASON:
        ages = {comparison.age(scenario, entry.cause) for scenario in entry.scenarios or ("",)}
        return "still there" if "still there" in ages else "new" if "new" in ages else "older"
    return _classify_by_verdicts(comparison, entry)


def _classify_by_verdicts(comparison: Comparison, entry: DigestEntry) -> Age:
    """Classify a failure without a confirmed cause by comparing scenario verdicts."""
    if comparison.earlier is None or (entry.cause.object and not entry.scenarios):
        return comparison.age("", entry.cause)
    age = comparison.age(entry.scenarios[0], entry.cause) if entry.cause.object else "new"
    if age != "new" or comparison.has_snapshot_check(entry.scenarios):
        return age
    results = [comparison.earlier.last_result(scenario, entry.cause.affects) for scenario in entry.scenarios]
    failures = [result for result in results if result and result.verdict is Verdict.FAIL]
    if len(failures) < len(results) or any(
        comparison.earlier.is_outdated(failure, entry.cause) for failure in failures
    ):
        return "new"
    if not entry.cause.object:
        return "still there"
    # If the steps blamed other objects before, an additional object now fails. Otherwise the same failure was traced
    # differently.
    earlier_causes = [cause for result in failures for cause in result.diagnosis]
    is_additional_object = earlier_causes and all(
        cause.blamed and cause.object != entry.cause.object for cause in earlier_causes
    )
    return "new" if entry.cause.blamed and is_additional_object else "older"


def _casts_doubt_on_change(comparison: Comparison, entry: DigestEntry) -> bool:
    """Whether an unknown result casts doubt on the change. It does not if it was always unknown."""
    earlier = comparison.earlier
    if earlier is None or comparison.has_snapshot_check(entry.scenarios):
        return True
    return any(
        earlier.last_result(scenario) or not earlier.has_tried(scenario) for scenario in entry.scenarios
    )


def _convert_to_gap(entry: DigestEntry) -> NotJudged:
    count = len(entry.scenarios)
    return NotJudged(
        count, text.pluralize(count, "scenario"), text.first_line(entry.cause.statement), entry.scenarios
    )


def _find_resolved(
    comparison: Comparison, scenarios: Sequence[Scenario], in_progress: Collection[str]
) -> Iterator[Cause]:
    """Yield the earlier findings that were checked again, and whose objects have settled and have no finding."""
    if comparison.earlier is None:
        return
    failing = {
        get_finding_key(cause)[0] for result in scenarios for cause in (*result.diagnosis, *result.accepted)
    }
    warning_keys = {get_finding_key(cause) for result in scenarios for cause in result.warnings}
    resolved: dict[object, Cause] = {}
    for result in scenarios:
        if result.verdict not in CONCLUSIVE_VERDICTS:
            continue
        last_result = comparison.earlier.last_result(result.id)
        for cause in last_result.diagnosis if last_result else ():
            key = get_finding_key(cause)
            is_gone = key[0] not in {*failing, *in_progress} and key not in warning_keys
            is_covered = (
                has_checked_host(result, cause.affects)
                and not resolution.is_hidden(cause, scenarios)
                and resolution.evaluate_absence(cause, result, last_result) == "resolved"
            )
            # A check without subjects is unsupported, so its last failure may have ended before the baseline.
            had_ended = comparison.has_snapshot_check([result.id]) and key not in comparison.baseline_causes
            if is_gone and is_covered and not had_ended and cause.reason != CHANGED_REASON:
                resolved.setdefault(key, cause)
    yield from resolved.values()


def _describe_baseline(comparison: Comparison) -> str:
    if comparison.earlier is None:
        return "there is no run from before the change, so all problems are reported"
    compared = f"compared with the run of {text.format_display_time(comparison.earlier.run.started)}"
    if comparison.before is None:
        return f"{compared} (the changed objects could not be determined)"
    count = len(comparison.differences)
    return f"{compared} ({text.pluralize(count, 'object') if count else 'no object'} changed)"
