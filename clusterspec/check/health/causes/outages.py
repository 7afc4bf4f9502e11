"""Infers from cluster objects which websites are down, and why."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from clusterspec.check.health.causes import walk
from clusterspec.check.health.causes.graph import Request, find_routes_for_host, iter_dependencies
from clusterspec.check.health.causes.model import Cause
from clusterspec.check.health.fields import is_scratch
from clusterspec.check.health.references.index import ROUTE_KINDS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.kube.routes import list_hostnames


def map_hosts_to_causes(snapshot: Snapshot) -> Mapping[str, tuple[Cause, ...]]:
    """Map each hostname of an Ingress or other route to the root causes of its outage.

    A healthy host has a single `Cause` without a finding, which holds the dependency path to its workload.
    """
    names = {
        host
        for kind in ROUTE_KINDS
        for route, item in snapshot.of(kind).items()
        if snapshot.namespace in {"", route.namespace} and not is_scratch(snapshot, route)
        for host in list_hostnames(item)
    }
    return {host: walk.find_host_problems(snapshot, host) for host in sorted(names)}


def map_findings_to_down_hosts(snapshot: Snapshot) -> Mapping[Finding, tuple[str, ...]]:
    """Return the hosts that each finding takes down."""
    down = defaultdict[Finding, list[str]](list)
    for host, causes in snapshot.derived(map_hosts_to_causes).items():
        broken = [cause for cause in causes if cause.finding]
        if broken and not _has_working_backend(snapshot, host, broken):
            for finding in dict.fromkeys(cause.finding for cause in broken if cause.finding):
                down[finding].append(host)
    return {finding: tuple(names) for finding, names in down.items()}


def _has_working_backend(snapshot: Snapshot, host: str, causes: Sequence[Cause]) -> bool:
    """Whether the host is only partly down: all causes are specific to backends, and one backend is unaffected."""
    request = Request.of(host)
    backends = {
        edge.target
        for route in find_routes_for_host(snapshot, host)
        for edge in iter_dependencies(snapshot, route, request)
        if edge.firm and edge.port
    }
    broken = [backends.intersection(cause.path) for cause in causes]
    return all(broken) and bool(backends.difference(*broken))
