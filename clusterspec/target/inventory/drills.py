"""The inventory file's `[drills]` table, which configures restore tests.

The field docstrings are published as the inventory reference.
"""

from dataclasses import dataclass

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Drills(Table):
    """Scenarios that restore a backup (`docs/journeys/drills.md`)."""

    without_isolation: tuple[kinds.Text, ...] = ()
    """workloads that may start on restored data even if NetworkPolicy isolation cannot be confirmed, such as
    `["wiki/wiki", "media/*"]`; the restored workload has the original's credentials"""
    storage_class: kinds.Text | None = None
    """the StorageClass for restored volumes; default: the source volume's class"""
    image: kinds.Text = "busybox:1.37"
    """an image with BusyBox, used to read the files that Velero restores"""
    per_night: kinds.Count = 1
    """the number of restore tests per nightly run, in rotation; failed tests are repeated in addition"""
    gitea: kinds.NamespacedName | None = None
    """Gitea's PVC, if it is backed up; the platform restore test then includes it"""
    powerdns: kinds.NamespacedName | None = None
    """the PVC of the PowerDNS database, if it is backed up; the platform restore test then includes it"""
    identity_provider: kinds.NamespacedName | None = None
    """the PVC of Keycloak's embedded database, if it is backed up; the platform restore test then includes it"""
