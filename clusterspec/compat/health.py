"""Functions and constants that were removed from the `health` package."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.health.access import grants
from clusterspec.health.admission import webhooks
from clusterspec.health.capacity import nearly_full
from clusterspec.health.gitops import flux_controllers
from clusterspec.health.nodes import conditions, drains
from clusterspec.health.operators import conversions, deletions, suspensions
from clusterspec.health.pods import memory_kills
from clusterspec.health.scheduling import rescheduling
from clusterspec.health.secrets import stores
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage import claims
from clusterspec.health.workloads import next_pods
from clusterspec.jsonobjects import JsonObject

CERTIFICATE = "its certificate"
SUPPLIERS = frozenset({"its issuerRef", "its secretStoreRef", "its storeRef"})


def of_lifecycle(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of deletions, PVCs, drains and conversions."""
    for analyzer in (deletions, claims, drains, conversions):
        yield from analyzer.analyze(snapshot)


def of_risks(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield latent problems that would surface at the next pod start, node drain or attack."""
    platform_analyzers = (conditions, flux_controllers, stores)
    for analyzer in (
        *platform_analyzers,
        memory_kills,
        next_pods,
        rescheduling,
        webhooks,
        grants,
        nearly_full,
    ):
        yield from analyzer.analyze_further(snapshot, known)


@property
def is_log(evidence: Evidence) -> bool:
    """Whether the evidence is quoted from a container log."""
    return evidence.source.startswith("log ")


def is_suspended_by_hand(item: JsonObject) -> bool:
    """Whether a person has suspended or paused an object apart from its manifest.

    item: of a snapshot, or as the API returns it.
    """
    return any(suspensions._find_manual_write(item, switch) for switch in suspensions._RULE_BY_SUSPEND_FIELD)  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
