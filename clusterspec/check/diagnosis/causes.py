"""Loads the known issues and matches them against the failed scenarios of a run.

Only the run record is read, so the current known issues can also explain an old run.
"""

import importlib
import json
import pkgutil
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields, replace
from functools import cache, lru_cache
from typing import Any, cast

from clusterspec.check.diagnosis import chapters, facts, traced_issues
from clusterspec.check.diagnosis.chapters import identity
from clusterspec.check.diagnosis.known_issue import (
    BREADTH_ANY_SCENARIO,
    BREADTH_CATEGORY,
    BREADTH_NO_MATCH,
    Evidence,
    KnownIssue,
    find_nothing,
)
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.check.diagnosis.snapshot import Unavailable, value_or
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import parse_json
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.reports.record import model
from clusterspec.reports.record.model import Scenario

FACTS_ATTACHMENT_SUFFIX = ": facts"
"""Name suffix of the attachments that contain a category's snapshot as JSON."""
_LOGIN_FEATURES = "identity/*"
"""Pattern for the features whose scenarios need the identity provider at its public hostname."""


AttachmentTextReader = Callable[[Any], str]
"""A function that returns the text of an attachment in the run record."""


def read_attachment_text(attachment: Any) -> str:
    """Return the text of an attachment that is part of the record."""
    return str(attachment.text)


@cache
def load_issue_tables() -> Mapping[str, tuple[KnownIssue, ...]]:
    """Return the known issues of every category, keyed by module name."""
    modules = {
        module_info.name: importlib.import_module(f"{chapters.__name__}.{module_info.name}")
        for module_info in pkgutil.iter_modules(chapters.__path__)
    }
    issues_by_module = {
        name: module.KNOWN_ISSUES for name, module in modules.items() if hasattr(module, "KNOWN_ISSUES")
    }
    return {**issues_by_module, "named": traced_issues.load_issues()}


@cache
def discover() -> Mapping[str, KnownIssue]:
    """Return all known issues keyed by slug, with the issues that can explain any scenario last.

    Raises ValueError if two known issues have the same slug.
    """
    issues = [issue for table in load_issue_tables().values() for issue in table]
    by_slug = {
        issue.slug: issue for issue in sorted(issues, key=lambda issue: ("*" in issue.about, issue.slug))
    }
    if len(by_slug) < len(issues):
        raise ValueError("two known issues have the same slug")
    return by_slug


def link_issues_to_scenarios(relation: Mapping[str, Iterable[str]]) -> Mapping[str, KnownIssue]:
    """Return all known issues, each extended with the scenarios that its faults break (`faults.fault.relation`)."""
    return {
        slug: replace(issue, about=tuple(dict.fromkeys((*issue.about, *relation.get(slug, ())))))
        for slug, issue in discover().items()
    }


def has_specific_match(evidence: Evidence, relation: Mapping[str, Iterable[str]]) -> bool:
    """Return whether the evidence matches a known issue that is specific to this scenario or its feature."""
    specific_issues = (
        issue
        for issue in link_issues_to_scenarios(relation).values()
        if issue.breadth(evidence.scenario) < BREADTH_CATEGORY
    )
    return any(issue.matches(evidence) for issue in specific_issues)


class RootCauseMatcher:
    """Identifies the root causes of a run's failed scenarios, in the order in which the scenarios finished.

    For each scenario, call `causes` to rank the matching known issues, `root` if none matches, and then `issues` to
    turn the slugs into findings. A scenario without its own snapshot uses the most recent earlier snapshot.
    `relation` maps each issue's slug to the scenarios that fail when the issue is injected in the lab.
    """

    def __init__(
        self, relation: Mapping[str, Iterable[str]], read: AttachmentTextReader = read_attachment_text
    ) -> None:
        self._issues_by_slug = link_issues_to_scenarios(relation)
        self._read = read
        self._snapshots: Mapping[type, object] = {}
        self._cached_evidence: tuple[Scenario, Evidence] | None = None

    def causes(self, scenario: Scenario) -> tuple[str, ...]:
        """Return the slugs of the known issues that match a failed scenario.

        A confirmed outage that explains other failures (`KnownIssue.underlies`), such as a powered-off node, comes
        first. The rest follow by breadth: issues that list the scenario, its feature, its category, or "*". If the
        best matches are tied and apply to a whole category or more, the diagnosis is ambiguous and nothing is returned.
        """
        if not scenario.verdict.red:
            return ()
        evidence = self._get_evidence(scenario)
        # An issue that applies to every scenario counts only if an outage could explain the failure.
        breadth_limit = (
            BREADTH_NO_MATCH if _may_follow_from_an_outage(scenario, evidence) else BREADTH_ANY_SCENARIO
        )
        ranks: dict[str, int] = {}
        for slug, issue in self._issues_by_slug.items():
            breadth = issue.breadth(evidence.scenario)
            if breadth < breadth_limit and issue.matches(evidence):
                ranks[slug] = -1 if _is_confirmed_outage(issue, evidence) else breadth
        best_rank = min(ranks.values(), default=BREADTH_NO_MATCH)
        is_tied = list(ranks.values()).count(best_rank) > 1
        if is_tied and best_rank >= BREADTH_CATEGORY:
            return ()
        return tuple(sorted(ranks, key=lambda slug: ranks[slug]))

    def issues(self, scenario: Scenario, slugs: Sequence[str], settings: Mapping[str, str]) -> list[Finding]:
        """Return findings for the most specific of the known issues in `slugs`.

        `slugs` must be ordered as by `causes`. Only issues with the same breadth as the first are reported, and an
        outage is reported alone. A finding is only a suspect (a possible cause) unless its evidence is confirmed and
        the issue lists the scenario or its feature, is an outage that prevented the observation, or is the `root`.
        `settings` holds the inventory values that are inserted into the findings.
        """
        evidence = self._get_evidence(scenario)
        matching = [self._issues_by_slug[slug] for slug in slugs]
        if not matching:
            return []
        breadth = matching[0].breadth(evidence.scenario)
        most_specific = [issue for issue in matching if issue.breadth(evidence.scenario) == breadth]
        if _is_confirmed_outage(most_specific[0], evidence):
            most_specific = most_specific[:1]
        by_subject: dict[Ref, Finding] = {}
        for issue in most_specific:
            prevents_observation = issue.underlies and scenario.verdict is model.Verdict.UNKNOWN
            is_linked_to_scenario = (
                breadth < BREADTH_CATEGORY or prevents_observation or issue.slug == self.root(scenario)
            )
            confirmed = is_linked_to_scenario and issue.confirms(evidence)
            if scenario.broken and not confirmed:
                continue  # an exception in the step's own code is no reason to suspect the cluster
            for finding in issue.findings(evidence, settings):
                by_subject.setdefault(
                    finding.object, finding if confirmed else issue.as_suspect(finding, settings)
                )
        return list(by_subject.values())

    def root(self, scenario: Scenario) -> str:
        """Return the slug of the known issue that blocks a host that the scenario could not reach.

        This explains failures that have no cause of their own. `issue.closes` returns the hosts that an issue blocks.
        Returns "" unless exactly one issue qualifies.
        """
        failed_steps = [step for step in scenario.steps if step.error]
        evidence = self._get_evidence(scenario)
        failure_evidence = replace(evidence, observed=_collect_step_facts(failed_steps))
        if failed_steps and not _has_unreachable_target(failure_evidence):
            return ""
        texts = json.dumps([evidence.observed, [step.error for step in failed_steps]], ensure_ascii=False)
        provider_host = _get_provider_host(evidence) if evidence.scenario.matches(_LOGIN_FEATURES) else ""
        blocking_slugs = [
            issue.slug
            for issue in self._issues_by_slug.values()
            if issue.closes is not find_nothing
            and any(host == provider_host or _mentions_host(texts, host) for host in issue.closes(evidence))
        ]
        return blocking_slugs[0] if len(blocking_slugs) == 1 else ""

    def _get_evidence(self, scenario: Scenario) -> Evidence:
        """Return a scenario's evidence, and remember its snapshots for the scenarios that follow."""
        if self._cached_evidence is None or self._cached_evidence[0] is not scenario:
            self._snapshots = _merge_snapshots(read_snapshots(scenario, self._read), self._snapshots)
            self._cached_evidence = scenario, build_evidence(scenario, self._snapshots)
        return self._cached_evidence[1]


def _merge_snapshots(
    snapshots: Mapping[type, object], earlier: Mapping[type, object]
) -> Mapping[type, object]:
    """Return the snapshots, with unavailable fields filled in from the earlier snapshots."""
    merged: dict[type, object] = {**earlier, **snapshots}
    for kind in snapshots.keys() & earlier.keys():
        new, old = cast("Any", snapshots[kind]), earlier[kind]
        unavailable_fields = (
            field.name for field in fields(new) if isinstance(getattr(new, field.name), Unavailable)
        )
        merged[kind] = replace(new, **{name: getattr(old, name) for name in unavailable_fields})
    return merged


def _is_confirmed_outage(issue: KnownIssue, evidence: Evidence) -> bool:
    return issue.underlies and issue.confirms(evidence)


def _may_follow_from_an_outage(scenario: Scenario, evidence: Evidence) -> bool:
    """Return whether a node or API outage could explain the failure. An outage cannot explain a wrong value."""
    wait_timed_out = any(step.error and step.fact is not None for step in scenario.steps)
    return scenario.verdict is not model.Verdict.FAIL or wait_timed_out or _has_unreachable_target(evidence)


def _has_unreachable_target(evidence: Evidence) -> bool:
    return bool(evidence.facts(NetworkFailure) or evidence.facts(CannotObserve))


def _get_provider_host(evidence: Evidence) -> str:
    snapshot = evidence.snapshot(identity.Observations)
    sso_settings = value_or(snapshot.plan, None) if snapshot else None
    return sso_settings.host if sso_settings else ""


def _mentions_host(text: str, host: str) -> bool:
    return re.search(rf"(?<![\w.-]){re.escape(host)}(?![\w-])", text) is not None


def get_scenario_name(scenario: Scenario) -> Name:
    """Return the stable name of a recorded scenario."""
    feature = scenario.feature_file.removeprefix("features/").removesuffix(".feature")
    scenario_id, _, row = scenario.id.partition("[")
    return Name(feature, scenario_id, row.removesuffix("]"))


def build_evidence(scenario: Scenario, snapshots: Mapping[type, object]) -> Evidence:
    """Return the recorded facts of a scenario, with these snapshots."""
    scenario_facts = (
        observation.fact for observation in scenario.observations if observation.fact is not None
    )
    return Evidence(
        scenario=get_scenario_name(scenario),
        observed=(*_collect_step_facts(scenario.steps), *scenario_facts),
        snapshots=snapshots,
        findings=tuple(scenario.findings),
    )


def _collect_step_facts(steps: Iterable[Any]) -> tuple[facts.JSON, ...]:
    step_facts: list[facts.JSON] = []
    for step in steps:
        step_facts += [observation.fact for observation in step.observations]
        step_facts.append(step.fact)
    return tuple(fact for fact in step_facts if fact is not None)


def read_snapshots(scenario: Scenario, read: AttachmentTextReader) -> Mapping[type, object]:
    """Return the snapshots in a scenario's attachments, by type; those that cannot be decoded are left out."""
    snapshots = map(_decode_snapshot, _read_snapshot_texts(scenario, read))
    return {type(snapshot): snapshot for snapshot in snapshots if snapshot is not None}


def has_outdated_facts(scenario: Scenario, read: AttachmentTextReader) -> bool:
    """Whether another release has recorded a fact or a snapshot that this one cannot decode."""
    snapshots = map(parse_json, _read_snapshot_texts(scenario, read))
    return facts.has_outdated_types([*build_evidence(scenario, {}).observed, *snapshots])


def _read_snapshot_texts(scenario: Scenario, read: AttachmentTextReader) -> list[str]:
    attachments = [
        *(attachment for step in scenario.steps for attachment in step.attachments),
        *scenario.attachments,
    ]
    return [
        read(attachment) for attachment in attachments if attachment.name.endswith(FACTS_ATTACHMENT_SUFFIX)
    ]


@lru_cache(maxsize=64)
def _decode_snapshot(text: str) -> object | None:
    """Decode a snapshot. The result is cached because scenarios that fail together share snapshots."""
    try:
        return facts.decode(json.loads(text))
    except ValueError:
        return None
