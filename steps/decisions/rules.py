"""Rules reported by the steps that check architecture decisions on a running cluster."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

CNI_MANAGED_BY_GITOPS = Rule(
    "CniManagedByGitOps",
    summary="An object of the CNI has a label or annotation of a GitOps tool.",
    remediation="Let only Terraform manage the CNI. Switch off pruning for the object before you remove it from the"
    " GitOps repository.",
)
