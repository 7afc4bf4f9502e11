"""Names that were removed from the step modules."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding

if TYPE_CHECKING:
    from clusterspec.steps.storage.moving import VolumePods

WRITTEN = 60.0


def about_storage_class(self: VolumePods, reason: str, message: str, remediation: str) -> Finding:
    """Return a finding about the StorageClass."""
    return Finding(self.storage_class, reason, message, remediation)
