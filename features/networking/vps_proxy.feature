@conformance
@needs:internet
Feature: The VPS forwards TLS by SNI without terminating it
  The VPS is the public server in front of the cluster. It also hosts websites of its own (`vps.own_sites`), which it must not forward.

  When this fails, the VPS can read TLS traffic, or forwards unknown hosts.
  Not covered: VPS administration.

  @id:vps-same-certificate @readonly
  @needs:acme @needs:vantages.vps.address @needs:vips.ingress
  Scenario: The VPS presents the cluster's certificates
    Given the websites of the cluster
    Then the VPS and the ingress VIP present identical certificate chains

  @id:vps-answers-itself @readonly
  @needs:vantages.vps.address @needs:vips.ingress
  Scenario Outline: The VPS does not forward a TLS connection with <sni>
    When a public client connects to the VPS with <sni>
    Then the VPS does not forward it to the cluster

    @needs:vps.own_sites
    Examples:
      | sni                 |
      | a VPS website's SNI |

    Examples:
      | sni                 |
      | an unknown SNI      |
      | no SNI              |

  @id:vps-own-sites @readonly
  @needs:vantages.vps.address @needs:vips.ingress @needs:vps.own_sites
  Scenario: The VPS serves its own websites
    Then the VPS presents certificates for its own websites, and the cluster does not

  @id:vps-http-not-forwarded
  @needs:acme @needs:cluster.domain @needs:ingress @needs:probe @needs:vantages.vps.address @needs:vips.ingress
  Scenario: The VPS does not forward plain HTTP
    A response that differs from the one at the ingress VIP shows that the VPS has answered the request itself.

    Given a new website answers plain HTTP at the ingress VIP
    When a public client requests it over HTTP at the VPS
    Then the VPS answers, and its response differs from the response of the ingress VIP

  @id:vps-own-certificates-valid @readonly
  @needs:acme @needs:vantages.vps.address @needs:vps
  Scenario: The VPS' own certificates do not expire soon
    Then the VPS' own websites have certificates that are valid for the number of days in the inventory

  @id:idle-connection-kept @readonly
  @needs:acme @needs:services.test-app.host @needs:vantages.vps.address
  Scenario: The VPS keeps idle connections open
    Given the websites of the cluster
    When a public client keeps a connection to the test website idle for 30 seconds
    Then the test website answers on the same connection
