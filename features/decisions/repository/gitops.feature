@decision
Feature: GitOps: Flux applies Kustomizations in dependency order
  When this fails, components block each other, are missing, or are rolled back while they start.
  Not covered: charts outside the repository.

  @id:decision-bootstrap-no-deadlock @rule:bootstrap-has-no-deadlock
  Scenario: A bootstrap from an empty cluster has no deadlock
    A running cluster hides a deadlock, because its CRDs and Secrets already exist.
    Then no object in the repository waits for something that can only be created after it

  @id:decision-dependencies-acyclic @rule:dependencies-lead-somewhere
  Scenario: Flux dependencies exist and have no cycles
    Flux waits forever for a missing or circular dependency.
    Then every dependsOn in the repository names an existing object, and none forms a cycle

  @id:decision-kustomizations-rooted @rule:kustomizations-are-rooted
  Scenario: Every Kustomization is reachable from the root
    Flux silently ignores a Kustomization that the cluster's root Kustomization does not include, directly or indirectly.
    Then the root Kustomization includes every Flux Kustomization in the repository

  @id:decision-one-owner @rule:one-owner
  Scenario: Every object belongs to one Kustomization
    Two Kustomizations that apply the same object, such as a HelmRelease, overwrite each other's changes.
    Then no object in the repository is applied by two Kustomizations

  @id:decision-timeouts-nest @rule:timeouts-nest
  Scenario: Kustomizations time out later than their HelmReleases
    Otherwise a Kustomization fails while its HelmRelease still installs.
    Then no Kustomization times out before a HelmRelease that it waits for

  @id:decision-wait-or-health-checks @rule:wait-or-health-checks
  Scenario: Kustomizations use either wait or healthChecks
    Flux ignores healthChecks when wait is set.
    Then no Kustomization sets both wait and healthChecks

  @id:decision-health-checks-exist @rule:health-checks-name-what-exists
  Scenario: Health checks refer to existing objects
    Flux waits for a missing object until the timeout.
    Then every health check of a Kustomization names an object that the manifests create

  @id:decision-crds-first @rule:crds-come-first
  Scenario: CustomResourceDefinitions are applied before their objects
    A new cluster rejects objects of an undefined kind.
    Then every custom resource in the repository is applied after its CRD

  @id:decision-versions-pinned @rule:versions-are-pinned
  Scenario: Versions are pinned
    Charts, images, Git and OCI sources and Terraform providers need fixed versions, so that a rebuild installs what was tested.
    Then every chart, image, source and Terraform provider in the repository has a fixed version

  @id:decision-jobs-run-once @rule:jobs-run-once
  Scenario: Flux applies no Job with a TTL, and no Restore
    Flux recreates a Job that ttlSecondsAfterFinished has deleted, and a Velero Restore runs again in every new cluster.
    Then the manifests that Flux applies contain no Job with a TTL and no Velero Restore
