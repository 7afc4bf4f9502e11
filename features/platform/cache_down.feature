@disruptive @touches:registry
@needs:acme @needs:conventions @needs:probe @needs:registry @needs:workers=2
Feature: Nodes pull images without Harbor's cache
  When this fails, no new pod starts, not even Harbor's.
  Not covered: a cache that hangs or serves corrupt images.

  Background:
    Given every node of the inventory is Ready
    And every workload of the platform has all its pods

  @id:pulls-without-cache
  Scenario: A pull succeeds while Harbor's cache is down
    The last step shows that the node pulled from the upstream registry instead.

    Given an image that neither Harbor's cache nor a node has
    When Harbor's cache is down
    And a pod on the second worker uses this image
    Then the pod runs, and its node has pulled the image
    When Harbor's cache is up again
    Then Harbor's cache does not have the image
