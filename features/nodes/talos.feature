@needs:nodes @needs:talos-nodes
Feature: Talos is healthy, matches the inventory and rejects anonymous clients
  When this fails, an upgrade or a reboot hangs, or anybody on the network can configure a node.
  Not covered: the machine configuration, upgrades, disk encryption, the roles of client certificates.

  @id:talos-answers @conformance @readonly @acceptance
  Scenario: The Talos API responds on every node
    Then talosctl can read the version of every node

  @id:talos-health @conformance @readonly @acceptance
  @needs:control-planes=1
  Scenario: The Talos cluster health checks pass
    The checks cover etcd and its members, apid, memory, disks, diagnostics, kubelets, the boot, the Nodes, the control
    plane's pods, kube-proxy and CoreDNS.

    Then "talosctl health" passes for the nodes of the inventory

  @id:talos-booted @conformance @readonly
  Scenario: Every node has finished booting
    Then every node is in Talos' stage "running"

  @id:talos-conditions-met @conformance @readonly
  Scenario: No node has an unmet condition
    Then no node is waiting for time synchronization, its network, a service, a static pod or Node readiness

  @id:talos-no-diagnostics @conformance @readonly
  Scenario: No node has a diagnostic
    A diagnostic is a warning from Talos about a common misconfiguration, as listed by `talosctl get diagnostics`.

    Then Talos lists no diagnostic on any node

  @id:talos-version @conformance @readonly
  @needs:talos
  Scenario: Every node runs the expected Talos version
    Then every node runs the Talos version in the inventory

  @id:talos-extensions @conformance @readonly
  @needs:talos
  Scenario: Every node has the expected system extensions
    Then every node has exactly the system extensions in the inventory for its role

  @id:talos-needs-certificate @conformance @readonly
  @needs:reach=talos
  Scenario: Talos' API refuses a client without a certificate
    Then the Talos API on every node requires a client certificate, and accepts the operator's certificate

  @id:talos-worker-reboots @disruptive @requires:reboot
  @needs:workers=1
  Scenario: A worker keeps its address after a reboot through the Talos API
    Given every node of the inventory is Ready
    When the last worker is rebooted through Talos' API
    Then the worker is Ready after a new boot, has its address in the inventory, and Talos reports no unmet condition
