"""Decides which findings and unchecked items (gaps) are relevant to a change."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from clusterspec.check.websites import promises
from clusterspec.core.findings.ref import Ref
from clusterspec.core.scenario_ids import POD_DRY_RUN
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.record.model import NotJudged
from clusterspec.verify.memory import undoing
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.verdicts.attribution import Attribution
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.faults import AttributedEntry

_NO_EARLIER_RESULT_NOTE = "none is known, and no earlier run has checked this, so the problem may be old"
_INTERNET_GAP = "access from the internet"
"""The subject of a gap that names every host, although it only describes the machine that runs the checks."""
_ALREADY_COMPARED_SCENARIOS = frozenset({POD_DRY_RUN, promises.URGENT_ALERTS, promises.STILL_SERVED})
"""`Comparison` has already related the findings of these scenarios to the change."""


def is_unrelated(attribution: Attribution, entry: DigestEntry) -> bool:
    """Whether a finding has neither an earlier result nor a related change."""
    comparison = attribution.comparison
    earlier, scenarios = comparison.earlier, entry.scenarios
    if earlier is None or comparison.before is None or not scenarios:
        return False
    if comparison.has_snapshot_check(scenarios) or not _ALREADY_COMPARED_SCENARIOS.isdisjoint(scenarios):
        return False
    if any(earlier.last_result(name) or comparison.is_unresolved(name, entry.cause) for name in scenarios):
        return False
    return not isinstance(attribution.attribute(entry), AttributedEntry)


def convert_to_warning(entry: DigestEntry) -> DigestEntry:
    """Return an unrelated finding as a warning, so that it is seen once in full."""
    return replace(
        entry, cause=replace(entry.cause, warning=True, change=_NO_EARLIER_RESULT_NOTE, commit="", revert="")
    )


def _find_open_problems(comparison: Comparison, entry: DigestEntry) -> list[OpenProblem]:
    baseline = comparison.earlier.run.id if comparison.earlier else ""
    return [
        problem
        for problem in comparison.state.problems
        if problem.baseline != baseline
        and any(problem.matches(name, entry.cause) for name in entry.scenarios)
    ]


def stops_scenarios(comparison: Comparison, entry: DigestEntry) -> bool:
    """Whether a problem should stop the run. An already open problem must not, or it would hide every later fault."""
    return not _find_open_problems(comparison, entry)


def list_objects_with_open_problems(comparison: Comparison, observed: Sequence[DigestEntry]) -> set[str]:
    """Return the changed objects behind the open problems that have just been observed again."""
    problems = (problem for entry in observed for problem in _find_open_problems(comparison, entry))
    return {name for problem in problems for name in undoing.list_blamed_objects(problem)}


def build_selection_options(comparison: Comparison, profile: str, blamed: Collection[str]) -> list[str]:
    """Return the pytest options that select the scenarios of the objects that earlier changes left open."""
    for_all_scenarios, for_journeys = comparison.series.list_selected(profile, blamed)
    return [
        *(f"--also-touched={ref}" for ref in for_all_scenarios),
        *(f"--journeys-of={ref}" for ref in for_journeys),
    ]


def filter_constant_gaps(gaps: Sequence[NotJudged], comparison: Comparison) -> tuple[NotJudged, ...]:
    """Return the gaps that the baseline also had, and that name no object or host that the change affects."""
    results = comparison.earlier.run.scenarios if comparison.earlier else ()
    baseline_names_by_reason = {gap.why: set(gap.names) for result in results for gap in result.not_judged}
    changed_kinds = {
        difference.object.kind for difference in comparison.series.include(comparison.differences)
    }

    def is_affected(name: str) -> bool:
        ref = Ref.read(name)
        return name in changed_kinds or comparison.touches(ref if ref.name else Ref("Host", "", name))

    return tuple(
        gap
        for gap in gaps
        if gap.what.startswith(_INTERNET_GAP)
        or (
            gap.why in baseline_names_by_reason
            and baseline_names_by_reason[gap.why].issuperset(gap.names)
            and not any(map(is_affected, gap.names))
        )
    )
