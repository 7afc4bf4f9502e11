@conformance @browser
@needs:accounts=<party> @needs:acme @needs:credentials.identity-admin @needs:roles=<party>
Feature: Users sign in to every application with SSO
  Each party is an application that uses SSO (an OIDC relying party). The user signs in with a real browser from the public internet.
  An account record matches if it has the user's name and, where the application stores them, the email, role and SSO login source.
  If the application's accounts cannot be looked up, the record is the name that it shows in the user's session.

  When this fails, users cannot sign in, or have the wrong permissions.
  Not covered: open sessions after a group change; the permissions in Harbor's user list; Vault's command line; Element.

  @id:sso-admin @acceptance
  @needs:admin-group=<party>
  Scenario Outline: <party> SSO login creates an admin user
    Each application has its own scenario, such as "Gitea SSO login creates an admin user".

    Given a new user in the admin group of <party>
    When the user signs in to <party> in a browser
    Then the user is an administrator of <party>
    And the account record of <party> matches the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:sso-user @smoke @acceptance
  Scenario Outline: <party> SSO login creates a user without admin permissions
    Given a new user of <party>
    When the user signs in to <party> in a browser
    Then the user is not an administrator of <party>
    And the account record of <party> matches the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:sso-demoted @acceptance
  @needs:admin-group=<party>
  Scenario Outline: Leaving the admin group of <party> removes admin permissions at the next login
    Given a new user in the admin group of <party>
    And the user has signed in as an administrator
    When the user leaves the admin group and signs in with a new browser
    Then the user is not an administrator of <party>
    And the account record of <party> matches the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:sso-promoted @acceptance
  @needs:admin-group=<party>
  Scenario Outline: Joining the admin group of <party> grants admin permissions at the next login
    Given a new user of <party>
    And the user has signed in without admin permissions
    When the user joins the admin group and signs in with a new browser
    Then the user is an administrator of <party>
    And the account record of <party> matches the user

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:sso-sign-out @acceptance
  @needs:logout=<party>
  Scenario Outline: Signing out of <party> and the identity provider ends both sessions
    Given a new user of <party>
    And the user has signed in without admin permissions
    When the user signs out of <party> and of the identity provider
    Then <party> rejects the old session, and the identity provider asks for the password

    @each:relying-party
    Examples:
      | party   |
      | <party> |
