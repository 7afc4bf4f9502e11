@planned
@needs:acme @needs:conventions @needs:probe @needs:registry @needs:workers=2
Feature: Harbor caches images from every mirrored registry
  When this fails, bootstraps are slow, and public registries answer "429 Too Many Requests".
  Not covered: the hit rate; registries that `registry.mirrored` does not name.

  Background:
    Given one image from each of several upstream registries, which neither Harbor's cache nor a node has

  @id:planned-proxy-project
  Scenario: An image from each upstream registry is pulled through Harbor's cache
    When pods on the first worker use these images
    Then the pods run, and Harbor's cache has these images

  @id:planned-pulls-without-upstream @disruptive @touches:registry
  @needs:vantages.internet.namespace
  Scenario: The second pull needs no upstream registry
    Given these images were pulled once through Harbor's cache, with all their layers
    When the upstream registries are down
    And pods on the second worker use these images
    Then the pods run, and Harbor's cache has these images
