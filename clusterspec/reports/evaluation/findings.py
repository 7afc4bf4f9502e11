"""Compares the findings of two runs.

Verdicts are not enough: one scenario covers all workloads, so a second failure does not change its verdict.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from clusterspec.core.findings.catalogue import list_former_reasons
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Cause, Verdict

CHANGED_REASON = "Changed"
"""The reason given to an object that is a possible cause only because it changed recently."""
# Objects created by a scenario have the run id in their name.
_RUN_SPECIFIC_NAME = re.compile(r"clusterspec-[0-9a-f]{8}(?:-[\w-]+)?")
_DECIDED = frozenset({Verdict.PASS, Verdict.FAIL})


class FindingLike(Protocol):
    """A finding or a cause."""

    @property
    def object(self) -> object:
        """The broken object."""

    @property
    def reason(self) -> str:
        """The one-word failure reason."""
        ...


@dataclass(frozen=True)
class FindingComparison[T: FindingLike]:
    """Findings classified as new, resolved (``mended``), still present or unknown.

    A finding is ``unknown`` if only one run has it and the other run has no result for its scenarios.
    """

    new: tuple[T, ...] = ()
    mended: tuple[T, ...] = ()
    still_there: tuple[T, ...] = ()
    unknown: tuple[T, ...] = ()


@dataclass(frozen=True, slots=True)
class RunFinding:
    """A finding of a run, with the ids of the scenarios that it fails."""

    object: str
    reason: str
    scenarios: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.object}: {self.reason}"


def get_finding_key(finding: FindingLike) -> tuple[str, str]:
    """Return the key that identifies a finding across runs."""
    return _RUN_SPECIFIC_NAME.sub("clusterspec-*", str(finding.object)), finding.reason


def get_finding_keys(finding: FindingLike) -> set[tuple[str, str]]:
    """Return all keys of a finding, including its rule's names in earlier releases."""
    subject, reason = get_finding_key(finding)
    return {(subject, name) for name in (reason, *list_former_reasons(reason))}


def is_among(finding: FindingLike, earlier: Iterable[FindingLike]) -> bool:
    """Return whether ``earlier`` contains this finding, also under a former name of its rule."""
    return not get_finding_keys(finding).isdisjoint(map(get_finding_key, earlier))


def compare_findings[T: FindingLike](before: Iterable[T], after: Iterable[T]) -> FindingComparison[T]:
    """Classify the findings of two snapshots, matching them by object and reason."""
    old, new = ({get_finding_key(finding): finding for finding in side} for side in (before, after))
    old = {_find_current_key(key, new): finding for key, finding in old.items()}
    return FindingComparison(
        new=tuple(finding for key, finding in new.items() if key not in old),
        mended=tuple(finding for key, finding in old.items() if key not in new),
        still_there=tuple(finding for key, finding in new.items() if key in old),
    )


def _find_current_key(old: tuple[str, str], new: Mapping[tuple[str, str], FindingLike]) -> tuple[str, str]:
    """Return the key that an earlier finding has now, which differs if its rule was renamed."""
    if old in new:
        return old
    return next((key for key in new if key[0] == old[0] and old in get_finding_keys(new[key])), old)


def extract_from_results(results: Iterable[ScenarioResult]) -> tuple[RunFinding, ...]:
    """Return a run's findings: the causes of its failures that are confirmed and not accepted."""
    failed = (result.scenario for result in results if result.verdict is Verdict.FAIL)
    return _deduplicate((scenario.id, cause) for scenario in failed for cause in scenario.diagnosis)


def extract_from_document(scenarios: Iterable[Mapping[str, Any]]) -> tuple[RunFinding, ...]:
    """Return the findings of the scenarios in a ``results.json``. Early releases stored none."""
    return _deduplicate(
        (
            str(scenario["id"]),
            Cause(
                str(cause["object"]),
                str(cause["reason"]),
                suspect=bool(cause.get("suspect")),
                accepted=str(cause.get("accepted", "")),
                blamed=bool(cause.get("blamed")),
            ),
        )
        for scenario in scenarios
        if Verdict(scenario["verdict"]) is Verdict.FAIL
        for cause in scenario.get("diagnosis", ())
    )


def _deduplicate(causes: Iterable[tuple[str, Cause]]) -> tuple[RunFinding, ...]:
    scenarios: dict[tuple[str, str], dict[str, None]] = {}
    for scenario, cause in causes:
        # A `suspect` cause is unconfirmed. A `blamed` cause is only the object that the failed step named. Ignore
        # those too, or tracing the same failure to a deeper cause in the next run would look like a fix.
        if not (cause.suspect or cause.blamed or cause.accepted):
            scenarios.setdefault(get_finding_key(cause), {})[scenario] = None
    return tuple(RunFinding(*key, tuple(ids)) for key, ids in scenarios.items())


def compare_runs(
    before: Iterable[RunFinding],
    after: Iterable[RunFinding],
    then: Mapping[str, Verdict],
    now: Mapping[str, Verdict],
) -> FindingComparison[RunFinding]:
    """Classify the findings of two runs. A finding is new or fixed only if both runs checked for it.

    ``before`` and ``then`` are the findings and the scenario verdicts of the earlier run. ``after`` and ``now`` are
    the same for the later run.
    """
    before, after = tuple(before), tuple(after)
    comparison = compare_findings(before, after)
    new = [finding for finding in comparison.new if would_have_shown(finding, before, then)]
    fixed = [finding for finding in comparison.mended if would_have_shown(finding, after, now)]
    unknown = (finding for finding in (*comparison.new, *comparison.mended) if finding not in (*new, *fixed))
    return FindingComparison(tuple(new), tuple(fixed), comparison.still_there, tuple(unknown))


def would_have_shown(
    finding: RunFinding, others: Iterable[RunFinding], verdicts: Mapping[str, Verdict]
) -> bool:
    """Return whether a run would have reported this finding. An unexplained failure may hide it.

    ``others`` and ``verdicts`` are the findings and the scenario verdicts of that run.
    """
    explained = {scenario for other in others for scenario in other.scenarios}
    return any(
        verdicts.get(scenario) in _DECIDED and (verdicts[scenario] is Verdict.PASS or scenario in explained)
        for scenario in finding.scenarios
    )


def encode_comparison(comparison: FindingComparison[RunFinding]) -> dict[str, list[dict[str, object]]]:
    """Return a comparison as JSON values."""
    return {
        name: [
            {"object": finding.object, "reason": finding.reason, "scenarios": list(finding.scenarios)}
            for finding in getattr(comparison, name)
        ]
        for name in ("new", "mended", "still_there", "unknown")
    }
