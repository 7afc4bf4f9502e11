"""Known causes of failures, and the evidence that identifies them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Protocol, TypeVar, cast

from clusterspec.diagnosis import facts
from clusterspec.diagnosis.scenario import Name
from clusterspec.renamed import formerly

T = TypeVar("T")
CHAPTER, NONE = 2, 4


class Finding(Protocol):
    """A violation of a decision in the owner's repository (`reports.model.Finding`)."""

    @property
    def rule(self) -> str:
        """The slug of the rule."""
        ...

    @property
    def object(self) -> str:
        """The Kubernetes object, as "KIND NAMESPACE/NAME"; may be empty."""
        ...

    @property
    def level(self) -> str:
        """Either "violation" or "unknown"."""
        ...

    @property
    def waived(self) -> str:
        """The reason of its waiver; "" without one."""
        ...

    @property
    def aspect(self) -> str:
        """The violated requirement of a rule that has several; may be empty."""
        ...


@formerly(looks="snapshots", look="snapshot")
@dataclass(frozen=True, slots=True)
class Evidence:
    """The evidence of one failed scenario.

    observed: the facts of its observations, and the last observation of a failed wait (`diagnosis.facts`).
    snapshots: the snapshot of each chapter after the failure, by type.
    findings: the violations of the scenario's decision in the owner's repository.
    """

    scenario: Name
    observed: tuple[facts.JSON, ...] = ()
    snapshots: Mapping[type, object] = field(default_factory=dict[type, object])
    findings: tuple[Finding, ...] = ()

    def facts(self, kind: type[T]) -> tuple[T, ...]:
        """Return the observed values of a probe's type, in order."""
        return tuple(facts.facts(list(self.observed), kind))

    def snapshot(self, kind: type[T]) -> T | None:
        """Return the snapshot of a chapter; None without one."""
        return cast("T | None", self.snapshots.get(kind))


def never(_evidence: Evidence) -> bool:
    """Match nothing: no observation identifies this cause."""
    return False


def nothing(_evidence: Evidence) -> frozenset[str]:
    """Return no host."""
    return frozenset()


def contradicted(evidence: Evidence) -> bool:
    """Tell whether the owner's repository violates the scenario's decision."""
    return any(each.level == "violation" and not each.waived for each in evidence.findings)


def contradicted_in(aspect: str) -> Callable[[Evidence], bool]:
    """Return a match: the repository violates this requirement of the decision."""
    return lambda evidence: any(
        each.aspect == aspect and each.level == "violation" and not each.waived for each in evidence.findings
    )


def on(kind: type[T], match: Callable[[T], bool]) -> Callable[[Evidence], bool]:
    """Return a match on a chapter's snapshot; without a snapshot it is false."""

    def matches(evidence: Evidence) -> bool:
        found = evidence.snapshot(kind)
        return found is not None and match(found)

    return matches


def either(*matches: Callable[[Evidence], bool]) -> Callable[[Evidence], bool]:
    """Return a match that is true when one of these is."""
    return lambda evidence: any(each(evidence) for each in matches)


@formerly(cure="remediation")
@dataclass(frozen=True, slots=True)
class KnownIssue:
    """One known cause.

    matches: tells from typed facts whether this is the cause; false when they were not observed.
    about: the scenarios that it can explain beside those that its faults turn red, as patterns of `Name.matches`.
    closes: returns the public hosts that clients cannot use because of it.
    underlies: nodes and pods fail in its wake, so it precedes the other causes that match.
    reproduce: the command that reproduces it in the lab, or "".
    unproven: why no fault reproduces it, or "".
    """

    slug: str
    symptom: str
    cause: str
    remediation: str
    matches: Callable[[Evidence], bool] = never
    about: tuple[str, ...] = ()
    closes: Callable[[Evidence], frozenset[str]] = nothing
    underlies: bool = False
    reproduce: str = ""
    unproven: str = ""

    def names(self, scenario: Name) -> bool:
        """Tell whether `about` has the scenario's id, and not only its feature or chapter."""
        return any(each.partition("[")[0] == scenario.id for each in self.about)

    def explains(self, scenario: Name) -> bool:
        """Tell whether this is a possible cause for a scenario."""
        return self.breadth(scenario) < NONE

    def breadth(self, scenario: Name) -> int:
        """Return how `about` has a scenario: 0 by its id, 1 its feature, `CHAPTER`, 3 by "*"; `NONE` if not."""
        return min((_breadth(each) for each in self.about if scenario.matches(each)), default=NONE)


def _breadth(pattern: str) -> int:
    place = pattern.partition("[")[0]
    return 3 if place == "*" else CHAPTER if place.endswith("*") else int("/" in place)


Table = tuple[KnownIssue, ...]


# Former names.
Incident = KnownIssue
