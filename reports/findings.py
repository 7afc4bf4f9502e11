"""Compares two runs by their findings: one scenario covers all workloads, so its verdict hides a further failure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from clusterspec.findings.catalogue import former_reasons
from clusterspec.reports.judged import Result
from clusterspec.reports.model import Cause, Verdict

CHANGED = "Changed"
"""The reason of a suspect that is only known to have changed."""
# What a scenario makes has the id of its run in its name.
_OF_ONE_RUN = re.compile(r"clusterspec-[0-9a-f]{8}(?:-[\w-]+)?")
_DECIDED = frozenset({Verdict.PASS, Verdict.FAIL})


class Named(Protocol):
    """A finding or a cause."""

    @property
    def object(self) -> object:
        """What is broken."""

    @property
    def reason(self) -> str:
        """Why, in one word."""
        ...


T = TypeVar("T", bound=Named)


@dataclass(frozen=True)
class Compared(Generic[T]):
    """Findings by what has become of them.

    unknown: those of either run that the other could not have had, since it has not decided their scenarios.
    """

    new: tuple[T, ...] = ()
    mended: tuple[T, ...] = ()
    still_there: tuple[T, ...] = ()
    unknown: tuple[T, ...] = ()


@dataclass(frozen=True, slots=True)
class Seen:
    """A finding of a run, and the ids of the scenarios that fail by it."""

    object: str
    reason: str
    scenarios: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.object}: {self.reason}"


def identity(finding: Named) -> tuple[str, str]:
    """Return what is equal for one finding in two runs."""
    return _OF_ONE_RUN.sub("clusterspec-*", str(finding.object)), finding.reason


def identities(finding: Named) -> set[tuple[str, str]]:
    """Return those by which an earlier run may have it: in that release, its rule may have had another reason."""
    subject, reason = identity(finding)
    return {(subject, name) for name in (reason, *former_reasons(reason))}


def is_among(finding: Named, earlier: Iterable[Named]) -> bool:
    """Whether an earlier run with these findings had this one."""
    return not identities(finding).isdisjoint(map(identity, earlier))


def compare_findings(before: Iterable[T], after: Iterable[T]) -> Compared[T]:
    """Sort the findings of two looks at the same objects by object and reason."""
    old, new = ({identity(finding): finding for finding in side} for side in (before, after))
    old = {_renamed(key, new): finding for key, finding in old.items()}
    return Compared(
        new=tuple(finding for key, finding in new.items() if key not in old),
        mended=tuple(finding for key, finding in old.items() if key not in new),
        still_there=tuple(finding for key, finding in new.items() if key in old),
    )


def _renamed(old: tuple[str, str], new: Mapping[tuple[str, str], Named]) -> tuple[str, str]:
    namesakes = () if old in new else (key for key in new if key[0] == old[0])
    return next((key for key in namesakes if old in identities(new[key])), old)


def of_results(results: Iterable[Result]) -> tuple[Seen, ...]:
    """Return the findings of a judged run: the confirmed causes of its failures that the owner does not accept."""
    failed = (result.scenario for result in results if result.verdict is Verdict.FAIL)
    return _each_once((scenario.id, cause) for scenario in failed for cause in scenario.diagnosis)


def of_document(scenarios: Iterable[Mapping[str, Any]]) -> tuple[Seen, ...]:
    """Return the same of the scenarios in a ``results.json``; one of an early release has none."""
    return _each_once(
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


def _each_once(causes: Iterable[tuple[str, Cause]]) -> tuple[Seen, ...]:
    scenarios: dict[tuple[str, str], dict[str, None]] = {}
    for scenario, cause in causes:
        # What a step only blames is none: a run that traces the same failure further, or less far, has mended nothing.
        if not (cause.suspect or cause.blamed or cause.accepted):
            scenarios.setdefault(identity(cause), {})[scenario] = None
    return tuple(Seen(*key, tuple(ids)) for key, ids in scenarios.items())


def compare_runs(
    before: Iterable[Seen], after: Iterable[Seen], then: Mapping[str, Verdict], now: Mapping[str, Verdict]
) -> Compared[Seen]:
    """Sort the findings of two runs with these verdicts. One is new or mended only if both runs have looked for it."""
    before, after = tuple(before), tuple(after)
    found = compare_findings(before, after)
    new = [finding for finding in found.new if would_have_shown(finding, before, then)]
    mended = [finding for finding in found.mended if would_have_shown(finding, after, now)]
    unknown = (finding for finding in (*found.new, *found.mended) if finding not in (*new, *mended))
    return Compared(tuple(new), tuple(mended), found.still_there, tuple(unknown))


def would_have_shown(finding: Seen, others: Iterable[Seen], verdicts: Mapping[str, Verdict]) -> bool:
    """Whether a run with these findings and verdicts has looked for it. A failure without a known cause may hide it."""
    explained = {scenario for other in others for scenario in other.scenarios}
    return any(
        verdicts.get(scenario) in _DECIDED and (verdicts[scenario] is Verdict.PASS or scenario in explained)
        for scenario in finding.scenarios
    )


def document(found: Compared[Seen]) -> dict[str, list[dict[str, object]]]:
    """Return them as JSON values."""
    return {
        name: [
            {"object": finding.object, "reason": finding.reason, "scenarios": list(finding.scenarios)}
            for finding in getattr(found, name)
        ]
        for name in ("new", "mended", "still_there", "unknown")
    }
