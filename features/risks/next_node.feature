@conformance @readonly @next-node
Feature: The next node can be drained and restarted
  When this fails, draining and restarting a node would stop something that works, or would not end.
  What is down already does not count. What passes by itself, such as a running backup, counts only in the profile next-node.
  Not covered: what the new version of a node breaks; workloads with one replica, which every drain interrupts.

  @id:nodes-in-service
  Scenario: Every node is in service
    Then every node is Ready and not cordoned, and has its system pods

  @id:evictions-safe
  Scenario: No drain would be blocked or evict the last replicas of a workload
    Then no PodDisruptionBudget would block a drain, and no drain would evict the last replicas of a workload

  @id:moved-pods-start
  Scenario: Evicted pods could be scheduled, and the objects that they refer to exist
    Then every such pod could be scheduled on another node, and the objects that it refers to exist

  @id:moved-pods-admitted
  Scenario: Every fail-closed admission webhook for pods has a ready, replaceable pod
    Then every webhook that fails closed for pods has a ready pod, which could be recreated

  @id:storage-not-degraded
  Scenario: Replicated storage has all its copies
    Then no volume of Longhorn and no cluster of Ceph is degraded

  @id:no-backup-running
  Scenario: No backup would be interrupted
    Then no backup is in progress

  @id:versions-compatible
  Scenario: The versions of kubelets and API servers are compatible
    Then no kubelet and no API server is outside the version skew that Kubernetes supports
