@decision
Feature: Certificates: Let's Encrypt by DNS-01, with one switch between staging and production
  When this fails, certificates stay pending, or browsers do not trust some sites.
  Not covered: the issuer's zones and rate limits.

  @id:decision-dns01-only @rule:only-dns01
  Scenario: ACME issuers use DNS-01 only
    The public server in front of the cluster (the VPS) forwards only port 443, so HTTP-01 challenges fail.
    Then every ACME issuer in the repository solves its challenges by DNS-01

  @id:decision-one-acme-switch @rule:one-acme-switch
  Scenario: One setting selects the ACME environment
    If staging or production is selected in two places, one is easily forgotten, and the cluster mixes both.
    Then the repository selects ACME staging or production in only one place

  @id:decision-issuers-exist @rule:issuers-exist
  Scenario: Every referenced Issuer exists
    A certificate from a missing Issuer stays pending.
    Then the repository defines every Issuer and ClusterIssuer that its manifests request
