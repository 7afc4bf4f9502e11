"""Groups the failed scenarios of an evaluated run by root cause. All functions are pure.

`group_by_root_cause` makes one group for each diagnosed cause, adds the scenarios without a diagnosis, and sorts the
groups. Several passes then merge groups that describe the same failure, in this order:

1. TLS errors at a host join the broken certificate that explains them.
2. The same failure on every node becomes one group.
3. A "blamed" cause, which is only the object that a failed step named, joins a diagnosed ("traced") cause that
   covers all its scenarios and more.
4. An application's login failures join the most informative one.
5. A workload's pod failures become one group, and a cause that restates an earlier one joins it.
6. Causes that differ only in their object become one group.
"""

import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from clusterspec.core import text
from clusterspec.core.findings.excerpts import make_note, read_notes
from clusterspec.core.findings.slugs import format_reason
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.reports.evaluation import negative_tests, same_failure, same_fault, same_login
from clusterspec.reports.evaluation import working_hosts as passed_hosts
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.record.causes import cause_to_finding
from clusterspec.reports.record.model import Cause, Incident, Run, Scenario, Verdict
from clusterspec.reports.text import page_failure, step_failures

CONFIRMED = "confirmed"
SUSPECT = "suspect"
UNKNOWN = "unknown"
_CAUSE = "cause"
_MAX_COMPARED_CAUSES = 20
_Key = tuple[str, ...]
"""The key by which scenarios are grouped under one root cause.

A diagnosed cause has (`_CAUSE`, reason, object), and a cause with only a name (`_CAUSE`, slug). Without a cause,
the key is (scenario id,) for a failure, (title, "") for an impossible observation, and otherwise (reason,).
"""


@dataclass(frozen=True, slots=True)
class RootCause:
    """One cause, and every red scenario that it explains.

    Attributes:
        title: The cause in one line or, if no cause is known, the scenarios' common failure reason.
        incident: The cause's name ("slug"), description and remediation, or None if no cause is known.
        shown: The scenarios whose own observations show the cause.
        consequences: The scenarios that fail as a consequence of the cause.
        again: The command that reruns the first scenario.
        since: A sentence that says how long the first scenario has been failing.
        cause: The broken object and the evidence. None if unknown, and in runs saved by early releases.
        merged: The other causes that the output lists under this one.

    """

    title: str
    incident: Incident | None
    shown: tuple[ScenarioResult, ...]
    consequences: tuple[ScenarioResult, ...]
    again: str
    since: str
    cause: Cause | None = None
    merged: tuple[Cause, ...] = ()

    @property
    def certainty(self) -> str:
        """``confirmed``, ``suspect``, or ``unknown`` without a cause."""
        if self.incident is None:
            return UNKNOWN
        return SUSPECT if self.cause and self.cause.suspect else CONFIRMED

    @property
    def advice_label(self) -> str:
        """The label that introduces the advice."""
        return "To check" if self.certainty == SUSPECT else "To do"

    @property
    def affects(self) -> tuple[str, ...]:
        """The hosts that are down for users because of this cause."""
        return self.cause.affects if self.cause else ()

    @property
    def results(self) -> tuple[ScenarioResult, ...]:
        """All scenarios that this cause explains."""
        return (*self.shown, *self.consequences)

    @property
    def observations(self) -> tuple[str, ...]:
        """The observations of the failed steps, shown before the cause. Without a cause, ``title`` has them."""
        return step_failures.list_observations(self.results, self.cause) if self.incident else ()

    @property
    def rule_name(self) -> str:
        """The name of the rule; "" if nothing could be observed."""
        if self.cause:
            return self.cause.rule or format_reason(self.cause.reason)
        if self.incident:
            return format_reason(self.incident.slug)
        return step_failures.STEP_FAILED.reason if self.results[0].verdict is Verdict.FAIL else ""

    @property
    def clean_ups(self) -> int:
        """The number of these scenarios whose clean-up failed too."""
        return sum(bool(result.scenario.clean_up) for result in self.results)

    @property
    def command(self) -> str:
        """The known issue's reproduction command, if it has one and the cause is no more specific; else `again`."""
        is_more_specific = self.cause is not None and self.cause.reason != self.cause.slug
        return (self.incident.reproduce if self.incident and not is_more_specific else "") or self.again


def group_by_root_cause(run: Run, judged: RunEvaluation, *, by_fault: bool = True) -> tuple[RootCause, ...]:
    """Group the failed scenarios under each of their causes.

    Causes that affect users come first, then other known causes, each ordered by the number of scenarios explained.
    Causes that describe the same failure are merged at the position of the first.

    With ``by_fault``, passes 4 to 6 apply, and errors from negative tests are not suspects. A comparison with a
    baseline must turn this off, or an old problem could absorb a new one.
    """
    incidents = {incident.slug: incident for incident in run.incidents}
    since = {result.scenario.id: failure.since for failure in judged.failures for result in failure.results}
    failed_results = [result for result in judged.results if result.red]
    if by_fault:
        failed_results = [
            negative_tests.drop_provoked_suspects(result, run.scenarios) for result in failed_results
        ]
    groups, causes = _group_by_diagnosis(failed_results)
    # A scenario without a diagnosis joins the first diagnosed group whose cause has the same name.
    key_of_name: dict[_Key, _Key] = {
        (_CAUSE, occurrences[0].name): key for key, occurrences in reversed(causes.items())
    }
    for result in failed_results:
        if not result.scenario.diagnosis:
            key = _make_group_key(result)
            groups.setdefault(key_of_name.get(key, key), []).append(result)
    root_causes = (
        _build_root(run, key, group, incidents, since, _merge_causes(causes.get(key, [])))
        for key, group in groups.items()
    )
    merged = _merge_explained(sorted(root_causes, key=_rank), _explains_tls_errors)
    merged = _merge_node_failures(merged, same_failure.get_node_names(run))
    merged = _merge_explained(merged, _covers_blamed_cause)
    if by_fault:
        merged = _merge_login_failures(merged, same_login.LoginMatcher(run.settings))
    working_hosts = passed_hosts.list_working_hosts(result.scenario for result in judged.results)
    merged = [_without_working_hosts(root, working_hosts) for root in merged]
    return tuple(_merge_equal(_merge_related(merged)) if by_fault else merged)


def _merge_related(root_causes: Sequence[RootCause]) -> list[RootCause]:
    """Merge each root into an earlier one about the same workload's pods, or one that it restates."""
    merged: list[RootCause] = []
    workloads: dict[str, int] = {}
    may_be_restated: dict[int, Cause] = {}
    for root in root_causes:
        cause, position = root.cause, len(merged)
        rule = cause_to_finding(cause).rule if cause and not cause.suspect else None
        if cause and rule and rule.check == "workloads":
            position = workloads.setdefault(cause.object, position)
        elif cause:
            restated = (
                index for index, other in may_be_restated.items() if same_fault.restates(other, cause)
            )
            position = next(restated, position)
        if cause and position < len(merged) and (first := merged[position].cause):
            merged[position] = _join_roots(merged[position], [root], same_fault.combine_related(first, cause))
        else:
            merged.append(root)
            # The comparison is quadratic, and thousands of causes are not one fault anyway.
            if cause and len(may_be_restated) < _MAX_COMPARED_CAUSES:
                may_be_restated[position] = cause
    return merged


def _merge_equal(root_causes: Sequence[RootCause]) -> list[RootCause]:
    """Merge the roots that differ only in their object, at the position of the first."""
    groups: dict[object, list[RootCause]] = {}
    for index, root in enumerate(root_causes):
        # Merging would hide repository locations, and the other failures of a workload.
        stands_alone = root.merged or any(scenario.findings for scenario in _list_scenarios(root))
        key = same_fault.make_key(root.cause) if root.cause and not stands_alone else None
        groups.setdefault(key or index, []).append(root)
    return [
        _join_roots(
            first, others, same_fault.combine_equal(first.cause, [o.cause for o in others if o.cause])
        )
        if first.cause and others
        else first
        for first, *others in groups.values()
    ]


def _join_roots(first: RootCause, others: Sequence[RootCause], cause: Cause) -> RootCause:
    roots = (first, *others)
    shown = {result.scenario.id: result for root in roots for result in root.shown}
    consequences = {result.scenario.id: result for root in roots for result in root.consequences}
    return replace(
        first,
        cause=cause,
        shown=tuple(shown.values()),
        consequences=tuple(result for name, result in consequences.items() if name not in shown),
        merged=(*first.merged, *(root.cause for root in others if root.cause)),
    )


def _without_working_hosts(root: RootCause, working_hosts: frozenset[str]) -> RootCause:
    if root.cause is None:
        return root
    cause = passed_hosts.drop_working_hosts(root.cause, _list_scenarios(root), working_hosts)
    return replace(root, cause=cause)


def _explains_tls_errors(root: RootCause, other: RootCause) -> bool:
    if root.cause is None or (other.cause is None and other.incident):
        return False
    return same_failure.follows_from_tls(root.cause, other.cause, _list_scenarios(other))


def _covers_blamed_cause(root: RootCause, other: RootCause) -> bool:
    """Return whether `other` is only blamed by steps, and its scenarios are a strict subset of `root`'s scenarios.

    Scenarios that share a possible cause are one problem, whichever object each failed step named.
    """
    if not (root.cause and other.cause and other.cause.blamed) or root.cause.blamed:
        return False
    return {result.scenario.id for result in other.results} < {result.scenario.id for result in root.results}


def _merge_explained(
    root_causes: Sequence[RootCause], explains: Callable[[RootCause, RootCause], bool]
) -> list[RootCause]:
    """Make the scenarios of each root consequences of a root that explains it, at the earlier of both positions."""
    slots: list[RootCause | None] = list(root_causes)
    for index in range(len(slots)):
        other = slots[index]
        for position, root in enumerate(slots):
            if other and root and position != index and explains(root, other):
                slots[min(position, index)] = _with_consequences(root, other)
                slots[max(position, index)] = None
                break
    return [root for root in slots if root]


def _with_consequences(root: RootCause, other: RootCause) -> RootCause:
    listed_ids = {result.scenario.id for result in root.results}
    new_results = (result for result in other.results if result.scenario.id not in listed_ids)
    cause = root.cause
    if cause and other.cause and not other.cause.suspect:
        cause = replace(cause, evidence=(*cause.evidence, f"Related: {other.cause.statement}"))
        if other.cause.slug and not other.affects:
            # A related known issue, such as an edited Secret, is shown as the change that led to the failure.
            cause = replace(cause, change=cause.change or other.cause.statement)
    return replace(root, cause=cause, consequences=(*root.consequences, *new_results))


def _merge_login_failures(
    root_causes: Sequence[RootCause], matcher: same_login.LoginMatcher
) -> list[RootCause]:
    """Merge an application's login failures into the most informative one, and list the others as its effects."""
    ranked_logins: list[tuple[int, int, Cause]] = []
    for index, root in enumerate(root_causes):
        if root.cause and (rank := same_login.rank_login_failure(root.cause)) is not None:
            ranked_logins.append((rank, index, root.cause))
    merged = dict(enumerate(root_causes))
    independent_causes: dict[int, Cause] = {}
    for _, index, cause in sorted(ranked_logins):
        scenarios = _list_scenarios(root_causes[index])
        candidates = [
            other_index
            for other_index, other_cause in independent_causes.items()
            if matcher.explains(other_cause, _list_scenarios(root_causes[other_index]), cause, scenarios)
        ]
        if len(candidates) != 1:  # two candidates are ambiguous
            independent_causes[index] = cause
            continue
        root = _with_consequences(merged[candidates[0]], merged.pop(index))
        if root.cause:
            effects = (*root.cause.effects, f"{cause.object} ({format_reason(cause.reason)})")
            root = replace(root, cause=replace(root.cause, effects=tuple(dict.fromkeys(effects))))
        merged[candidates[0]] = root
    return [*merged.values()]


def _list_scenarios(root: RootCause) -> list[Scenario]:
    return [result.scenario for result in root.results]


def _merge_node_failures(root_causes: Sequence[RootCause], nodes: frozenset[str]) -> list[RootCause]:
    """Merge the roots of a failure that occurs on every node into one."""
    roots_by_failure: dict[object, dict[str, RootCause]] = {}
    for root in root_causes:
        if node_and_key := same_failure.get_node_failure_key(root.cause):
            node, failure = node_and_key
            roots_by_failure.setdefault(failure, {})[node] = root
    merged = list(root_causes)
    for by_node in roots_by_failure.values():
        if len(nodes) > 1 and nodes <= by_node.keys():
            first, *others = by_node.values()
            merged[merged.index(first)] = _combine_node_roots(first, others)
            merged = [root for root in merged if not any(root is other for other in others)]
    return merged


def _combine_node_roots(first: RootCause, others: Sequence[RootCause]) -> RootCause:
    all_roots = (first, *others)
    first_cause, *causes = (root.cause for root in all_roots if root.cause)
    cause = replace(
        first_cause,
        message=f"all {len(all_roots)} nodes fail in the same way: {first_cause.message}",
        evidence=(*first_cause.evidence, *(f"Also affected: {cause.statement}" for cause in causes)),
        affects=tuple(dict.fromkeys(host for root in all_roots for host in root.affects)),
    )
    return replace(_join_roots(first, others, cause), title=cause.headline)


def _group_by_diagnosis(
    failed_results: Sequence[ScenarioResult],
) -> tuple[dict[_Key, list[ScenarioResult]], dict[_Key, list[Cause]]]:
    """Return the scenarios of each cause, and each scenario's own record of that cause."""
    # If another scenario traced a known issue to a specific reason on the same object, group both under it.
    traced_reasons = {
        (cause.slug, cause.object): cause.reason
        for result in failed_results
        for cause in result.scenario.diagnosis
        if cause.slug != cause.reason
    }
    groups: dict[_Key, list[ScenarioResult]] = {}
    causes: dict[_Key, list[Cause]] = {}
    for result in failed_results:
        for cause in result.scenario.diagnosis:
            reason = traced_reasons.get((cause.name, cause.object), cause.reason)
            # A known issue forms a single group, even if it occurs on several objects.
            key = (_CAUSE, reason, "" if reason == cause.slug else cause.object)
            if cause.blamed and result.scenario.is_custom and cause.object.startswith("Host "):
                key += (cause.message,)  # different wrong responses of one host need not be related
            causes.setdefault(key, []).append(cause)
            group = groups.setdefault(key, [])
            if not group or group[-1] is not result:
                group.append(result)
    return groups, causes


def find_unrelated_problems(judged: RunEvaluation, root_causes: Iterable[RootCause]) -> tuple[Cause, ...]:
    """Return the problems that were seen during failures but explain none of them."""
    failed = [result.scenario for result in judged.results if result.red]
    # The diagnoses also contain the causes that were merged into another root.
    causes = [cause for scenario in failed for cause in scenario.diagnosis]
    causes += [root.cause for root in root_causes if root.cause]
    explained_objects = {cause.object for cause in causes if not cause.blamed}
    others = (cause for scenario in failed for cause in scenario.also_broken)
    return tuple({cause.object: cause for cause in others if cause.object not in explained_objects}.values())


def _rank(root: RootCause) -> tuple[object, ...]:
    """Sort traced causes first, then confirmed ones, then outages, then by the number of scenarios explained."""
    is_untraced = root.incident is None or bool(root.cause and root.cause.blamed)
    only_blamed = [result for result in root.results if _only_blames(result.scenario)]
    explained = len(root.results) - (0 if is_untraced else len(only_blamed))
    return is_untraced, root.certainty == SUSPECT, not root.affects, -explained


def _only_blames(scenario: Scenario) -> bool:
    return bool(scenario.diagnosis) and all(cause.blamed for cause in scenario.diagnosis)


def _merge_causes(causes: Sequence[Cause]) -> Cause | None:
    """Merge several records of one cause: keep the most certain and detailed, with all affected hosts."""
    if not causes:
        return None
    best = min(
        causes, key=lambda cause: (cause.blamed, cause.suspect, -len(cause.path), -len(cause.evidence))
    )
    others = list(dict.fromkeys(cause.object for cause in causes if cause.object != best.object))
    also_affected = [f"Also affected: {text.join_with_and(others)}"] if others else []
    same_object = [cause for cause in causes if cause.object == best.object]
    notes = (str(make_note(note)) for cause in same_object for note in read_notes(cause.evidence))
    return replace(
        best,
        evidence=tuple(dict.fromkeys((*best.evidence, *notes, *also_affected))),
        effects=tuple(dict.fromkeys(effect for cause in same_object for effect in cause.effects)),
        latent=all(cause.latent for cause in same_object),
        affects=tuple(dict.fromkeys(_describe_host(host) for cause in causes for host in cause.affects)),
    )


def _describe_host(host: str) -> str:
    """Replace a scenario's temporary hostname, which means nothing to users, with a description."""
    return "new websites" if "-clusterspec-" in host else host


def list_run_reasons(judged: RunEvaluation, root_causes: Iterable[RootCause]) -> tuple[str, ...]:
    """Return the run-level failure reasons, except failed clean-ups that are already shown under a root."""
    already_shown = {
        text.ensure_full_stop(describe_clean_up_failure(result.scenario))
        for root in root_causes
        for result in root.results
        # Leftover test data needs manual clean-up, whatever the root cause is.
        if result.scenario.clean_up and "Data may be left behind" not in result.scenario.clean_up
    }
    return tuple(reason for reason in judged.run_reasons if reason not in already_shown)


def describe_clean_up_failure(scenario: Scenario) -> str:
    """Return the error message for a scenario whose clean-up failed."""
    return f"The clean-up of “{scenario.name}” failed: {scenario.clean_up}"


def _build_root(
    run: Run,
    key: tuple[str, ...],
    group: list[ScenarioResult],
    incidents: Mapping[str, Incident],
    since: Mapping[str, str],
    cause: Cause | None,
) -> RootCause:
    first = group[0]
    if cause and (journey := page_failure.summarize_journey(first.scenario, cause)):
        cause = replace(cause, message=journey)
    slug = cause.name if cause else _get_cause_slug(first.scenario)
    incident = (incidents.get(slug) or Incident(slug)) if slug else None
    if cause and incident:
        # A known issue's remediation may restore or delete data, so never suggest it for a mere suspect.
        remediation = cause.remediation or ("" if cause.suspect else incident.cure)
        incident = replace(incident, cause=cause.headline, cure=remediation)
    if incident:
        title = incident.cause or slug
    elif len(key) == 1:  # a failure without a cause, or a common reason; see `_Key`
        title = step_failures.describe_failure(first)
    else:  # the key says why no observation was possible
        title = text.ensure_full_stop(key[0])
    return RootCause(
        title=title,
        incident=incident,
        shown=tuple(result for result in group if result.scenario.causes or not slug),
        consequences=tuple(result for result in group if slug and not result.scenario.causes),
        again=build_rerun_command(run, first.scenario),
        since=since.get(first.scenario.id, ""),
        cause=cause,
    )


def _get_cause_slug(scenario: Scenario) -> str:
    return scenario.root or next(iter(scenario.causes), "")


def _make_group_key(result: ScenarioResult) -> tuple[str, ...]:
    """Return a result's grouping key. A failure without a known cause forms its own group."""
    if slug := _get_cause_slug(result.scenario):
        return _CAUSE, slug
    if result.verdict is Verdict.FAIL:
        return (result.scenario.id,)
    for step in result.scenario.steps:
        if obstacle := _describe_cannot_observe(step.fact):
            return obstacle, ""
    return (result.reason,)


def _describe_cannot_observe(fact: Any) -> str:
    """Say where a request was sent from and why it was impossible; "" unless `fact` is a stored `CannotObserve`."""
    fields = mapping_or_empty(fact, "fields")
    if "because" not in fields or "vantage" not in fields:
        return ""
    return f"No observation was possible from {fields['vantage']}: {fields['because']}"


def build_rerun_command(run: Run, scenario: Scenario) -> str:
    """Return the command that runs a scenario again."""
    if run.command.startswith(("clusterspec check", "clusterspec decisions")):
        return run.command  # these commands run without an inventory
    if run.provider == "throwaway":
        return run.command  # `clusterspec run` with the same inventory would reach production
    if run.target == "repository":
        return shlex.join(["clusterspec", "decisions"])
    if run.target == "lab" or not run.inventory:
        return shlex.join(["clusterspec", "lab", "run", scenario.id])
    profile = [] if "conformance" in scenario.tags else ["--profile=all"]
    return shlex.join(["clusterspec", "run", f"--inventory={run.inventory}", *profile, scenario.id])
