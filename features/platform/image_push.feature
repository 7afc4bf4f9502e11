@conformance
@needs:conventions
Feature: Nodes pull the images that are pushed to Harbor
  When this fails, `docker push` is refused, or pods with an image of the platform stay in ImagePullBackOff.
  Not covered: private projects, robot accounts, scans, garbage collection.

  @id:image-pushed-and-pulled
  @needs:acme @needs:services.registry.host @needs:workers=1
  Scenario: A worker pulls an image from Harbor by its digest
    When an image with a layer of 2 MB is pushed to Harbor
    Then a worker pulls that image by its digest
