@disruptive
@needs:tailnet @needs:credentials.headscale-api @needs:nodes @needs:routes @needs:vantages.vps.tailnet_address
@needs:vips.api @needs:vips.dns @needs:vips.ingress
Feature: The route survives the loss of a router and of the control server
  The tailnet is the Tailscale network that connects the VPS, a public server, to the cluster; its control server is Headscale.
  A subnet router is a control-plane node that forwards the VPS' traffic from the tailnet to the cluster's VIPs.
  "In time" means within `tailnet.failover` (default: 60 seconds).

  When this fails, one machine takes all public websites down.
  Not covered: open connections, the loss of both at once.

  Background:
    Given every machine is in the tailnet, and the VPS reaches all VIPs

  @id:tailnet-route-handed-over @needs:control-planes=2
  Scenario: Another router takes over a withdrawn route
    When the route approval of the active subnet router is withdrawn
    Then the VPS reaches a VIP through another router in time

  @id:tailnet-router-lost @requires:power @needs:control-planes=3
  Scenario: Another subnet router takes over when the active one fails
    Given every node of the inventory is Ready
    When the active subnet router is powered off
    Then the VPS reaches a VIP through another router in time
    When the router is powered on again
    Then every node of the inventory is Ready again
    And every machine is in the tailnet again, and the VPS reaches all VIPs

  @id:tailnet-control-lost @needs:tailnet.service @needs:vps
  Scenario: Traffic continues while the control server is down
    When the control server is stopped
    Then the VPS reaches all VIPs for 30 s
    When the control server is started again
    Then every machine is in the tailnet again, and the VPS reaches all VIPs
