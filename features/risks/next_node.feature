@conformance @readonly @next-node
Feature: The next node can be drained and restarted
  Run this feature during rolling maintenance, before each node is drained.

  When this fails, draining and restarting a node would cause an outage or hang.
  Workloads that are already down are ignored. Transient states, such as a running backup, count only in the next-node profile.
  Not covered: failures caused by a node's new version; workloads with one replica, which every drain interrupts.

  @id:nodes-in-service
  Scenario: Every node is in service
    System pods are static pods and system-node-critical DaemonSet pods. They must be ready in the next-node profile only.

    Then every node is Ready and not cordoned, and has its system pods

  @id:evictions-safe
  Scenario: No drain would be blocked or evict the last replicas of a workload
    Then no PodDisruptionBudget would block a drain, and no drain would evict the last replicas of a workload

  @id:moved-pods-start
  Scenario: Evicted pods could be scheduled, and the objects that they refer to exist
    Then every pod that a drain would evict could be scheduled on another node, and the objects that it needs exist

  @id:moved-pods-admitted
  Scenario: Every fail-closed admission webhook for pods has a ready, replaceable pod
    A webhook with `failurePolicy: Fail` blocks the replacement of evicted pods while it has no ready pod itself.

    Then every webhook that fails closed for pods has a ready pod, which could be recreated

  @id:storage-not-degraded
  Scenario: Replicated storage is not degraded
    Then no Longhorn volume and no Ceph cluster is degraded

  @id:no-backup-running
  Scenario: No backup would be interrupted
    Then no backup is in progress

  @id:versions-compatible
  Scenario: The versions of kubelets and API servers are compatible
    Then no kubelet and no API server is outside the version skew that Kubernetes supports
