"""All findings of a snapshot, one for each object and reason."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import replace

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rules import NOT_FOUND
from clusterspec.health import lifecycle, risks
from clusterspec.health.admission.quotas import with_quota
from clusterspec.health.backups import problems as backups
from clusterspec.health.certificates import validity
from clusterspec.health.gitops import ownership_conflicts
from clusterspec.health.ingress import ingresses, proxy_settings
from clusterspec.health.logs import controllers, errors, reloads
from clusterspec.health.network import clients, local_traffic, peers, port_variables, refused_names, services
from clusterspec.health.nodes import kubelets
from clusterspec.health.operators import conditions, events, suspensions
from clusterspec.health.references import missing, policy_targets
from clusterspec.health.secrets import values
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage import persistence
from clusterspec.health.workloads import autoscalers, availability, jobs

_ANALYZERS = (
    missing,
    ingresses,
    proxy_settings,
    availability,
    jobs,
    services,
    conditions,
    lifecycle,
    suspensions,
    policy_targets,
    reloads,
    validity,
    ownership_conflicts,
    clients,
    persistence,
    values,
    port_variables,
    kubelets,
    local_traffic,
    refused_names,
    autoscalers,
)
_OF_THE_REST = (errors, events, peers, backups)
"""These are given the findings of the others, and add only what those leave unexplained."""
_MOST_QUOTES = 6


def by_object(snapshot: Snapshot) -> Mapping[Ref, list[Finding]]:
    """Return every finding, also the young ones and those of no scenario; of one object the gravest first."""
    first = [defect for analyzer in _ANALYZERS for defect in analyzer.analyze(snapshot)]
    rest = [defect for analyzer in _OF_THE_REST for defect in analyzer.analyze(snapshot, first)]
    merged: dict[Finding, Finding] = {}
    for defect in (*first, *rest, *risks.analyze(snapshot, first)):
        if not snapshot.expectations.is_disabled(defect.reason, defect.rule):
            merged[defect] = _merged(merged[defect], defect) if defect in merged else defect
    found = defaultdict[Ref, list[Finding]](list)
    for defect in sorted(merged.values(), key=lambda defect: (defect.object, _rank(defect), defect.reason)):
        from_operator = controllers.said_of(snapshot, defect.object) if defect.check == "conditions" else ()
        stated = with_quota(snapshot, defect) if defect.rule is NOT_FOUND else defect
        found[defect.object].append(replace(stated, evidence=(*defect.evidence, *from_operator)))
    return dict(found)


def _rank(defect: Finding) -> tuple[bool, ...]:
    """Sorts the findings of one object: the most certain and the nearest to the cause first."""
    return (
        defect.suspect,
        defect.young,
        defect.latent,
        defect.check == "other",
        defect.level == "warning",
        defect.outdated,
        # What a pod says is nearer to the cause than what its operator says of it.
        defect.check == "conditions",
        defect.rule is not None and defect.rule.symptom,
    )


def _merged(earlier: Finding, later: Finding) -> Finding:
    """Return the graver of two findings with one object and reason, with what the other adds."""
    graver, other = sorted((earlier, later), key=_rank)
    sources = {quote.source.split()[0] for quote in graver.evidence}
    further = (quote for quote in other.evidence if quote.source.split()[0] not in sources)
    concerns_everybody = not (graver.needed_by and other.needed_by)
    return replace(
        graver,
        evidence=(*graver.evidence, *further)[:_MOST_QUOTES],
        related=tuple(dict.fromkeys((*graver.related, *other.related))),
        because=tuple(dict.fromkeys((*graver.because, *other.because))),
        needed_by=() if concerns_everybody else tuple(dict.fromkeys((*graver.needed_by, *other.needed_by))),
    )


def settled(finding: Finding) -> bool:
    """Whether a cause will not pass until somebody changes something. Pass the deepest finding of a walk."""
    if finding.young or finding.suspect:
        return False
    by_rule = finding.rule is not None and finding.rule.permanent
    return by_rule or (finding.permanent and not finding.latent)
