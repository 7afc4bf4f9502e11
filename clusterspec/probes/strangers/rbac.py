"""`health.risks.grants` for a `Listing`. Scenarios judge the snapshot instead."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from clusterspec.findings.finding import Finding
from clusterspec.health.access import grants
from clusterspec.health.scenarios.of_listings import snapshot_for, stated
from clusterspec.probes.cluster.listing import Listing
from clusterspec.probes.cluster.roles import rule_text
from clusterspec.probes.jsonobjects import JsonObject

__all__ = ["administering_pods", "bindings", "granted_to_anybody", "rule_text"]


def bindings(listing: Listing) -> list[JsonObject]:
    """Return the RoleBindings and ClusterRoleBindings."""
    return [*listing.all("RoleBinding"), *listing.all("ClusterRoleBinding")]


def granted_to_anybody(listing: Listing) -> list[Finding]:
    """Return the bindings by which an anonymous client may see or do anything, or any account do harm."""
    return stated(grants.granted_to_anybody(snapshot_for(listing, "grants")))


def administering_pods(listing: Listing, trusted: Collection[str]) -> Iterator[Finding]:
    """Yield the bindings by which a pod outside the trusted namespaces may do everything in the cluster."""
    yield from stated(grants.administering_pods(snapshot_for(listing, "administrators"), trusted))
