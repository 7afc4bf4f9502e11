@conformance
@needs:acme @needs:conventions @needs:product=cert-manager
Feature: The issuer can be switched between staging and production
  The scenarios switch a copy of the inventory's issuer, with the same account key and solvers. The websites keep their certificates.

  When this fails, no certificate is issued after the next change of ACME environment.
  Not covered: the certificates from before a switch, which stay until their Secrets are deleted.

  @id:switch-registers-account
  Scenario: A copy of the issuer registers an account after switching to the other ACME environment
    Given a Ready copy of the issuer in the inventory
    When the copy is switched to the other environment
    Then the copy is Ready, with an ACME account in that environment

  @id:switch-issues-certificate
  @needs:dns @needs:ingress @needs:probe @needs:vips.ingress
  Scenario: A copy of the issuer issues a certificate after switching to the other ACME environment
    Given the other environment is staging, or has no rate limits
    And a Ready copy of the issuer in the inventory
    When the copy is switched to the other environment
    Then the copy is Ready, with an ACME account in that environment
    And a website that uses the copy as its issuer serves a certificate from that environment
