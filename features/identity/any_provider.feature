@conformance
Feature: Logins work and cannot be forged, with any provider
  An anonymous client follows the login redirects and links of each published host.

  When this fails, nobody can sign in, or anybody can.
  Not covered: logins that only a script starts; third-party providers, unless the inventory names them; SAML.

  @id:logins-reach-provider @readonly
  Scenario: Every login redirects to an identity provider that accepts the request
    When an anonymous client follows the login redirects of every website
    Then every website and every provider answers
    And each login page has a public HTTPS URL, and its provider does not reject the authorization request

  @id:provider-serves-keys @readonly
  Scenario: Every identity provider serves its OIDC discovery document and signing keys
    OpenID Connect Discovery 1.0, sections 3 and 4; RFC 7517.

    When the discovery document and the keys of every provider are requested
    Then every provider answers
    And each discovery document is complete, and sends browsers to a public HTTPS URL
    And each provider publishes a key that can verify its tokens, and no private or symmetric key

  @id:foreign-redirect-refused @readonly
  Scenario: No identity provider redirects to an unregistered redirect URI
    RFC 9700, section 4.1. As a control, the same request is sent with the client's own redirect URI.

    When the authorization request of every login is repeated with unregistered redirect URIs
    Then no provider redirects to an unregistered URI

  @id:forged-identity-refused
  Scenario: No website accepts a forged cookie, token or identity header
    As a control, the same request without the forgery must require a login. A website that accepts a forgery may
    create an account for it, so this scenario is not read-only.

    When a forged cookie, an unsigned token and identity headers are sent to every website that requires a login
    Then none of these requests bypasses the login
