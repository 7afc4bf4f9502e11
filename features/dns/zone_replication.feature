@needs:cluster.domain @needs:conventions @needs:vantages.vps.address @needs:vips.dns
Feature: The VPS serves the zone as a secondary
  The primary name server runs in the cluster. The VPS is a public server that runs the secondary.
  The VPS transfers the zone (AXFR) after each refresh interval.

  When this fails, new hostnames are not public and get no certificate; once the zone expires, no hostname resolves.
  Not covered: IXFR, resolver caches.

  @id:axfr-complete @conformance @acceptance
  @needs:probe @needs:services.powerdns
  Scenario Outline: AXFR reaches <client>
    The first row, "AXFR reaches the VPS", is the transfer that makes the zone public.

    When <client> requests an AXFR from the DNS VIP
    Then the AXFR contains exactly the records in PowerDNS

    Examples:
      | client                    |
      | the VPS                   |

    @needs:workers=1
    Examples:
      | client                    |
      | a pod on the first worker |

  @id:secondary-within-refresh @conformance @readonly @acceptance
  @needs:dns
  Scenario: The VPS has the primary's serial within the refresh interval
    Then within the refresh interval the VPS has the primary's serial

  @id:secondary-serves-every-record @conformance
  @needs:dns @needs:services.powerdns
  Scenario: The VPS serves every record
    When the VPS has the primary's serial
    Then the VPS serves every record in PowerDNS

  @id:soa-timers @conformance @readonly
  @needs:dns
  Scenario: The SOA timers match the inventory
    Expire must be at least `dns.expire`, and minimum (the negative-caching TTL) at most `dns.minimum`.

    Then the primary and the VPS have the SOA refresh and retry intervals in the inventory
    And the SOA's expire and minimum are within the limits in the inventory

  @id:axfr-from-vps-refused @conformance @readonly
  @needs:probe
  Scenario Outline: The VPS refuses an AXFR to <client>
    Then the VPS refuses an AXFR to <client>

    @needs:vantages.internet
    Examples:
      | client                     |
      | the public internet        |

    Examples:
      | client                     |
      | the operator's workstation |

  @id:primary-unreachable-from-internet @conformance @readonly
  @needs:vantages.internet
  Scenario: The primary is not public
    Then the public internet reaches the VPS, but not the DNS VIP

  @id:new-name-public @conformance
  @needs:dns @needs:ingress
  Scenario: The VPS serves a new DNS record within the refresh interval
    When a new Ingress has its A record at the primary
    Then within the refresh interval the VPS serves it

  @id:axfr-grown-zone @conformance
  @needs:dns @needs:ingress @needs:probe @needs:services.powerdns
  Scenario: AXFR reaches the VPS after 100 hostnames are added
    When 100 new names have A records at the primary
    And the VPS requests an AXFR from the DNS VIP
    Then the AXFR contains exactly the records in PowerDNS
    And within the refresh interval the VPS serves them

  @id:axfr-large-zone @disruptive @touches:powerdns
  @needs:credentials.powerdns-api @needs:dns @needs:probe @needs:services.powerdns @needs:workers=1
  Scenario: AXFR of 10,000 records reaches the VPS
    Given every workload of the platform has all its pods
    And a test zone with 10,000 records in PowerDNS
    Then an AXFR gives the VPS exactly these records

  @id:axfr-without-icmp @disruptive @requires:processes
  @needs:credentials.powerdns-api @needs:dns @needs:nodes @needs:probe @needs:services.powerdns
  Scenario: With ICMP dropped, a large AXFR succeeds with TCP MTU probing and stalls without it
    The link to the VPS has an MTU of 1280 bytes. The scenario changes a router's firewall, so it runs only in a lab.
    Probing pauses the transfer for several seconds, so PowerDNS also needs a tcp-idle-timeout above its default of 5 s.

    Given every workload of the platform has all its pods
    And a test zone with 10,000 records in PowerDNS
    And the path to the VPS drops ICMP fragmentation-needed and does not clamp the MSS
    When PowerDNS is restarted to clear its cached path MTU
    Then an AXFR gives the VPS exactly these records
    When the AXFR is repeated with TCP MTU probing disabled
    Then the AXFR stalls for the VPS, but completes for the operator's workstation
