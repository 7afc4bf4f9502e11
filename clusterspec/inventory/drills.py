"""Restore drills. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Drills(Table):
    """Scenarios that restore a backup (`docs/drills.md`)."""

    without_isolation: tuple[kinds.Text, ...] = ()
    """consent to start these workloads on a copy although no NetworkPolicy is seen to hold it back, such as
    `["wiki/wiki", "media/*"]`; the copy has the credentials of the original"""
    storage_class: kinds.Text | None = None
    """the StorageClass of the copies; by default that of the source"""
    image: kinds.Text = "busybox:1.37"
    """an image with BusyBox, in which the files that Velero has restored are read"""
    per_night: kinds.Count = 1
    """how many drills a night takes in turn, beside those that have failed"""
    gitea: kinds.Namespaced | None = None
    """Gitea's claim, if its files have a backup: the platform's drill then restores it"""
    powerdns: kinds.Namespaced | None = None
    """the claim of PowerDNS' database, if that has a backup: the platform's drill then restores it"""
    identity_provider: kinds.Namespaced | None = None
    """the claim of Keycloak's embedded database, if that has a backup: the platform's drill then restores it"""
