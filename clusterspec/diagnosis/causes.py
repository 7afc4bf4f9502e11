"""All known causes, and those that the record of a run identifies for its red scenarios.

Only the record is read, so that today's known issues can explain an old run.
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
"""The end of the name of an attachment with a chapter's snapshot as JSON."""
_SIGNS_IN = "identity/*"
"""The features whose scenarios need the identity provider at its public name."""


Read = Callable[[Any], str]
"""Returns the text of an attachment of the record."""


def text_of(attachment: Any) -> str:
    """Return the text of an attachment that is part of the record."""
    return str(attachment.text)


@cache
def tables() -> Mapping[str, tuple[KnownIssue, ...]]:
    """Return the known issues of every chapter, by the module that holds them."""
    found = {
        each.name: importlib.import_module(f"{chapters.__name__}.{each.name}")
        for each in pkgutil.iter_modules(chapters.__path__)
    }
    written = {name: module.KNOWN_ISSUES for name, module in found.items() if hasattr(module, "KNOWN_ISSUES")}
    return {**written, "named": traced_issues.issues()}


@cache
def discover() -> Mapping[str, KnownIssue]:
    """Return all known issues by their slugs; those that can explain any scenario last.

    Raises:
        ValueError: two known issues have the same slug.

    """
    found = [each for table in tables().values() for each in table]
    known = {each.slug: each for each in sorted(found, key=lambda one: ("*" in one.about, one.slug))}
    if len(known) < len(found):
        raise ValueError("two incidents have the same slug")
    return known


def known(relation: Mapping[str, Iterable[str]]) -> Mapping[str, KnownIssue]:
    """Return all known issues, each with the scenarios that its faults turn red (`faults.fault.relation`)."""
    return {
        slug: replace(each, about=tuple(dict.fromkeys((*each.about, *relation.get(slug, ())))))
        for slug, each in discover().items()
    }


def candidates(scenario: Name, proven: Iterable[str]) -> tuple[str, ...]:
    """Return the possible causes where none was identified: those of its faults, and those that name its id."""
    named = (slug for slug, each in discover().items() if each.names(scenario))
    return tuple(dict.fromkeys((*proven, *named)))


def identified(evidence: Evidence, relation: Mapping[str, Iterable[str]]) -> bool:
    """Tell whether a cause of this scenario, or of its feature, matches."""
    close = (each for each in known(relation).values() if each.breadth(evidence.scenario) < CHAPTER)
    return any(each.matches(evidence) for each in close)


class Naming:
    """Identifies the causes of a run's red scenarios, in the order in which they ended.

    For a scenario without a snapshot of its own, the last snapshot before it counts.
    """

    def __init__(self, relation: Mapping[str, Iterable[str]], read: Read = text_of) -> None:
        self._known = known(relation)
        self._read = read
        self._last: Mapping[type, object] = {}
        self._latest: tuple[Scenario, Evidence] | None = None

    def causes(self, scenario: Scenario) -> tuple[str, ...]:
        """Return the slugs of the causes that match a red scenario; an underlying one first, then the most specific.

        Several that can explain its whole chapter at most only resemble the cause: then none is returned.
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
        """Return the closest of these known issues with their objects; of an underlying one, only that.

        One is only a suspect if its evidence is not confirmed, or if no fault connects it with the scenario's feature.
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
        """Return the cause of which a failure without a cause of its own is a consequence; "" if there is not one.

        It is a consequence if a cause closes a host that the scenario could not reach.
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
    """Return the snapshots, with each field that one of them could not observe as an earlier one observed it."""
    found: dict[type, object] = {**earlier, **snapshots}
    for kind in snapshots.keys() & earlier.keys():
        new, old = cast("Any", snapshots[kind]), earlier[kind]
        unseen = (each.name for each in fields(new) if isinstance(getattr(new, each.name), Unavailable))
        found[kind] = replace(new, **{name: getattr(old, name) for name in unseen})
    return found


def _underlies(issue: KnownIssue, evidence: Evidence) -> bool:
    return issue.underlies and issue.confirms(evidence)


def _may_follow_from_an_outage(scenario: Scenario, evidence: Evidence) -> bool:
    """A step that has seen what it asked for, and found it wrong, does not fail because a node or the API is down."""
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
    """Return the name of a scenario of the record."""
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
    """Decode a snapshot once: scenarios that fail together have the same."""
    try:
        return facts.decode(json.loads(text))
    except ValueError:
        return None
