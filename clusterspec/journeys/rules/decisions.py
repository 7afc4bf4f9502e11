"""Checks that enforce the platform's architecture decisions."""

from clusterspec.core.findings.rule import Rule

CNI_MANAGED_BY_GITOPS = Rule(
    "CniManagedByGitOps",
    summary="A CNI plugin object has a label or annotation that marks it as managed by a GitOps tool.",
    remediation="Let only Terraform manage the CNI. Switch off pruning for the object before you remove it from the"
    " GitOps repository; for Flux, annotate it with `kustomize.toolkit.fluxcd.io/prune: disabled`.",
)
