@decision
Feature: Storage: Proxmox CSI with ReadWriteOnce volumes only
  When this fails, updates hang between two pods with one volume, or a PersistentVolumeClaim stays Pending.
  Not covered: undocumented settings of charts outside the repository.

  @id:decision-rwo-recreate
  Scenario: Deployments with an RWO volume use strategy Recreate
    RollingUpdate starts the new pod while the old one holds the volume.
    Then the repository has no violation of rwo-means-recreate

  @id:decision-no-shared-volumes
  Scenario: No PVC requests ReadWriteMany from a StorageClass that does not support it
    Proxmox CSI supports ReadWriteOnce only.
    Then the repository has no violation of no-shared-volumes

  @id:decision-no-rejected-storage
  Scenario: Longhorn V2, OpenEBS LocalPV and Rook-Ceph are not used
    They need CPU cores, mounts or disks that the nodes lack.
    Then the repository has no violation of no-rejected-storage

  @id:decision-storage-classes-exist
  Scenario: Every referenced StorageClass exists
    A PVC with a missing StorageClass stays Pending.
    Then the repository has no violation of storage-classes-exist
