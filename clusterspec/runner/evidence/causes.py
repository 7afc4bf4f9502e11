"""Repeats the root cause analysis of a saved run, using `tracing.arbitration`.

This gives an old run the benefit of the current catalogue of known issues.
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from clusterspec.check.diagnosis.causes import RootCauseMatcher, discover, has_outdated_facts
from clusterspec.check.tracing.arbitration import assign_causes
from clusterspec.core.findings.slugs import RULE_NAMES
from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
from clusterspec.reports.record import attachments
from clusterspec.reports.record.causes import cause_to_finding
from clusterspec.reports.record.model import Attachment, Cause, Incident, Run, Scenario


def reanalyze_causes(run: Run, folder: Path) -> Run:
    """Return the run with new root causes for its failed scenarios, analysed in the order they started.

    ``folder`` is the directory of the saved run, from which attachments are read.
    """

    def read(attachment: Attachment) -> str:
        return (attachments.read_content(folder, attachment) or b"").decode("utf-8", "replace")

    matcher = RootCauseMatcher(map_causes_to_scenarios(), read)
    failed = [scenario for scenario in run.scenarios if scenario.verdict.red]
    # With only a part of its facts, the analysis of a run would be worse than the one that it has stored.
    is_outdated = any(has_outdated_facts(scenario, read) for scenario in failed)
    reanalysed: dict[str, Scenario] = {}
    for scenario in sorted(failed, key=lambda scenario: (scenario.started, scenario.id)):
        # Analyse every failed scenario, because later scenarios reuse its snapshots.
        reanalysed[scenario.id] = assign_causes(scenario, matcher, run.settings)
        # Keep the stored causes if they came from tracing the live cluster or were filtered by the run's --disable
        # and [[accepted]] settings. Neither can be repeated from a saved run.
        if (
            is_outdated
            or scenario.accepted
            or any(cause.accepted or not cause.blamed for cause in scenario.diagnosis)
        ):
            causes = tuple(_add_rule(_with_safe_advice(cause, run.settings)) for cause in scenario.diagnosis)
            reanalysed[scenario.id] = replace(scenario, diagnosis=causes)
    scenarios = tuple(reanalysed.get(scenario.id, scenario) for scenario in run.scenarios)
    retired_slugs = {slug for scenario in scenarios for slug in scenario.causes} - discover().keys()
    retired = (incident for incident in run.incidents if incident.slug in retired_slugs)
    return replace(run, scenarios=scenarios, incidents=(*known_causes(), *retired))


def _add_rule(cause: Cause) -> Cause:
    """Add the rule name to a known issue that an earlier release stored without one."""
    return replace(cause, rule=cause.rule or RULE_NAMES.get(cause.reason, ""))


def _with_safe_advice(cause: Cause, settings: Mapping[str, str]) -> Cause:
    """Replace the advice of an unconfirmed cause: earlier releases stored the advice for a confirmed one."""
    issue = discover().get(cause.slug)
    if issue is None or not cause.suspect:
        return cause
    return replace(cause, remediation=issue.as_suspect(cause_to_finding(cause), settings).remediation)


def known_causes() -> tuple[Incident, ...]:
    """Return all known issues in the form in which a run record stores them."""
    return tuple(
        Incident(issue.slug, issue.symptom, issue.format_message(), issue.remediation, issue.reproduce)
        for issue in discover().values()
    )
