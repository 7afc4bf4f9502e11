@conformance
Feature: The registry stores images
  When this fails, a build cannot push its image, or a node cannot pull it.

  @id:registry-serves-pushed-tag
  Scenario: A client pushes an empty image and pulls it by its tag
    Given the base URL is "{extra.registry.url}/v2/{extra.registry.repository}"
    And afterwards, the client sends DELETE to "/manifests/{manifest}"
    When the client sends POST to "/blobs/uploads/"
    Then the response header "Location" is saved as "upload"
    Given the request header "Content-Type" is "application/octet-stream"
    When the client sends PUT to "{upload}&digest=sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a" with the text:
      """
      {}
      """
    Then the response header "Docker-Content-Digest" is saved as "blob"
    Given the request header "Content-Type" is "application/vnd.oci.image.manifest.v1+json"
    And the request header "Accept" is "application/vnd.oci.image.manifest.v1+json"
    When the client sends PUT to "/manifests/{unique}" with the JSON:
      """
      {"schemaVersion": 2, "layers": [], "annotations": {"test": "{unique}"},
       "config": {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": "{blob}", "size": 2}}
      """
    Then the response header "Docker-Content-Digest" is saved as "manifest"
    When the client sends GET to "/manifests/{unique}"
    Then the response field "annotations.test" is "{unique}"
    When the client sends GET to "/blobs/{blob}" following redirects
    Then the response body is "{}"
