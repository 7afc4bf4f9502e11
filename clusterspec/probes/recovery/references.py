"""What `health` says of the next pods of workloads, for a `Listing`. Scenarios judge the snapshot instead."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from clusterspec.findings.finding import Finding
from clusterspec.health.scenarios.of_listings import snapshot_for, stated
from clusterspec.health.scenarios.selection import of_scenario
from clusterspec.probes.cluster.listing import Listing
from clusterspec.probes.recovery.admission import refusals, webhooks
from clusterspec.probes.recovery.templates import Template

__all__ = [
    "missing_objects",
    "missing_secrets",
    "refusals",
    "webhooks",
    "webhooks_in_their_own_way",
    "without_controller",
    "without_renewal",
]


def missing_objects(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the missing ConfigMaps and their keys, accounts, claims, classes and Services. It reads no Secret."""
    return stated(of_scenario(snapshot_for(listing, "next-pods", templates), "next-pods"))


def missing_secrets(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the missing Secrets and keys of Secrets, also those for pulling images."""
    return stated(of_scenario(snapshot_for(listing, "next-secrets", templates), "next-secrets"))


def without_controller(listing: Listing) -> list[Finding]:
    """Return the pods that are meant to keep running, and that nothing would create again."""
    return stated(of_scenario(snapshot_for(listing, "controllers"), "controllers"))


def without_renewal(listing: Listing) -> Iterator[Finding]:
    """Yield the Secrets of cert-manager that are in use, and that no Certificate or several write."""
    yield from stated(of_scenario(snapshot_for(listing, "renewal"), "renewal"))


def webhooks_in_their_own_way(listing: Listing) -> list[Finding]:
    """Return the webhooks that must admit their own pods: once all of these are gone, none is created again."""
    return stated(of_scenario(snapshot_for(listing, "webhooks"), "webhooks"))
