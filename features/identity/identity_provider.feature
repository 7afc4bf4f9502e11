@conformance
@needs:acme @needs:identity @needs:relying_parties
Feature: The identity provider follows OpenID Connect for every relying party
  A relying party is an application that uses SSO. A code is an OAuth authorization code, which is exchanged for tokens.
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.

  When this fails, logins fail everywhere, or applications accept forged identities.
  Not covered: consent, refresh tokens, implicit and hybrid flows, encrypted tokens.

  @id:discovery-complete @readonly
  Scenario: Every discovery document is complete and names its issuer
    OpenID Connect Discovery 1.0, sections 3 and 4.3; RFC 8414, section 2.

    When the discovery document of every relying party's issuer is requested
    Then each document has the required metadata
    And each document names the requested issuer
    And each issuer supports authorization codes, and PKCE with S256

  @id:provider-public-host-only @readonly
  @needs:conventions
  Scenario: All endpoints are on the provider's public host
    When the discovery document of every relying party's issuer is requested
    Then every endpoint has an HTTPS URL on the issuer's host
    And the host has a certificate of the configured ACME environment

  @id:id-token-signed-asymmetrically
  @needs:client-secret=<party> @needs:conventions @needs:credentials.identity-admin
  Scenario Outline: The ID token for <party> is signed with a published RS256 key
    OpenID Connect Core 1.0, "ID Token Validation"; section 10.1.

    Given a user in the allowed group
    When the user's code for <party> is exchanged
    Then the provider publishes signing keys, and none is symmetric
    And the ID token has an RS256 signature from one of these keys
    And the ID token has the right issuer, this client as its only audience, and the user as its subject

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:login-state-unchanged
  @needs:client-secret=<party> @needs:credentials.identity-admin
  Scenario Outline: State and nonce of a login to <party> are returned unchanged
    RFC 6749, section 4.1.2; OpenID Connect Core 1.0, section 2.

    Given a user in the allowed group
    When the user's code for <party> is exchanged
    Then the callback has the state of the request
    And the ID token has the nonce of the request

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:provider-clock
  @needs:client-secret=<party> @needs:credentials.identity-admin
  Scenario Outline: ID tokens for <party> have valid timestamps
    Given a user in the allowed group
    When the user's code for <party> is exchanged
    Then the ID token's issue time is at most 30 seconds off the workstation's clock
    And the ID token has not expired, and its iat, nbf and auth_time are not in the future

    @each:relying-party
    Examples:
      | party   |
      | <party> |
