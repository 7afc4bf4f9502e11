@conformance
@needs:conventions @needs:nodes @needs:probe
Feature: Nodes pull images through Harbor's cache
  Harbor is the pull-through registry in the cluster. The scenarios also work with the Distribution registry.

  When this fails, rebuilds are slow, and public registries answer "429 Too Many Requests".
  Not covered: hit rate, retention, push permissions.

  @id:new-image-through-cache
  @needs:acme @needs:registry @needs:workers=1
  Scenario: Harbor's cache stores pulled images
    Given an image that neither Harbor's cache nor a node has
    When a pod on the first worker uses this image
    Then the pod runs, and its node has pulled the image
    And Harbor's cache has the image

  @id:mirrors-have-fallback
  @needs:services.registry.host
  Scenario: Every mirror configuration lists Harbor's cache first and the upstream registry last
    Then every node has a mirror for each mirrored registry in the inventory
    And each mirror tries Harbor's cache first and the upstream registry last
