@decision
Feature: Addresses: MetalLB announces exact pools, and the tailnet's route covers them
  The VPS is the public server in front of the cluster. It reaches the pools through a Tailscale network, the tailnet.

  When this fails, a service takes another's address, or the VPS cannot reach the public sites.
  Not covered: addresses used outside the repository.

  @id:decision-pools-exact @rule:pools-are-exact
  Scenario: MetalLB address pools are exact and do not overlap
    Ingress and DNS need fixed addresses, so each requested address must be in a valid pool that cannot give it to another Service.
    Then every address that a Service requests is in a valid MetalLB pool that gives it to no other Service

  @id:decision-routes-cover-pools @rule:routes-cover-the-pools
  Scenario: Advertised routes are valid networks and cover the address pools
    A Tailscale subnet route with host bits in its address stops Tailscale on every control-plane node.
    Then the subnet routes that Tailscale advertises are valid networks and contain every MetalLB pool
