@conformance
Feature: Data outlives its pod and its PersistentVolumeClaim
  Steps "on the reference platform" apply only if `cluster.conventions` is true.

  When this fails, an application starts with an empty volume, or its next pod stays Pending.
  Not covered: speed, snapshots, disk failure, shared volumes.

  @id:storage-class-default @readonly
  @needs:storage
  Scenario: The StorageClass in the inventory is the only default
    Then the StorageClass in the inventory is the only default
    And on the reference platform, its volumes have the reclaim policy Retain

  @id:claims-bound-and-rwo @readonly
  @needs:storage
  Scenario: Every PVC is Bound or waits for its first pod
    Then every PersistentVolumeClaim is Bound, or waits for its first pod
    And on the reference platform, every PersistentVolume of the StorageClass in the inventory is RWO

  @id:claims-not-deleted @readonly @health @smoke
  Scenario: No PersistentVolumeClaim in use is being deleted
    Then no PersistentVolumeClaim is Terminating while a pod still uses it

  @id:rwo-recreate @readonly
  @needs:conventions
  Scenario: Single-replica Deployments with an RWO volume use strategy Recreate
    Given the single-replica Deployments with an RWO volume
    Then each of them has the strategy Recreate

  @id:volume-keeps-data
  @needs:probe @needs:storage
  Scenario: A new pod reads what the previous pod wrote
    If `cluster.conventions` is true, both pods run as a non-root user with an fsGroup.

    Given a pod with a PersistentVolumeClaim
    When the pod writes a file and is replaced
    Then the new pod reads the same file

  @id:volume-outlives-claim
  @needs:conventions @needs:probe @needs:storage
  Scenario: A volume outlives its PersistentVolumeClaim
    Given a pod with a PersistentVolumeClaim
    When the pod and the PersistentVolumeClaim are deleted
    Then the volume is Released and retained
