"""Backward compatibility: functions and constants that were removed from the `health` package."""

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

# Labels of references between objects: to a certificate, and to an issuer or secret store.
CERTIFICATE = "its certificate"
SUPPLIERS = frozenset({"its issuerRef", "its secretStoreRef", "its storeRef"})


def of_lifecycle(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield problems with deletions, PVCs, node drains and CRD conversions.

    Formerly ``health.lifecycle.analyze``.
    """
    for analyzer in (deletions, claims, drains, conversions):
        yield from analyzer.analyze(snapshot)


def of_risks(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield latent problems that would surface at the next pod start, node drain or attack.

    `known` holds the findings that other analyzers have already reported. Formerly ``health.risks.analyze``.
    """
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
    """Whether the evidence is quoted from a container log. This property is attached to `Evidence`."""
    return evidence.source.startswith("log ")


def is_suspended_by_hand(item: JsonObject) -> bool:
    """Return whether an object was suspended or paused manually rather than through its manifest.

    `item` is a Kubernetes object, either from a snapshot or directly from the API server.
    """
    return any(suspensions.find_manual_write(item, switch) for switch in suspensions.RULE_BY_SUSPEND_FIELD)
