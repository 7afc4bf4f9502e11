"""Follows `Finding.because` from a finding to the findings that explain it."""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.causes import servers
from clusterspec.check.health.causes.graph import Request, find_routes_for_host, iter_dependencies
from clusterspec.check.health.logs.quotes import list_log_evidence
from clusterspec.check.health.network import policies
from clusterspec.check.health.network.load_balancers import NO_ADDRESS, NOT_ADVERTISED
from clusterspec.check.health.network.services import NO_READY_ENDPOINTS
from clusterspec.check.health.nodes.disruption_budgets import BLOCKS_EVICTION
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.health.scheduling.obstacles import VOLUME_NODE_CONFLICT
from clusterspec.check.health.scheduling.pending_pods import UNSCHEDULABLE
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.availability import NODE_NOT_READY
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import CORDONED, NOT_FOUND, QUOTA_EXCEEDED, QUOTA_NEARLY_FULL

CauseChain = tuple[Finding, ...]
"""A finding, then the one that explains it, and so on."""
_MAX_CHAIN_LENGTH = 16
_MAX_BRANCHES = 8


def list_findings_affecting(snapshot: Snapshot, ref: Ref, user: Ref | None) -> list[Finding]:
    """Return the findings of `ref` that affect the dependent object `user`; all of them if `user` is None."""
    return [
        finding
        for finding in snapshot.derived(collect_findings).get(ref, ())
        if not finding.needed_by or user is None or user.kind == "Host" or user in finding.needed_by
    ]


def extend_to_root_causes(snapshot: Snapshot, chain: CauseChain) -> list[CauseChain]:
    """Extend a chain until no further explanation is found, and return one chain per root cause."""
    by_root: dict[Finding, CauseChain] = {}
    for explanation in _select_explanations(snapshot, chain):
        for longer in extend_to_root_causes(snapshot, (*chain, explanation)):
            by_root[longer[-1]] = longer
    if by_root:
        return list(by_root.values())[:_MAX_BRANCHES]
    # A Service without endpoints is no root cause if its own cause is already in the chain.
    leads_back = any(finding.object in chain[-1].because for finding in chain[:-1])
    return [] if chain[-1].rule is NO_READY_ENDPOINTS and leads_back else [chain]


def _select_explanations(snapshot: Snapshot, chain: CauseChain) -> list[Finding]:
    """Return the most certain explanations, else a blocking NetworkPolicy, else a server that logs errors."""
    last = chain[-1]
    dependencies = dict.fromkeys((*last.because, *servers.list_resolvers(snapshot, last)))
    candidates: list[Finding] = []
    if len(chain) < _MAX_CHAIN_LENGTH:
        for ref in dependencies:
            candidates += (
                finding for finding in _find_explanations(snapshot, last, ref) if finding not in chain
            )
    best_rank = min(map(_rank_uncertainty, candidates), default=0)
    if best := [finding for finding in dict.fromkeys(candidates) if _rank_uncertainty(finding) == best_rank]:
        return best[:_MAX_BRANCHES]
    if blocking := [*_find_blocking_policies(snapshot, last)]:
        return blocking[:1]
    return [server for server in servers.find_failing_servers(snapshot, last) if server not in chain][:1]


def _rank_uncertainty(finding: Finding) -> int:
    """Rank a finding: confirmed failures first, then those within their grace period, then suspects."""
    return 2 * finding.suspect + finding.young


def _find_explanations(snapshot: Snapshot, effect: Finding, ref: Ref) -> Iterator[Finding]:
    """Yield the findings of `ref` that can explain `effect`. For a host, search its routes' dependencies."""
    if ref.kind == "Host":
        for route in find_routes_for_host(snapshot, ref.name):
            for edge in iter_dependencies(snapshot, route, Request.of(ref, "http")):
                if edge.firm:
                    yield from _find_explanations(snapshot, replace(effect, object=route), edge.target)
        return
    # Dumps usually omit Secrets, and restricted users cannot list them, so go on to the object that writes the Secret.
    if ref.kind == "Secret" and ref not in snapshot.objects and not snapshot.lacks(ref):
        for producer in snapshot.derived(ReferenceIndex).makers.get(ref, ()):
            yield from _find_explanations(snapshot, effect, producer)
    if effect.rule is QUOTA_NEARLY_FULL:  # group a full quota under the finding for what it refused
        yield from (
            candidate
            for candidate in list_findings_affecting(snapshot, ref, None)
            if candidate.rule in {QUOTA_EXCEEDED, NOT_FOUND}
        )
        return
    same_object = ref == effect.object  # an object explains itself only through its workload findings
    for finding in list_findings_affecting(snapshot, ref, None if same_object else effect.object):
        if (same_object and finding.check != "workloads") or not _can_explain(finding, effect):
            continue
        # A missing optional Secret or ConfigMap is a confirmed cause once an error message names it.
        yield replace(finding, suspect=False) if finding.rule in {NOT_FOUND, KEY_NOT_FOUND} else finding


def _can_explain(finding: Finding, effect: Finding) -> bool:
    # A CNI plugin that is down on one failed node does not explain the failure of another.
    if finding.aside or (finding.rule is NODE_NOT_READY and effect.object.kind == "Node"):
        return False
    if finding.latent and (finding.object.kind == "Service" or finding.rule is BLOCKS_EVICTION):
        return False
    if finding.rule is CORDONED:
        return effect.rule in {UNSCHEDULABLE, VOLUME_NODE_CONFLICT}
    # No pod needs the external address of a Service.
    return not (finding.rule in {NO_ADDRESS, NOT_ADVERTISED} and effect.check == "workloads")


def _find_blocking_policies(snapshot: Snapshot, finding: Finding) -> Iterator[Finding]:
    """Yield the NetworkPolicies that block a connection that the log reports as unanswered."""
    log = "\n".join(quote.text for quote in list_log_evidence(finding))
    if messages.NO_RESPONSE.search(log) or messages.DNS_FAILURE.search(log):
        for service in (ref for ref in finding.because if ref.kind == "Service"):
            yield from policies.find_blocking_policies(snapshot, finding.object, service)
