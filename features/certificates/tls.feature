@conformance @readonly @thorough
@needs:acme @needs:program=testssl @needs:vantages.vps.address
Feature: testssl.sh finds no weakness in the websites' TLS
  testssl.sh scans the website whose certificate expires first. The scan also cross-checks clusterspec's TLS probe.

  When this fails, future browsers may reject the websites, or that probe is wrong.
  Not covered: other websites, findings below MEDIUM, HTTP headers, compression, expiry.

  @id:testssl-clean
  Scenario: testssl.sh reports only known findings
    Each row is a testssl.sh check that may report a finding, and the reason why that is acceptable.

    Given the websites of the cluster
    When testssl.sh scans the website whose certificate expires first
    Then the scan reports the same certificate as clusterspec's TLS probe
    And it reports no findings of severity MEDIUM or above, except these:
      | finding         | because                                            |
      | cert_revocation | a private CA may name neither CRL nor OCSP  |
