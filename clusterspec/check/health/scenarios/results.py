"""Reduces a scenario's findings to their root causes, each reported once as a problem or a warning.

A chain is a root cause together with the findings that it causes.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from datetime import date

from clusterspec.check.health.causes import context, onset
from clusterspec.check.health.causes.model import Cause
from clusterspec.check.health.causes.outages import map_findings_to_down_hosts
from clusterspec.check.health.causes.walk import explain
from clusterspec.check.health.scenarios.selection import select_findings
from clusterspec.check.health.settings.acceptance import Acceptance, Sorted, apply_acceptances
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.core.findings import catalogue, excerpts
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Check
from clusterspec.core.findings.rules import QUOTA_NEARLY_FULL

UNREAD = "what the user may not list"
"""The label under which a run records the resource kinds that could not be listed."""
_EFFECTS_SHOWN = 3


def evaluate_scenario(
    snapshot: Snapshot,
    check: Check,
    acceptances: Sequence[Acceptance],
    today: date,
    idle: Collection[str] = (),
) -> Sorted[Finding]:
    """Return the root causes of a scenario's findings. Accepting a finding also accepts its effects.

    `idle` lists further workloads, as "namespace/name", that are intentionally scaled to zero.
    """
    idle = {*idle, *snapshot.expectations.idle_workloads}
    causes_by_root = defaultdict[Finding, list[Cause]](list)
    accepted: dict[Finding, str] = {}
    matched = set[str]()
    for finding in select_findings(snapshot, check):
        main_cause = explain(snapshot, finding)
        for cause in (main_cause, *main_cause.others):
            root = cause.finding or finding
            chain = apply_acceptances((*cause.symptoms, root), acceptances, today)
            accepted.update(chain.accepted)
            matched |= chain.matched
            is_intended = (
                root.rule is SCALED_TO_ZERO and f"{root.object.namespace}/{root.object.name}" in idle
            )
            if not chain.accepted and not is_intended:
                causes_by_root[chain.open[-1]].append(cause)  # the root, with any expired acceptance noted
    root_findings = [_summarize_root_cause(snapshot, root, causes) for root, causes in causes_by_root.items()]
    counts = Counter((root.object.kind, root.reason) for root in root_findings)
    root_findings = [
        root.with_evidence(*excerpts.quote_providers(context.list_providers(snapshot, root)))
        if counts[root.object.kind, root.reason] > 1
        else root
        for root in root_findings
    ]
    problems, warnings = _split_by_level(root_findings, snapshot.expectations)
    return Sorted(
        problems,
        tuple(accepted.items()),
        warnings,
        frozenset(matched),
    )


def classify_findings(
    findings: Iterable[Finding], expectations: Expectations, acceptances: Sequence[Acceptance], today: date
) -> Sorted[Finding]:
    """Drop disabled findings, and split the rest into problems, warnings and accepted findings."""
    enabled = (
        finding
        for finding in findings
        if not expectations.is_disabled(
            finding.reason, finding.rule or catalogue.find_rule(finding.reason), finding.slug
        )
    )
    remaining = apply_acceptances(enabled, acceptances, today)
    problems, warnings = _split_by_level(remaining.open, expectations)
    return replace(remaining, open=problems, warnings=warnings)


def _split_by_level(
    findings: Sequence[Finding], expectations: Expectations
) -> tuple[tuple[Finding, ...], tuple[Finding, ...]]:
    if expectations.strict:
        return tuple(findings), ()
    return (
        tuple(finding for finding in findings if not finding.warning),
        tuple(finding for finding in findings if finding.warning),
    )


def _is_confirmed(cause: Cause) -> bool:
    """Whether the root cause or one of its symptoms is a confirmed problem.

    Warnings and findings that are `suspect` or `young` do not count. A warning about a log line is confirmed, for
    example, if the Service that it names is broken.
    """
    return any(
        finding.level == "problem" and finding.check != "other" and not (finding.suspect or finding.young)
        for finding in (*cause.symptoms, cause.finding)
        if finding is not None
    )


def _summarize_root_cause(snapshot: Snapshot, root: Finding, causes: Sequence[Cause]) -> Finding:
    symptoms = dict.fromkeys(symptom for cause in causes for symptom in reversed(cause.symptoms))
    # A nearly full quota is a detail of the finding that mentions it, so it is not listed as an effect.
    effects = [symptom for symptom in symptoms if symptom.rule is not QUOTA_NEARLY_FULL]
    root_finding = replace(root, suspect=root.suspect or all(cause.certainty != "cause" for cause in causes))
    notes = [f"it causes: {effect}" for effect in effects[:_EFFECTS_SHOWN]]
    if len(effects) > _EFFECTS_SHOWN:
        notes.append(f"it causes {len(effects) - _EFFECTS_SHOWN} more findings")
    if causes[0].change:
        notes.append(f"{excerpts.CHANGE_PREFIX}{causes[0].change}")
    details = (
        context.resolve_identifiers(snapshot, root),
        context.quote_informative_effect(snapshot, root, effects),
        onset.describe_onset(snapshot, root, effects),
    )
    has_only_command = root.remediation.startswith("`")
    advice = onset.advise_on_rollout(snapshot, root) if has_only_command else ""
    confirmed = any(map(_is_confirmed, causes))
    return replace(
        root_finding.with_evidence(*notes, *map(excerpts.make_note, filter(None, details))),
        remediation=f"{advice}. For details: {root.remediation}" if advice else root.remediation,
        level="problem" if confirmed else "warning",
        latent=all(finding.latent for finding in (root, *effects)),
        since=next((finding.since for finding in (root, *effects) if finding.since), ""),
        effects=tuple(
            dict.fromkeys(str(effect.object) for effect in effects if effect.object != root.object)
        ),
        affects=snapshot.derived(map_findings_to_down_hosts).get(root, ()) if confirmed else (),
    )
