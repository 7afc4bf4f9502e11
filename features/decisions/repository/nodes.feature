@decision
Feature: Nodes: Talos is configured at creation and pulls images without Harbor
  When this fails, a bootstrap stops at NotReady nodes or failed image pulls.
  Not covered: how Talos applies its configuration.

  @id:decision-mirrors-fall-back
  Scenario: Registry mirrors have a fallback
    The mirror (Harbor) runs in the cluster, so nodes need the upstream registry or a second mirror while Harbor is down.
    Then the repository has no violation of mirrors-fall-back

  @id:decision-no-runtime-talos-patches
  Scenario: Talos configuration is not patched at run time
    A patch restarts the kubelet, which can break volume mounts.
    Then the repository has no violation of no-runtime-patches

  @id:decision-workers-without-dhcp
  Scenario: Workers do not use DHCP
    With a second address, a node may register the wrong one.
    Then the repository has no violation of workers-without-dhcp

  @id:decision-api-listens-on-ipv4
  Scenario: The Kubernetes API listens on IPv4
    Bound to the IPv6 wildcard, the API did not answer at its VIP.
    Then the repository has no violation of api-listens-on-ipv4
