@decision
Feature: Certificates: Let's Encrypt by DNS-01, with one switch between staging and production
  When this fails, certificates stay pending, or browsers do not trust some sites.
  Not covered: the issuer's zones and rate limits.

  @id:decision-dns01-only
  Scenario: ACME issuers use DNS-01 only
    The public server in front of the cluster (the VPS) forwards only port 443, so HTTP-01 challenges fail.
    Then the repository has no violation of only-dns01

  @id:decision-one-acme-switch
  Scenario: One setting selects the ACME environment
    If staging or production is selected in two places, one is easily forgotten, and the cluster mixes both.
    Then the repository has no violation of one-acme-switch

  @id:decision-issuers-exist
  Scenario: Every referenced Issuer exists
    A certificate from a missing Issuer stays pending.
    Then the repository has no violation of issuers-exist
