@decision
Feature: Nodes: Talos is configured at creation and pulls images without Harbor
  When this fails, a bootstrap stops at NotReady nodes or failed image pulls.
  Not covered: how Talos applies its configuration.

  @id:decision-mirrors-fall-back @rule:mirrors-fall-back
  Scenario: Registry mirrors have a fallback
    The mirror (Harbor) runs in the cluster, so nodes need the upstream registry or a second mirror while Harbor is down.
    Then the Talos configuration has a fallback for every registry mirror

  @id:decision-no-runtime-talos-patches @rule:no-runtime-patches
  Scenario: Talos configuration is not patched at run time
    A patch restarts the kubelet, which can break volume mounts.
    Then no script or Terraform resource patches the configuration of a running Talos node

  @id:decision-workers-without-dhcp @rule:workers-without-dhcp
  Scenario: Workers do not use DHCP
    With a second address, a node may register the wrong one.
    Then the Talos configuration disables DHCP wherever it sets a static address

  @id:decision-api-listens-on-ipv4 @rule:api-listens-on-ipv4
  Scenario: The Kubernetes API listens on IPv4
    Bound to the IPv6 wildcard, the API did not answer at its VIP.
    Then the Talos configuration binds the API server only to IPv4 addresses
