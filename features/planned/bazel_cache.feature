@planned
@needs:acme @needs:credentials.bazel-remote-cache @needs:internet
Feature: Bazel's clients share a cache
  The credential `bazel-remote-cache` has the form USER:PASSWORD.

  When this fails, every machine builds everything, or runs artifacts that an anonymous user put in the cache.
  Not covered: gRPC, a build by Bazel itself.

  Background:
    Given the ready pods of Bazel Remote Cache

  @id:planned-bazel-cache
  Scenario: A client reads the cache entries that another client stored
    When a client on the public internet stores a file and a Bazel action result
    Then the operator's workstation reads both from the cache

  @id:planned-bazel-cache-strangers
  Scenario: An anonymous client cannot write to the cache
    When an anonymous client on the public internet sends a file and a Bazel action result
    Then the cache has neither
