@conformance
@needs:acme @needs:application=<party>
Feature: Applications and the identity provider reject forged logins
  Each party is an application that uses SSO (an OIDC relying party).
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.
  An application has not admitted a user if it has no session and, where its accounts can be looked up, no account.

  When this fails, a leaked code or token gives access to an account.
  Not covered: tokens with a false issuer or signature; Grafana, which does not check the audience, and Harbor, whose
  error gives no reason; sessions of Vault and Matrix, which are tokens, not cookies.

  @id:code-needs-client-secret
  @needs:client-secret=<party> @needs:credentials.identity-admin
  Scenario Outline: A code for <party> cannot be exchanged without the client secret
    RFC 6749, section 5.2.

    Given a user in the allowed group
    When the user signs in to <party>, and another client exchanges the code with a wrong secret
    Then the token endpoint rejects that client
    And the same code still signs the user in to <party>

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:redirect-uri-exact @readonly
  Scenario Outline: Only the exact redirect URI of <party> is accepted
    RFC 9700, section 2.1.

    When a login to <party> names a redirect URI with another host, another path, no TLS or a longer path
    Then the provider rejects each of these URIs and does not redirect

    @each:relying-party
    Examples:
      | party   |
      | <party> |

  @id:forgery-refused
  @needs:accounts=<party> @needs:credentials.identity-admin
  Scenario Outline: <party> rejects <forgery>
    RFC 6749, sections 4.1.2 and 10.12.
    The user enters the right password, but returns to the application's callback URL with a forged `state` or `code` parameter.
    An adapter recognizes the application's error message. Without one, a login without the forgery must succeed.

    Given a user in the allowed group
    When the user signs in to <party>, and returns with <forgery>
    Then <party> rejects the login because of <what>
    And <party> has not admitted the user

    @each:relying-party
    Examples:
      | party   | forgery                  | what      |
      | <party> | an altered state         | the state |
      | <party> | an expired code          | the code  |
      | <party> | a code of another client | the code  |

  @id:foreign-audience-refused
  @needs:accounts=<party> @needs:audience=<party> @needs:credentials.identity-admin @needs:identity.foreign_audience
  Scenario Outline: <party> rejects an ID token for another audience
    OpenID Connect Core 1.0, "ID Token Validation".
    The scope in `identity.foreign_audience` makes the token's `aud` claim name another audience, which the application must notice.

    Given a user in the allowed group
    And a scope that makes the provider issue ID tokens for another audience
    When the user signs in to <party>, and the browser adds that scope
    Then <party> rejects the login because of the audience
    And <party> has not admitted the user
    And without that scope <party> signs the user in

    @each:audience-checking-party
    Examples:
      | party   |
      | <party> |
