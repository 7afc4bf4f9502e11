"""Selects the findings that each health scenario reports.

A scenario, identified by a `Check` name, reports three groups: the findings assigned to it, matching findings of a
broader scenario ("flux" shares those of "workloads"), and opt-in findings, which are computed only when that scenario
runs.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from clusterspec.check.health.access import grants
from clusterspec.check.health.backups.problems import concerns_a_backup
from clusterspec.check.health.causes.walk import list_confirmed_findings
from clusterspec.check.health.certificates.validity import NOT_RENEWED
from clusterspec.check.health.fields import is_scratch
from clusterspec.check.health.gitops.ownership_conflicts import WRITTEN_TWICE
from clusterspec.check.health.nodes import failure_domains, next_node
from clusterspec.check.health.operators.deletions import STUCK_TERMINATING
from clusterspec.check.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.health.scenarios.definitions import scenario_of
from clusterspec.check.health.scheduling import rescheduling
from clusterspec.check.health.scheduling.pod_templates import pod_templates
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import next_pods, stalled_rollouts
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Check
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.kube.conditions import get_condition

_KINDS_REFERENCED_BY_TEMPLATES = frozenset(
    {"ConfigMap", "PersistentVolumeClaim", "PriorityClass", "RuntimeClass", "ServiceAccount", "StorageClass"}
)


def select_findings(snapshot: Snapshot, check: Check) -> list[Finding]:
    """Return the findings that a scenario reports, before root cause analysis."""
    shared = (
        finding for finding in list_confirmed_findings(snapshot) if is_reported_by(snapshot, check, finding)
    )
    return list(dict.fromkeys((*shared, *select_opt_in_findings(snapshot, check))))


def is_reported_by(snapshot: Snapshot, check: Check, finding: Finding) -> bool:
    """Whether a scenario reports a finding. Several scenarios can report the same one."""
    return finding.check == check or (
        check in _SHARED_FINDING_FILTERS and _SHARED_FINDING_FILTERS[check](snapshot, finding)
    )


def select_opt_in_findings(snapshot: Snapshot, check: Check) -> list[Finding]:
    """Return a scenario's opt-in findings.

    They describe states that may be intentional, so root cause analysis ignores them.
    """
    cache = snapshot.derived(_create_cache)
    if check not in cache:
        cache[check] = [
            replace(finding, check=check)
            for finding in (_OPT_IN_ANALYZERS[check](snapshot) if check in _OPT_IN_ANALYZERS else ())
            if snapshot.namespace in {"", finding.object.namespace}
            and not is_scratch(snapshot, finding.object)
            and not snapshot.expectations.is_disabled(finding.reason, finding.rule)
        ]
    return cache[check]


def _create_cache(_snapshot: Snapshot) -> dict[Check, list[Finding]]:
    return {}


def _match_subject(check: Check, broader_check: Check) -> Callable[[Snapshot, Finding], bool]:
    """Return a filter for the broader scenario's findings about this scenario's objects."""
    return lambda snapshot, finding: (
        finding.check == broader_check and scenario_of(check).applies_to(snapshot, finding.object)
    )


def _node_is_down(snapshot: Snapshot, finding: Finding) -> bool:
    ready = get_condition(snapshot.get(finding.object), "Ready")
    return finding.rule is NODE_UNHEALTHY and ready.get("status") != "True"


def _is_terminating_pvc(_snapshot: Snapshot, finding: Finding) -> bool:
    return finding.rule is STUCK_TERMINATING and finding.object.kind == "PersistentVolumeClaim"


def _match_missing_in_template(*kinds: str) -> Callable[[Snapshot, Finding], bool]:
    return lambda snapshot, finding: (
        finding.rule in {NOT_FOUND, KEY_NOT_FOUND}
        and finding.object.kind in kinds
        and not snapshot.derived(pod_templates).keys().isdisjoint(finding.related)
    )


def _find_certificate_conflicts(snapshot: Snapshot) -> list[Finding]:
    """Return the findings about Secrets that several Certificates write.

    Their reason becomes SeveralCertificates, the name that `[[accepted]]` entries in inventories use.
    """
    written_twice = (
        finding for finding in list_confirmed_findings(snapshot) if finding.rule is WRITTEN_TWICE
    )
    return [replace(finding, reason="SeveralCertificates") for finding in written_twice]


_SHARED_FINDING_FILTERS: Mapping[Check, Callable[[Snapshot, Finding], bool]] = {
    "nodes": _node_is_down,
    "node-conditions": lambda _, finding: finding.rule is NODE_UNHEALTHY,
    "flux": _match_subject("flux", "workloads"),
    "stores": _match_subject("stores", "conditions"),
    "claims": _is_terminating_pvc,
    "apis": _match_subject("apis", "conditions"),
    "memory": lambda _, finding: finding.rule is OOM_KILLED,
    "next-pods": _match_missing_in_template(*_KINDS_REFERENCED_BY_TEMPLATES),
    "next-secrets": _match_missing_in_template("Secret"),
    "backups": concerns_a_backup,
    "renewal": lambda _, finding: finding.rule is NOT_RENEWED,
}
_OPT_IN_ANALYZERS: Mapping[Check, Callable[[Snapshot], Iterable[Finding]]] = {
    "next-pods": next_pods.find_missing_services,
    "renewal": _find_certificate_conflicts,
    "spreading": lambda snapshot: (
        *rescheduling.check_node_loss(snapshot),
        *failure_domains.check_failure_domains(snapshot),
    ),
    "controllers": next_pods.find_unmanaged_pods,
    "administrators": grants.find_cluster_admin_pods,
    "replicas": stalled_rollouts.find_scaled_to_zero,
    "budgets": stalled_rollouts.find_strict_pdbs,
    "rollouts": stalled_rollouts.find_unfinished_rollouts,
    "paused": stalled_rollouts.find_paused_deployments,
    **next_node.ANALYZERS,
}
