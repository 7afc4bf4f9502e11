@conformance
Feature: cert-manager renews certificates before they expire
  When this fails, browsers reject every website from its expiry date on.
  Not covered: applications that read certificates only at startup.

  @id:renewal-before-expiry @readonly
  @needs:product=cert-manager
  Scenario: Every renewal is due before expiry, and none is overdue
    Then every Certificate has a renewal time before its expiry
    And no renewal is overdue

  @id:due-certificate-renewed
  @needs:acme @needs:conventions @needs:dns @needs:ingress @needs:probe @needs:vips.ingress
  Scenario: A certificate that is due for renewal is renewed and served
    Given an ACME environment without rate limits
    And a website whose certificate is due for renewal 30 seconds after issuance
    When the ingress VIP serves the website's first certificate
    Then cert-manager issues a new certificate for the same names
    And the ingress VIP serves the new certificate
