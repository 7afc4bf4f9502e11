@conformance
Feature: The cluster's nodes match the inventory
  Steps "on the reference platform" apply only if `cluster.conventions` is true.

  When this fails, pods stay Pending, or run on control-plane nodes.
  Not covered: CPU, memory, disks, topology labels.

  @id:nodes-ready @readonly @health @smoke @acceptance
  @needs:nodes
  Scenario: All nodes in the inventory are Ready
    Then exactly the nodes of the inventory exist and stay Ready

  @id:ready-node-starts-pods @acceptance
  @needs:nodes @needs:probe
  Scenario: Every Ready node starts pods
    An echo pod is a small test pod. Running a command in it shows that the node starts containers and serves `kubectl exec`.

    When an echo pod is started on every node of the inventory
    Then the hostname command in every pod prints the pod's name

  @id:nodes-have-addresses @readonly @acceptance
  @needs:nodes
  Scenario: Every node's InternalIP matches the inventory
    Then every node has the InternalIP in the inventory
    And on the reference platform, no node has a second IPv4 InternalIP

  @id:node-card-single-ipv4
  @needs:conventions @needs:nodes @needs:probe @needs:vips.api
  Scenario: Every node's primary interface has its expected IPv4 address, and one also has the API VIP
    Then every node's interface has only its address in the inventory, and one of them also has the API VIP

  @id:nodes-have-roles @readonly
  @needs:conventions @needs:nodes
  Scenario: Only control-plane nodes have a NoSchedule taint
    Then only control-plane nodes have the control-plane role and its NoSchedule taint

  @id:nodes-have-version @readonly
  @needs:cluster.kubernetes_version @needs:nodes
  Scenario: The API server runs the expected Kubernetes version, and every kubelet is compatible
    Then the API server runs the version in the inventory, and every kubelet is within the supported version skew
    And on the reference platform, every kubelet also runs the version in the inventory

  @id:nodes-have-pod-network @readonly
  @needs:cluster.pod_network @needs:nodes
  Scenario: Every node has its own pod CIDR
    Then all pod CIDRs are in the pod network, without overlap

  @id:nodes-without-pressure @readonly @health @smoke @acceptance
  Scenario: No node reports a problem
    Examples are MemoryPressure, DiskPressure and PIDPressure.

    Then no node has a condition that reports a problem

  @id:workers-announce-addresses @readonly
  @needs:conventions @needs:nodes @needs:product=metallb
  Scenario: No worker is labelled as excluded from load balancers
    Then no worker has a label that excludes it from load balancing

  @id:nodes-resolve-public-names @acceptance
  @needs:acme @needs:nodes @needs:probe
  Scenario: Every node resolves public names
    The ACME server's hostname serves as the public name.

    Then every resolver of every node resolves the ACME directory's host

  @id:node-resolvers-outside
  @needs:acme @needs:cluster.pod_network @needs:cluster.service_network @needs:nodes @needs:probe @needs:vips.dns
  Scenario: Every node has a DNS resolver outside the cluster
    A node whose resolvers all run in the cluster cannot resolve a registry while the cluster is down.

    Then every node has a resolver outside the cluster
