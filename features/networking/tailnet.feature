@conformance @readonly
@needs:tailnet @needs:nodes @needs:routes @needs:vantages.vps.tailnet_address
Feature: The tailnet carries the route to the VIPs
  The tailnet is the Tailscale network that connects the VPS, a public server, to the cluster.
  The route is the subnet route to the VIPs. Every control-plane node advertises it as a subnet router, and the control server
  (Headscale) lets one of them serve it. The machines are the VPS and the cluster nodes that join the tailnet.

  When this fails, public websites are down, or will be after the next restart of a node.
  Not covered: what the tailnet's policy forbids, other devices in the tailnet, Tailscale's own control server.

  @id:tailnet-one-node-per-machine @needs:credentials.headscale-api
  Scenario: The tailnet has one node for each machine
    A node is an entry in Headscale. A machine that joins again can leave a stale duplicate.

    Then the control server knows each machine exactly once

  @id:tailnet-nodes-connected @needs:credentials.headscale-api
  Scenario: Every machine is connected to the control server
    Then the control server lists each machine as online

  @id:tailnet-route-approved @needs:credentials.headscale-api
  Scenario: Every control-plane node advertises the route and has it approved
    Then the control-plane nodes, and no others, advertise the route and have it approved

  @id:tailnet-route-served @needs:credentials.headscale-api
  Scenario: The active subnet router is online and has a valid key
    Then the node that serves the route is online, and its key is valid

  @id:tailnet-route-accepted
  Scenario: The VPS accepts the route
    Then Tailscale's client on the VPS runs, accepts routes, and has a peer for the route

  @id:tailnet-route-forwards
  @needs:vips.api @needs:vips.dns @needs:vips.ingress
  Scenario: The subnet router forwards connections from the VPS
    A VIP that the workstation cannot reach either is skipped, because the tailnet is not the cause.

    Given the VIPs that accept a connection from the operator's workstation
    Then each of them accepts a connection from the VPS

  @id:tailnet-paths-direct @needs:credentials.headscale-api @needs:tailnet.direct
  Scenario: The VPS reaches the routers without a relay
    Then every control-plane node answers a ping from the VPS without a relay

  @id:tailnet-keys-valid @needs:credentials.headscale-api
  Scenario: No key expires soon
    The Tailscale node keys and the Headscale API key must stay valid for `tailnet.days_left` days (default: 30).

    Then the node keys and the API key are valid for the number of days in the inventory

  @id:tailnet-certificate-valid
  Scenario: The control server's certificate does not expire soon
    Then the VPS trusts the certificate of the control server, which is valid for the number of days in the inventory
