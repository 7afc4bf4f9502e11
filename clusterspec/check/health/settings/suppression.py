"""Applies ``--disable`` and ``[[accepted]]`` to the failure causes of a finished scenario.

Findings are suppressed in two stages. Health analyzers and the `no_findings` assertion drop them while the scenario
runs, so the scenario can continue and pass. This module is the second stage. It handles causes that are identified only
after a step has failed: by other assertions, root cause tracing, known issues or repository checks. The remaining steps
did not run, so the scenario becomes a known failure, not a pass. Both stages match the names from
`catalogue.list_names`.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import date

from clusterspec.check.health.settings import acceptance
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.core.findings import catalogue
from clusterspec.reports.record.model import Cause, Scenario, Verdict
from clusterspec.reports.text.step_failures import STEP_FAILED

_DISABLED = "the rule is disabled"


def suppress_causes(
    scenario: Scenario, expectations: Expectations, acceptances: Sequence[Acceptance], today: date
) -> Scenario:
    """Return the scenario with a justification in `Cause.accepted` for each disabled or accepted cause.

    If they explain the whole failure, these causes stay in ``diagnosis``, which makes it a known failure. If the
    scenario still fails for another reason, they move to ``accepted``.
    """
    if not (scenario.verdict.red and (expectations.disabled or acceptances)):
        return scenario
    matched_labels = set(scenario.matched)

    def mark_cause(cause: Cause) -> Cause:
        rule = catalogue.find_rule(cause.rule or cause.reason)
        entries_by_object = [
            acceptance.find_matching_entries(name, cause.reason, acceptances, rule, cause.slug)
            for name in _list_objects(cause, scenario)
        ]
        matched_labels.update(
            acceptance.describe_entry(entry) for entries in entries_by_object for entry in entries
        )
        if expectations.is_disabled(cause.reason, rule, cause.slug):
            return replace(cause, accepted=_DISABLED)
        if all(entries and entries[0].expires >= today for entries in entries_by_object):
            return replace(cause, accepted=acceptance.describe_acceptance(entries_by_object[0][0]))
        return cause

    causes = [mark_cause(cause) for cause in scenario.diagnosis]
    if (implicit := _make_implicit_cause(scenario)) and (implicit := mark_cause(implicit)).accepted:
        causes.append(implicit)
    if any(cause.blamed and cause.accepted for cause in causes):
        # The step's own cause is suppressed. Unconfirmed explanations must not keep the scenario failing.
        causes = [cause for cause in causes if cause.accepted or not cause.suspect]
    return _replace_causes(replace(scenario, matched=tuple(sorted(matched_labels))), causes)


def _list_objects(cause: Cause, scenario: Scenario) -> list[str]:
    """Return the objects that must all be accepted: one cause stands for all violations of a repository check."""
    violators = [
        violation.object or f"File {violation.file}"
        for violation in scenario.findings
        if violation.level == "violation" and not violation.waived
    ]
    return violators or [cause.object]


def _make_implicit_cause(scenario: Scenario) -> Cause | None:
    """Return a placeholder cause, so that a failure without a rule or a confirmed cause can be accepted too."""
    errors = "\n".join(step.error for step in scenario.steps)
    # An unconfirmed cause (`suspect`) suffices if the step's own error message names it.
    has_named_cause = any(
        not cause.suspect or f"{cause.object}: {cause.reason}" in errors for cause in scenario.diagnosis
    )
    if scenario.verdict is not Verdict.FAIL or has_named_cause:
        return None
    slug = "" if scenario.diagnosis else scenario.root
    return Cause(
        f"Scenario {scenario.id}", slug or STEP_FAILED.reason, scenario.reason, slug=slug, blamed=True
    )


def _replace_causes(scenario: Scenario, causes: Sequence[Cause]) -> Scenario:
    """Record a known failure if all causes are suppressed and one is confirmed; else move those to ``accepted``."""
    suppressed = tuple(cause for cause in causes if cause.accepted)
    remaining = tuple(cause for cause in causes if not cause.accepted)
    if not suppressed:
        return scenario
    if scenario.verdict is Verdict.FAIL and not remaining and any(not cause.suspect for cause in causes):
        return replace(scenario, diagnosis=suppressed)
    return replace(
        scenario,
        diagnosis=remaining,
        accepted=(*scenario.accepted, *suppressed),
        causes=scenario.causes if remaining else (),
        root=remaining[0].name if remaining else "",
    )
