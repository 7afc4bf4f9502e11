@decision
Feature: GitOps: Flux applies Kustomizations in dependency order
  When this fails, components block each other, are missing, or are rolled back while they start.
  Not covered: charts outside the repository.

  @id:decision-bootstrap-no-deadlock
  Scenario: A bootstrap from an empty cluster has no deadlock
    A running cluster hides a deadlock, because its CRDs and Secrets already exist.
    Then the repository has no violation of bootstrap-has-no-deadlock

  @id:decision-dependencies-acyclic
  Scenario: Flux dependencies exist and have no cycles
    Flux waits forever for a missing or circular dependency.
    Then the repository has no violation of dependencies-lead-somewhere

  @id:decision-kustomizations-rooted
  Scenario: Every Kustomization is reachable from the root
    Flux silently ignores a Kustomization that the cluster's root Kustomization does not include, directly or indirectly.
    Then the repository has no violation of kustomizations-are-rooted

  @id:decision-one-owner
  Scenario: Every object belongs to one Kustomization
    Two Kustomizations that apply the same object, such as a HelmRelease, overwrite each other's changes.
    Then the repository has no violation of one-owner

  @id:decision-timeouts-nest
  Scenario: Kustomizations time out later than their HelmReleases
    Otherwise a Kustomization fails while its HelmRelease still installs.
    Then the repository has no violation of timeouts-nest

  @id:decision-wait-or-health-checks
  Scenario: Kustomizations use either wait or healthChecks
    Flux ignores healthChecks when wait is set.
    Then the repository has no violation of wait-or-health-checks

  @id:decision-health-checks-exist
  Scenario: Health checks refer to existing objects
    Flux waits for a missing object until the timeout.
    Then the repository has no violation of health-checks-name-what-exists

  @id:decision-crds-first
  Scenario: CustomResourceDefinitions are applied before their objects
    A new cluster rejects objects of an undefined kind.
    Then the repository has no violation of crds-come-first

  @id:decision-versions-pinned
  Scenario: Versions are pinned
    Charts, images, Git and OCI sources and Terraform providers need fixed versions, so that a rebuild installs what was tested.
    Then the repository has no violation of versions-are-pinned

  @id:decision-jobs-run-once
  Scenario: Flux applies no Job with a TTL, and no Restore
    Flux recreates a Job that ttlSecondsAfterFinished has deleted, and a Velero Restore runs again in every new cluster.
    Then the repository has no violation of jobs-run-once
