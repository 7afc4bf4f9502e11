@conformance @readonly
@needs:vantages.vps
Feature: The VPS reaches the VIPs through the tailnet, and the API VIP is not public
  The tailnet is the Tailscale network that connects the VPS, a public server, to the cluster.

  When this fails, public websites are down, or the cluster is open to the internet.
  Not covered: the tailnet's nodes and keys, and route failover, which have features of their own.

  @id:route-covers-vips
  @needs:program=ip @needs:routes @needs:vantages.vps.tailnet_address
  Scenario: The tailnet route covers all MetalLB pools
    Then the VPS's routes to all MetalLB pools use the tailnet

  @id:vps-route-over-tailnet
  @needs:program=ip @needs:vantages.internet.address @needs:vantages.vps.address @needs:vantages.vps.tailnet_address
  @needs:vips.api @needs:vips.dns @needs:vips.ingress
  Scenario: The VPS reaches the VIPs through the tailnet
    Then the VPS's routes to all VIPs use the tailnet
    But its route to the public internet does not
    And port 6443 of "{vips.api}" is open from the VPS

  @id:api-vip-unreachable-from-internet
  @needs:vantages.internet @needs:vantages.vps.address @needs:vips.api
  Scenario: The API VIP is not public
    Then the public internet reaches the VPS
    But it does not reach the API VIP

  @id:tailnet-mtu
  @needs:conventions @needs:program=ip @needs:vips.api
  Scenario: The tailnet MTU is 1280 bytes
    1280 bytes is Tailscale's default MTU.

    Then the VPS's route to the API VIP has MTU 1280
