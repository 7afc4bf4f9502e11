@planned
@needs:acme @needs:credentials.bazel-remote-cache @needs:internet
Feature: Bazel's clients share a cache
  When this fails, every machine builds everything, or runs artifacts that an anonymous user put in the cache.
  Not covered: gRPC, a build by Bazel itself. The credential is USER:PASSWORD.

  Background:
    Given the ready pods of Bazel Remote Cache

  @id:planned-bazel-cache
  Scenario: A client reads the cache entries that another client stored
    When a client on the public internet stores a file and the result of an action
    Then the operator's workstation gets both

  @id:planned-bazel-cache-strangers
  Scenario: An anonymous client cannot write to the cache
    When a stranger on the public internet sends a file and the result of an action
    Then the cache has neither
