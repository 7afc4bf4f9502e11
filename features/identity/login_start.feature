@conformance @readonly
@needs:acme @needs:application=<party>
Feature: A login starts at the public identity provider
  Each party is an application that uses SSO (an OIDC relying party).

  When this fails, the browser gets an error page, or is redirected to a cluster-internal hostname.
  Not covered: the rest of the login.

  @id:login-leads-to-provider @acceptance
  Scenario Outline: A login to <party> redirects to the public identity provider
    RFC 6749, section 4.1.1.

    When an anonymous client starts a login to <party>
    Then it is redirected to the issuer's public host over HTTPS
    And the request has the client ID, redirect URI and scopes of the inventory, and asks for a code
    And the provider shows its login page

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:login-requests-unique
  Scenario Outline: Every login to <party> has its own state
    RFC 6749, section 10.12.

    When two anonymous clients start a login to <party>
    Then the two state parameters differ, and have at least 16 characters

    @each:relying-party
    Examples:
      | party   |
      | <party> |
