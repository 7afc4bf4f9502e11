@conformance
@needs:nodes
Feature: Nodes have the expected sysctls, clocks and services
  When this fails, zone transfers hang, or certificates are "not yet valid".
  Not covered: kernel version and modules.

  @id:node-sysctls @acceptance
  @needs:conventions @needs:probe
  Scenario: Kubelets allow TCP MTU probing and only the unsafe sysctls in the inventory
    Both sysctls are unsafe. PowerDNS needs the first for zone transfers; the second is an example that must stay forbidden.

    When on every node one pod sets net.ipv4.tcp_mtu_probing=1, and another net.core.somaxconn=1024
    Then the first pod runs with its sysctl set
    But the second pod fails with SysctlForbidden
    And every kubelet allows exactly the unsafe sysctls in the inventory

  @id:node-clocks @acceptance
  @needs:reach=node-proxy
  Scenario: All clocks agree
    Then every node's clock is within 1 second of the operator's workstation

  @id:node-services-run @acceptance
  @needs:node.services @needs:probe
  Scenario: The system services of every node are running
    Then containerd, the kubelet and all other services run on every node

  @id:node-single-ipv4
  @needs:conventions @needs:probe @needs:vips.api
  Scenario: No node has a second IPv4 address on its primary interface, except the API VIP
    Then the interface of every node has only its IPv4 address in the inventory, besides the API VIP
