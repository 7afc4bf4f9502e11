@conformance
Feature: Vault keeps secrets and their history
  When this fails, a secret cannot be stored, or cannot be rolled back after a bad rotation.

  @id:vault-keeps-previous-version
  Scenario: A client rotates a secret and can still read the previous version
    Given the base URL is "{extra.vault.url}/v1/{extra.vault.mount}"
    And the request header "X-Vault-Token" is "{credentials.vault-test-token}"
    And afterwards, the client sends DELETE to "/metadata/tests/{unique}"
    When the client sends POST to "/data/tests/{unique}" with the JSON:
      """
      {"data": {"value": "old"}}
      """
    Then the response status is 200
    When the client sends POST to "/data/tests/{unique}" with the JSON:
      """
      {"data": {"value": "new"}}
      """
    Then the response field "data.version" is 2
    # A standby server may briefly return the older state.
    When the client sends GET to "/data/tests/{unique}"
    Then the response field "data.data.value" is "new" within 10 seconds
    When the client sends GET to "/data/tests/{unique}?version=1"
    Then the response field "data.data.value" is "old" within 10 seconds
    When an anonymous user sends GET to "/data/tests/{unique}"
    Then the response status is 403
