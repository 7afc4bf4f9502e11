@conformance
Feature: Every website has a certificate from the selected ACME environment
  cert-manager requests certificates by DNS-01 challenges from one of two ACME environments, production or staging.
  `acme.environment` in the inventory chooses the environment.

  When this fails, browsers reject the websites, and services that call each other fail with "x509".
  Not covered: rate limits, revocation.

  @needs:acme @needs:conventions
  Rule: Served certificates

    Background:
      Given the websites of the cluster

    @id:website-chain-of-environment @readonly @smoke @acceptance
    @needs:vips.ingress
    Scenario: Every website serves a certificate chain from the selected ACME environment
      Then every website's chain verifies with the chosen environment's roots

    @id:staging-never-as-production @readonly
    @needs:vips.ingress
    Scenario: No website serves a certificate chain from the other ACME environment
      Then no website's chain verifies with the other environment's roots

    @id:certificate-names-website @readonly @smoke @acceptance
    @needs:vips.ingress
    Scenario: Every certificate is valid for its website
      Each certificate must stay valid for `acme.days_left` days (default: 25).

      Then every certificate names its host and is valid for the number of days in the inventory

    @id:staging-root-trusted-inside-only @readonly
    @needs:acme.staging.roots @needs:services.cert-manager
    Scenario: Trust bundles contain a staging root only while staging is selected
      A trust bundle is the list of CA certificates that is distributed to the namespaces for their pods to trust.

      Then the trust bundle of every namespace has a staging root exactly when staging is chosen

  Rule: Issuance

    @id:certificates-issued @readonly @acceptance
    @needs:acme
    Scenario: Every Certificate is issued
      The last step applies only if `cluster.conventions` is true.

      Then every issuer is Ready
      And every Certificate is Ready, from an existing issuer of its namespace or the cluster
      And on the reference platform, every website with TLS has a Certificate from the issuer in the inventory

    @id:issuer-asks-environment @readonly
    @needs:acme
    Scenario: The issuer uses the selected ACME environment
      Then the issuer in the inventory has the chosen environment's directory URL

    @id:dns01-only @readonly
    @needs:cluster.domain @needs:conventions @needs:product=cert-manager
    Scenario: ACME issuers use only DNS-01 challenges
      A challenge is recent if it is pending or was presented in the last hour.

      Then every ACME issuer has only DNS-01 solvers, one of them for the domain
      And every recent challenge is DNS-01

    @id:wildcard-certificate-issued
    @needs:acme @needs:conventions @needs:dns @needs:ingress @needs:probe @needs:vips.ingress
    Scenario: A wildcard certificate serves a website
      When cert-manager issues a certificate for exactly one wildcard name
      And a website has a hostname that matches the wildcard
      Then the ingress VIP serves that website with the wildcard certificate
