@conformance
@needs:accounts=<party> @needs:acme @needs:credentials.identity-admin
Feature: The identity provider rejects users without permission
  Each party is an application that uses SSO (an OIDC relying party).
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.
  An application has not admitted a user if it has no session and, where its accounts can be looked up, no account.

  When this fails, users without permission can access an application.
  Not covered: rate limits; sessions that were open before; sessions of Vault and Matrix, which are tokens, not cookies.

  @id:wrong-password-refused @acceptance
  Scenario Outline: A wrong password does not sign in to <party>
    Given a user in the allowed group
    When the user signs in to <party> with a wrong password
    Then the provider rejects the password
    And <party> has not admitted the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:outsider-refused
  @needs:identity.allowed_group
  Scenario Outline: A user outside the allowed group cannot sign in to <party>
    Given a user outside the allowed group
    When the user signs in to <party> with the right password
    Then the provider rejects the missing permission
    And <party> has not admitted the user
    But the provider accepts a user in the allowed group for <party>

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:disabled-account-refused
  Scenario Outline: A disabled user cannot sign in to <party>
    Given a disabled user
    When the user signs in to <party> with the right password
    Then the provider rejects the disabled account
    And <party> has not admitted the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |
