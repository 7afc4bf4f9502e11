"""Loads the known issues and matches them against the failed scenarios of a run.

Only the run record is read, so the current known issues can also explain an old run.
"""

from __future__ import annotations

import importlib
import json
import pkgutil
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields, replace
from functools import cache, lru_cache
from typing import Any, cast

from clusterspec.diagnosis import chapters, facts, traced_issues
from clusterspec.diagnosis.chapters import identity
from clusterspec.diagnosis.known_issue import ANY_SCENARIO, CHAPTER, NONE, Evidence, KnownIssue, nothing
from clusterspec.diagnosis.scenario import Name
from clusterspec.diagnosis.snapshot import Unavailable, value_or
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.reports import model
from clusterspec.reports.model import Scenario

FACTS = ": facts"
"""Name suffix of the attachments that contain a category's snapshot as JSON."""
_SIGNS_IN = "identity/*"
"""Pattern for the features whose scenarios need the identity provider at its public hostname."""


Read = Callable[[Any], str]
"""A function that returns the text of an attachment in the run record."""


def text_of(attachment: Any) -> str:
    """Return the text of an attachment that is part of the record."""
    return str(attachment.text)


@cache
def tables() -> Mapping[str, tuple[KnownIssue, ...]]:
    """Return the known issues of every category, keyed by module name."""
    found = {
        each.name: importlib.import_module(f"{chapters.__name__}.{each.name}")
        for each in pkgutil.iter_modules(chapters.__path__)
    }
    written = {name: module.KNOWN_ISSUES for name, module in found.items() if hasattr(module, "KNOWN_ISSUES")}
    return {**written, "named": traced_issues.issues()}


@cache
def discover() -> Mapping[str, KnownIssue]:
    """Return all known issues keyed by slug, with the issues that can explain any scenario last.

    Raises ValueError if two known issues have the same slug.
    """
    found = [each for table in tables().values() for each in table]
    known = {each.slug: each for each in sorted(found, key=lambda one: ("*" in one.about, one.slug))}
    if len(known) < len(found):
        raise ValueError("two known issues have the same slug")
    return known


def known(relation: Mapping[str, Iterable[str]]) -> Mapping[str, KnownIssue]:
    """Return all known issues, each extended with the scenarios that its faults break (`faults.fault.relation`)."""
    return {
        slug: replace(each, about=tuple(dict.fromkeys((*each.about, *relation.get(slug, ())))))
        for slug, each in discover().items()
    }


def candidates(scenario: Name, proven: Iterable[str]) -> tuple[str, ...]:
    """Return the slugs of possible causes for an undiagnosed failure.

    These are the causes shown by fault injection (`proven`), and the known issues that list the scenario's ID.
    """
    named = (slug for slug, each in discover().items() if each.names(scenario))
    return tuple(dict.fromkeys((*proven, *named)))


def identified(evidence: Evidence, relation: Mapping[str, Iterable[str]]) -> bool:
    """Return whether the evidence matches a known issue that is specific to this scenario or its feature."""
    close = (each for each in known(relation).values() if each.breadth(evidence.scenario) < CHAPTER)
    return any(each.matches(evidence) for each in close)


class Naming:
    """Identifies the root causes of a run's failed scenarios, in the order in which the scenarios finished.

    A scenario without its own snapshot is evaluated against the most recent earlier snapshot.
    """

    def __init__(self, relation: Mapping[str, Iterable[str]], read: Read = text_of) -> None:
        self._known = known(relation)
        self._read = read
        self._last: Mapping[type, object] = {}
        self._latest: tuple[Scenario, Evidence] | None = None

    def causes(self, scenario: Scenario) -> tuple[str, ...]:
        """Return the slugs of the known issues that match a failed scenario.

        Underlying issues come first, then the most specific ones. If the best matches are tied and apply to a whole
        category or more, the diagnosis is ambiguous and nothing is returned.
        """
        if not scenario.verdict.red:
            return ()
        evidence = self._evidence(scenario)
        breadths = {slug: each.breadth(evidence.scenario) for slug, each in self._known.items()}
        too_broad = NONE if _may_follow_from_an_outage(scenario, evidence) else ANY_SCENARIO
        found = [
            slug
            for slug, issue in self._known.items()
            if breadths[slug] < too_broad and issue.matches(evidence)
        ]
        breadths |= {slug: -1 for slug in found if _underlies(self._known[slug], evidence)}
        closest = min((breadths[slug] for slug in found), default=NONE)
        vague = closest >= CHAPTER and sum(breadths[slug] == closest for slug in found) > 1
        return () if vague else tuple(sorted(found, key=breadths.__getitem__))

    def issues(self, scenario: Scenario, slugs: Sequence[str], settings: Mapping[str, str]) -> list[Finding]:
        """Return findings for the most specific of these known issues, or only for the first if it is underlying.

        A finding is marked as a suspect if its evidence is not confirmed, or if no fault links the issue to the
        scenario's feature.
        """
        evidence = self._evidence(scenario)
        matching = [self._known[slug] for slug in slugs]
        if not matching:
            return []
        breadth = matching[0].breadth(evidence.scenario)
        closest = [issue for issue in matching if issue.breadth(evidence.scenario) == breadth]
        by_subject: dict[Ref, Finding] = {}
        for issue in closest[:1] if _underlies(closest[0], evidence) else closest:
            blinded = issue.underlies and scenario.verdict is model.Verdict.UNKNOWN
            connected = breadth < CHAPTER or blinded or issue.slug == self.root(scenario)
            confirmed = connected and issue.confirms(evidence)
            if scenario.broken and not confirmed:
                continue  # an exception in the step's own code is no reason to suspect the cluster
            for found in issue.findings(evidence, settings):
                by_subject.setdefault(found.object, found if confirmed else issue.as_suspect(found, settings))
        return list(by_subject.values())

    def root(self, scenario: Scenario) -> str:
        """Return the slug of the known issue that blocks a host that the scenario could not reach.

        This explains failures that have no cause of their own. Returns "" unless exactly one issue qualifies.
        """
        failed = [each for each in scenario.steps if each.error]
        evidence = self._evidence(scenario)
        if failed and not _out_of_reach(replace(evidence, observed=_observed(failed))):
            return ""
        texts = json.dumps([evidence.observed, [each.error for each in failed]], ensure_ascii=False)
        needed = _provider(evidence) if evidence.scenario.matches(_SIGNS_IN) else ""
        found = [
            each.slug
            for each in self._known.values()
            if each.closes is not nothing
            and any(host == needed or _names(texts, host) for host in each.closes(evidence))
        ]
        return found[0] if len(found) == 1 else ""

    def _evidence(self, scenario: Scenario) -> Evidence:
        if self._latest is None or self._latest[0] is not scenario:
            self._last = _completed(looks_of(scenario, self._read), self._last)
            self._latest = scenario, evidence_of(scenario, self._last)
        return self._latest[1]


def _completed(snapshots: Mapping[type, object], earlier: Mapping[type, object]) -> Mapping[type, object]:
    """Return the snapshots, with unavailable fields filled in from the earlier snapshots."""
    found: dict[type, object] = {**earlier, **snapshots}
    for kind in snapshots.keys() & earlier.keys():
        new, old = cast("Any", snapshots[kind]), earlier[kind]
        unseen = (each.name for each in fields(new) if isinstance(getattr(new, each.name), Unavailable))
        found[kind] = replace(new, **{name: getattr(old, name) for name in unseen})
    return found


def _underlies(issue: KnownIssue, evidence: Evidence) -> bool:
    return issue.underlies and issue.confirms(evidence)


def _may_follow_from_an_outage(scenario: Scenario, evidence: Evidence) -> bool:
    """Return whether a node or API outage could explain the failure. An outage cannot explain a wrong value."""
    waited_in_vain = any(step.error and step.fact is not None for step in scenario.steps)
    return scenario.verdict is not model.Verdict.FAIL or waited_in_vain or _out_of_reach(evidence)


def _out_of_reach(evidence: Evidence) -> bool:
    return bool(evidence.facts(NetworkFailure) or evidence.facts(CannotObserve))


def _provider(evidence: Evidence) -> str:
    snapshot = evidence.snapshot(identity.Observations)
    plan = value_or(snapshot.plan, None) if snapshot else None
    return plan.host if plan else ""


def _names(text: str, host: str) -> bool:
    return re.search(rf"(?<![\w.-]){re.escape(host)}(?![\w-])", text) is not None


def name_of(scenario: Scenario) -> Name:
    """Return the stable name of a recorded scenario."""
    feature = scenario.feature_file.removeprefix("features/").removesuffix(".feature")
    known, _, row = scenario.id.partition("[")
    return Name(feature, known, row.removesuffix("]"))


def evidence_of(scenario: Scenario, snapshots: Mapping[type, object]) -> Evidence:
    """Return the recorded facts of a scenario, with these snapshots."""
    outside = (each.fact for each in scenario.observations if each.fact is not None)
    return Evidence(
        scenario=name_of(scenario),
        observed=(*_observed(scenario.steps), *outside),
        snapshots=snapshots,
        findings=tuple(scenario.findings),
    )


def _observed(steps: Iterable[Any]) -> tuple[facts.JSON, ...]:
    found = (fact for step in steps for fact in (*(each.fact for each in step.observations), step.fact))
    return tuple(each for each in found if each is not None)


def looks_of(scenario: Scenario, read: Read) -> Mapping[type, object]:
    """Return the snapshots in a scenario's attachments, by type; those that cannot be decoded are left out."""
    kept = [*(each for step in scenario.steps for each in step.attachments), *scenario.attachments]
    found = (_look(read(each)) for each in kept if each.name.endswith(FACTS))
    return {type(each): each for each in found if each is not None}


@lru_cache(maxsize=64)
def _look(text: str) -> object | None:
    """Decode a snapshot. The result is cached because scenarios that fail together share snapshots."""
    try:
        return facts.decode(json.loads(text))
    except ValueError:
        return None
