@conformance
@needs:git-login @needs:gitops.writable
Feature: Commits reach the cluster
  When this fails, a fix has no effect, or removed software keeps running.
  Not covered: the platform's own branch, to which nothing is pushed.

  @id:commit-applied
  Scenario: A commit is applied
    Given a branch with a ConfigMap that Flux has applied
    When a commit changes the ConfigMap
    Then Flux applies it within its interval

  @id:removed-manifest-pruned
  Scenario: Flux prunes an object when its manifest is removed
    Given a branch with a ConfigMap that Flux has applied
    When a commit removes the ConfigMap
    Then Flux deletes it within its interval

  @id:dependant-waits
  @needs:probe
  Scenario: A Kustomization waits for its dependency
    Given a Kustomization with a ConfigMap depends on a Kustomization with a slow-starting pod
    When that pod becomes ready
    Then the ConfigMap is created afterwards

  @id:push-reported
  @needs:gitops.webhook
  Scenario: A push triggers Flux through the Git server's webhook
    The platform's source is the GitRepository from which Flux applies the platform. It must not wait for its next polling interval.

    When a branch is pushed
    Then Flux fetches the platform's source at once
