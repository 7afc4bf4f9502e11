@decision
Feature: DNS: the VPS transfers the zone by AXFR, without NOTIFY
  When this fails, public DNS answers are outdated or missing.
  Not covered: the configuration of the VPS; propagation time.

  @id:decision-notify-off
  Scenario: NOTIFY is not configured
    NOTIFY is sent from a node's address, which the VPS rejects.
    Then the repository has no violation of notify-is-off

  @id:decision-axfr-requirements
  Scenario: The PowerDNS manifests have the settings that AXFR requires
    Transfers need TCP MTU probing, no Cilium DNS proxy and externalTrafficPolicy Cluster.
    Then the repository has no violation of axfr-requirements
