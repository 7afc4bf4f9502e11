"""Backward compatibility: a constant and a method that were removed from the pytest-bdd step modules."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding

if TYPE_CHECKING:
    from clusterspec.steps.storage.moving import VolumePods

# A duration in seconds, formerly `steps.networking.public_path.WRITTEN`.
WRITTEN = 60.0


def about_storage_class(self: VolumePods, reason: str, message: str, remediation: str) -> Finding:
    """Return a finding about the StorageClass under test. Formerly the method `VolumePods.finding`."""
    return Finding(self.storage_class, reason, message, remediation)
