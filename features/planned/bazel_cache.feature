@planned
@needs:acme @needs:credentials.bazel-remote-cache @needs:internet
Feature: Bazel's clients share a cache
  When this fails, every machine builds everything, or runs what a stranger has put into the cache.
  Not covered: gRPC, a build by Bazel itself. The credential is USER:PASSWORD.

  Background:
    Given the ready pods of Bazel Remote Cache

  @id:planned-bazel-cache
  Scenario: What one client has stored, another gets
    When a client on the public internet stores a file and the result of an action
    Then the operator's workstation gets both

  @id:planned-bazel-cache-strangers
  Scenario: A stranger cannot write
    When a stranger on the public internet sends a file and the result of an action
    Then the cache has neither
