@conformance
@needs:conventions
Feature: GitOps does not manage the CNI
  GitOps itself runs on the pod network.
  When this fails, a reconciliation can remove that network and disconnect every worker.
  Not covered: commits that Flux has not reconciled yet.

  @id:cni-not-owned-by-gitops
  Scenario: No CNI object has a GitOps tracking label or annotation
    Given the CNI objects in the cluster
    Then at least one CNI object exists, and none has a GitOps tracking label or annotation
