@conformance
@needs:cluster.domain @needs:conventions @needs:services.powerdns @needs:vantages.vps.address @needs:vips.dns
Feature: PowerDNS sends no NOTIFY
  The primary name server runs in the cluster. The VPS is a public server that runs the secondary.
  The VPS rejects NOTIFY from any address other than the DNS VIP.

  When this fails, PowerDNS does not start, or the VPS logs rejections.
  Not covered: NOTIFY from the VPS.

  @id:notify-off-in-powerdns
  Scenario: NOTIFY is off in PowerDNS
    The settings `primary`, `master` and `also-notify` must be off or empty. PowerDNS sends no NOTIFY for a zone of kind Native.

    Then PowerDNS has no NOTIFY settings, and the zone's kind is "Native"

  @id:no-notify-reaches-vps
  @needs:dns @needs:ingress @needs:program=tcpdump
  Scenario: No NOTIFY reaches the VPS
    Given a capture of the VPS' DNS packets
    When a new Ingress has its A record at the primary
    And the interval in which PowerDNS would send a NOTIFY has passed
    Then the capture has DNS packets but no NOTIFY

  @id:vps-counts-no-notify
  @needs:dns @needs:ingress @needs:vps.metrics_port
  Scenario: The VPS counts no NOTIFY
    Given the VPS' DNS counters
    When a new Ingress has its A record at the VPS
    And the interval in which PowerDNS would send a NOTIFY has passed
    Then the VPS has counted queries but no NOTIFY
