@conformance
Feature: Keycloak issues tokens
  When this fails, clients get no token, or applications cannot verify one.

  @id:keycloak-issues-tokens
  Scenario: A client gets a token that identifies its user
    Given the base URL is "{extra.keycloak.issuer}/protocol/openid-connect"
    And afterwards, the client sends POST to "/logout" with the form:
      | client_id     | {extra.keycloak.client} |
      | refresh_token | {refresh_token}         |
    When the client sends POST to "/token" with the form:
      | grant_type | password                    |
      | scope      | openid                      |
      | client_id  | {extra.keycloak.client}     |
      | username   | {extra.keycloak.username}   |
      | password   | {credentials.keycloak-user} |
    Then the response status is 200
    And the response field "refresh_token" is saved as the secret "refresh_token"
    And the response field "access_token" is saved as the secret "access_token"
    Given the request header "Authorization" is "Bearer {access_token}"
    When the client sends GET to "/userinfo"
    Then the response field "preferred_username" is "{extra.keycloak.username}"
    When an anonymous user sends GET to "/userinfo"
    Then the response status is 401
    When an anonymous user sends GET to "/certs"
    Then the response field "keys[].use" contains "sig"
