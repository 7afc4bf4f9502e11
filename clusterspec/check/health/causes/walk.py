"""Walks the dependency graph from a failure to its root cause.

The walk follows every dependency of a healthy object. Once it reaches a finding, it follows only `Finding.because`:
an outdated Secret, for example, does not explain a failed probe.

A path is a chain of dependencies that begins at the failing object or host (the start). A dependency is hard (`firm`)
if its failure makes the start fail, and soft otherwise.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.causes.chains import CauseChain, extend_to_root_causes, list_findings_affecting
from clusterspec.check.health.causes.graph import (
    Edge,
    Request,
    find_controller_services,
    find_routes_for_host,
    iter_dependencies,
)
from clusterspec.check.health.causes.model import Cause
from clusterspec.check.health.fields import PodIndex, is_ready, is_scratch
from clusterspec.check.health.gitops.appliers import find_last_change
from clusterspec.check.health.ingress.routes import HOST_NOT_ROUTED
from clusterspec.check.health.network import policies
from clusterspec.check.health.network.services import NO_READY_ENDPOINTS, Service
from clusterspec.check.health.nodes.kubelets import KUBELET_REFUSES, KUBELET_UNREACHABLE
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ROUTE_KINDS, ReferenceIndex
from clusterspec.check.health.references.missing import SERVICE_PORT_NOT_FOUND
from clusterspec.check.health.references.model import SUPPLIER_ROLES
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import Symptom
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.kube.routes import list_hostnames

DependencyPath = tuple[Ref, ...]
_MAX_SOFT_EDGES = 3
"""Maximum number of soft dependencies between the start and a suspect."""
_MAX_OTHER_CAUSES = 8
_DNS_PORT = 53


def list_confirmed_findings(snapshot: Snapshot, *, scratch: bool = False) -> tuple[Finding, ...]:
    """Return the findings that are neither transient nor possibly intended.

    With `scratch`, also include findings about the temporary objects of scenarios.
    """
    return snapshot.derived(_list_persistent if scratch else _list_persistent_without_scratch)


def list_findings_in_grace(snapshot: Snapshot) -> tuple[Finding, ...]:
    """Return the findings within their grace period, which may be due to a normal startup or rollout."""
    findings = snapshot.derived(_list_reportable)
    return tuple(finding for finding in findings if finding.young and not _is_scratch(snapshot, finding))


def _list_reportable(snapshot: Snapshot) -> list[Finding]:
    """Return the findings that some scenario reports, in the namespace of the snapshot."""
    return [
        finding
        for findings in snapshot.derived(collect_findings).values()
        for finding in findings
        if finding.check != "other"
        and snapshot.namespace in {"", *(ref.namespace for ref in (finding.object, *finding.needed_by))}
    ]


def _list_persistent(snapshot: Snapshot) -> tuple[Finding, ...]:
    return tuple(
        finding for finding in snapshot.derived(_list_reportable) if not _is_transient(snapshot, finding)
    )


def _list_persistent_without_scratch(snapshot: Snapshot) -> tuple[Finding, ...]:
    return tuple(
        finding for finding in snapshot.derived(_list_persistent) if not _is_scratch(snapshot, finding)
    )


def _is_transient(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding is `young`, or is a missing object or endpoint with only young causes, like a starting pod."""
    if finding.young or finding.rule not in {NO_READY_ENDPOINTS, NOT_FOUND}:
        return finding.young
    return all(
        len(chain) > 1 and chain[1].young and chain[-1].young
        for chain in extend_to_root_causes(snapshot, (finding,))
    )


def _is_scratch(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding concerns only temporary objects that scenarios created."""
    users = (finding.needed_by or finding.related) if finding.check == "references" else ()
    only_scratch_users = bool(users) and all(is_scratch(snapshot, user) for user in users)
    return only_scratch_users or is_scratch(snapshot, finding.object)


def explain(snapshot: Snapshot, finding: Finding) -> Cause:
    """Return the root cause of a finding, which may be the finding itself. Unrelated findings are not listed."""
    chains = extend_to_root_causes(snapshot, (finding,))
    first, *others = (_build_cause(snapshot, (finding.object,), chain, firm=True) for chain in chains)
    return replace(first, others=tuple(others))


def find_root_causes(snapshot: Snapshot) -> tuple[Cause, ...]:
    """Return one cause for each independent failure, with all the findings that it explains as its symptoms."""
    by_root: dict[Finding | None, Cause] = {}
    for finding in list_confirmed_findings(snapshot):
        first = explain(snapshot, finding)
        for cause in (first, *first.others):
            earlier = by_root.get(cause.finding, cause)
            symptoms = tuple(dict.fromkeys((*earlier.symptoms, *cause.symptoms)))
            with_longer_path = cause if len(cause.path) > len(earlier.path) else earlier
            by_root[cause.finding] = replace(with_longer_path, symptoms=symptoms, others=())
    return tuple(sorted(by_root.values(), key=_rank_by_severity))


def _rank_by_severity(cause: Cause) -> tuple[bool, int]:
    return bool(cause.finding and cause.finding.latent), -len(cause.symptoms)


def trace_root_cause(snapshot: Snapshot, start: Ref | str, symptom: Symptom = "") -> Cause:
    """Return why an object or host fails. `symptom` says how a host failed, which rules out parts of its path.

    `start` is the failing object, or a string with an object reference, hostname, IP address, in-cluster DNS name or
    URL. Raises ValueError for any other string.
    """
    request = Request.of(start, symptom)
    candidates, healthy_path = _search_dependencies(snapshot, request)
    nearest: dict[Finding | None, Cause] = {}
    for cause in candidates:
        nearest.setdefault(cause.finding, cause)
    confirmed = [cause for cause in nearest.values() if cause.certainty == "cause"]
    first, *others = confirmed or [*nearest.values()] or [Cause(request.start, "unknown", path=healthy_path)]
    explained = {finding for cause in (first, *others) for finding in (cause.finding, *cause.symptoms)}
    unexplained = (finding for finding in list_confirmed_findings(snapshot) if finding not in explained)
    return replace(
        first,
        others=tuple(others[:_MAX_OTHER_CAUSES]),
        apart=tuple(
            finding for finding in unexplained if explain(snapshot, finding).finding not in explained
        ),
        change=first.change or find_last_change(snapshot, first.path, ""),
    )


def find_host_problems(snapshot: Snapshot, host: str) -> tuple[Cause, ...]:
    """Return the problems that must break a host, even if no failed request was observed.

    If there are none, return one "unknown" cause with the healthy path to the host's pods.
    """
    request = Request.of(host)
    candidates, healthy_path = _search_dependencies(snapshot, request)
    problems = snapshot.derived(_collect_active_problems)
    # The first symptom, or else the root cause itself, is the finding on the host's path.
    broken = (
        cause
        for cause in candidates
        if cause.certainty == "cause" and (*cause.symptoms, cause.finding)[0] in problems
    )
    return tuple(broken) or (Cause(request.start, "unknown", path=healthy_path),)


def _collect_active_problems(snapshot: Snapshot) -> set[Finding]:
    return {
        finding
        for finding in list_confirmed_findings(snapshot)
        if finding.level == "problem" and not finding.latent
    }


def _search_dependencies(snapshot: Snapshot, request: Request) -> tuple[list[Cause], DependencyPath]:
    """Search the dependencies breadth-first.

    Return the causes and suspects, nearest first, and the first path of hard dependencies that reaches a workload.
    """
    candidates: list[Cause] = []
    healthy_path: DependencyPath = ()
    queue = deque[tuple[DependencyPath, int]]([((request.start,), 0)])  # (path, soft edges on it)
    visited = set[tuple[Ref, Ref | None, bool]]()  # (object, its user, reached by hard dependencies only)
    while queue:
        path, soft_edges = queue.popleft()
        ref, is_firm_path = path[-1], soft_edges == 0
        causes, broken = _find_causes_at(snapshot, path, request, firm_path=is_firm_path)
        candidates += causes
        if is_firm_path and not healthy_path and ref in snapshot.derived(PodIndex).of:
            healthy_path = path
        # A route has several backends, and a finding may be about only one of them.
        if broken and ref.kind not in ROUTE_KINDS:
            continue
        for edge in iter_dependencies(snapshot, ref, request):
            next_soft_edges = soft_edges if edge.firm else soft_edges + 1
            # A finding about one of these kinds may affect only some of its users.
            user = ref if edge.target.kind in {"Secret", "ConfigMap", "Service"} else None
            visit = (edge.target, user, is_firm_path and edge.firm)
            if visit in visited or edge.target in path or next_soft_edges > _MAX_SOFT_EDGES:
                continue
            visited.add(visit)
            queue.append(((*path, edge.target), next_soft_edges))
            if is_firm_path and request.symptom != "tls":
                blocking = _find_blocking_policies(snapshot, ref, edge)
                candidates += (_build_cause(snapshot, path, (policy,), firm=False) for policy in blocking)
    return candidates or [*_suspect_missing_route(snapshot, request)], healthy_path or (request.start,)


def _find_causes_at(
    snapshot: Snapshot, path: DependencyPath, request: Request, *, firm_path: bool
) -> tuple[list[Cause], bool]:
    """Return the causes and suspects at the end of a path, and whether one of them breaks it."""
    causes: list[Cause] = []
    broken = False
    for finding in list_findings_affecting(snapshot, path[-1], path[-2] if len(path) > 1 else None):
        if len(path) > 1 and finding.rule in {KUBELET_REFUSES, KUBELET_UNREACHABLE}:
            continue  # an unreadable log is a gap in the evidence, and says nothing about the node's pods
        breaks = firm_path and _breaks_path(snapshot, finding, path, request)
        # A mere risk on a working object cannot be the cause of a failure.
        only_a_risk = finding.latent and finding.aside
        if breaks or finding.suspect or (finding.check != "other" and not finding.young and not only_a_risk):
            causes += (
                _build_cause(snapshot, path, chain, firm=breaks)
                for chain in extend_to_root_causes(snapshot, (finding,))
            )
        broken |= breaks
    return causes, broken


def _breaks_path(snapshot: Snapshot, finding: Finding, path: DependencyPath, request: Request) -> bool:
    """Whether a finding at the end of a path of hard dependencies makes the start fail."""
    if finding.suspect or finding.aside:
        return False
    if len(path) == 1:  # the finding is on the start itself
        return True
    if finding.rule is SERVICE_PORT_NOT_FOUND and request.host:
        # A wrong port matters only if this request is routed to that Service.
        backends = iter_dependencies(snapshot, finding.object, request)
        return any(edge.firm and edge.target in finding.related for edge in backends)
    previous = path[-2]
    if previous.kind == "Service" and finding.object.kind != "Service":
        return not _has_healthy_pod(snapshot, previous)
    # Even a latent finding counts if it explains a TLS error, or is on the start's issuer or secret store.
    blocks_renewal = request.symptom == "tls" and finding.check == "conditions"
    supplies_start = previous == request.start and any(
        reference.target == finding.object and reference.role in SUPPLIER_ROLES
        for reference in snapshot.derived(ReferenceIndex).of.get(request.start, ())
    )
    # A possibly intended state does not break a workload that has pods.
    may_be_intended = (
        finding.check == "other"
        and finding.object in snapshot.derived(PodIndex).of
        and previous.kind != "Pod"
    )
    return blocks_renewal or supplies_start or not (finding.latent or may_be_intended)


def _has_healthy_pod(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a Service still has a healthy pod, in which case a broken pod is only a suspect."""
    service = Service(snapshot, ref)
    unhealthy_pods = {
        pod
        for workload in service.workloads()
        for finding in list_findings_affecting(snapshot, workload, None)
        for pod in finding.related
    }
    return any(is_ready(item) and pod not in unhealthy_pods for pod, item in service.pods().items())


def _find_blocking_policies(snapshot: Snapshot, client: Ref, edge: Edge) -> Iterator[Finding]:
    """Yield the NetworkPolicies between a route's controller or a workload, and the Service that it calls."""
    if edge.target.kind != "Service" or not snapshot.of("NetworkPolicy"):
        return
    if client.kind in ROUTE_KINDS and edge.port:
        references = snapshot.derived(ReferenceIndex).of.get(client, ())
        gateways = [reference.target for reference in references if reference.target.kind == "Gateway"]
        controllers = (
            workload
            for route_or_gateway in (client, *gateways)
            for controller_service in find_controller_services(snapshot, route_or_gateway)
            for workload in Service(snapshot, controller_service).workloads()
        )
        yield from policies.find_blocking_policies(snapshot, next(controllers, None), edge.target, edge.port)
    elif client in snapshot.derived(PodIndex).of:
        yield from policies.find_blocking_policies(snapshot, client, edge.target, edge.port)
        for resolver in messages.find_dns_services(snapshot):
            yield from policies.find_blocking_policies(snapshot, client, resolver, _DNS_PORT)


def _suspect_missing_route(snapshot: Snapshot, request: Request) -> Iterator[Cause]:
    """Suspect a missing route if the host has none but other hosts in its domain do."""
    domain = request.host.partition(".")[2]
    got_response = request.symptom in {"http", "tls"}
    if not (domain and got_response and snapshot.knows("Ingress")) or find_routes_for_host(
        snapshot, request.host
    ):
        return
    routed = (
        host for kind in ROUTE_KINDS for item in snapshot.of(kind).values() for host in list_hostnames(item)
    )
    if any(host.partition(".")[2] == domain for host in routed):
        finding = Finding.of(
            HOST_NOT_ROUTED, request.start, "no Ingress or route serves this host", suspect=True
        )
        yield Cause(request.start, "suspect", finding, (request.start,))


def _build_cause(snapshot: Snapshot, path: DependencyPath, chain: CauseChain, *, firm: bool) -> Cause:
    root = chain[-1]
    references = snapshot.derived(ReferenceIndex).of.get(root.object, ())
    settings = (
        reference.target for reference in references if reference.target.kind in {"Secret", "ConfigMap"}
    )
    nearest_first = (*(finding.object for finding in reversed(chain)), *root.related, *settings)
    since = next((finding.since for finding in reversed(chain) if finding.since), "")
    return Cause(
        start=path[0],
        certainty="cause" if firm and not any(finding.suspect for finding in chain) else "suspect",
        finding=root,
        path=tuple(dict.fromkeys((*path, *(finding.object for finding in chain)))),
        symptoms=chain[:-1],
        change=find_last_change(snapshot, nearest_first, since),
    )
