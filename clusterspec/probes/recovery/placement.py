"""`health.risks.rescheduling` for a `Listing`. Scenarios judge the snapshot instead."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from clusterspec.findings.finding import Finding
from clusterspec.health.scenarios.of_listings import snapshot_for, stated
from clusterspec.health.scheduling import rescheduling
from clusterspec.probes.cluster.listing import Listing
from clusterspec.probes.recovery.templates import Template


def unschedulable(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the workloads whose pods would not find a node again, or the tainted nodes that are the reason."""
    return stated(rescheduling.unschedulable(snapshot_for(listing, "scheduling", templates)))


def lost_with_one_node(listing: Listing, templates: Sequence[Template]) -> list[Finding]:
    """Return the replicated workloads that one node takes along, and the nodes whose pods have no room elsewhere."""
    return stated(rescheduling.lost_with_one_node(snapshot_for(listing, "spreading", templates)))
