"""Compares two runs by their findings: one scenario covers all workloads, so its verdict hides a further failure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Generic, Protocol, TypeVar

from clusterspec.reports.model import Verdict

CHANGED = "Changed"
"""The reason of a suspect that is only known to have changed. It is a guess at a cause, and no finding."""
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


@dataclass(frozen=True, slots=True)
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


def compare_findings(before: Iterable[T], after: Iterable[T]) -> Compared[T]:
    """Sort the findings of two looks at the same objects by object and reason."""
    old, new = ({identity(finding): finding for finding in side} for side in (before, after))
    return Compared(
        new=tuple(finding for key, finding in new.items() if key not in old),
        mended=tuple(finding for key, finding in old.items() if key not in new),
        still_there=tuple(finding for key, finding in new.items() if key in old),
    )


def of_scenarios(causes: Mapping[str, Iterable[Named]]) -> tuple[Seen, ...]:
    """Return each finding once. causes: by the id of each scenario that has failed."""
    scenarios: dict[tuple[str, str], dict[str, None]] = {}
    for scenario, own in causes.items():
        for cause in own:
            if cause.reason != CHANGED:
                scenarios.setdefault(identity(cause), {})[scenario] = None
    return tuple(Seen(*key, tuple(ids)) for key, ids in scenarios.items())


def compare_runs(
    before: Iterable[Seen], after: Iterable[Seen], then: Mapping[str, Verdict], now: Mapping[str, Verdict]
) -> Compared[Seen]:
    """Sort the findings of two runs with these verdicts. One is new or mended only if both runs have looked for it."""
    before, after = tuple(before), tuple(after)
    found = compare_findings(before, after)
    new = [finding for finding in found.new if _would_have_shown(finding, before, then)]
    mended = [finding for finding in found.mended if _would_have_shown(finding, after, now)]
    unknown = (finding for finding in (*found.new, *found.mended) if finding not in (*new, *mended))
    return Compared(tuple(new), tuple(mended), found.still_there, tuple(unknown))


def _would_have_shown(finding: Seen, others: Iterable[Seen], verdicts: Mapping[str, Verdict]) -> bool:
    """A scenario that has failed without a known cause may have failed by this one."""
    explained = {scenario for other in others for scenario in other.scenarios}
    return any(
        verdicts.get(scenario) in _DECIDED and (verdicts[scenario] is Verdict.PASS or scenario in explained)
        for scenario in finding.scenarios
    )
