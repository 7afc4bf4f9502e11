@planned
Feature: Nodes support gVisor, and the hypervisor has no orphaned volumes
  When this fails, pods lack a sandbox, or the hypervisor's disks fill up.
  Not covered: the network of a sandbox; the destroy itself (bootstrap/destroy.feature).

  @id:planned-sandbox
  @needs:probe
  Scenario: A gVisor pod does not run on its node's kernel
    Given a RuntimeClass for gVisor
    When a pod with this RuntimeClass runs
    Then the pod reports a different kernel release than its node

  @id:planned-no-orphaned-volume
  Scenario: Every volume on the hypervisor belongs to a PersistentVolume
    Given the hypervisor has volumes
    Then each of them belongs to a PersistentVolume
