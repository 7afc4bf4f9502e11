"""Known causes of failures, and the evidence that identifies them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, is_dataclass, replace
from typing import TypeVar, cast

from clusterspec.diagnosis import facts
from clusterspec.diagnosis.scenario import Name
from clusterspec.findings import catalogue
from clusterspec.findings.finding import Finding as ObjectFinding
from clusterspec.findings.ref import Ref
from clusterspec.reports.model import Violation

T = TypeVar("T")
CHAPTER = 2
ANY_SCENARIO = 3
NONE = 4
EACH = "*"
"""In `KnownIssue.object` and `KnownIssue.host`: each value that it finds."""
_KEY = re.compile(r"\{([\w.-]+)\}")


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
    findings: tuple[Violation, ...] = ()

    def facts(self, kind: type[T]) -> tuple[T, ...]:
        """Return the observed values of a probe's type, in order."""
        return tuple(facts.facts(list(self.observed), kind))

    def named(self, kind: type[T]) -> dict[str, T]:
        """Return those that a step has recorded in a table, by their keys, such as host names."""
        tables = (cast("dict[str, facts.JSON]", each) for each in self.observed if isinstance(each, dict))
        return {key: one for each in tables for key in each for one in facts.facts(each[key], kind)}

    def snapshot(self, kind: type[T]) -> T | None:
        """Return the snapshot of a chapter; None without one."""
        return cast("T | None", self.snapshots.get(kind))


Finds = Callable[[Evidence], Iterable[object]]


def never(_evidence: Evidence) -> bool:
    """Match nothing: no observation identifies this cause."""
    return False


def always(_evidence: Evidence) -> bool:
    """Confirm every match: the observation that identifies this cause has no other explanation."""
    return True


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


def within(kind: type[T], find: Callable[[T], Iterable[object]]) -> Finds:
    """Return what finds objects in a chapter's snapshot."""
    return lambda evidence: () if (found := evidence.snapshot(kind)) is None else find(found)


def among(kind: type[T], wrong: Callable[[T], object]) -> Finds:
    """Return what finds the wrong ones among the observed values of a type."""
    return lambda evidence: filter(wrong, evidence.facts(kind))


def either(*matches: Callable[[Evidence], bool]) -> Callable[[Evidence], bool]:
    """Return a match that is true when one of these is."""
    return lambda evidence: any(each(evidence) for each in matches)


@dataclass(frozen=True, slots=True)
class KnownIssue:
    """A detector for one known cause. `findings.slugs` assigns it the rule under which it is reported.

    cause: what a match establishes. If `observation` is set, it is only the likely explanation, and is labelled so.
    observation: what a match establishes, if `cause` goes beyond that.
    remediation: what to do. It is given only for a confirmed cause, because it may restore, delete or open something.
    inspection: what to do while it is only a suspect: a step that only looks. It may have keys of the inventory in
        braces, `{name}` for the name of the object, and `{describe}` for the command that describes it.
    confirms: tells whether a match is proven; otherwise it is a suspect. That a port cannot be reached proves nothing.
    describes: returns the observation with its actual and expected values, or "" to use the fixed text.
    matches: tells from typed facts whether this is the cause; false when they were not observed.
    about: the scenarios that it can explain beside those that its faults turn red, as patterns of `Name.matches`.
    closes: returns the public hosts that clients cannot use because of it.
    underlies: nodes and pods fail in its wake, so it precedes the other causes that match.
    reproduce: the command that reproduces it in the lab, or "".
    unproven: why no fault reproduces it, or "".
    finds: returns the objects with this issue, as values of probes or by name; if there is one, the issue matches too.
    object: its object, with keys of the inventory in braces, and `*` for each one that `finds` returns.
    host: likewise, the only website that it concerns. A found value with `hosts`, such as an Ingress, names its own.
    hides: likewise, the objects whose findings are only its symptoms.
    reasons: the only reasons of traced causes that it can be behind; empty for any.
    is_structural: it lies between objects, so that a finding of one of them does not say what its remediation mends.
    breaks_tls: it belongs to a broken certificate of one of its hosts, if that is seen too.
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
    finds: Finds = nothing
    object: str = ""
    hides: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()
    inspection: str = ""
    confirms: Callable[[Evidence], bool] = always
    describes: Callable[[Evidence], str] | None = None
    host: str = ""
    is_structural: bool = False
    breaks_tls: bool = False
    observation: str = ""

    def __post_init__(self) -> None:
        if self.finds is not nothing:
            found = either(self.matches, lambda evidence: bool(list(self.finds(evidence))))
            object.__setattr__(self, "matches", found)

    def format_message(self, observed: str = "") -> str:
        """Return the observation, followed by the likely cause if there is one."""
        if self.observation:
            return f"{observed or self.observation} Likely cause: {self.cause}"
        return observed or self.cause

    def findings(self, evidence: Evidence, settings: Mapping[str, str]) -> tuple[ObjectFinding, ...]:
        """Return it for each of its objects. settings: the keys of the inventory with their values."""
        pattern = filled(self.object, settings)
        found = {_named(pattern, value): value for value in self.finds(evidence)} or {pattern.strip(" *"): ""}
        message = self.format_message(self.describes(evidence) if self.describes else "")
        return tuple(
            ObjectFinding(
                Ref.read(name),
                self.slug,
                message,
                self.remediation,
                rule=catalogue.rule_of_slug(self.slug),
                slug=self.slug,
                hosts=self._hosts(value, settings),
                symptom="tls" if self.breaks_tls else "",
            ).quoting(*([str(value)] if is_dataclass(value) else []))
            for name, value in found.items()
        )

    def _hosts(self, value: object, settings: Mapping[str, str]) -> tuple[str, ...]:
        if self.host:
            return (filled(self.host, settings).replace(EACH, str(value)),)
        return tuple(getattr(value, "hosts", ()))

    def as_suspect(self, finding: ObjectFinding, settings: Mapping[str, str]) -> ObjectFinding:
        """Return one of its findings as a suspect, with the step that only looks in place of the remediation."""
        words = {
            **settings,
            "name": finding.object.name,
            "describe": finding.object.kubectl("describe"),
        }
        return replace(finding, suspect=True, remediation=filled(self.inspection, words))

    def can_be_behind(self, traced: ObjectFinding) -> bool:
        """Tell whether it can be the cause of what was traced."""
        names = (traced.reason, *(traced.rule.former_reasons if traced.rule else ()))
        return not self.reasons or any(name in self.reasons for name in names)

    def names(self, scenario: Name) -> bool:
        """Tell whether `about` has the scenario's id, and not only its feature or chapter."""
        return any(each.partition("[")[0] == scenario.id for each in self.about)

    def explains(self, scenario: Name) -> bool:
        """Tell whether this is a possible cause for a scenario."""
        return self.breadth(scenario) < NONE

    def breadth(self, scenario: Name) -> int:
        """Return how `about` has a scenario: 0 by its id, 1 its feature, `CHAPTER`, 3 by "*"; `NONE` if not."""
        return min((_breadth(each) for each in self.about if scenario.matches(each)), default=NONE)


def of(usual: str, *issues: KnownIssue, inspection: str = "") -> tuple[KnownIssue, ...]:
    """Return a chapter's known issues; those without an object or an inspection have the chapter's."""
    return tuple(
        replace(issue, object=issue.object or usual, inspection=issue.inspection or inspection)
        for issue in issues
    )


def filled(pattern: str, settings: Mapping[str, str]) -> str:
    """Return the name of an object with the inventory's values for its keys in braces."""
    return _KEY.sub(lambda key: settings.get(key[1]) or _usual(key[1]), pattern)


def _usual(key: str) -> str:
    """A service's workload has the name of its table, unless the inventory has another."""
    return key.split(".")[-2] if key.endswith(".workload") else f"[{key}]"


def _named(pattern: str, found: object) -> str:
    name = "/".join(filter(None, (getattr(found, "namespace", ""), str(getattr(found, "name", found)))))
    return f"{getattr(found, 'kind', '')} {name}".strip() if pattern == "*" else pattern.replace("*", name)


def _breadth(pattern: str) -> int:
    place = pattern.partition("[")[0]
    return ANY_SCENARIO if place == "*" else CHAPTER if place.endswith("*") else int("/" in place)


Table = tuple[KnownIssue, ...]
