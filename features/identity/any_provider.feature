@conformance @readonly
Feature: Logins work and cannot be forged, with any provider
  An anonymous client follows the login redirects and links of each published host.

  When this fails, nobody can sign in, or anybody can.
  Not covered: logins that only a script starts; third-party providers, unless the inventory names them; SAML.

  @id:logins-reach-provider
  Scenario: Every login redirects to an identity provider that accepts the request
    When a visitor without a cookie follows the login of every website
    Then every website and every provider answers
    And each login is at a public HTTPS address, and its provider does not reject it

  @id:provider-serves-keys
  Scenario: Every identity provider serves its OIDC discovery document and signing keys
    OpenID Connect Discovery 1.0, sections 3 and 4; RFC 7517.

    When the discovery document and the keys of every provider are requested
    Then every provider answers
    And each document is complete, and sends browsers to a public HTTPS address
    And each provider serves a key that verifies its tokens, and no secret one

  @id:foreign-redirect-refused
  Scenario: No identity provider redirects to an unregistered redirect URI
    RFC 9700, section 4.1. As a control, the same request is sent with the client's own redirect URI.

    When the request of every login is repeated with foreign redirect URIs
    Then no provider redirects to one of them

  @id:forged-identity-refused
  Scenario: No website accepts a forged cookie, token or identity header
    As a control, the same request without the forgery must require a login.

    When every website that asks for a login gets a made-up cookie, an unsigned token and identity headers
    Then none of them opens it
