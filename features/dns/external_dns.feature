@needs:dns @needs:vantages.vps.address @needs:vips.dns
Feature: external-dns publishes exactly the hosts of Ingresses
  The primary name server runs in the cluster. The VPS is a public server that runs the secondary.
  Each host has an A record with the VPS' address and an ownership TXT record, with which external-dns marks its own records.
  The refresh interval is the SOA refresh, after which the VPS transfers the zone from the primary.

  When this fails, websites do not resolve, or records that external-dns does not own are lost.
  Not covered: other sources, IPv6, duplicate hosts.

  @id:new-ingress-name-at-primary @conformance
  @needs:ingress @needs:services.powerdns
  Scenario: A new Ingress gets DNS records
    When an Ingress is created
    Then the primary has its A record and its ownership TXT record in time

  @id:removed-ingress-name-gone @conformance
  @needs:ingress @needs:services.powerdns
  Scenario: Deleting an Ingress deletes only its records
    The zone must have no wildcard record, which would also resolve the deleted hostname.

    Given no wildcard answers for unknown names of the domain
    And two Ingresses with A records at the primary and the VPS
    When the first Ingress is deleted
    Then the primary deletes its records in time
    And within the refresh interval the VPS answers NXDOMAIN
    And the second Ingress keeps its A record at the primary and the VPS

  @id:ingress-hosts-have-records @conformance
  @needs:services.powerdns
  Scenario: Every Ingress host in the domain has DNS records
    Then the primary has an A record and an ownership TXT record for every Ingress host

  @id:ingress-hosts-public @conformance @readonly
  Scenario: The VPS serves a DNS record for every Ingress host in the domain
    Then within the refresh interval the VPS serves every Ingress host

  @id:no-orphan-records @conformance
  @needs:services.powerdns
  Scenario: No ownership TXT record outlives its Ingress
    Then every ownership TXT record has the owner ID from the inventory and belongs to an existing Ingress host

  @id:foreign-name-untouched @disruptive @touches:powerdns
  @needs:ingress @needs:services.powerdns
  Scenario: external-dns does not change records that it does not own
    The Ingress requests a hostname whose records external-dns did not create. To claim them is to add an ownership TXT record.

    Given every workload of the platform has all its pods
    And no wildcard answers for unknown names of the domain
    And an Ingress with its own host, and with the first name server's hostname as a second host
    When the primary has the Ingress' own A record
    Then external-dns has neither changed nor claimed the name server's records
    When the Ingress and its own A record are deleted
    Then external-dns has neither changed nor claimed the name server's records
