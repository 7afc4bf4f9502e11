"""Derives the one verdict of a run from its record. Exit statuses and all reports use it. All functions are pure.

If the run has a `Conclusion`, that decides. Otherwise the first match does:

1. red: a scenario failed.
2. unknown: the run did not finish, or has doubts.
3. red: a pinned scenario is missing (unless the run was narrowed to less than its profile), is unsupported or planned
   although it is pinned to run, or is a known failure that passes.
4. unknown: a scenario is unknown or was not run. That includes one that was recorded as passed although its steps were
   not. A planned scenario counts only if the suite's own code failed.
5. red, but unknown for a check: the suite itself has a problem, a scenario was recorded twice (a retry must not hide a
   failure), or no scenario passed.
6. green.

A planned scenario that passes only adds a note to the run. A known failure is caused by the known issue that the
pins file names, or only by findings that the user lists in ``[[accepted]]``. Known failures are counted separately,
as neither green nor red.
"""

import difflib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.core import text
from clusterspec.core.findings.catalogue import list_names
from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.evaluation import changes, failed_step, findings, pins, selection, throwaway, trends
from clusterspec.reports.evaluation.changes import Changes
from clusterspec.reports.evaluation.named_products import ProductSubstitutes
from clusterspec.reports.evaluation.pins import PLANNED
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.evaluation.states import StateTable, build_table
from clusterspec.reports.record import api_permissions
from clusterspec.reports.record.model import CHECK, RED, Incident, Pin, Run, Scenario, Step, Verdict
from clusterspec.reports.record.past import PastRun

NOTHING_PASSED = "No scenario passed."
REQUIRES_TAG_PREFIX = "requires:"
BUILT_TAG = "built"
"""The tag that `cluster.built` gives a planned scenario."""
PROFILES = ("bootstrap", "conformance", "disruptive", "decision", PLANNED)
TIERS = ("smoke", "readonly", "next-node")
"""Tags that select a part of the profiles."""
_RED_VERBS = {
    Verdict.FAIL: ("fails", "fail"),
    Verdict.UNKNOWN: ("could not be observed", "could not be observed"),
    Verdict.NOT_RUN: ("was not run", "were not run"),
}


@dataclass(frozen=True, slots=True)
class Failure:
    """One failed scenario, or several with the same reason. ``since`` says how long they have been failing."""

    verdict: Verdict
    reason: str
    results: tuple[ScenarioResult, ...]
    since: str = ""


@dataclass(frozen=True, slots=True)
class KnownCause:
    """A known cause, and the scenarios that it explains.

    ``incident`` describes the known issue. ``seen`` is true if observations confirm it, and false if it is only a
    candidate.
    """

    incident: Incident
    seen: bool
    scenarios: tuple[Scenario, ...]


@dataclass(frozen=True, slots=True)
class RunEvaluation:
    """The evaluation of one run.

    Attributes:
        sentence: The result in one sentence.
        why_red: All reasons why the run is not green: ``run_reasons``, followed by the numbers of red scenarios. For
            a run with a conclusion, its items that are not green.
        run_reasons: The reasons for failing that belong to no single scenario.
        attention: Notes for the reader that do not fail the run.
        counts: The number of scenarios with each verdict, excluding known failures.
        known: The known failures.
        unsupported: The names of unsupported scenarios, keyed by the capability that the cluster lacks.
        before: The state of the cluster before this run.
        later: The runs that schedules have made since this run began, newest first.

    """

    verdict: Verdict
    sentence: str
    why_red: tuple[str, ...]
    run_reasons: tuple[str, ...]
    attention: tuple[str, ...]
    counts: Mapping[Verdict, int]
    results: tuple[ScenarioResult, ...]
    failures: tuple[Failure, ...]
    causes: tuple[KnownCause, ...]
    planned_passing: tuple[ScenarioResult, ...]
    known: tuple[ScenarioResult, ...]
    unsupported: Mapping[str, tuple[str, ...]]
    changes: Changes
    before: StateTable
    later: Sequence[PastRun] = ()
    _derived: dict[object, Any] = field(
        default_factory=dict[object, Any], init=False, repr=False, compare=False
    )

    def derived[T](self, derive: Callable[[Run, RunEvaluation], T], run: Run) -> T:
        """Return ``derive(run, self)``, which is computed once for all documents of the evaluated run."""
        if derive not in self._derived:
            self._derived[derive] = derive(run, self)
        return self._derived[derive]

    @property
    def red(self) -> bool:
        """Whether the run counts as failed."""
        return self.verdict is not Verdict.PASS

    @property
    def colour(self) -> str:
        """The verdict as "green", "red" or "unknown"."""
        return self.verdict.colour


def evaluate_run(run: Run, history: Sequence[PastRun] = (), later: Sequence[PastRun] = ()) -> RunEvaluation:
    """Evaluate a run. ``history`` and ``later`` hold other runs of the same cluster, newest first."""
    before = build_table(history)
    results = tuple(
        _mark_known(
            evaluate_scenario(changes.drop_older_changes(scenario, before)), run.pins.get(scenario.id)
        )
        for scenario in throwaway.attribute_skipped_scenarios(run)
    )
    if run.kind != CHECK:
        substitutes = ProductSubstitutes(run)
        results = tuple(
            replace(result, substitutes=substitutes.describe(result.scenario)) for result in results
        )
    known = tuple(result for result in results if result.known)
    counts = dict.fromkeys(Verdict, 0) | Counter(result.verdict for result in results if not result.known)
    mismatches, notes = ([], []) if run.kind == CHECK else pins.compare(run, results)
    run_reasons = [*_list_run_reasons(run, results, counts), *mismatches]
    notes += () if run.is_attempt else _list_notes(run, results)
    passing = tuple(result for result in results if result.planned_passes)
    if passing:
        names = text.join_with_and([f"“{result.scenario.name}”" for result in passing])
        subject = (
            "A planned scenario passes" if len(passing) == 1 else f"{len(passing)} planned scenarios pass"
        )
        notes = [
            f"{subject}: {names}. To enforce it, add it to cluster.built, or remove it from cluster.planned.",
            *notes,
        ]
    if conclusion := run.conclusion:
        verdict, sentence = conclusion.verdict, text.ensure_full_stop(conclusion.headline)
        why_red = [f"{item.name}: {item.evidence}" for item in conclusion.items if item.verdict.red]
        why_red = why_red or [sentence][: verdict.red]
    else:
        verdict = _decide_run_verdict(run, counts, run_reasons, mismatches)
        left_out = 0 if run.kind == CHECK else run.left_out
        summary = _summarize_counts(counts, verdict, run_reasons, left_out, len(known))
        sentence = throwaway.extend_sentence(summary, run)
        why_red = [*run_reasons, *_describe_failure_counts(counts)]
    return RunEvaluation(
        verdict=verdict,
        sentence=sentence,
        why_red=tuple(why_red),
        run_reasons=tuple(run_reasons),
        attention=tuple(notes),
        counts=counts,
        results=results,
        failures=_group_failures(results, before),
        causes=_collect_known_causes(run, results),
        planned_passing=passing,
        known=known,
        unsupported=_group_unsupported(results),
        changes=changes.compare(
            run,
            {result.scenario.id: result.verdict for result in results},
            before,
            findings.extract_from_results(results),
        ),
        before=before,
        later=later,
    )


def is_planned(tags: Iterable[str]) -> bool:
    """Whether the tags mark an item that is not built yet."""
    tag_names = {_strip_at_sign(tag) for tag in tags}
    return PLANNED in tag_names and BUILT_TAG not in tag_names


def is_accepted(scenario: Scenario) -> bool:
    """Return whether the failure has a confirmed cause and all its causes are accepted."""
    causes = scenario.diagnosis
    return any(not cause.suspect for cause in causes) and all(cause.accepted for cause in causes)


def profiles_for_tags(tags: Iterable[str]) -> tuple[str, ...]:
    """The profiles of a scenario with these tags; a planned one is only planned."""
    tag_names = {_strip_at_sign(tag) for tag in tags}
    return (
        (PLANNED,) if PLANNED in tag_names else tuple(profile for profile in PROFILES if profile in tag_names)
    )


def evaluate_scenario(scenario: Scenario) -> ScenarioResult:
    """Return a scenario's final verdict, which may differ from the recorded one."""
    verdict, reason = scenario.verdict, scenario.reason
    if contradiction := _find_contradiction(scenario):
        verdict, reason = Verdict.UNKNOWN, contradiction
    passes = False
    if is_planned(scenario.tags) and not scenario.broken:
        passes = verdict is Verdict.PASS
        verdict = Verdict.PLANNED
        reason = "It is planned, and it passes." if passes else reason or "It is not built yet."
    step = failed_step.find_failed_step(scenario)
    if verdict is not Verdict.PASS and not reason:
        reason = _derive_reason(step, verdict)
    if step is None or verdict not in RED:
        return ScenarioResult(scenario, verdict, text.ensure_full_stop(reason), passes)
    vantages = (observation.vantage for observation in reversed(step.observations) if observation.vantage)
    return ScenarioResult(
        scenario,
        verdict,
        text.ensure_full_stop(reason),
        expected=step.expected or step.text,
        observed=step.observed or text.first_line(step.error),
        vantage=step.vantage or next(vantages, ""),
    )


def _mark_known(result: ScenarioResult, pin: Pin | None) -> ScenarioResult:
    """Mark a failure as known if its cause is the pinned known issue, or if all its causes are accepted."""
    if result.verdict is Verdict.FAIL and is_accepted(result.scenario):
        return replace(result, known=True)
    if pin is None or pin.expected != pins.KNOWN_FAILURE or result.verdict is not Verdict.FAIL:
        return result
    causes = result.scenario.causes
    return replace(result, known=any(pin.why in list_names(cause) for cause in causes))


def _find_contradiction(scenario: Scenario) -> str:
    """Why the recorded verdict is not credible; ``""`` if it is."""
    if scenario.verdict is Verdict.PASS:
        if not scenario.steps:
            return "The scenario was recorded as passed, but without a step."
        for step in scenario.steps:
            if step.verdict is not Verdict.PASS:
                return f"The scenario was recorded as passed, but the step “{step.text}” is {step.verdict.value}."
        tags = {_strip_at_sign(tag) for tag in scenario.tags}
        if "readonly" in tags and (writes := api_permissions.list_beyond_readonly(scenario.rights, tags)):
            return f"It has the tag @readonly, but needed permission to {text.join_with_and(writes)}."
    if scenario.verdict is Verdict.PLANNED and not is_planned(scenario.tags):
        return "The scenario was recorded as planned, but does not have the tag @planned."
    if (
        scenario.verdict is Verdict.UNSUPPORTED
        and not scenario.reason
        and not _list_required_capabilities(scenario)
    ):
        return "The scenario was recorded as unsupported, but without a missing capability."
    return ""


def _derive_reason(step: Step | None, verdict: Verdict) -> str:
    if verdict is Verdict.UNSUPPORTED:
        return "The target lacks a capability that the scenario needs."
    if step is None:
        return "No reason was recorded."
    return text.first_line(step.error) or f"The step “{step.text}” is {step.verdict.value}."


def _list_run_reasons(
    run: Run, results: Sequence[ScenarioResult], counts: Mapping[Verdict, int]
) -> list[str]:
    """Return the reasons why the run as a whole is not green, apart from its pins."""
    reasons = [*_report_unfinished(run), *map(text.ensure_full_stop, (*run.doubts, *run.problems))]
    for phase in run.phases:
        if phase.outcome == "failed":
            detail = f": {phase.detail}" if phase.detail else ""
            subject = f"The unit {phase.unit} of {phase.layer} did not become ready"
            if run.provider == throwaway.PROVIDER:
                subject = f"{throwaway.BLOCKED.capitalize()} {phase.unit}"
            reasons.append(text.ensure_full_stop(f"{subject}{detail}"))
    if run.is_attempt:
        return reasons
    if not results:
        reasons.append("The run is empty: no scenario was recorded.")
    elif not counts[Verdict.PASS] and not _list_accepted(results):
        reasons.append(NOTHING_PASSED)
    reasons += [
        f"The scenario {name} was recorded {times} times; a rerun is not a verdict."
        for name, times in Counter(result.scenario.id for result in results).items()
        if times > 1
    ]
    return reasons


def _list_accepted(results: Sequence[ScenarioResult]) -> list[Scenario]:
    return [result.scenario for result in results if result.known and is_accepted(result.scenario)]


def _list_notes(run: Run, results: Sequence[ScenarioResult]) -> list[str]:
    """Return the notes that do not fail the run."""
    notes = [
        f"{scenario.id} fails only because of accepted findings: it is neither green nor red."
        for scenario in _list_accepted(results)
    ]
    notes += (*run.notes, *_report_unmatched_acceptances(run))
    if run.faults:
        notes.append(
            f"Injected for this run: {text.join_with_and(list(run.faults))}. The run is excluded from the history."
        )
    if left_out := selection.describe_left_out(run, (*PROFILES, *TIERS)):
        notes.append(left_out)
    return notes


def _report_unmatched_acceptances(run: Run) -> Iterator[str]:
    """Yield a sentence for each entry of ``[[accepted]]`` that matches nothing, with the most similar finding."""
    matched = {entry for scenario in run.scenarios for entry in scenario.matched}
    causes = (cause for scenario in run.scenarios for cause in (*scenario.diagnosis, *scenario.warnings))
    finding_names = (
        {(name := f"{cause.object}: {format_reason(cause.reason)}").lower(): name for cause in causes}
        if run.acceptances
        else {}
    )
    for entry in dict.fromkeys(run.acceptances if run.finished else ()):
        if entry not in matched:
            similar = difflib.get_close_matches(entry.lower(), finding_names, n=1, cutoff=0.8)
            hint = f"; did you mean “{finding_names[similar[0]]}”?" if similar else "."
            yield f"The [[accepted]] entry “{entry}” matches nothing in this {run.kind or 'run'}{hint}"


def _report_unfinished(run: Run) -> list[str]:
    if run.interrupted:
        # The message of an error for the user has its advice on a separate line.
        reason, _, advice = run.interrupted.partition("\n  to do: ")
        next_step = f" Next: {text.ensure_full_stop(advice)}" if advice else ""
        what = "The command ended without a result" if run.is_attempt else "The run was interrupted"
        return [f"{what}: {text.ensure_full_stop(reason)}{next_step}"]
    if run.finished:
        return []
    if run.is_attempt:
        return ["The run did not finish: the command is still running, or was killed."]
    last = f"; its last event was at {text.format_display_time(run.updated)}" if run.updated else ""
    return [f"The run did not finish{last}."]


def _decide_run_verdict(
    run: Run, counts: Mapping[Verdict, int], run_reasons: Sequence[str], pin_mismatches: Sequence[str]
) -> Verdict:
    is_reliable = run.is_complete and not run.doubts
    # A lab that does not come up may be this machine's fault, but a user's failed build is the result of the test.
    is_unbuilt = run.provider == "existing" and any(phase.outcome == "failed" for phase in run.phases)
    if counts[Verdict.FAIL] or ((pin_mismatches or is_unbuilt) and is_reliable):
        return Verdict.FAIL
    if counts[Verdict.UNKNOWN]:
        return Verdict.UNKNOWN
    if counts[Verdict.NOT_RUN]:
        return Verdict.NOT_RUN
    if not run_reasons:
        return Verdict.PASS
    return Verdict.FAIL if is_reliable and run.kind != CHECK else Verdict.UNKNOWN


def _describe_failure_counts(counts: Mapping[Verdict, int]) -> list[str]:
    return [
        f"{text.pluralize(counts[verdict], 'scenario')} {singular if counts[verdict] == 1 else plural}."
        for verdict, (singular, plural) in _RED_VERBS.items()
        if counts[verdict]
    ]


def _summarize_counts(
    counts: Mapping[Verdict, int],
    verdict: Verdict,
    run_reasons: Sequence[str],
    left_out: int,
    known_failures: int,
) -> str:
    """The verdict in one sentence, such as "27 of 30 scenarios pass; 2 fail; 1 could not be observed.".

    Scenarios that are neither green nor red are not among the 30. They are appended, and "All" is then avoided.
    Scenarios outside the selection are not counted.
    """
    passed = counts[Verdict.PASS]
    expected = passed + sum(counts[one] for one in RED)
    if not expected:
        return run_reasons[0] if run_reasons else "No scenario was expected to pass."
    red = _format_counts(*((counts[one], *verbs) for one, verbs in _RED_VERBS.items()))
    neutral = _format_counts(
        (known_failures, "is known to fail", "are known to fail"),
        (counts[Verdict.UNSUPPORTED], "did not apply", "did not apply"),
        (counts[Verdict.PLANNED], "is planned", "are planned"),
    )
    verb = "passes" if passed == 1 else "pass"
    if red:
        opening = f"{passed:,} of {text.pluralize(expected, 'scenario')} {verb}"
    elif neutral:
        opening = f"{text.pluralize(passed, 'scenario')} {verb}"
    elif passed == 1:
        opening = "The selected scenario passes" if left_out else "The only scenario passes"
    else:
        opening = f"All {passed:,} selected scenarios pass" if left_out else f"All {passed:,} scenarios pass"
    if run_reasons and not red:
        opening += f", but the run is {verdict.colour}"
    return f"{'; '.join((opening, *red, *neutral))}."


def _format_counts(*counts: tuple[int, str, str]) -> list[str]:
    return [f"{count:,} {singular if count == 1 else plural}" for count, singular, plural in counts if count]


def _group_failures(results: Sequence[ScenarioResult], before: StateTable) -> tuple[Failure, ...]:
    """Return one entry per failed scenario, and one per reason for unknown and not-run scenarios."""
    groups: dict[tuple[Verdict, str], list[ScenarioResult]] = {}
    for result in results:
        if result.red:
            scenario_key = result.scenario.id if result.verdict is Verdict.FAIL else ""
            groups.setdefault((result.verdict, scenario_key or result.reason), []).append(result)
    order = (Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN)
    return tuple(
        Failure(verdict, group[0].reason, tuple(group), _describe_streak(group[0], before))
        for (verdict, _), group in sorted(groups.items(), key=lambda item: order.index(item[0][0]))
    )


def _describe_streak(result: ScenarioResult, before: StateTable) -> str:
    """Describe how long a scenario has been failing, and whether it has regressed or is flapping."""
    if (state := before.states.get(result.scenario.id)) is None:
        return trends.describe_failure_streak((), is_first=True) if before.runs else ""
    tendency = trends.classify_scenario_trend(state.id, reversed(state.runs), result.verdict)
    return f"{trends.describe_failure_streak(state.failures)} {tendency}".strip()


def _collect_known_causes(run: Run, results: Sequence[ScenarioResult]) -> tuple[KnownCause, ...]:
    """Return the confirmed causes of red scenarios, followed by the candidates.

    Confirmed causes are ordered by the number of scenarios for which each is the most certain cause. The known issues
    that could fail a scenario are candidates if it has no cause beyond what its failed step reported (`blamed`).
    """
    catalogue = {incident.slug: incident for incident in run.incidents}
    confirmed: dict[str, list[Scenario]] = {}
    candidates: dict[str, list[Scenario]] = {}
    primary_counts = Counter[str]()
    for scenario in (result.scenario for result in results if result.verdict in RED):
        primary_counts.update(scenario.causes[:1])
        for slug in scenario.causes:
            confirmed.setdefault(slug, []).append(scenario)
        blamed = {cause.reason for cause in scenario.diagnosis if cause.blamed}
        if blamed.issuperset(scenario.causes):
            for slug in scenario.incidents:
                candidates.setdefault(slug, []).append(scenario)
    unconfirmed = {slug: scenarios for slug, scenarios in candidates.items() if slug not in confirmed}
    slugs = sorted(confirmed, key=lambda slug: (-primary_counts[slug], -len(confirmed[slug])))
    slugs += sorted(unconfirmed, key=lambda slug: -len(unconfirmed[slug]))
    scenarios_by_slug = confirmed | unconfirmed
    return tuple(
        KnownCause(catalogue.get(slug) or Incident(slug), slug in confirmed, tuple(scenarios_by_slug[slug]))
        for slug in slugs
    )


def _group_unsupported(results: Sequence[ScenarioResult]) -> dict[str, tuple[str, ...]]:
    by_capability: dict[str, list[str]] = {}
    for result in results:
        if result.verdict is Verdict.UNSUPPORTED:
            for capability in _list_required_capabilities(result.scenario) or (result.reason,):
                by_capability.setdefault(capability, []).append(result.scenario.name)
    return {capability: tuple(names) for capability, names in sorted(by_capability.items())}


def _list_required_capabilities(scenario: Scenario) -> tuple[str, ...]:
    tag_names = (_strip_at_sign(tag) for tag in scenario.tags)
    return tuple(
        tag.removeprefix(REQUIRES_TAG_PREFIX) for tag in tag_names if tag.startswith(REQUIRES_TAG_PREFIX)
    )


def _strip_at_sign(tag: str) -> str:
    return tag.removeprefix("@")
