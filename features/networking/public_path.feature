@conformance
@needs:internet
Feature: An Ingress makes a website public
  The VPS is the public server in front of the cluster. It runs the secondary name server; the primary is in the cluster.

  When this fails, new websites are unreachable.
  Not covered: IPv6, other resolvers' caches.

  @id:new-website-public
  @needs:acme @needs:dns @needs:ingress @needs:probe @needs:vantages.vps.address @needs:vips.dns
  Scenario: A new website becomes public
    When an Ingress for a new host is created
    Then the primary resolves the host to the VPS in time
    And within the zone's refresh interval the VPS resolves it too
    And cert-manager issues its certificate
    And the website answers the public internet with a trusted certificate
    And the report records how long each stage took

  @id:removed-website-gone
  @needs:acme @needs:dns @needs:ingress @needs:probe @needs:vantages.vps.address @needs:vips.dns
  Scenario: Deleting an Ingress removes only its DNS records
    The zone must have no wildcard record, which would also resolve the deleted hostname.

    Given the websites of the cluster
    And no wildcard answers for unknown names of the domain
    And the VPS resolves the hosts of two new Ingresses
    When the first of the two Ingresses is deleted
    Then the primary answers NXDOMAIN for its host in time
    And within the zone's refresh interval the VPS answers NXDOMAIN too
    And both servers keep all other records

  @id:websites-answer-visitor @readonly @smoke @acceptance
  @needs:acme @needs:cluster.domain @needs:node.resolvers @needs:vantages.vps.address @needs:vips.ingress
  Scenario: Every website is public
    Given the websites of the cluster
    Then each website serves its own page to the public internet, with a trusted certificate
    And a public resolver resolves each host to the VPS only

  @id:large-uploads-accepted @readonly
  @needs:acme @needs:uploads
  Scenario: Websites accept a request that announces a large upload
    The request announces the service's `upload_megabytes` in its Content-Length header, but sends no body.

    Then every host with an upload size in the inventory accepts a request for that size from the public internet

  @id:only-planned-hosts-public
  @needs:cluster.domain @needs:services.powerdns @needs:vantages.vps.address @needs:vips.dns @needs:vips.ingress
  Scenario: Only the websites in the inventory are public
    Given the websites of the cluster
    Then of all Ingress hosts and all names in the zone, only those in the inventory answer the public internet

  @id:login-where-planned @readonly
  @needs:logins @needs:vantages.vps.address
  Scenario: Websites require a login, except at public paths
    Every website in the inventory needs a login, except at its `public_paths`. The test website, the identity provider and
    applications with SSO are public by default, except at their `login_paths`.

    Given the websites of the cluster
    When an anonymous client requests each website that needs a login, through the VPS
    Then each of these websites answers
    And only their public paths are served without a login
