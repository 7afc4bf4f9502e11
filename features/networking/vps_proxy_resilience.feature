@disruptive
@needs:acme @needs:cluster.domain @needs:internet @needs:nodes @needs:vips.ingress
Feature: Websites recover from lost pods, nodes and routes
  Visitors reach the websites through the VPS, a public server that has a route to the cluster over Tailscale (the tailnet).
  "In time" means within the limit in the inventory's `[timeouts]`.

  When this fails, public websites stay down.
  Not covered: open connections, VPS failure.

  Background:
    Given every node of the inventory is Ready
    And every workload of the platform has all its pods
    And the websites of the cluster
    And every website answers the public internet

  @id:ingress-pod-killed @touches:ingress @touches:registry @touches:vault
  @needs:services.ingress @needs:worker-per-ingress-replica
  Scenario: Websites recover from a lost ingress pod
    When an ingress pod is killed
    Then every website recovers from the lost pod in time
    And all ingress pods run again, each on a different node

  @id:ingress-node-lost @requires:power
  @needs:workers=2
  Scenario: Websites recover when the ingress VIP's node fails
    When the node that announces the ingress VIP is powered off
    Then every website recovers from the lost node in time
    And another node announces the ingress VIP
    When the node is powered on again
    Then every node of the inventory is Ready again

  @id:tailnet-route-restored @needs:route-switch
  @touches:ingress @touches:powerdns @touches:registry @touches:tailnet @touches:vault
  Scenario: Websites recover when the tailnet route is restored
    When the VPS loses the tailnet route
    Then no website answers
    When the tailnet route is restored
    Then every website recovers from the lost route in time
