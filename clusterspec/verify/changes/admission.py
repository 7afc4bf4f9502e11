"""Relates changes of admission control to the pods that it rejects.

Running pods are not admitted again, so such a change shows no effect until a pod is replaced.
"""

from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes.model import Difference

_NAMESPACED_KINDS = frozenset({"LimitRange", "ResourceQuota"})
_WEBHOOK_KINDS = frozenset({"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"})
_POLICY_KINDS = frozenset({"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"})
_REJECTIONS_BY_LABEL = ("violates PodSecurity", "ValidatingAdmissionPolicy", 'webhook "')
"""The API server's words for the rejections that a label of the Namespace can enable."""


def affects_admission(change: Difference) -> bool:
    """Whether a change may make the API server reject the next pod of a running workload."""
    if change.object.kind == "Namespace":
        # Labels set the Pod Security level, and policies and webhooks select namespaces by them.
        return any(field.path.startswith("metadata.labels") for field in change.fields)
    return change.object.kind in _NAMESPACED_KINDS | _WEBHOOK_KINDS | _POLICY_KINDS


def find_admission_settings(workload: Ref, message: str) -> list[Ref]:
    """Return the workload's Namespace if an API error describes a rejection that its labels can cause."""
    is_rejected = any(words in message for words in _REJECTIONS_BY_LABEL)
    return [Ref("Namespace", "", workload.namespace)] if is_rejected and workload.namespace else []


def may_cause_rejection(change: Difference, cause: Cause) -> bool:
    """Whether a change can be the reason for a finding of the dry run."""
    changed, subject = change.object, Ref.read(cause.object)
    namespaces = {subject.namespace, *(Ref.read(workload).namespace for workload in cause.effects)}
    if changed.kind == "Namespace":
        return changed.name in namespaces
    if changed.kind == "ValidatingWebhookConfiguration":
        return changed == subject
    if changed.kind in _POLICY_KINDS:
        return "ValidatingAdmissionPolicy" in cause.message
    if subject.kind in _WEBHOOK_KINDS and changed.kind not in _NAMESPACED_KINDS:
        return True  # A webhook's server and policies can be in any namespace.
    return not changed.namespace or changed.namespace in namespaces
