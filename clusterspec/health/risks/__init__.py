"""What still works, and will not at the next start, drain or attack; and the platform's own components.

Findings of what has not failed yet are `latent` and `aside`: they explain no other finding.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.findings.finding import Finding
from clusterspec.health.access import grants
from clusterspec.health.admission import webhooks
from clusterspec.health.capacity import nearly_full
from clusterspec.health.gitops import components
from clusterspec.health.nodes import conditions
from clusterspec.health.pods import memory_kills
from clusterspec.health.scheduling import rescheduling
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.workloads import next_pods


def analyze(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield those of ``clusterspec check``. known: the findings of the analyzers of present failures."""
    yield from conditions.unknown_conditions(snapshot, known)
    yield from components.idle_flux(snapshot)
    yield from components.unvalidated_stores(snapshot, known)
    yield from memory_kills.recent_kills(snapshot)
    yield from next_pods.absent_storage_classes(snapshot)
    yield from rescheduling.unschedulable(snapshot)
    yield from rescheduling.infeasible_resizes(snapshot)
    yield from webhooks.in_their_own_way(snapshot)
    yield from grants.granted_to_anybody(snapshot)
    yield from nearly_full.nearly_full(snapshot, known)
