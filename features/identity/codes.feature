@conformance
@needs:acme @needs:client-secret=<party> @needs:credentials.identity-admin
Feature: An authorization code is bound to its client, single-use and short-lived
  Each party is an application that uses SSO (an OIDC relying party).
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.

  When this fails, a code from a log or a browser's history gives access to an account.
  Not covered: revocation of the first tokens after a second exchange.

  @id:code-needs-verifier
  Scenario Outline: A code for <party> cannot be exchanged without its PKCE code_verifier
    RFC 7636, section 4.6.

    Given a user in the allowed group
    When codes for <party> are exchanged with a wrong code_verifier, with none, and with the right one
    Then only the right code_verifier succeeds, and the others fail with invalid_grant

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:code-single-use
  Scenario Outline: A code for <party> can be exchanged once
    RFC 6749, section 4.1.2.

    Given a user in the allowed group
    When the user's code for <party> is exchanged twice
    Then the first exchange succeeds, and the second fails with invalid_grant

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:code-short-lived
  Scenario Outline: A code for <party> expires
    RFC 6749, section 4.1.2.
    The lifetime is `identity.code_lifetime` (default: 60 seconds).

    Given a user in the allowed group
    When the user's code for <party> is exchanged after the code lifetime in the inventory
    Then the exchange fails with invalid_grant

    @each:relying-party
    Examples:
      | party   |
      | <party> |
