@planned
@needs:acme @needs:conventions @needs:probe @needs:registry @needs:workers=2
Feature: The registry caches images from every mirrored registry
  When this fails, bootstraps are slow, and public registries answer "429 Too Many Requests".
  Not covered: the cache's hit rate; registries that `registry.mirrored` does not name.

  Background:
    Given one image from each of several upstream registries, which neither the cache nor a node has

  @id:planned-proxy-project
  Scenario: An image from each upstream registry is pulled through the cache
    When pods on the first worker use these images
    Then the pods run, and the cache has these images

  @id:planned-pulls-without-upstream @disruptive @touches:registry
  @needs:vantages.internet.namespace
  Scenario: The second pull needs no upstream registry
    Given these images were pulled once through the cache, with all their layers
    When the upstream registries are down
    And pods on the second worker use these images
    Then the pods run, and the cache has these images
