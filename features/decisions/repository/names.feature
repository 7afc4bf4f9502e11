@decision
Feature: DNS: the VPS transfers the zone by AXFR, without NOTIFY
  PowerDNS in the cluster is the primary name server. The VPS is a public server that runs the secondary.

  When this fails, public DNS answers are outdated or missing.
  Not covered: the configuration of the VPS; propagation time.

  @id:decision-notify-off @rule:notify-is-off
  Scenario: NOTIFY is not configured
    NOTIFY is sent from a node's address, which the VPS rejects.
    Then the PowerDNS manifests do not configure NOTIFY

  @id:decision-axfr-requirements @rule:axfr-requirements
  Scenario: The PowerDNS manifests have the settings that AXFR requires
    Zone transfers need TCP MTU probing, a bypass of Cilium's DNS proxy, externalTrafficPolicy Cluster and allow-axfr-ips.
    Then the PowerDNS manifests set everything that a zone transfer to the VPS requires
