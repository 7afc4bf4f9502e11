"""Defines `KnownIssue`, a detector for one known cause of failure, and the `Evidence` that it examines.

Diagnosis runs these detectors after a scenario fails. A traced finding is a problem that was found by following the
dependencies of a failing request or object.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, is_dataclass, replace
from typing import cast

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core.findings import catalogue
from clusterspec.core.findings.finding import Finding as ObjectFinding
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Violation

# The results of `KnownIssue.breadth`: how much a pattern selects.
_BREADTH_SCENARIO = 0
_BREADTH_FEATURE = 1
BREADTH_CATEGORY = 2
BREADTH_ANY_SCENARIO = 3
BREADTH_NO_MATCH = 4
OBJECT_PLACEHOLDER = "*"
"""Placeholder in `KnownIssue.object` and `KnownIssue.host` for each value that `KnownIssue.finds` returns."""
_TEMPLATE_PLACEHOLDER = re.compile(r"\{([\w.-]+)\}")


@dataclass(frozen=True, slots=True)
class Evidence:
    """The evidence recorded for one failed scenario.

    Attributes:
        observed: The values that the scenario's steps observed, including the last poll of a failed wait, as encoded
            by `diagnosis.facts`.
        snapshots: The snapshots taken after the failure (DNS, nodes and so on), keyed by their class.
        findings: The violations that the scenario's repository check reported.

    """

    scenario: Name
    observed: tuple[facts.JSON, ...] = ()
    snapshots: Mapping[type, object] = field(default_factory=dict[type, object])
    findings: tuple[Violation, ...] = ()

    def facts[T](self, kind: type[T]) -> tuple[T, ...]:
        """Return the observed values of a probe's type, in order."""
        return tuple(facts.find_instances(list(self.observed), kind))

    def named[T](self, kind: type[T]) -> dict[str, T]:
        """Return the observed values of a type that a step recorded in a mapping, with keys such as hostnames."""
        tables = (cast("dict[str, facts.JSON]", table) for table in self.observed if isinstance(table, dict))
        return {
            key: value
            for table in tables
            for key in table
            for value in facts.find_instances(table[key], kind)
        }

    def snapshot[T](self, kind: type[T]) -> T | None:
        """Return the snapshot of this type, or None if it was not recorded."""
        return cast("T | None", self.snapshots.get(kind))


ObjectFinder = Callable[[Evidence], Iterable[object]]


def match_never(_evidence: Evidence) -> bool:
    """Match nothing: no observation identifies this cause."""
    return False


def confirm_always(_evidence: Evidence) -> bool:
    """Confirm every match: the observation that identifies this cause has no other explanation."""
    return True


def find_nothing(_evidence: Evidence) -> frozenset[str]:
    """Return an empty set. This is the default for `KnownIssue.closes` and `KnownIssue.finds`."""
    return frozenset()


def has_violation(evidence: Evidence) -> bool:
    """Return whether the scenario's repository check reported a violation that is not waived."""
    return any(violation.level == "violation" and not violation.waived for violation in evidence.findings)


def match_violation(aspect: str) -> Callable[[Evidence], bool]:
    """Return a predicate that is true if the repository violates this aspect of the scenario's check."""
    return lambda evidence: any(
        violation.aspect == aspect and violation.level == "violation" and not violation.waived
        for violation in evidence.findings
    )


def match_snapshot[T](kind: type[T], match: Callable[[T], bool]) -> Callable[[Evidence], bool]:
    """Return a predicate that evaluates a snapshot of this type, and is false if there is none."""

    def matches(evidence: Evidence) -> bool:
        snapshot = evidence.snapshot(kind)
        return snapshot is not None and match(snapshot)

    return matches


def find_in_snapshot[T](kind: type[T], find: Callable[[T], Iterable[object]]) -> ObjectFinder:
    """Return a function that finds the affected objects in a snapshot of this type."""
    return lambda evidence: () if (snapshot := evidence.snapshot(kind)) is None else find(snapshot)


def find_in_facts[T](kind: type[T], is_affected: Callable[[T], object]) -> ObjectFinder:
    """Return a function that selects the affected objects from the observed values of this type."""
    return lambda evidence: filter(is_affected, evidence.facts(kind))


def match_any(*matches: Callable[[Evidence], bool]) -> Callable[[Evidence], bool]:
    """Return a predicate that is true if any of these predicates is."""
    return lambda evidence: any(predicate(evidence) for predicate in matches)


@dataclass(frozen=True, slots=True)
class KnownIssue:
    """A detector for one known cause. `findings.slugs` assigns it the rule under which it is reported.

    `about` selects the failed scenarios to examine, and `matches` or `finds` detects the issue in their evidence. If
    `confirms` proves the match, the report shows `remediation`; otherwise it shows `inspection`.

    Attributes:
        slug: The stable identifier of the issue, such as "vault-sealed".
        symptom: The effect that users notice.
        cause: The explanation of the failure. If `observation` is set, it is labelled as only the likely cause.
        remediation: The fix. It is shown only for a confirmed cause, because it may restore, delete or expose
            something.
        matches: Returns whether the evidence shows this cause; false if the required values were not observed.
        about: `Name.matches` patterns for the scenarios that the issue can explain, in addition to the scenarios that
            fail when the issue is reproduced in the lab.
        closes: Returns the public hosts that the issue makes unusable for clients.
        underlies: Whether the issue makes nodes and pods fail, and so takes precedence over other matching causes.
        reproduce: The command that reproduces the issue in the lab, or "".
        unproven: The reason why the lab cannot reproduce the issue, or "".
        finds: Returns the affected objects as probe results or names. A non-empty result also counts as a match.
        object: A template for the object name, with inventory keys in braces and `*` for each result of `finds`.
        hides: Name templates of the objects whose findings are only symptoms of this issue.
        reasons: The reason codes of the traced findings that the issue can explain; empty means any reason.
        inspection: A read-only troubleshooting step, shown while the cause is unconfirmed. It may contain inventory
            keys in braces, `{name}` for the object's name, and `{describe}` for the command that describes the
            object.
        confirms: Returns whether a match is proven rather than suspected. An unreachable port alone is not proof.
        describes: Returns a message with the actual and expected values, or "" to use the fixed text.
        host: A template for the affected website. If empty, the `hosts` attribute of the affected object is used.
        is_structural: Whether the issue lies in a relation between objects, so that no finding about a single object
            describes it.
        breaks_tls: Whether to group the issue with a certificate failure that was observed on one of its hosts.
        observation: The fact that a match proves. Set this when `cause` is an inference from that fact.

    """

    slug: str
    symptom: str
    cause: str = ""
    remediation: str = ""
    matches: Callable[[Evidence], bool] = match_never
    about: tuple[str, ...] = ()
    closes: Callable[[Evidence], frozenset[str]] = find_nothing
    underlies: bool = False
    reproduce: str = ""
    unproven: str = ""
    finds: ObjectFinder = find_nothing
    object: str = ""
    hides: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()
    inspection: str = ""
    confirms: Callable[[Evidence], bool] = confirm_always
    describes: Callable[[Evidence], str] | None = None
    host: str = ""
    is_structural: bool = False
    breaks_tls: bool = False
    observation: str = ""

    def __post_init__(self) -> None:
        """Extend `matches` so that an object returned by `finds` also counts as a match."""
        if self.finds is not find_nothing:
            predicate = match_any(self.matches, lambda evidence: bool(list(self.finds(evidence))))
            object.__setattr__(self, "matches", predicate)

    def format_message(self, observed: str = "") -> str:
        """Return the observation, followed by the likely cause if there is one."""
        if self.observation:
            return f"{observed or self.observation} Likely cause: {self.cause}"
        return observed or self.cause

    def findings(self, evidence: Evidence, settings: Mapping[str, str]) -> tuple[ObjectFinding, ...]:
        """Return one finding per affected object. `settings` maps inventory keys to their values."""
        pattern = fill_template(self.object, settings)
        values_by_name = {_format_object_name(pattern, value): value for value in self.finds(evidence)}
        if not values_by_name:
            values_by_name[pattern.strip(" *")] = (
                ""  # only `matches` applied, so the template names the object
            )
        message = self.format_message(self.describes(evidence) if self.describes else "")
        return tuple(
            ObjectFinding(
                Ref.read(name),
                self.slug,
                message,
                self.remediation,
                rule=catalogue.find_rule_by_slug(self.slug),
                slug=self.slug,
                hosts=self._hosts(value, settings),
                symptom="tls" if self.breaks_tls else "",
            ).with_evidence(*([str(value)] if is_dataclass(value) else []))
            for name, value in values_by_name.items()
        )

    def _hosts(self, affected_object: object, settings: Mapping[str, str]) -> tuple[str, ...]:
        if self.host:
            return (fill_template(self.host, settings).replace(OBJECT_PLACEHOLDER, str(affected_object)),)
        return tuple(getattr(affected_object, "hosts", ()))

    def as_suspect(self, finding: ObjectFinding, settings: Mapping[str, str]) -> ObjectFinding:
        """Mark a finding as unconfirmed, and replace its remediation with the read-only inspection step."""
        substitutions = {
            **settings,
            "name": finding.object.name,
            "describe": finding.object.kubectl("describe"),
        }
        return replace(finding, suspect=True, remediation=fill_template(self.inspection, substitutions))

    def can_be_behind(self, traced: ObjectFinding) -> bool:
        """Return whether this issue can be the root cause of a traced finding."""
        names = (traced.reason, *(traced.rule.former_reasons if traced.rule else ()))
        return not self.reasons or any(name in self.reasons for name in names)

    def names(self, scenario: Name) -> bool:
        """Return whether `about` lists the scenario's ID, and not only its feature or category."""
        return any(pattern.partition("[")[0] == scenario.id for pattern in self.about)

    def explains(self, scenario: Name) -> bool:
        """Tell whether this is a possible cause for a scenario."""
        return self.breadth(scenario) < BREADTH_NO_MATCH

    def breadth(self, scenario: Name) -> int:
        """Return how specifically `about` matches a scenario, from 0 for its ID up to `BREADTH_NO_MATCH`."""
        return min(
            (_rank_pattern(pattern) for pattern in self.about if scenario.matches(pattern)),
            default=BREADTH_NO_MATCH,
        )


def define_issues(default_object: str, *issues: KnownIssue, inspection: str = "") -> tuple[KnownIssue, ...]:
    """Return a category's known issues, with these defaults for `object` and `inspection`.

    An issue that omits `cause` or `remediation` gets the summary or the remediation of its rule.
    """
    return tuple(
        replace(issue, object=issue.object or default_object, inspection=issue.inspection or inspection)
        for issue in map(_fill_from_rule, issues)
    )


def _fill_from_rule(issue: KnownIssue) -> KnownIssue:
    # A lookup imports the rule's module, so skip it if the issue has both texts.
    rule = None if issue.cause and issue.remediation else catalogue.find_rule_by_slug(issue.slug)
    if rule is None:
        return issue
    return replace(
        issue, cause=issue.cause or rule.summary, remediation=issue.remediation or rule.remediation
    )


def fill_template(pattern: str, settings: Mapping[str, str]) -> str:
    """Replace the inventory keys in braces with their values."""
    return _TEMPLATE_PLACEHOLDER.sub(lambda key: settings.get(key[1]) or _get_default_value(key[1]), pattern)


def _get_default_value(key: str) -> str:
    """Return the text for an unset key. A workload name defaults to the name of its `[services]` table."""
    return key.split(".")[-2] if key.endswith(".workload") else f"[{key}]"


def _format_object_name(pattern: str, resource: object) -> str:
    parts = (getattr(resource, "namespace", ""), str(getattr(resource, "name", resource)))
    name = "/".join(part for part in parts if part)
    if pattern == OBJECT_PLACEHOLDER:
        return f"{getattr(resource, 'kind', '')} {name}".strip()
    return pattern.replace(OBJECT_PLACEHOLDER, name)


def _rank_pattern(pattern: str) -> int:
    selector = pattern.partition("[")[0]
    if selector == "*":
        return BREADTH_ANY_SCENARIO
    if selector.endswith("*"):
        return BREADTH_CATEGORY
    return _BREADTH_FEATURE if "/" in selector else _BREADTH_SCENARIO
