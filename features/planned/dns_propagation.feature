@planned
@needs:dns @needs:ingress @needs:internet @needs:node.resolvers @needs:vantages.vps.address
Feature: New host names become public sooner
  Each scenario measures one update method, from creating an Ingress to the response from a public resolver.
  The VPS is the public server that runs the secondary name server. "In time" means within `timeouts.record_written`, plus one
  refresh and zone transfer where the method needs them.

  When this fails, a new website is unreachable until the next SOA refresh.
  Not covered: negative caching in resolvers; changed and deleted records.

  @id:planned-vps-direct-updates
  @needs:dns.direct_zone
  Scenario: A new hostname in the zone that is updated at the VPS becomes public in time
    Given the public internet does not reach the API of the VPS' name server
    When an Ingress is created in the zone that is updated directly at the VPS
    Then a public resolver returns the VPS' address for its hostname in time

  @id:planned-parent-answers
  @needs:dns.hosted_zone @needs:dns.parent_server
  Scenario: A new hostname in the zone at the parent's DNS provider becomes public in time
    When an Ingress is created in the zone that is hosted at the parent's DNS provider
    Then a public resolver returns the VPS' address for its hostname in time

  @id:planned-short-refresh
  @needs:dns.short_refresh_zone
  Scenario: A new hostname in a zone with a short SOA refresh becomes public in time
    When an Ingress is created in a zone that the VPS refreshes within 10 minutes
    Then a public resolver returns the VPS' address for its hostname in time
