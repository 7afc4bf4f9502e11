@disruptive @touches:registry
@needs:acme @needs:conventions @needs:probe @needs:registry @needs:workers=2
Feature: Nodes pull images without the registry cache
  When this fails, no new pod starts, not even the cache's.
  Not covered: a cache that hangs or serves corrupt images.

  Background:
    Given every node of the inventory is Ready
    And every workload of the platform has all its pods

  @id:pulls-without-cache
  Scenario: A pull succeeds while the cache is down
    The cache is the pull-through registry in the cluster. The last step shows that the node pulled from the upstream registry
    instead.

    Given an image that neither the cache nor a node has
    When the cache is down
    And a pod on the second worker uses this image
    Then the pod runs, and its node has pulled the image
    When the cache is up again
    Then the cache does not have the image
