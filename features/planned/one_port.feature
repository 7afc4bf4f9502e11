@planned
Feature: The VPS routes all its services by SNI
  The VPS is the public server in front of the cluster. It also runs Headscale, the control server of the Tailscale network.

  When this fails, a service needs a port of its own, which the networks of hotels and offices block.
  Not covered: UDP, such as Headscale's STUN; a client that joins the tailnet.

  @id:planned-one-tls-port
  @needs:acme @needs:dns @needs:internet @needs:services.test-app.host @needs:vantages.vps.address @needs:vps.own_sites
  Scenario: The VPS serves all TLS on one port, including Headscale
    Given the VPS runs Headscale
    Then Headscale answers on port 443 of the VPS, at one of the VPS' own hostnames
    And the test website answers the public internet on the same port
    And no other port of the VPS offers TLS to the public internet
