@conformance @readonly
Feature: One ingress controller serves every website
  The websites are the hosts in the inventory and in the cluster's Ingresses and routes. The ingress VIP is the controller's
  load balancer address, to which the VPS, a public server, forwards visitors.

  When this fails, websites are down or show wrong certificates.
  Not covered: Ingress annotations, rate limits.

  @id:ingress-replicas-spread
  @needs:conventions @needs:services.ingress @needs:worker-per-ingress-replica
  Scenario: Ingress pods run on different nodes
    Then the ingress controller has the number of ready pods in the inventory, each on a different node

  @id:ingress-class-default
  @needs:conventions @needs:ingress @needs:product=ingress
  Scenario: The default IngressClass matches the inventory, and every referenced IngressClass exists
    Then the IngressClass in the inventory is the only default
    And every Ingress has an existing IngressClass

  @id:ingress-answers-at-vip
  @needs:services.ingress @needs:vips.ingress
  Scenario Outline: <place> reaches the ingress controller
    Then the ingress controller's Service has the ingress VIP
    And port 80 of "{vips.ingress}" is open from <place>
    And port 443 of "{vips.ingress}" is open from <place>

    Examples:
      | place                      |
      | the operator's workstation |

    @needs:vantages.vps
    Examples:
      | place   |
      | the VPS |

  @id:ingress-unknown-host
  @needs:conventions @needs:cluster.domain @needs:product=ingress @needs:vips.ingress
  Scenario: A request for an unknown host returns 404
    Given the websites of the cluster
    When a client requests an unknown host
    Then it receives status 404 and no website's certificate
    But every website's host receives its own certificate

  @id:ingress-for-every-website
  @needs:conventions @needs:product=ingress
  Scenario: Every website has an Ingress with TLS
    Given the websites of the cluster
    Then every website has an Ingress with TLS

  @id:ingress-http-redirect
  @needs:conventions @needs:product=ingress @needs:vips.ingress
  Scenario: HTTP is redirected
    Given the websites of the cluster
    Then the ingress VIP redirects every website from HTTP to HTTPS

  @id:ingress-paths-unique
  @needs:product=ingress
  Scenario: No two Ingresses have the same host and path
    Then every host and path belongs to one Ingress

  @id:ingress-without-address-filter
  @needs:conventions @needs:product=ingress
  Scenario: No Ingress filters clients by address
    Then no Ingress filters by client IP address, because the VPS replaces that address with its own
