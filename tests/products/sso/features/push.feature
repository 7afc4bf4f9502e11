@conformance @browser
Feature: A group at the identity provider decides who can push to the registry

  @id:member-pushes
  Scenario: A member pushes an OCI artifact
    Given "alice" is signed in to "https://registry.example.test/zot/auth/login?provider=oidc&callback_ui=/livez" until she sees "ok"
    And the base URL is "https://registry.example.test/v2/team/{unique}"
    And the request header "X-ZOT-API-CLIENT" is "zot-ui"
    And the request header "Content-Type" is "application/octet-stream"
    When she sends POST to "/blobs/uploads/?digest=sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a" with the text:
      """
      {}
      """
    Then the response status is 201
    Given the request header "Content-Type" is "application/vnd.oci.image.manifest.v1+json"
    When she sends PUT to "/manifests/v1" with the JSON:
      """
      {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "artifactType": "application/vnd.example.test",
        "config": {"mediaType": "application/vnd.oci.empty.v1+json", "size": 2, "digest": "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"},
        "layers": [{"mediaType": "application/vnd.oci.empty.v1+json", "size": 2, "digest": "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"}]
      }
      """
    Then the response status is 201
    When she sends GET to "/tags/list"
    Then the response field "tags[0]" is "v1"

  @id:outsider-cannot-push
  Scenario: Another user can read the catalog, but cannot push
    Given "bob" is signed in to "https://registry.example.test/zot/auth/login?provider=oidc&callback_ui=/livez" until he sees "ok"
    And the base URL is "https://registry.example.test/v2"
    And the request header "X-ZOT-API-CLIENT" is "zot-ui"
    When he sends GET to "/_catalog"
    Then the response status is 200
    When he sends POST to "/team/{unique}/blobs/uploads/"
    Then the response status is 403
