@disruptive
@needs:gitops
Feature: Flux reverts changes in the cluster
  When this fails, the cluster drifts from Git.
  Not covered: fields that are not set in Git.

  @id:edit-reverted
  Scenario: An edited object is restored within the interval
    The scenario changes the label that names the object's Kustomization. The interval is that Kustomization's `spec.interval`.

    Given an object of the Kustomization with the shortest interval
    When its label is edited
    Then Flux restores the label within the interval
