@conformance
@needs:acme @needs:application=matrix
Feature: Matrix clients sign users in with SSO
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.

  When this fails, no Matrix client can sign in.
  Not covered: Element, encryption.

  @id:matrix-offers-sso @readonly
  Scenario: Matrix offers SSO in its login flows
    When a client requests the login flows of Matrix
    Then the login flows include single sign-on with the identity provider

  @id:matrix-login-token
  @needs:credentials.identity-admin
  Scenario: A Matrix login token can be used only once
    Given a user in the allowed group
    When the user signs in to Matrix with a Matrix client
    Then the client gets a login token
    And Matrix exchanges it for a session of the user
    And Matrix rejects a second exchange
