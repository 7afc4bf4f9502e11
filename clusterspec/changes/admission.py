"""Relates changes of admission control to the pods that it rejects.

Running pods are not admitted again, so such a change shows no effect until a pod is replaced.
"""

from __future__ import annotations

from clusterspec.changes.model import Difference
from clusterspec.findings.ref import Ref

_ADMISSION_KINDS = frozenset(
    {"LimitRange", "ResourceQuota", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"}
)


def affects_admission(change: Difference) -> bool:
    """Whether a change may make the API server reject the next pod of a running workload."""
    if change.object.kind == "Namespace":
        # Labels set the Pod Security level, and policies and webhooks select namespaces by them.
        return any(field.path.startswith("metadata.labels") for field in change.fields)
    return change.object.kind in _ADMISSION_KINDS


def find_admission_settings(workload: Ref, message: str) -> list[Ref]:
    """Return the workload's Namespace if an API error describes a rejection that its labels can cause."""
    is_rejected = "violates PodSecurity" in message or "ValidatingAdmissionPolicy" in message
    return [Ref("Namespace", "", workload.namespace)] if is_rejected else []
