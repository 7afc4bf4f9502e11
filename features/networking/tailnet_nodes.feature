@conformance
@needs:tailnet @needs:nodes @needs:probe @needs:vips.api @needs:vips.dns @needs:vips.ingress
Feature: Nodes reach their own network without the tailnet
  The route that is advertised to the tailnet covers a part of the nodes' own network. A node that accepts this route
  sends traffic for its neighbours through the Tailscale tunnel.

  When this fails, a node's connection to the API depends on the tailnet, and routing is asymmetric.
  Not covered: addresses in the route other than the VIPs.

  @id:nodes-reach-vips-directly
  Scenario: No node routes a VIP through the tailnet
    Then no node's route to a VIP uses Tailscale's interface
