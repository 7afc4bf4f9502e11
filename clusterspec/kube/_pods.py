"""Reads the readiness, container statuses, ports and PVCs of pods."""

from __future__ import annotations

from clusterspec.jsonobjects import JsonObject, get_mapping
from clusterspec.kube._status import is_condition_true


def is_pod_ready(pod: JsonObject) -> bool:
    """Whether a pod is Ready and is not being deleted. `health.fields.is_ready` also checks its phase."""
    return is_condition_true(pod, "Ready") and not get_mapping(pod, "metadata").get("deletionTimestamp")
